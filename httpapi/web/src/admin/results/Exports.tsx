import {
  Archive,
  Download,
  FileBraces,
  FileCode,
  FileSpreadsheet,
  Grid3x3,
  Images,
  Package,
  type LucideIcon,
} from 'lucide-preact';
import { categoryTitle, divisionTitle } from '../../data/divisions';
import { hunts, report, results } from '../../i18n/console';
import { downloadUrl, useHunt, type Hunt } from '../data';
import { usesOpenAnswers, usesPhotos } from '../data/uses';
import { useLayout } from '../frame/sections';
import { Panel } from '../ui';
import { COPY_FILE, copyUrl, hasGrades, resultsSheet, type Selection } from './downloads';
import { saveTable } from './saveTable';
import { CsvLink, workbookOf, type Sheet } from './SheetLinks';

const t = results.exports;

/** Returns the sentences that say which teams a file has. */
function noteOn(hunt: Hunt, { division, category }: Selection): string {
  const ofDivision = division ? ` ${t.ofDivision({ division: divisionTitle(hunt, division) })}` : '';
  return ofDivision + (category ? ` ${t.ofCategory({ category: categoryTitle(hunt, category) })}` : '');
}

const sheetFile = (icon: LucideIcon, sheet: Sheet, help: string) => ({
  icon,
  help,
  sheet,
  isTable: true,
  ...workbookOf(sheet),
});

export function Exports(selection: Selection) {
  const hunt = useHunt();
  const { id, document } = hunt;
  const showsAll = !useLayout(hunt);
  const hasUploads = usesPhotos(document) || usesOpenAnswers(document);
  const note = noteOn(hunt, selection);
  const archive = `/v1/hunts/${id}/export`;
  const files = [
    sheetFile(FileSpreadsheet, resultsSheet(hunt, 'csv', selection), t.standingsHelp + note),
    (showsAll || hasGrades(hunt)) &&
      sheetFile(Grid3x3, resultsSheet(hunt, 'report', selection), report.gradesHelp + note),
    (showsAll || hasUploads) && {
      icon: Images,
      title: t.photos({ photos: usesPhotos(document), open: usesOpenAnswers(document) }),
      help: t.photosHelp,
      name: `${id}-photos.zip`,
      url: downloadUrl(`/v1/hunts/${id}/photos.zip`),
    },
    { icon: Package, title: hunts.give.action, help: hunts.give.contents, name: COPY_FILE, url: copyUrl(id) },
    {
      icon: Archive,
      title: t.results,
      help: t.resultsHelp,
      name: `${id}-results.zip`,
      url: downloadUrl(archive, { results: true }),
    },
  ];
  return <Downloads title={t.title} files={files.filter((file) => !!file)} />;
}

/** The results for other programs, such as orienteering software and CTFtime. */
export function Feeds(selection: Selection) {
  const hunt = useHunt();
  const note = noteOn(hunt, selection);
  const { name, path, query } = resultsSheet(hunt, 'csv', selection);
  const iof = downloadUrl(path, { ...query, format: 'iof' });
  const feed = downloadUrl(`/v1/hunts/${hunt.id}/leaderboard`, { ...query, format: 'ctftime' });
  const files = [
    { icon: FileCode, title: t.iof, help: t.iofHelp + note, name: `${name}.xml`, url: iof, isTable: true },
    { icon: FileBraces, title: t.ctftime, help: t.ctftimeHelp + note, name: `${name}.json`, url: feed, isTable: true },
    sheetFile(Grid3x3, resultsSheet(hunt, 'clues', selection), t.cluesHelp + note),
  ];
  return <Downloads title={t.feeds} files={files} />;
}

interface DownloadsProps {
  title: string;
  files: {
    icon: LucideIcon;
    title: string;
    help: string;
    name: string;
    url: string;
    sheet?: Sheet;
    isTable?: boolean;
  }[];
}

/** An archive has a plain link, so that the browser streams it to disk, and shows that progress itself. */
function Downloads({ title, files }: DownloadsProps) {
  return (
    <Panel title={title} flush>
      <ul className="results-list plain">
        {files.map(({ icon: Icon, title, help, name, url, sheet, isTable }) => (
          <li key={title} className="results-file">
            <a className="row grow" href={url} download={name} onClick={isTable ? saveTable : undefined}>
              <Icon />
              <span className="grow">
                <strong>{title}</strong>
                <span className="facts">{help}</span>
              </span>
              <Download />
            </a>
            {sheet && <CsvLink {...sheet} />}
          </li>
        ))}
      </ul>
    </Panel>
  );
}
