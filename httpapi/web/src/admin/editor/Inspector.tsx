/** The form of whatever is selected. */

import { ArrowDown, ArrowLeft, ArrowUp, Copy, Trash2 } from 'lucide-preact';
import { useId, useState } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { IconButton } from '../../ui/Button';
import { FIRST_DEFAULTS, inForce, versionOf } from '../data/inForce';
import { Menu, toast } from '../ui';
import { withChanged, withCopy, withMoved, without } from './changes';
import { DeleteDialog } from './dialogs';
import { ClueForm } from './forms/ClueForm';
import { IdField } from './forms/fields';
import { OlderDefaults } from './forms/OlderDefaults';
import { Review } from './forms/Review';
import { RoundForm } from './forms/RoundForm';
import { SettingsForm } from './forms/SettingsForm';
import { WhyPractice } from './forms/Verdicts';
import { asObject, Cursor, type JsonObject } from './json';
import * as items from './items';
import { LanguageBar } from './LanguageBar';
import { cluesToReview, lacksAnswer } from './review';
import { readStats } from './server';
import type { ViewProps } from './view';

export function Inspector(props: ViewProps & { onBack: () => void }) {
  const { editor, document, selection, select, onBack } = props;
  const heading = useId();
  const hunt = new Cursor(document, [], (change, source) => editor.edit((latest) => asObject(change(latest)), source));
  const { list, id } = selection && selection.list !== 'settings' ? selection : { list: undefined, id: '' };
  const index = list ? items.indexOf(document, list, id) : -1;
  const item = list && items.itemsOf(document, list)[index];
  // A new id must not mount the form again, which would take the focus from the next field.
  const [firstIds] = useState(() => new Map<string, string>());
  const firstId = firstIds.get(id) ?? id;

  function form() {
    const { offlineClues, revealsVerdicts } = props.check ?? {};
    if (!list || !item) {
      const { saved, written, base, defaults } = props;
      const isOlder = !!defaults && versionOf(written, defaults) === FIRST_DEFAULTS;
      return (
        <>
          <SettingsForm
            {...{ hunt, offlineClues, revealsVerdicts, select, saved, written }}
            stored={inForce(base.document, base.defaults)}
          />
          {isOlder && <OlderDefaults editor={editor} />}
        </>
      );
    }
    // An upload may end after the item has moved, so it is looked up by its id.
    const at = new Cursor(item, [list, index], (change, source) =>
      editor.edit((latest) => withChanged(latest, list, id, (before) => asObject(change(before))), source),
    );
    function rename(to: string) {
      firstIds.set(to, firstId);
      editor.edit((latest) => items.rename(latest, list!, id, to));
      select({ list: list!, id: to }, { stay: true });
    }
    const Form = list === 'clues' ? ClueForm : RoundForm;
    const taken = (to: string) => items.indexOf(document, list, to) >= 0;
    const next = cluesToReview(document).find((clue) => clue !== item);
    return (
      <>
        <Review
          at={at.at('review')}
          lacksAnswer={lacksAnswer(item)}
          onNext={next && (() => select({ list: 'clues', id: items.idOf(next) }))}
        />
        {revealsVerdicts?.path?.startsWith(`${list}[${index}]`) && <WhyPractice reason={revealsVerdicts} />}
        <Form
          hunt={hunt}
          at={at}
          offlineClues={offlineClues}
          idField={<IdField key={id} at={at.at('id')} hint={editorText.form.idHelp} taken={taken} onRename={rename} />}
        />
      </>
    );
  }
  return (
    <section key={`${list} ${firstId}`} className="editor-inspector" aria-labelledby={heading}>
      <header className="editor-toolbar row">
        <IconButton
          className="editor-narrow"
          variant="quiet"
          icon={ArrowLeft}
          label={editorText.outline.back}
          onClick={onBack}
        />
        <h2 id={heading} className="grow">
          <bdi>{item ? items.titleOf(item, document) : editorText.settings.title}</bdi>
        </h2>
        {list && item && <ItemMenu {...props} list={list} item={item} />}
      </header>
      <LanguageBar {...props} />
      <div className="editor-form">{form()}</div>
    </section>
  );
}

function ItemMenu({
  hunt,
  editor,
  base,
  document,
  written,
  select,
  list,
  item,
}: ViewProps & { list: items.List; item: JsonObject }) {
  const [id, title] = [items.idOf(item), items.titleOf(item, document)];
  const [asking, setAsking] = useState<{ solved?: number }>();
  const siblings = items.itemsOf(document, list).filter((other) => other.round === item.round);
  const [before, after] = [-1, 1].map((step) => siblings[siblings.indexOf(item) + step]);
  const moveTo = (other: JsonObject) => editor.edit((latest) => withMoved(latest, list, id, items.idOf(other)));
  function duplicate() {
    const original = items.itemsOf(written, list)[items.indexOf(written, list, id)]!;
    const copy = items.newId(list === 'clues' ? 'clue' : 'round');
    editor.edit((latest) => withCopy(latest, list, original, copy));
    select({ list, id: copy });
  }
  async function askOrRemove() {
    if (list !== 'clues' || items.indexOf(base.document, list, id) < 0) return remove(false);
    const stats = await readStats(hunt);
    const solved = stats && (stats.clues.find((clue) => clue.id === id)?.solved ?? 0);
    if (solved === 0) remove(false);
    else setAsking({ solved });
  }
  function remove(revoke: boolean) {
    editor.edit((latest) => without(latest, list, id, revoke));
    const neighbor = after ?? before;
    select(neighbor && { list, id: items.idOf(neighbor) }, { stay: true });
    toast(editorText.outline.deleted({ title }));
  }
  return (
    <>
      <Menu
        label={editorText.outline.actions[list]}
        items={[
          { label: editorText.outline.duplicate, icon: Copy, onSelect: duplicate },
          before && { label: editorText.outline.up, icon: ArrowUp, onSelect: () => moveTo(before) },
          after && { label: editorText.outline.down, icon: ArrowDown, onSelect: () => moveTo(after) },
          { label: editorText.outline.delete, icon: Trash2, danger: true, onSelect: askOrRemove },
        ]}
      />
      {asking && (
        <DeleteDialog title={title} solved={asking.solved} onDelete={remove} onClose={() => setAsking(undefined)} />
      )}
    </>
  );
}
