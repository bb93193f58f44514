/** The period after which players' personal data is erased. It has no default, because either answer can do harm. */

import { parseDuration } from '../../data/time';
import { format } from '../../i18n';
import { editor as editorText } from '../../i18n/console';
import { usesPhotos } from '../data/uses';
import { Select } from '../ui';
import { asObject, type JsonObject } from './json';

const words = editorText.settings;

export const describePeriod = (period: string) =>
  parseDuration(period) ? words.eraseAfter({ period: format.duration(parseDuration(period)) }) : words.keep;

/** Returns the periods that are offered, each with its label. */
export const periods = () =>
  ['7d', '30d', '90d', '180d', '365d', 'forever'].map((period): [string, string] => [period, describePeriod(period)]);

/** Reports whether a new hunt collects photos or people's names, and does not say for how long. */
export function needsPeriod(document: JsonObject): boolean {
  const hasNames = !!document.solo || document.occasion === 'lesson' || document.occasion === 'photos';
  return (hasNames || usesPhotos(document)) && !asObject(document.privacy).retain;
}

export function withPeriod(document: JsonObject, retain: string): JsonObject {
  return retain && needsPeriod(document)
    ? { ...document, privacy: { ...asObject(document.privacy), retain } }
    : document;
}

/** The question in the forms for a new hunt. */
export function PeriodChoice(props: { value: string; onChange: (period: string) => void }) {
  const options = [['', editorText.form.choose] as const, ...periods()].map(([value, label]) => ({ value, label }));
  return <Select required {...editorText.create.retain} options={options} {...props} />;
}
