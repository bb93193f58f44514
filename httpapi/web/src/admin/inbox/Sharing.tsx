/** Who sees the gallery's photos besides their team and the staff. */

import { Eye, EyeOff } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { frame, inbox as text } from '../../i18n/console';
import { IconButton } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { editHunt, useHunt } from '../data';
import { asObject, type JsonObject } from '../editor/json';
import { Checkbox, useToastedAction } from '../ui';
import { setHidden, type Item } from './items';
import { describe } from './Queue';

const words = text.gallery.sharing;

/** The hunt's switches, for organizers. */
export function SharingSwitches() {
  const { privacy, document } = useHunt();
  const { registration = 'closed', registration_code } = document as JsonObject;
  return (
    <div className="gallery-sharing panel">
      <Switch setting="slideshow" label={words.slideshow} hint={words.slideshowHelp} />
      <Switch setting="album" label={words.album} hint={words.albumHelp} />
      <Switch setting="at_once" label={words.atOnce} hint={words.atOnceHelp} />
      {privacy?.album && registration !== 'closed' && (
        <Callout tone={registration_code ? 'info' : 'warn'}>{words.anyone({ hasCode: !!registration_code })}</Callout>
      )}
    </div>
  );
}

function Switch({ setting, label, hint }: { setting: 'slideshow' | 'album' | 'at_once'; label: string; hint: string }) {
  const { id, privacy } = useHunt();
  const saved = !!privacy?.[setting];
  const [shown, setShown] = useState(saved);
  useEffect(() => setShown(saved), [saved]);
  const { busy, run } = useToastedAction();

  async function save(on: boolean) {
    const change = (document: JsonObject) =>
      (document.photos = { ...asObject(document.photos), [setting]: on || undefined });
    setShown(on);
    if (!(await run(() => editHunt(id, (document) => change(document as JsonObject))))) setShown(saved);
  }
  return (
    <Checkbox
      label={label}
      hint={busy ? frame.saving : hint}
      busy={busy}
      value={shown}
      onChange={(on) => void save(on)}
    />
  );
}

/** Hides a photo, and says why it is not shared. A photo can be hidden before a switch would show it. */
export function PhotoSharing({ item }: { item: Item }) {
  const { id, privacy } = useHunt();
  const { busy, run } = useToastedAction();
  const notShared = (privacy?.slideshow || privacy?.feed) && !item.shared && words.notShared;
  const notInAlbum = privacy?.album && !item.album && words.notInAlbum;
  const note = item.hidden ? words.hidden : notShared || notInAlbum;
  return (
    <>
      <IconButton
        variant="quiet"
        icon={item.hidden ? EyeOff : Eye}
        label={words.hide({ photo: describe(item) })}
        aria-pressed={!!item.hidden}
        busy={busy}
        onClick={() => void run((key) => setHidden(id, item.id, !item.hidden, key))}
      />
      {note && <p className="muted small">{note}</p>}
    </>
  );
}
