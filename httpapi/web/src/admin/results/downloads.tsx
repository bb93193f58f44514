/** The downloads that several pages offer. */

import { Download } from 'lucide-preact';
import { parseDuration } from '../../data/time';
import { format, language } from '../../i18n';
import { live, report, results } from '../../i18n/console';
import { Link } from '../../ui/router';
import { downloadUrl, useHunt, type Hunt } from '../data';
import { usesOpenAnswers, usesPhotos, usesQuestions } from '../data/uses';
import { answersToCheck, useReport } from './reportQuery';
import { SheetLinks, type Sheet } from './SheetLinks';

/** The name of a copy's file. It omits the hunt's id, which would lead the recipient to the original. */
export const COPY_FILE = 'hunt-copy.zip';
export const copyUrl = (hunt: string) => downloadUrl(`/v1/hunts/${hunt}/export`, { copy: true });

/** Nobody is graded on a walk, even if it has questions. */
export const hasGrades = ({ occasion, document }: Pick<Hunt, 'occasion' | 'document'>) =>
  occasion === 'lesson' || (occasion !== 'walk' && usesQuestions(document));

/** The teams that the standings show. An empty or absent field admits all. */
export interface Selection {
  division?: string;
  category?: string;
}

const titles = { csv: results.exports.standings, report: report.grades, clues: results.exports.clues };

/** Returns a table of results, with the teams of a selection. */
export function resultsSheet(hunt: Hunt, table: keyof typeof titles, { division, category }: Selection): Sheet {
  return {
    title: titles[table],
    name: [hunt.run_name ?? hunt.id, division, category, table === 'csv' ? 'results' : table].filter(Boolean).join('-'),
    path: `/v1/hunts/${hunt.id}/results`,
    query: {
      format: table,
      labels: table === 'report' ? language : undefined,
      division: division || undefined,
      category: category || undefined,
    },
  };
}

/** The table that has each name beside its result: the grades if the hunt has any, and otherwise the standings. */
export function NamedResultsLink(selection: Selection) {
  const hunt = useHunt();
  return <SheetLinks {...resultsSheet(hunt, hasGrades(hunt) ? 'report' : 'csv', selection)} />;
}

export function GradesLink(selection: Selection) {
  if (!hasGrades(useHunt())) return null;
  return (
    <>
      <NamedResultsLink {...selection} />
      <AnswersToCheck />
    </>
  );
}

/** Offers the photos and the grades, which lose their value once personal data is erased. */
export function KeepDownloads() {
  const { id, document, privacy, occasion } = useHunt();
  const [photos, open] = [usesPhotos(document), usesOpenAnswers(document)];
  const hasNamedGrades = occasion === 'lesson' || (!!document?.solo && hasGrades({ occasion, document }));
  if (!photos && !open && !hasNamedGrades) return null;

  const retain = parseDuration(privacy?.retain);
  return (
    <div className="stack tight">
      {retain > 0 && <p>{live.end.erasure({ period: format.duration(retain) })}</p>}
      <div className="row wrap">
        {(photos || open) && (
          <a
            className="button secondary"
            href={downloadUrl(`/v1/hunts/${id}/photos.zip`)}
            download={`${id}-photos.zip`}
          >
            <Download /> {results.exports.photos({ photos, open })}
          </a>
        )}
        {hasNamedGrades && <GradesLink />}
      </div>
    </div>
  );
}

/** Marking changes the grades, so a teacher should know of doubtful answers before downloading. */
function AnswersToCheck() {
  const { id } = useHunt();
  const { data } = useReport(1);
  const text = data && answersToCheck(data);
  return text ? <Link to={`h/${id}/results/report`}>{text}</Link> : null;
}
