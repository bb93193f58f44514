import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { asObject, type Value } from '../json';
import { itemsOf, mapItems } from '../items';
import type { ItemFormProps } from './ClueForm';
import { NumberField, Section, SelectField, TextField } from './fields';
import { MarkdownField } from './media';
import { GroupProblems } from './problems';
import { Unlock } from './Unlock';

export function RoundForm({ hunt, at: round, idField }: ItemFormProps) {
  const document = asObject(hunt.value);
  const order = round.at('order').text || (round.at('open').value === undefined ? '' : 'fixed');
  const setOrder = (to: Value) =>
    round.update((old) => ({ ...asObject(old), order: to, open: to && asObject(old).open }));
  // The stored form has only `open` for a fixed order, which must outlast an emptied field.
  const open = round.view(
    (value) => value,
    (value) => ({ ...asObject(value), order }),
  );
  const loose = itemsOf(document, 'clues').filter((clue) => clue.round === undefined).length;
  const adopt = () =>
    hunt.update((value) =>
      mapItems(asObject(value), 'clues', (clue) => ({ ...clue, round: clue.round ?? round.at('id').text })),
    );
  return (
    <>
      <div className="stack form editor-basics">
        <GroupProblems at={round} />
        <TextField at={round.at('title')} label={editorText.form.title} />
        <MarkdownField at={round.at('description')} label={editorText.form.description} />
        <SelectField
          at={round.at('order').with(order, setOrder)}
          label={editorText.round.order}
          options={editorText.round.orders}
        />
        {order && <NumberField at={open.at('open')} label={editorText.round.open} placeholder="1" />}
        {loose > 0 && (
          <Button className="editor-add" onClick={adopt}>
            {editorText.round.adopt({ n: loose })}
          </Button>
        )}
      </div>
      <Unlock document={document} at={round.at('unlock')} always={editorText.unlock.always} />
      <Section title={editorText.form.more} of={[round.at('id')]}>
        {idField}
      </Section>
    </>
  );
}
