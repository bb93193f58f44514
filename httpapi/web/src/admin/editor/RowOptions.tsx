import { Plus, X } from 'lucide-preact';
import { useId, useRef, useState } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { GrowingText } from './GrowingText';
import { equal } from './json';
import type { ImportRow } from './rows';

const words = editorText.create.list;

const MIN_OPTIONS = 2;

interface Option {
  text: string;
  isRight: boolean;
}

/** A row names its right options by their texts. */
function fieldsOf(options: Option[]) {
  const answers = options.filter(({ isRight, text }) => isRight && text.trim()).map(({ text }) => text);
  return { options: options.map(({ text }) => text), answers: answers.length > 0 ? answers : undefined };
}

function optionsOf({ options = [], answers = [] }: ImportRow): Option[] {
  return options.map((text, i) => ({ text, isRight: answers.includes(text) && options.indexOf(text) === i }));
}

/**
 * Returns the fields with which a row becomes a choice. Its typed answer is the right option, unless the import was not
 * sure of it. Lines below its question are options that were pasted without letters, and need not be typed again.
 */
export function asChoice({ task, options, answers, review, checked }: ImportRow): Partial<ImportRow> {
  if (options?.length) return {};

  const right = answers?.[0]?.split(';')[0]!.trim();
  const [, question = task, below = ''] = /^(.*?[?？:]) *\n(.+)/s.exec(task) ?? [];
  const listed = new Set([...below.split('\n').map((line) => line.trim()), right ?? ''].filter(Boolean));
  const answer = { answers: right && (!review || checked) ? [right] : undefined };
  if (listed.size < MIN_OPTIONS) return { ...answer, options: [right ?? '', ''] };
  return { ...answer, task: question, options: [...listed] };
}

interface Props {
  /** The number of the row. */
  n: number;
  row: ImportRow;
  onChange: (changes: Partial<ImportRow>) => void;
}

/** The options of a choice, of which the right ones are checked. */
export function RowOptions({ n, row, onChange }: Props) {
  const name = useId();
  const group = useRef<HTMLDivElement>(null);

  // While "10" is typed beside the right option "1", both have the same text for a moment. Only the last edit knows
  // which of them is right.
  const [edited, setEdited] = useState<Option[]>([]);
  const isCurrent = equal(fieldsOf(edited), { options: row.options, answers: row.answers });
  const options = isCurrent ? edited : optionsOf(row);
  const multiple = row.kind === 'checkbox' || (row.answers?.length ?? 0) > 1;

  function change(to: Option[], focused?: number) {
    setEdited(to);
    onChange(fieldsOf(to));
    if (focused !== undefined) setTimeout(() => group.current?.querySelectorAll('textarea')[focused]?.focus());
  }
  const add = () => change([...options, { text: '', isRight: false }], options.length);
  const remove = (i: number) => change([...options.slice(0, i), ...options.slice(i + 1)], Math.max(i - 1, 0));
  function setText(typedIn: Option, text: string) {
    change(options.map((option) => (option === typedIn ? { ...option, text: text.replaceAll('\n', ' ') } : option)));
  }

  function mark(chosen: Option) {
    const isRight = (option: Option) => (multiple ? option.isRight !== (option === chosen) : option === chosen);
    change(options.map((option) => ({ ...option, isRight: isRight(option) })));
  }

  /** Enter leads to the next option, or adds one. */
  function advance(event: KeyboardEvent, i: number) {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    if (i === options.length - 1) add();
    else group.current!.querySelectorAll('textarea')[i + 1]!.focus();
  }

  return (
    <div ref={group} className="editor-clue-answer editor-clue-options" role="group" aria-label={words.options({ n })}>
      {options.map((option, i) => {
        const label = words.option({ i: i + 1, n });
        return (
          <div key={i} data-right={option.isRight}>
            <label>
              <input
                type={(multiple ? 'checkbox' : 'radio') as 'radio'}
                name={name}
                aria-label={editorText.answers.marked({ name: option.text.trim() || label })}
                checked={option.isRight}
                onChange={() => mark(option)}
              />
            </label>
            <GrowingText
              className=""
              aria-label={label}
              placeholder={editorText.pasted.roles.option}
              value={option.text}
              onChange={(event) => setText(option, event.currentTarget.value)}
              onKeyDown={(event) => advance(event, i)}
            />
            {options.length > MIN_OPTIONS && (
              <IconButton
                variant="quiet"
                icon={X}
                label={editorText.form.remove({ name: label })}
                onClick={() => remove(i)}
              />
            )}
          </div>
        );
      })}
      <Button variant="quiet" icon={Plus} onClick={add}>
        {words.addOption}
      </Button>
    </div>
  );
}
