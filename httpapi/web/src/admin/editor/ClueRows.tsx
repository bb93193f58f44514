/** The rows of a new hunt, each with what it became. The last row is empty, and takes the next clue or a pasted list. */

import { Trash2 } from 'lucide-preact';
import { useEffect, useRef, useState } from 'preact/compat';
import { t } from '../../i18n';
import { editor as editorText, inSentence } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Select } from '../ui';
import { ProblemIcon } from './forms/problems';
import { GrowingText } from './GrowingText';
import type { ClueList } from './list';
import { isAboutPlace } from './review';
import { RowOptions } from './RowOptions';
import { isChoice, isEmpty, isIncomplete, type ImportRow, type Row } from './rows';

const words = editorText.create.list;

/** A longer list shows only its first rows and those to check, until the organizer asks for all. */
const MAX_SHOWN = 60;

type Kind = keyof typeof words.kinds;

/** The kinds that all rows can be given at once. A choice needs options of its own. */
export const COMMON_KINDS: Kind[] = ['text', 'open', 'code', 'geo', 'photo', 'continue'];

export const kindOption = (value: string) => ({ value, label: words.kinds[value as Kind] ?? value });

/** The placeholder of an empty answer, for the kinds that need no typed answer. */
const unanswered: Record<string, string | undefined> = {
  code: words.unanswered.code,
  geo: words.unanswered.place,
  photo: words.unanswered.other,
  continue: words.unanswered.other,
  staff: words.unanswered.other,
};

interface Props {
  list: ClueList;
  /** The number of the row that has the focus, or whose line in a pasted text has the caret. */
  current?: number;
  onCurrent: (n: number) => void;
  hidesPoints?: boolean;
  /** The placeholders of the first row. */
  examples: { task: string; answer: string };
  onKind: (row: Row, kind: string) => void;
}

export function ClueRows({ list, current, onCurrent, hidesPoints, examples, onKind }: Props) {
  const [showsAll, setShowsAll] = useState(false);

  // A row that has been shown stays, also after its correction has removed its mark.
  const [revealed] = useState(() => new Set<number>());
  for (const [i, row] of list.rows.entries()) {
    if (i < MAX_SHOWN || i + 1 === current || isEmpty(row) || list.isMarked(row)) revealed.add(row.key);
  }
  const isShown = ({ key }: Row) => showsAll || revealed.has(key);
  const hidden = list.rows.filter((row) => !isShown(row)).length;

  // Beside a text, which stays in view, the rows follow its caret. Below a text, that would scroll the text away.
  const rows = useRef<HTMLOListElement>(null);
  useEffect(() => {
    const isBeside =
      (document.activeElement?.getBoundingClientRect().right ?? 0) < rows.current!.getBoundingClientRect().left;
    if (isBeside) rows.current!.querySelector('[data-current=true]')?.scrollIntoView({ block: 'nearest' });
  }, [current]);

  function paste(event: ClipboardEvent, row: Row) {
    const text = event.clipboardData?.getData('text/plain') ?? '';
    if (!text.trim() || !isEmpty(row)) return;
    event.preventDefault();
    list.paste(row.key, text);
  }

  /** Enter leads to the next clue, and must not submit the form. */
  function advance(event: KeyboardEvent) {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    (event.currentTarget as Element).closest('li')!.nextElementSibling?.querySelector('textarea')?.focus();
  }

  function item(row: Row, i: number) {
    const { key, fields, conflict } = row;
    const became = list.became(row);
    const n = i + 1;
    const name = editorText.outline.newClue({ n });
    const isLast = isEmpty(row) && n === list.rows.length;
    // A row is incomplete while it is being typed. It says so in few words, which do not move the rows below.
    const isInProgress = !row.origin && isIncomplete(became) && became.review !== 'bad_options';
    const doubt = isInProgress ? undefined : became.unsure;
    const hasOptions = !!fields.options?.length && isChoice(list.kindOfAll ?? fields.kind ?? became.kind);

    // A pin can be checked only on the editor's map, and what is missing cannot be confirmed.
    const lacksAnswer = became.kind === 'text' && !became.answers?.length;
    const canConfirm = !isAboutPlace(became.review) && !isIncomplete(became) && !lacksAnswer;

    return (
      <li
        key={key}
        data-unsure={!!(doubt || conflict)}
        data-kind={became.kind}
        data-current={!!row.origin && n === current}
        onFocusIn={() => onCurrent(n)}
      >
        <span className="editor-number">{n}</span>
        <GrowingText
          aria-label={name}
          placeholder={i === 0 ? examples.task : words.next}
          value={fields.task}
          onChange={(event) => list.correct(key, { task: event.currentTarget.value })}
          onPaste={(event) => paste(event, row)}
        />
        {hasOptions ? (
          <RowOptions n={n} row={fields} onChange={(changes) => list.correct(key, changes)} />
        ) : (
          <GrowingText
            className="editor-clue-answer"
            autoComplete="off"
            autoCapitalize="none"
            enterkeyhint="next"
            aria-label={editorText.answers.name({ n })}
            placeholder={i === 0 && isEmpty(row) ? examples.answer : (unanswered[became.kind ?? ''] ?? words.answer)}
            value={fields.answers?.join('; ') ?? ''}
            onChange={(event) => list.correct(key, withAnswer(fields, event.currentTarget.value, list.firstKind))}
            onKeyDown={advance}
          />
        )}
        {!isLast && (
          <IconButton
            variant="quiet"
            icon={Trash2}
            tabIndex={-1} // Tab leads to the next clue, and emptying a row removes it as well
            label={editorText.form.remove({ name: inSentence(name) })}
            onClick={() => list.remove(key)}
          />
        )}
        {!isEmpty(row) && (
          <Outcome
            isInProgress={isInProgress}
            n={n}
            row={fields}
            became={hasOptions ? { ...became, kind: fields.kind ?? became.kind } : became}
            hidesPoints={hidesPoints}
            onKind={(kind) => onKind(row, kind)}
          />
        )}
        {doubt && (
          <div className="editor-clue-unsure small">
            <p className="editor-problem tone-warn">
              <ProblemIcon tone="warn" label={editorText.review.mark} /> {doubt}
            </p>
            {canConfirm && (
              <Button aria-label={words.confirm({ n })} onClick={() => list.correct(key, { checked: true })}>
                {editorText.review.confirm}
              </Button>
            )}
          </div>
        )}
        {conflict && (
          <div className="editor-clue-unsure small">
            <p className="editor-problem tone-warn">
              <ProblemIcon tone="warn" label={editorText.review.mark} /> {words.conflicts[conflict]}
            </p>
            <Button onClick={() => list.followText(key)}>{words.followText}</Button>
          </div>
        )}
      </li>
    );
  }

  return (
    <div className="stack tight">
      <fieldset className="editor-radios" disabled={list.isReadOnly}>
        <ol ref={rows} className="plain editor-clue-rows" aria-label={words.title} aria-busy={list.isSplitting}>
          {list.rows.map((row, i) => isShown(row) && item(row, i))}
        </ol>
      </fieldset>
      {hidden > 0 && <Button onClick={() => setShowsAll(true)}>{words.more({ n: hidden })}</Button>}
    </div>
  );
}

