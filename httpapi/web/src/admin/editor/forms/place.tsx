import { LocateFixed } from 'lucide-preact';
import { editor as editorText } from '../../../i18n/console';
import { locator } from '../../../player/device/position';
import { useAction } from '../../../player/errors';
import { IconButton } from '../../../ui/Button';
import { Alert } from '../../../ui/Callout';
import { Cursor, type Path } from '../json';
import { formatPoint, linkIn, parsePoint, pointOf, rounded, type Point } from '../places';
import { TextField, type Codec } from './fields';

/** Measures the device's position for a tap. A station needs no better fix than a check-in there. */
export function useLocate(maxAccuracy?: number) {
  const { busy, error, run } = useAction();
  const locate = (use: (point: Point) => void) => run(async () => use(rounded(await locator.acquire(maxAccuracy))));
  return { busy, error, locate };
}

const coordinates: Codec = {
  format: (value) => formatPoint(pointOf(value)),
  parse(text) {
    const point = parsePoint(text);
    return point ? { ...point } : null;
  },
};

interface Props {
  /** Of the object that has the coordinates. */
  path: Path;
  point?: Point;
  /** Consecutive changes with the same source are undone together. */
  onChange: (point: Point, source?: string) => void;
  label?: string;
}

/** Coordinates that are typed, measured, or pasted, also as a link from a maps app. */
export function PointField({ path, point, onChange, label = editorText.place.coordinates }: Props) {
  const { busy, error, locate } = useLocate();
  const at = new Cursor(point && { ...point }, [...path, 'lat'], (change, source) =>
    onChange(pointOf(change(undefined))!, source),
  );
  return (
    <>
      <TextField
        verbatim
        at={at}
        label={label}
        codec={coordinates}
        placeholder={editorText.place.example}
        unreadable={(text) => (linkIn(text) ? editorText.place.noPosition : editorText.place.unreadable)}
      >
        <IconButton icon={LocateFixed} label={editorText.place.useMine} busy={busy} onClick={() => locate(onChange)} />
      </TextField>
      <Alert>{error}</Alert>
    </>
  );
}
