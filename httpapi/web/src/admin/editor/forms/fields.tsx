/** Form fields that are bound to a value of the draft. They convert input, and leave its validation to the server. */

import { ChevronRight, Plus, X } from 'lucide-preact';
import { useEffect, useId, useState, type ComponentProps, type ReactNode } from 'preact/compat';
import { parseDuration } from '../../../data/time';
import { format } from '../../../i18n';
import { editor as editorText, inSentence, time } from '../../../i18n/console';
import { Button, IconButton } from '../../../ui/Button';
import { localNumber, plainNumber } from '../../data/numbers';
import { Checkbox, timeInput } from '../../ui';
import { Offered } from '../advanced';
import { asList, asText, equal, formatPath, type Cursor, type Json, type Value } from '../json';
import { GroupProblems, Messages, ProblemIcon, useProblems } from './problems';
import { Original, useTranslation, type Translation } from './translation';

export interface FieldProps {
  at: Cursor;
  label: string;
  hint?: string;
  placeholder?: string;
  /** The label is for screen readers only. */
  bare?: boolean;
  /** What follows the control on its line. */
  children?: ReactNode;
}

type Attributes = { id: string; 'data-path': string; 'aria-invalid': boolean; 'aria-describedby': string };

interface FrameProps extends FieldProps {
  control: (attributes: Attributes) => ReactNode;
  /** The value has fields of its own, which show their problems. */
  exact?: boolean;
  /** Why the typed text is not in the draft. */
  error?: string;
  translation?: Translation;
}

/** A control with its label, its hint and its problems. */
export function Frame({ at, label, hint, bare, control, exact, error, translation, children }: FrameProps) {
  const id = useId();
  const path = formatPath(at.path);
  const problems = [...useProblems([at], exact), ...(error ? [{ path, detail: error, tone: 'bad' as const }] : [])];
  const invalid = problems.some(({ tone }) => tone === 'bad');
  return (
    <Offered of={[at]}>
      <div className="field editor-field" data-blank={!error && (at.value ?? '') === ''}>
        <label htmlFor={id} className={bare ? 'visually-hidden' : undefined}>
          {label}
        </label>
        <div className="row">
          {control({ id, 'data-path': path, 'aria-invalid': invalid, 'aria-describedby': `${id}-notes` })}
          {children}
        </div>
        <div id={`${id}-notes`} className="editor-notes">
          {translation && <Original {...translation} />}
          <Messages problems={problems} />
          {hint && <p className="muted small">{hint}</p>}
        </div>
      </div>
    </Offered>
  );
}

/** How a value is typed. `parse` returns null for a text that stands for no value. */
export interface Codec {
  format(value: Value): string;
  parse(text: string): Value;
}

/**
 * Keeps the typed text while it stands for the value, so that "1." or "47.2," is not rewritten under the caret. A field
 * that was emptied shows its default only once `isEditing` has ended.
 */
export function useTyped(at: Cursor, { format, parse }: Codec, isEditing = false) {
  const [typed, setTyped] = useState<{ text: string; value: Value }>();
  const isEmptied = typed?.text === '';
  useEffect(() => void (isEmptied && !isEditing && setTyped(undefined)), [isEditing]);
  const text = typed && (equal(typed.value, at.value) || (isEmptied && isEditing)) ? typed.text : format(at.value);
  function onChange({ currentTarget }: { currentTarget: { value: string; validity?: ValidityState } }) {
    const { value: text, validity } = currentTarget;
    const value = validity?.badInput ? null : parse(text);
    setTyped({ text, value: value === null ? at.value : value });
    if (value !== null) at.type(value);
  }
  return { value: text, onChange, unreadable: text === typed?.text && parse(text) === null };
}

const plain: Codec = { format: asText, parse: (text) => text || undefined };

interface InputProps extends FieldProps {
  codec?: Codec;
  /** What to say if the codec cannot read the text. */
  unreadable?: string;
  /** Turns off autocorrection. */
  verbatim?: boolean;
  attributes?: Pick<ComponentProps<'input'>, 'inputMode' | 'className'> & { type?: string };
}

type TextProps = Omit<InputProps, 'unreadable'> & { unreadable?: string | ((text: string) => string) };

export function TextField({ codec = plain, unreadable, verbatim, attributes, placeholder, ...frame }: TextProps) {
  const translation = useTranslation(frame.at);
  const [editing, setEditing] = useState(false);
  const { unreadable: failed, ...typed } = useTyped(translation.at, codec, editing);
  // A browser reports a date that is only partly filled in as empty.
  const [partial, setPartial] = useState(false);
  const advice = typeof unreadable === 'function' ? unreadable(typed.value) : unreadable;
  return (
    <Frame
      {...frame}
      translation={translation}
      error={(failed || partial) && !editing ? advice : undefined}
      control={(common) => (
        <input
          className="input grow"
          dir="auto"
          lang={translation.language}
          autoComplete="off"
          placeholder={placeholder}
          onFocus={() => setEditing(true)}
          onBlur={({ currentTarget }) => (setEditing(false), setPartial(currentTarget.validity.badInput))}
          {...(verbatim && { autoCorrect: 'off', autoCapitalize: 'none', spellcheck: false })}
          {...(attributes as object)}
          {...common}
          {...typed}
        />
      )}
    />
  );
}

