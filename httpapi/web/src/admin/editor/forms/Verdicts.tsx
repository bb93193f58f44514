/** The choice between a test and practice. The server decides whether a lesson can be a test, and says why not. */

import type { Schemas } from '../../../data/model';
import { editor as editorText } from '../../../i18n/console';
import { Callout } from '../../../ui/Callout';
import type { Cursor } from '../json';
import { SelectField } from './fields';
import { sentence } from './problems';

const words = editorText.verdicts;

export type RevealsVerdicts = Schemas['Validation']['reveals_verdicts'];

export function Verdicts({ at, reason }: { at: Cursor; reason: RevealsVerdicts }) {
  if (reason) return <WhyPractice reason={reason} />;
  const { test, practice } = words.options;
  return (
    <SelectField
      at={at}
      label={words.label}
      hint={at.value === 'after_end' ? test.help : practice.help}
      options={{ after_end: test.label, '': practice.label }}
    />
  );
}

export function WhyPractice({ reason }: { reason: NonNullable<RevealsVerdicts> }) {
  return (
    <Callout tone="info" title={words.isPractice}>
      <p>{words.options.practice.help}</p>
      <p>{words.why({ reason: sentence(reason.detail) })}</p>
    </Callout>
  );
}
