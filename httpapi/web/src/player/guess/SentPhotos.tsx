import { useEffect, useMemo } from 'preact/compat';
import { t } from '../../i18n';
import { Chip } from '../../ui/Callout';
import { Thumbnail } from '../../ui/Picture';
import { mediaUrl, type Clue, type SentPhoto, type TeamEvent } from '../data';
import { useClueTitle, usePlay } from '../usePlay';
import { useEntries, verdictStyle } from './entries';
import { reviews } from './reviews';
import { TakeBack } from './TakeBack';

/** The verdicts of a photo that the server keeps, although the photo earns nothing and is not shared. */
const NOT_COUNTED = ['already_solved', 'duplicate', 'incorrect'];

/** The team's latest photo or video of a clue, the earlier photos that have solved a part, and those that are queued. */
export function SentPhotos({ clue }: { clue: Clue }) {
  const { hunt, timeline } = usePlay();
  const tileOf = useTileOf();
  const sent = timeline.filter(({ type, clue: id, media }) => type === 'submission' && id === clue.id && media);

  // If photos can be taken back, each needs its button, also a rejected one.
  const shown = sent.filter((event) =>
    hunt.privacy?.withdrawals
      ? event === sent.findLast(({ media }) => media === event.media)
      : event === sent.at(-1) || clue.accepted?.some(({ media }) => media === event.media),
  );
  const queued = useEntries()
    .filter(({ status, guess }) => status === 'queued' && guess.photo && guess.clue === clue.id)
    .filter(({ media }) => !sent.some((event) => event.media === media))
    .map(({ key, guess, media, recalled }) => ({
      id: key,
      photo: { clue: clue.id, key, media },
      file: guess.photo,
      form: guess.photo!.type.startsWith('video/') ? 'video' : 'photo',
      verdict: recalled ? 'recalled' : 'queued',
    }));

  const tiles = [...shown.map(tileOf), ...queued];
  if (tiles.length === 0) return null;
  const one = clue.kinds.includes('photo') ? t.photo.preview : t.clues.kinds.video;
  return (
    <section className="stack tight">
      {hunt.privacy?.withdrawals && <h2>{tiles.length > 1 ? t.results.photos : one}</h2>}
      <div className="photos">
        {tiles.map((tile) => (
          <Tile key={tile.id} {...tile} alt={tile.form === 'video' ? t.clues.kinds.video : t.guesses.photo} />
        ))}
      </div>
    </section>
  );
}

/** The team's photos and videos of all clues. */
export function AllPhotos() {
  const [titleOf, tileOf] = [useClueTitle(), useTileOf()];
  const photos = new Map(usePlay().timeline.flatMap((event) => (event.media ? [[event.media, event] as const] : [])));
  if (photos.size === 0) return null;
  return (
    <section className="stack tight">
      <h2>{t.results.photos}</h2>
      <div className="photos">
        {[...photos.values()].map(tileOf).map((tile) => (
          <Tile key={tile.id} {...tile} alt={titleOf(tile.photo.clue)} />
        ))}
      </div>
    </section>
  );
}

interface TileProps {
  /** It stays the same when a queued photo is recorded, so that the photo's dialog stays open. */
  id: string;
  photo: SentPhoto;
  /** The phone's copy of a queued photo. */
  file?: Blob;
  form?: string;
  /** Why the photo does not count, or not yet. */
  verdict?: string;
}

/** Returns a function that describes the photo of an event in the team's timeline. */
function useTileOf(): (event: TeamEvent) => TileProps {
  const { timeline } = usePlay();
  const entries = useEntries();
  const reviewed = reviews(timeline);
  const counts = ({ seq, verdict = '' }: TeamEvent) =>
    !NOT_COUNTED.includes(verdict) && (reviewed.get(seq)?.outcome ?? 'accepted') === 'accepted';

  return ({ seq, clue, media, form }) => {
    const id = entries.find((entry) => entry.media === media && entry.clue === clue)?.key ?? String(seq);
    // The same file may have been sent twice, and counts if either submission does.
    const isCounted = timeline.some((event) => event.media === media && event.clue === clue && counts(event));
    const verdict = isCounted ? undefined : (reviewed.get(seq)?.outcome ?? 'rejected');
    return { id, photo: { clue, media }, form, verdict };
  };
}

function Tile({ photo, file, form, verdict, alt }: TileProps & { alt: string }) {
  const local = useMemo(() => file && URL.createObjectURL(file), [file]);
  useEffect(() => () => void (local && URL.revokeObjectURL(local)), [local]);
  const { label, ...style } = verdictStyle(verdict);
  return (
    <div className="stack tight">
      <Thumbnail src={local ?? mediaUrl(photo.media!)} alt={alt} video={form === 'video'} />
      {verdict && <Chip {...style}>{label}</Chip>}
      <TakeBack photo={photo} form={form} />
    </div>
  );
}
