/** A photo hunt's late play: the photos that guests sent without a signal, and that arrived after the end. */

import { Hourglass, ImagePlus } from 'lucide-preact';
import { inbox } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout, Chip } from '../../ui/Callout';
import { Thumbnail } from '../../ui/Picture';
import { Link } from '../../ui/router';
import { changeHunt, mediaUrl, useAction, useHunt, type Schemas } from '../data';
import { takesVideo } from '../data/uses';
import { useLatePlay } from '../results/LatePlay';
import { clueTitle } from '../teams/shared';
import { Panel, toast } from '../ui';
import './gallery.css';

const words = inbox.gallery.late;

type Report = Schemas['LatePlay'];
type LatePhoto = ReturnType<typeof photosOf>[number];

/** A typed answer is listed like a photo, as in the rest of the gallery. An erased photo has nothing left to add. */
function photosOf(report?: Report) {
  return (report?.teams ?? []).flatMap(({ team, name, actions }) =>
    actions
      .filter(({ type, media, answer }) => type === 'guess' && (media || answer))
      .map((photo) => {
        // Nobody is asked about a skip or a hint. They count with the next photo, whose mission a skip may have opened.
        const before = actions.filter(({ id, type }) => id < photo.id && (type === 'skip' || type === 'hint'));
        return { ...photo, team, name, ids: [...before, photo].map(({ id }) => id) };
      }),
  );
}

/** Warns beside a download that it lacks some photos. */
export function LatePhotosNotice({ report }: { report?: Report }) {
  const { id } = useHunt();
  const n = photosOf(report).filter(({ dismissed }) => !dismissed).length;
  if (n === 0) return null;
  return (
    <Callout tone="warn" icon={Hourglass} title={words.title({ n })}>
      {words.missing({ n })} <Link to={`h/${id}/gallery`}>{words.open}</Link>
    </Callout>
  );
}

export function LatePhotos() {
  const hunt = useHunt();
  const photos = photosOf(useLatePlay({}).data);
  const { busy, error, run } = useAction();
  const waiting = photos.filter(({ dismissed }) => !dismissed);
  if (photos.length === 0) return null;

  async function add(chosen: LatePhoto[], key: string) {
    const decisions = [...new Set(chosen.map(({ team }) => team))].map((team) => {
      const own = chosen.filter((photo) => photo.team === team);
      const actions = [...new Set(own.flatMap(({ ids }) => ids))];
      // Where photos need a judge, the organizer has just looked at these.
      return { team, decision: 'accept' as const, actions, accept_media: own.flatMap(({ media }) => media ?? []) };
    });
    const { rejected } = (await changeHunt(hunt.id, { late_play: decisions }, key)).late_play;
    if (rejected > 0) toast(words.rejected({ n: rejected }), { tone: 'bad' });
    else toast(words.added({ n: chosen.length }));
  }
  const leaveOut = ({ team, id }: LatePhoto, key: string) =>
    changeHunt(hunt.id, { late_play: [{ team, decision: 'dismiss', actions: [id] }] }, key);

  return (
    <Panel
      title={words.title({ n: photos.length })}
      actions={
        waiting.length > 1 && (
          <Button variant="primary" icon={ImagePlus} busy={busy} onClick={() => run((key) => add(waiting, key))}>
            {words.addAll({ n: waiting.length })}
          </Button>
        )
      }
    >
      <div className="stack">
        {waiting.length > 0 && (
          <Callout tone="warn" icon={Hourglass}>
            {words.missing({ n: waiting.length })}
          </Callout>
        )}
        <Alert>{error}</Alert>
        <ul className="gallery plain">
          {photos.map((photo) => {
            const { team, id, name, clue, media, answer, dismissed } = photo;
            const caption = `${name}: ${clueTitle(hunt, clue)}`;
            return (
              <li key={`${team} ${id}`} className={dismissed ? 'rejected' : undefined}>
                {media ? (
                  <Thumbnail
                    small
                    src={mediaUrl(hunt.id, media)}
                    alt={caption}
                    video={takesVideo(hunt.document, clue)}
                  />
                ) : (
                  <blockquote dir="auto">{photo.answer_text ?? answer}</blockquote>
                )}
                {dismissed && <Chip>{words.leftOut}</Chip>}
                <div className="gallery-late stack tight" role="group" aria-label={caption}>
                  <strong dir="auto">{caption}</strong>
                  <Button
                    variant={waiting.length === 1 && !dismissed ? 'primary' : 'secondary'}
                    disabled={busy}
                    onClick={() => run((key) => add([photo], key))}
                  >
                    {words.add}
                  </Button>
                  {!dismissed && (
                    <Button variant="quiet" disabled={busy} onClick={() => run((key) => leaveOut(photo, key))}>
                      {words.leaveOut}
                    </Button>
                  )}
                </div>
              </li>
            );
          })}
        </ul>
      </div>
    </Panel>
  );
}