/** Anything but a number is kept as text, so that the server reports it. */
function parseNumber(text: string): number | string | undefined {
  const plain = plainNumber(text);
  return plain ? Number(plain) : text.trim() || undefined;
}

const formatNumber = (value: Value) => localNumber(asText(value));

/** A number that is stored as text, so that no digit is lost. */
export const exactNumber: Codec = {
  format: formatNumber,
  parse: (text) => plainNumber(text) ?? (text.trim() || undefined),
};

/** Degrees are copied from map applications, and have no thousands: "47.205" is a fraction in any locale. */
export const degrees: Codec = {
  format: asText,
  parse(text) {
    const plain = plainNumber(text.replace(',', '.'), '.');
    return plain ? Number(plain) : text.trim() || undefined;
  },
};

export function NumberField({ unit, codec, ...props }: InputProps & { unit?: string }) {
  return (
    <TextField
      codec={codec ?? { format: formatNumber, parse: parseNumber }}
      attributes={{ inputMode: 'decimal' }}
      {...props}
    >
      {unit && <span className="muted small">{unit}</span>}
    </TextField>
  );
}

export function DurationField({ seconds, ...props }: FieldProps & { seconds?: boolean }) {
  const [suffix, ms] = seconds ? ['s', 1000] : ['m', 60_000];
  const codec: Codec = {
    format: (value) =>
      value === undefined ? '' : formatNumber(Number((parseDuration(asText(value)) / ms).toFixed(3))),
    parse(text) {
      const number = parseNumber(text);
      return typeof number === 'number' ? `${number}${suffix}` : number;
    },
  };
  return <NumberField codec={codec} unit={seconds ? editorText.units.seconds : editorText.units.minutes} {...props} />;
}

const localTime: Codec = {
  format: (value) => timeInput.format(Date.parse(asText(value))),
  parse(text) {
    const at = timeInput.parse(text);
    return !text ? undefined : isNaN(at) ? null : new Date(at).toISOString();
  },
};

/** A time in the hunt's time zone. */
export function TimeField(props: FieldProps) {
  const label = timeInput.label(props.label, Date.parse(props.at.text));
  // The key discards the typed text when the zone changes.
  return (
    <TextField
      key={format.zone()}
      codec={localTime}
      unreadable={time.unreadable}
      attributes={{ type: 'datetime-local' }}
      {...props}
      label={label}
    />
  );
}

/** A list on one line, separated by commas. */
export function ListField({ numbers, ...props }: FieldProps & { numbers?: boolean }) {
  const codec: Codec = {
    format: (value) => asList(value).map(asText).join(', '),
    parse(text) {
      const items = text.split(',').flatMap((item) => (numbers ? parseNumber(item) : item.trim() || undefined) ?? []);
      return items.length > 0 ? items : undefined;
    },
  };
  return <TextField verbatim codec={codec} {...props} />;
}

export function TextArea(props: InputProps) {
  const translation = useTranslation(props.at);
  return <TranslatedArea {...props} at={translation.at} translation={translation} />;
}

/** A TextArea whose cursor is already narrowed to the language being edited. */
export function TranslatedArea({
  codec = plain,
  unreadable,
  placeholder,
  ...frame
}: InputProps & { translation: Translation }) {
  const { unreadable: failed, ...typed } = useTyped(frame.at, codec);
  const rows = Math.min(12, Math.max(3, typed.value.split('\n').length));
  return (
    <Frame
      {...frame}
      error={failed ? unreadable : undefined}
      control={(common) => (
        <textarea
          className="input grow"
          dir="auto"
          lang={frame.translation.language}
          rows={rows}
          placeholder={placeholder}
          {...common}
          {...typed}
        />
      )}
    />
  );
}

/** Labels by value. The empty value stands for an absent field. */
export type Options = Record<string, string> | [string, string][];