/**
 * A new answer decides the row's kind, unless the form gives all rows a first kind. A model answer does not, nor does
 * the hiding place of a QR code.
 */
function withAnswer({ kind, answers }: ImportRow, text: string, firstKind?: string): Partial<ImportRow> {
  const keepsKind = !!firstKind || kind === 'open' || (kind === 'code' && !!answers?.length);
  return {
    answers: text ? [text.replaceAll('\n', ' ')] : undefined,
    options: undefined,
    kind: keepsKind ? kind : undefined,
  };
}

interface OutcomeProps extends Pick<Props, 'hidesPoints'> {
  n: number;
  row: ImportRow;
  became: ImportRow;
  isInProgress: boolean;
  onKind: (kind: string) => void;
}

/** The kind and the points of a row, and what else it has, such as a hint. */
function Outcome({ n, row, became: { kind, points, review }, hidesPoints, isInProgress, onKind }: OutcomeProps) {
  const kinds = new Set([...COMMON_KINDS, 'choice', ...(isChoice(kind) ? ['checkbox'] : []), kind ?? 'text']);
  const meanings: Record<string, string | undefined> = editorText.columns.meanings;
  const others = Object.entries(row.other ?? {}).map(([meaning, values]) =>
    words.other({ name: meanings[meaning] ?? meaning, value: values?.join(', ') ?? '' }),
  );

  // The line has its height before the first response, so that the next row does not move.
  return (
    <div className="editor-clue-outcome small muted">
      {kind && (
        <>
          <Select
            compact
            label={words.kindOf({ n })}
            options={[...kinds].map(kindOption)}
            value={kind}
            onChange={onKind}
          />
          {isInProgress ? (
            <Chip tone="warn">
              {review === 'no_place' ? words.noPlace : review === 'no_key' ? words.noKey : words.noAnswer}
            </Chip>
          ) : (
            <span>{(hidesPoints ? others : [t.common.points({ n: points ?? 0 }), ...others]).join(' · ')}</span>
          )}
        </>
      )}
    </div>
  );
}
