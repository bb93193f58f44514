/** The keys that teams start with, and those that a clue costs and gives. */

import { format } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { asNumber, type Cursor } from '../json';
import * as f from './fields';
import { PlayerText } from './text';

const words = editorText.keys;

export function KeySettings({ at }: { at: Cursor }) {
  const start = asNumber(at.at('start').value);
  return (
    <f.Section title={editorText.fields.keys} of={[at]} summary={start ? format.number(start) : ''}>
      <f.NumberField at={at.optional.at('start')} label={words.start} hint={words.startHelp} placeholder="0" />
    </f.Section>
  );
}

export function ClueKeys({ clue }: { clue: Cursor }) {
  const cost = clue.at('key_cost');
  const gives = clue.at('gives_keys');
  const teaser = clue.at('teaser');
  const amounts = { cost: asNumber(cost.value) ?? 0, gives: asNumber(gives.value) ?? 0 };
  return (
    <f.Section
      title={editorText.fields.keys}
      of={[cost, gives, teaser]}
      summary={amounts.cost || amounts.gives ? words.summary(amounts) : ''}
    >
      <f.Columns>
        <f.NumberField at={cost} label={editorText.fields.key_cost} hint={words.costHelp} placeholder="0" />
        <f.NumberField at={gives} label={editorText.fields.gives_keys} hint={words.givesHelp} placeholder="0" />
      </f.Columns>
      {!!(cost.value || teaser.value) && (
        <PlayerText at={teaser} label={editorText.fields.teaser} hint={words.teaserHelp} />
      )}
    </f.Section>
  );
}
