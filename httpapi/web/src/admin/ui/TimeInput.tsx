import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { time as text } from '../../i18n/console';
import { foreignZoneName, fromLocalTime, toLocalTime } from '../../i18n/zone';
import { Field } from '../../ui/Field';

/** Converts between milliseconds and the text of a datetime-local input, in the hunt's zone. */
export const timeInput = {
  format: (at: number, seconds = false) =>
    isNaN(at) ? '' : toLocalTime(at, format.zone()).slice(0, seconds ? undefined : -':00'.length),
  parse: (typed: string) => fromLocalTime(typed, format.zone()),
  /** Adds the zone to the input's label, if it differs from the browser's at that time. */
  label(label: string, at: number): string {
    const zone = foreignZoneName(isNaN(at) ? Date.now() : at, format.zone());
    return zone ? text.inZone({ label, zone }) : label;
  },
};

interface Props {
  label: string;
  hint?: string;
  /** Milliseconds, or NaN for none. */
  initial: number;
  seconds?: boolean;
  required?: boolean;
  /** Gets NaN while the input is incomplete. */
  onChange: (at: number) => void;
}

/** A date and a time in the hunt's zone. */
export function TimeInput({ label, initial, seconds, onChange, ...rest }: Props) {
  const [typed, setTyped] = useState(timeInput.format(initial, seconds));
  function change(value: string) {
    setTyped(value);
    onChange(timeInput.parse(value));
  }
  return (
    <Field
      label={timeInput.label(label, timeInput.parse(typed))}
      type="datetime-local"
      step={seconds ? 1 : undefined}
      error={typed && isNaN(timeInput.parse(typed)) ? text.unreadable : undefined}
      value={typed}
      onChange={change}
      {...rest}
    />
  );
}
