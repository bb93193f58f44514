import { editor as editorText } from '../../i18n/console';
import { asObject, type JsonObject } from '../editor/json';
import { MissionsButton } from '../editor/library/buttons';
import type { Occasion } from '../editor/library/missions';
import { Choice, Scratch } from '../editor/Scratch';
import { useFormDraft } from '../editor/storage';
import { Page } from '../ui';

const words = editorText.create;

export default function NewPhotoHunt() {
  const [guests, setGuests] = useFormDraft<'adults' | 'children'>('guests', 'adults');
  const settings = (document: JsonObject) =>
    guests === 'adults' ? { ...document, photos: { ...asObject(document.photos), at_once: true } } : document;

  /** The occasion of missions tells who plays. */
  function followOccasions(occasions: Occasion[]) {
    if (occasions.includes('school') || occasions.includes('family')) setGuests('children');
  }

  return (
    <Page title={words.occasions.photos.title} back={{ to: 'new', label: words.title }}>
      <Scratch
        occasion="photos"
        making="photos"
        settings={settings}
        onCreated={async (_, missions) => (missions > 0 ? 'live' : 'build')}
        tools={(list) => <MissionsButton list={list} onAdded={followOccasions} />}
      >
        <Choice {...words.guests} value={guests} onChange={(to) => setGuests(to)} />
      </Scratch>
    </Page>
  );
}
