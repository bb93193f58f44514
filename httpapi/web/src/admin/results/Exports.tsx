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
import { results } from '../../i18n/console';
import { downloadUrl, useHunt } from '../data';
import { divisionTitle } from '../teams/divisions';
import { Panel } from '../ui';

const t = results.exports;

export function Exports() {
  const { id } = useHunt();
  const everyTeam = (format: string) => downloadUrl(`/v1/hunts/${id}/results`, { format });
  const archive = `/v1/hunts/${id}/export`;
  const files = [
    { icon: FileSpreadsheet, title: t.csv, help: t.csvHelp, name: `${id}-results.csv`, url: everyTeam('csv') },
    { icon: Grid3x3, title: t.clues, help: t.cluesHelp, name: `${id}-clues.csv`, url: everyTeam('clues') },
    {
      icon: Images,
      title: t.photos,
      help: t.photosHelp,
      name: `${id}-photos.zip`,
      url: downloadUrl(`/v1/hunts/${id}/photos.zip`),
    },
    { icon: Package, title: t.hunt, help: t.huntHelp, name: `${id}.zip`, url: downloadUrl(archive) },
    {
      icon: Archive,
      title: t.results,
      help: t.resultsHelp,
      name: `${id}-results.zip`,
      url: downloadUrl(archive, { results: true }),
    },
  ];
  return <Downloads title={t.title} files={files} />;
}

/** The results for orienteering software and CTFtime. */
export function Feeds({ division }: { division: string }) {
  const hunt = useHunt();
  const { id } = hunt;
  const iof = downloadUrl(`/v1/hunts/${id}/results`, { format: 'iof' });
  const feed = downloadUrl(`/v1/hunts/${id}/leaderboard`, { format: 'ctftime', division: division || undefined });
  const only = division ? ` ${t.ofDivision({ division: divisionTitle(hunt, division) })}` : '';
  const stem = division ? `${id}-${division}` : id;
  const files = [
    { icon: FileCode, title: t.iof, help: t.iofHelp, name: `${id}-results.xml`, url: iof },
    { icon: FileBraces, title: t.ctftime, help: t.ctftimeHelp + only, name: `${stem}.json`, url: feed },
  ];
  return <Downloads title={t.feeds} files={files} />;
}

interface DownloadsProps {
  title: string;
  files: { icon: LucideIcon; title: string; help: string; name: string; url: string }[];
}

/** Plain links, so that the browser streams a large archive to disk. */
function Downloads({ title, files }: DownloadsProps) {
  return (
    <Panel title={title} flush>
      <ul className="results-list plain">
        {files.map(({ icon: Icon, title, help, name, url }) => (
          <li key={title}>
            <a className="row" href={url} download={name}>
              <Icon />
              <span className="grow">
                <strong>{title}</strong>
                <span className="facts">{help}</span>
              </span>
              <Download />
            </a>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
