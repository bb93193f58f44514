import { useState } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import type { JsonObject } from '../editor/json';
import { MissionsButton } from '../editor/library/buttons';
import type { Occasion } from '../editor/library/missions';
import { Scratch } from '../editor/Scratch';
import { Checkbox, Page } from '../ui';

const words = editorText.create;

export default function NewPhotoHunt() {
  const [adults, setAdults] = useState<boolean>();
  const settings = (document: JsonObject) => ({
    ...document,
    occasion: 'photos',
    registration: 'open',
    registration_code: 'generate',
    photos: adults ? { slideshow: true, album: true } : undefined,
  });

  /** The occasion of missions tells who plays. Children prevail, and so does an organizer's earlier no. */
  function followOccasions(occasions: Occasion[]) {
    const has = (...wanted: Occasion[]) => wanted.some((occasion) => occasions.includes(occasion));
    if (has('school', 'family')) setAdults(false);
    else if (has('wedding', 'office')) setAdults(adults ?? true);
  }

  return (
    <Page title={words.occasions.photos.title} back={{ to: 'new', label: words.title }}>
      <Scratch
        making="photos"
        settings={settings}
        tools={(list) => <MissionsButton list={list} onAdded={followOccasions} />}
      >
        <Checkbox label={words.adults} hint={words.adultsHelp} value={!!adults} onChange={setAdults} />
      </Scratch>
    </Page>
  );
}
