import { editor as editorText } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { TextField } from '../editor/forms/fields';
import { asObject, Cursor, type JsonObject } from '../editor/json';
import { needsConfirmation, withHidingPlace, withoutOldHints } from './hidingPlace';
import { spotOf, stationOf } from './slips';

const words = editorText.hiding.place;

/** The field of a party's clue that says where its slip is hidden. */
export default function HidingPlaceField({ hunt, clue }: { hunt: Cursor; clue: Cursor }) {
  const [document, id] = [asObject(hunt.value), clue.at('id').text];
  const shown = asObject(clue.value);
  const edit = (change: (latest: JsonObject) => JsonObject, source?: string) =>
    hunt.update((latest) => change(asObject(latest)), source);
  const spot = new Cursor(spotOf(shown, stationOf(document, shown)), clue.at('solution').path, (change, source) =>
    edit((latest) => withHidingPlace(latest, id, change), source),
  );

  // A place that is half typed names no place, so the hints are compared with it only afterwards.
  return (
    <div onFocusOut={() => edit((latest) => withoutOldHints(latest, id))}>
      <TextField at={spot} label={words.label} placeholder={words.example} hint={words.help}>
        {needsConfirmation(document, shown) && (
          <Button onClick={() => spot.set(spot.value)}>{editorText.review.confirm}</Button>
        )}
      </TextField>
    </div>
  );
}
