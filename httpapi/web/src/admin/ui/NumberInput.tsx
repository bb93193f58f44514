import { useState, type ComponentProps, type KeyboardEvent } from 'preact/compat';
import { frame } from '../../i18n/console';
import { Field } from '../../ui/Field';
import { localNumber, plainNumber } from '../data/numbers';

interface Range {
  /** The default is 0. */
  min?: number;
  max?: number;
  /** Allows decimals. */
  fractions?: boolean;
}

/** Returns a typed number, undefined for an empty field, or NaN if the text is no number in the range. */
function readNumber(text: string, { min = 0, max = Number.MAX_SAFE_INTEGER, fractions }: Range) {
  if (!text.trim()) return undefined;
  const number = Number(plainNumber(text));
  return number >= min && number <= max && (fractions || Number.isInteger(number)) ? number : NaN;
}

interface Props extends Range, Pick<ComponentProps<typeof Field>, 'label' | 'hint' | 'placeholder' | 'required'> {
  initial?: number;
  /** Gets undefined while the field is empty, and NaN while it shows an error. */
  onChange: (value: number | undefined) => void;
  /** For a field outside a form. A key that is held down calls it once. */
  onEnter?: () => void;
}

/**
 * A field for a number, which shows an error and blocks its form while its text is anything else. A browser's own number
 * field would report "2+" as empty, and may turn "2,5" into 25.
 */
export function NumberInput({ min = 0, max, fractions, initial, onChange, onEnter, ...field }: Props) {
  const [text, setText] = useState(localNumber(String(initial ?? '')));
  const range = { min, max, fractions };
  const value = readNumber(text, range);
  const expected = frame.number({ whole: !fractions, hasMax: max !== undefined, min, max: max ?? 0 });

  function type(next: string) {
    setText(next);
    onChange(readNumber(next, range));
  }
  function press(event: KeyboardEvent) {
    if (event.key === 'Enter' && !event.repeat && !event.isComposing) onEnter?.();

    const by = { ArrowUp: 1, ArrowDown: -1 }[event.key];
    if (!by || Number.isNaN(value)) return;
    event.preventDefault();
    type(localNumber(String(Math.min(Math.max(min, Math.round(value ?? 0) + by), max ?? Infinity))));
  }
  return (
    <Field
      {...field}
      verbatim
      role="spinbutton"
      inputMode={fractions ? 'decimal' : 'numeric'}
      aria-valuemin={min}
      aria-valuemax={max}
      error={Number.isNaN(value) ? expected : undefined}
      value={text}
      onChange={type}
      onKeyDown={press}
    />
  );
}
