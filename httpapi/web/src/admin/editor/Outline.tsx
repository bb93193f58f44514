import { Layers, Plus, Settings2 } from 'lucide-preact';
import { memo, useEffect, useRef, useState, type DragEvent } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { firstWords } from '../data/title';
import { SearchBox } from '../ui';
import { AdvancedSwitch, type AdvancedState } from './advanced';
import { newClue } from './changes';
import type { Editor } from './editor';
import { ProblemIcon, type Problem } from './forms/problems';
import { asText, type JsonObject } from './json';
import {
  clueNumbers,
  groups,
  idOf,
  insert,
  itemsOf,
  mapItems,
  move,
  newId,
  renumber,
  subjectOf,
  titleOf,
  type List,
} from './items';
import { LibraryMenu } from './library/buttons';
import type { Select, ViewProps } from './view';

/** A longer list can be searched. */
const SEARCH_FROM = 15;
const DRAG_TYPE = 'application/x-cairn-clue';

/** The settings, rounds and clues of a hunt. */
export function Outline(props: ViewProps & { advanced: AdvancedState }) {
  const { editor, document, check, problems, selection, round, select, advanced } = props;
  const [query, setQuery] = useState('');
  const tones = new Map<string, Problem['tone']>();
  for (const { path, tone } of [...problems].reverse()) {
    const { list, id } = subjectOf(check?.document ?? document, path);
    tones.set(`${list} ${id}`, tone);
  }
  const count = itemsOf(document, 'clues').length;
  const matches = (clue: JsonObject) =>
    `${titleOf(clue)} ${idOf(clue)} ${asText(clue.prompt)}`.toLowerCase().includes(query.trim().toLowerCase());

  function add(list: List, item: JsonObject) {
    editor.edit((latest) => insert(latest, list, item));
    setQuery('');
    const first = list === 'clues' ? 'prompt' : 'title';
    select({ list, id: idOf(item) }, { path: `${list}[${itemsOf(document, list).length}].${first}` });
  }
  const addClue = () => add('clues', newClue(document, round));
  const addRound = () =>
    add('rounds', {
      id: newId('round'),
      title: editorText.outline.newRound({ n: itemsOf(document, 'rounds').length + 1 }),
    });

  const numbers = clueNumbers(document);
  function row(list: List, item: JsonObject) {
    const [id, selected] = [idOf(item), selection?.list === list && selection.id === idOf(item)];
    return (
      <Row
        key={id}
        {...{ editor, list, id, selected, select }}
        number={numbers.get(id)}
        prompt={item.title ? asText(item.prompt) : ''}
        title={titleOf(item, document)}
        points={asText(item.points)}
        tone={tones.get(`${list} ${id}`)}
        needsReview={!!item.review}
      />
    );
  }
  return (
    <nav className="editor-outline" aria-label={editorText.outline.label}>
      <button
        type="button"
        className="editor-row"
        aria-current={selection?.list === 'settings'}
        onClick={() => select({ list: 'settings', id: '' })}
      >
        <Settings2 />
        <strong className="grow">{editorText.settings.title}</strong>
        <Mark tone={tones.get('settings ')} />
      </button>
      {(count >= SEARCH_FROM || query) && (
        <div>
          <SearchBox label={editorText.outline.search} value={query} onChange={setQuery} />
        </div>
      )}
      <div className="editor-rows">
        {groups(document).map(({ round, clues }) => (
          <div key={round ? idOf(round) : ''} className="editor-group">
            {round && row('rounds', round)}
            {clues.map((clue) => matches(clue) && row('clues', clue))}
          </div>
        ))}
        {count === 0 && <p className="muted small">{editorText.outline.empty}</p>}
      </div>
      <div className="editor-outline-actions">
        <Button icon={Plus} aria-label={editorText.outline.addClue} onClick={addClue}>
          {editorText.outline.clue}
        </Button>
        {(advanced.on || !!document.rounds) && (
          <Button icon={Plus} aria-label={editorText.outline.addRound} onClick={addRound}>
            {editorText.outline.round}
          </Button>
        )}
      </div>
      <LibraryMenu {...props} />
      <AdvancedSwitch {...advanced} />
    </nav>
  );
}

/** A title such as "Clue 3" does not say which clue it is. It need not be in the console's language. */
const isNumberOnly = (title: string) => /^\p{L}+ \d+$/u.test(title);

function Mark({ tone }: { tone?: Problem['tone'] }) {
  return tone ? <ProblemIcon tone={tone} label={editorText.problems.tones[tone]} /> : null;
}

interface RowProps {
  editor: Editor;
  list: List;
  id: string;
  title: string;
  prompt: string;
  number?: number;
  points: string;
  tone?: Problem['tone'];
  needsReview: boolean;
  selected: boolean;
  select: Select;
}

/** A clue can be dropped on another, or on a round. The form's menu does the same without a mouse. */
const Row = memo(function Row({
  editor,
  list,
  id,
  title,
  prompt,
  number,
  points,
  tone,
  needsReview,
  selected,
  select,
}: RowProps) {
  const [over, setOver] = useState(false);
  const ref = useRef<HTMLButtonElement>(null);
  useEffect(() => void (selected && ref.current?.scrollIntoView({ block: 'nearest' })), [selected]);
  function onDragOver(event: DragEvent<HTMLElement>) {
    if (!event.dataTransfer?.types.includes(DRAG_TYPE)) return;
    event.preventDefault();
    setOver(true);
  }
  function onDrop(event: DragEvent<HTMLElement>) {
    event.preventDefault();
    setOver(false);
    const dragged = event.dataTransfer!.getData(DRAG_TYPE);
    const join = (clue: JsonObject) => (idOf(clue) === dragged ? { ...clue, round: id } : clue);
    editor.edit((latest) => {
      const moved = list === 'clues' ? move(latest, list, dragged, id) : mapItems(latest, 'clues', join);
      return renumber(latest, moved, editorText.outline.newClue);
    });
  }
  return (
    <button
      ref={ref}
      type="button"
      className={`editor-row ${list}`}
      aria-current={selected}
      data-over={over}
      draggable={list === 'clues'}
      onClick={() => select({ list, id })}
      onDragStart={(event) => event.dataTransfer?.setData(DRAG_TYPE, id)}
      onDragOver={onDragOver}
      onDragLeave={() => setOver(false)}
      onDrop={onDrop}
    >
      {list === 'rounds' ? (
        <Layers />
      ) : (
        <span className="editor-number" data-plain={!number}>
          {number}
        </span>
      )}
      <span className="grow">
        <bdi className="editor-excerpt">{title}</bdi>
        {prompt && isNumberOnly(title) && <bdi className="editor-excerpt muted small">{firstWords(prompt)}</bdi>}
      </span>
      {needsReview ? (
        <Chip tone="warn">{editorText.review.mark}</Chip>
      ) : tone ? (
        <Mark tone={tone} />
      ) : (
        points && <span className="muted small numeric">{points}</span>
      )}
    </button>
  );
});
