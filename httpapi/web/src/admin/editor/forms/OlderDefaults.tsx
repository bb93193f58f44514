import { editor as editorText, frame } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { attempt, toast } from '../../ui';
import { FIRST_DEFAULTS, movedTo } from '../../data/inForce';
import type { Editor } from '../editor';
import { asObject, type JsonObject } from '../json';
import { validate } from '../server';
import { Section } from './fields';

const words = editorText.settings.older;

/** Offers to move a hunt to the defaults of new hunts. That is an edit of the draft, which can be undone. */
export function OlderDefaults({ editor }: { editor: Editor }) {
  async function move() {
    const draft = { ...editor.state.get().document, id: undefined, defaults: undefined };
    const latest = asObject((await validate(draft)).defaults as JsonObject);
    if (Number(latest.defaults) > FIRST_DEFAULTS) editor.replace(movedTo(editor.state.get().document, latest));
    else toast(frame.upgradePending, { tone: 'bad' });
  }
  return (
    <Section title={words.title} of={[]}>
      <p className="muted small">{words.help}</p>
      <Button className="editor-add" onClick={() => attempt(move)}>
        {words.move}
      </Button>
    </Section>
  );
}
