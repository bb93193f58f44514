import './surfaces.css';

/** Above this, the steps would be too thin to count, and one bar is drawn. */
const MAX_STEPS = 12;

/** A decorative progress bar. The numbers must also appear as text. */
export function Progress({ value, max }: { value: number; max: number }) {
  const steps = max > MAX_STEPS ? [value / max] : Array.from({ length: max }, (_, i) => (i < value ? 1 : 0));
  return (
    <div className="progress" aria-hidden="true">
      {steps.map((done, i) => (
        <span key={i} style={{ backgroundSize: `${done * 100}% 100%` }} />
      ))}
    </div>
  );
}
