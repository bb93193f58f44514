/** The list in which the clues of a new hunt are typed or pasted. It always ends with an empty row. */

import { MapPin, X } from 'lucide-preact';
import { useRef, useState } from 'preact/compat';
import { editor as catalog, inSentence } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { isEmpty, isTable, parseList, placeIn, type Row } from './list';
import { formatPoint, linkIn } from './places';

const words = catalog.create.list;

export const EMPTY_ROW: Row = { task: '', answer: '' };

interface Props {
  rows: Row[];
  numbered: boolean;
  /** An answer may name a place. */
  withPlaces: boolean;
  /** Says what becomes of a row without an answer. */
  unanswered: string;
  onChange: (rows: Row[]) => void;
  /** Gets a pasted text that has more than two columns. */
  onTable: (text: string) => void;
}

export function ClueRows({ rows, numbered, withPlaces, unanswered, onChange, onTable }: Props) {
  const list = useRef<HTMLOListElement>(null);
  /** The last paste that was split, which the user may have meant as one clue. */
  const [split, setSplit] = useState<{ at: number; count: number; text: string }>();

  function replace(at: number, count: number, by: Row[]) {
    const next = rows.toSpliced(at, count, ...by);
    onChange(next.length > 0 && isEmpty(next.at(-1)!) ? next : [...next, EMPTY_ROW]);
    setSplit(undefined);
  }

  function paste(event: ClipboardEvent, at: number) {
    const text = event.clipboardData?.getData('text/plain') ?? '';
    if (!text.trim() || !isEmpty(rows[at]!)) return;
    event.preventDefault();
    if (isTable(text)) return onTable(text);

    const pasted = parseList(text);
    replace(at, 1, pasted);
    if (pasted.length > 1) setSplit({ at, count: pasted.length, text });
  }

  /** Enter leads to the next clue, and must not submit the form. */
  function advance(event: KeyboardEvent, at: number) {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    list.current!.querySelectorAll('textarea')[at + 1]?.focus();
  }

  return (
    <div className="stack tight">
      <ol ref={list} className="plain editor-clue-rows" aria-label={words.title}>
        {rows.map((row, i) => {
          const name = catalog.outline.newClue({ n: i + 1 });
          const isLast = i === rows.length - 1;
          const placeholder = i === 0 ? words.taskExample : words.next;
          return (
            <li key={i}>
              <span className="editor-number" data-plain={!numbered}>
                {numbered && i + 1}
              </span>
              <div className="editor-clue-task">
                <textarea
                  className="input"
                  dir="auto"
                  rows={1}
                  aria-label={name}
                  placeholder={placeholder}
                  value={row.task}
                  onChange={(event) => replace(i, 1, [{ ...row, task: event.currentTarget.value }])}
                  onPaste={(event) => paste(event, i)}
                />
                <div className="input">{`${row.task || placeholder} `}</div>
              </div>
              <input
                className="input"
                dir="auto"
                autoComplete="off"
                autoCapitalize="none"
                enterKeyHint="next"
                aria-label={catalog.answers.name({ n: i + 1 })}
                placeholder={row.task ? unanswered : i === 0 ? words.answerExample : words.answer}
                value={row.answer}
                onChange={(event) => replace(i, 1, [{ ...row, answer: event.currentTarget.value }])}
                onKeyDown={(event) => advance(event, i)}
              />
              {!isLast && (
                <IconButton
                  variant="quiet"
                  icon={X}
                  tabIndex={-1} // Tab leads to the next clue, and emptying a row removes it as well
                  label={catalog.form.remove({ name: inSentence(name) })}
                  onClick={() => replace(i, 1, [])}
                />
              )}
              {withPlaces && <PlaceNote answer={row.answer} />}
            </li>
          );
        })}
      </ol>
      <div role="status">
        {split && (
          <p className="row wrap small">
            {words.split({ n: split.count })}
            <Button onClick={() => replace(split.at, split.count, [{ task: split.text.trim(), answer: '' }])}>
              {words.join}
            </Button>
          </p>
        )}
      </div>
    </div>
  );
}

/** Says that an answer was read as a place, or why a link was not. */
function PlaceNote({ answer }: { answer: string }) {
  const place = placeIn(answer);
  if (!place && !linkIn(answer)) return null;
  return (
    <p className="editor-place-note row small" data-found={!!place}>
      <MapPin /> {place ? `${catalog.map.kinds.visit} · ${formatPoint(place)}` : catalog.place.noPosition}
    </p>
  );
}
