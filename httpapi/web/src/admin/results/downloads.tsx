/** The downloads that several pages offer. */

import { Download } from 'lucide-preact';
import { language } from '../../i18n';
import { report } from '../../i18n/console';
import { downloadUrl, useHunt } from '../data';
import { usesQuestions } from '../data/uses';

export const copyUrl = (hunt: string) => downloadUrl(`/v1/hunts/${hunt}/export`, { copy: true });

export function GradesLink() {
  const { id, run_name, occasion, document } = useHunt();
  if (occasion !== 'lesson' && !usesQuestions(document)) return null;

  const url = downloadUrl(`/v1/hunts/${id}/results`, { format: 'report', bom: true, labels: language });
  return (
    <a className="button secondary" href={url} download={`${run_name ?? id}-report.csv`}>
      <Download /> {report.grades}
    </a>
  );
}
