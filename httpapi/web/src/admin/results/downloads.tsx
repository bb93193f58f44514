/** The downloads that several pages offer. */

import { Download } from 'lucide-preact';
import { parseDuration } from '../../data/time';
import { format, language } from '../../i18n';
import { live, report, results } from '../../i18n/console';
import { Link } from '../../ui/router';
import { downloadUrl, useHunt, type Hunt } from '../data';
import { usesOpenAnswers, usesPhotos, usesQuestions } from '../data/uses';
import { answersToCheck, useReport } from './reportQuery';

/** The name of a copy's file. It omits the hunt's id, which would lead the recipient to the original. */
export const COPY_FILE = 'hunt-copy.zip';
export const copyUrl = (hunt: string) => downloadUrl(`/v1/hunts/${hunt}/export`, { copy: true });

/** Nobody is graded on a walk, even if it has questions. */
export const hasGrades = ({ occasion, document }: Pick<Hunt, 'occasion' | 'document'>) =>
  occasion === 'lesson' || (occasion !== 'walk' && usesQuestions(document));

/** The table that has each name beside its result: the grades if the hunt has any, and otherwise the standings. */
export function NamedResultsLink() {
  const hunt = useHunt();
  const { id, run_name } = hunt;
  const [title, file, query] = hasGrades(hunt)
    ? [report.grades, 'report', { format: 'report', labels: language }]
    : [results.exports.csv, 'results', { format: 'csv' }];
  const url = downloadUrl(`/v1/hunts/${id}/results`, { ...query, bom: true });
  return (
    <a className="button secondary" href={url} download={`${run_name ?? id}-${file}.csv`}>
      <Download /> {title}
    </a>
  );
}

export function GradesLink() {
  if (!hasGrades(useHunt())) return null;
  return (
    <>
      <NamedResultsLink />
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
