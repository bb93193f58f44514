import { useId } from 'preact/compat';

interface Props {
  label: string;
  options: { value: string; label: string }[];
  required?: boolean;
  value: string;
  onChange: (value: string) => void;
}

/** A menu of divisions, of which a race may have dozens, or of the album's clues. */
export function DivisionSelect({ label, options, onChange, ...rest }: Props) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <select id={id} className="input" onChange={(event) => onChange(event.currentTarget.value)} {...rest}>
        {options.map(({ value, label }) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    </div>
  );
}