export function SelectField({ options, exact, ...frame }: FieldProps & { options: Options; exact?: boolean }) {
  const { text, set } = frame.at;
  const known = Array.isArray(options) ? options : Object.entries(options);
  const all = known.some(([value]) => value === text)
    ? known
    : [[text, text || editorText.form.choose] as const, ...known];
  return (
    <Frame
      {...frame}
      exact={exact}
      control={(common) => (
        <select
          className="input grow"
          value={text}
          onChange={(event) => set(event.currentTarget.value || undefined)}
          {...common}
        >
          {all.map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      )}
    />
  );
}

/** A choice whose options each need an explanation. The empty value stands for an absent field. */
export function RadioField({
  at,
  label,
  options,
}: FieldProps & { options: Record<string, { label: string; help: string }> }) {
  const name = useId();
  return (
    <fieldset className="editor-radios" data-path={formatPath(at.path)} tabIndex={-1}>
      <legend>{label}</legend>
      {Object.entries(options).map(([value, option]) => (
        <label key={value} className="checkbox">
          <input type="radio" name={name} checked={at.text === value} onChange={() => at.set(value || undefined)} />
          <span>
            {option.label} <span className="muted small">{option.help}</span>
          </span>
        </label>
      ))}
      <Messages problems={useProblems([at])} />
    </fieldset>
  );
}

/** A checkbox that chooses between two values, of which one is usually absent. */
export function Toggle({ at, label, on, off }: { at: Cursor; label: string; on?: Json; off?: Json }) {
  const checked = on === undefined ? !equal(at.value, off) : at.value !== undefined && !equal(at.value, off ?? false);
  return (
    <Offered of={[at]}>
      <Checkbox label={label} value={checked} onChange={(checked) => at.set(checked ? on : off)} />
    </Offered>
  );
}

/** A checkbox for a field with a default. Either choice is written, because the default can change with other fields. */
export function Override({
  at,
  label,
  hint,
  on,
  off,
  byDefault,
}: FieldProps & { on: Json; off: Json; byDefault: boolean }) {
  const checked = at.value === undefined ? byDefault : equal(at.value, on);
  return (
    <Offered of={[at]}>
      <Checkbox label={label} hint={hint} value={checked} onChange={(checked) => at.set(checked ? on : off)} />
    </Offered>
  );
}

/** Fields that are rarely needed. They are shown if one of the values has a problem. */
export function More({ of = [], children }: { of?: Cursor[]; children: ReactNode }) {
  const troubled = useProblems(of).length > 0;
  const [open, setOpen] = useState(troubled);
  useEffect(() => void (troubled && setOpen(true)), [troubled]);
  return (
    <details className="editor-more" open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{editorText.form.more}</summary>
      <div className="stack form">{children}</div>
    </details>
  );
}

/** Fields side by side, where they fit. */
export function Columns({ children }: { children: ReactNode }) {
  return <div className="editor-columns">{children}</div>;
}

interface SectionProps {
  title: string;
  /** The values in the section. It opens when one of them has a problem. */
  of: Cursor[];
  /** What the values amount to, shown while the section is closed. */
  summary?: string;
  open?: boolean;
  children: ReactNode;
}

/** A part of a form that can be collapsed. */
export function Section({ title, of, summary, open: initially = false, children }: SectionProps) {
  const tone = useProblems(of)[0]?.tone;
  const [open, setOpen] = useState(initially || !!tone);
  useEffect(() => void (tone && setOpen(true)), [tone]);
  return (
    <Offered group of={of}>
      <details className="editor-section" open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
        <summary data-section={of.map(({ path }) => formatPath(path)).join(' ')}>
          <ChevronRight className="directional" />
          <strong>{title}</strong>
          <span className="grow muted small">{!open && summary}</span>
          {tone && <ProblemIcon tone={tone} label={editorText.problems.tones[tone]} />}
        </summary>
        <div className="stack form">{children}</div>
      </details>
    </Offered>
  );
}

interface ItemsProps {
  at: Cursor;
  /** Names the item with a number from 1. */
  name: (values: { n: number }) => string;
  add?: { label: string; item: () => Json };
  /** Replaces the plain removal of the item with an index, if others refer to it. */
  onRemove?: (index: number) => void;
  children: (item: Cursor) => ReactNode;
}

/** A list whose items can be added and removed. */
export function Items({ at, name, add, onRemove, children }: ItemsProps) {
  return (
    <>
      {at.items.map((item, i) => (
        <div key={i} className="editor-item" role="group" aria-label={name({ n: i + 1 })}>
          <div className="stack form grow">{children(item)}</div>
          <IconButton
            variant="quiet"
            icon={X}
            label={editorText.form.remove({ name: inSentence(name({ n: i + 1 })) })}
            onClick={() => (onRemove ? onRemove(i) : item.set(undefined))}
          />
        </div>
      ))}
      <GroupProblems at={at} />
      {add && (
        <Button className="editor-add" icon={Plus} onClick={() => at.append(add.item())}>
          {add.label}
        </Button>
      )}
    </>
  );
}

/** An id is changed when the field is left, because it must not pass through the id of another item. */
export function IdField({
  at,
  hint,
  taken,
  onRename,
}: {
  at: Cursor;
  hint: string;
  taken: (id: string) => boolean;
  onRename: (id: string) => void;
}) {
  const [text, setText] = useState(at.text);
  const id = text.trim();
  const clash = id !== at.text && taken(id);
  return (
    <Frame
      at={at}
      label={editorText.form.id}
      hint={hint}
      error={clash ? editorText.form.idTaken : undefined}
      control={(common) => (
        <input
          className="input grow mono"
          autoCapitalize="none"
          spellcheck={false}
          value={text}
          onChange={(event) => setText(event.currentTarget.value)}
          onBlur={() => id && id !== at.text && !clash && onRename(id)}
          {...common}
        />
      )}
    />
  );
}
