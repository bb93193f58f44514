import { editor as editorText } from '../../../i18n/console';
import { Advanced } from '../advanced';
import type { Cursor } from '../json';
import * as f from './fields';

/** The terms of a hint or a skip. */
export function Price({ at }: { at: Cursor }) {
  return (
    <f.Columns>
      <f.NumberField at={at.at('cost')} label={editorText.hints.cost} unit={editorText.units.points} placeholder="0" />
      <Advanced of={[at.at('penalty')]}>
        <f.DurationField at={at.at('penalty')} label={editorText.hints.penalty} placeholder="0" />
      </Advanced>
      <f.DurationField at={at.at('after')} label={editorText.hints.after} placeholder="0" />
    </f.Columns>
  );
}
