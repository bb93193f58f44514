import { editor as editorText } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { TextField } from '../editor/forms/fields';
import { asObject, Cursor } from '../editor/json';
import { leftBehind, needsConfirmation, withHidingPlace, withTextsFitting } from './hidingPlace';
import { spotOf, stationOf } from './slips';

const words = editorText.hiding.place;

/** The field of a party's clue that says where its slip is hidden. */
export default function HidingPlaceField({ hunt, clue }: { hunt: Cursor; clue: Cursor }) {
  const [document, id] = [asObject(hunt.value), clue.at('id').text];
  const shown = asObject(clue.value);
  const spot = new Cursor(spotOf(shown, stationOf(document, shown)), clue.at('solution').path, (change, source) =>
    hunt.update((latest) => withHidingPlace(asObject(latest), id, change), source),
  );

  return (
    <TextField at={spot} label={words.label} placeholder={words.example} hint={words.help}>
      {needsConfirmation(document, shown) && (
        <Button onClick={() => spot.set(spot.value)}>{editorText.review.confirm}</Button>
      )}
      {leftBehind(document, shown).fields.length > 0 && (
        <Button onClick={() => clue.update((latest) => withTextsFitting(asObject(latest), true))}>
          {words.textsFit}
        </Button>
      )}
    </TextField>
  );
}
