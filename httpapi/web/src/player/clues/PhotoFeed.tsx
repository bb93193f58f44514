import { useState } from 'preact/compat';
import 'virtual:messages/album';
import { api, body } from '../../data/api';
import { NO_EVENTS, useQuery } from '../../data/live';
import { sharedPhotoUrl } from '../../data/page';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Thumbnail } from '../../ui/Picture';
import { usePlay } from '../usePlay';

/** How many photos appear at a time. */
const STEP = 6;

/** All teams' accepted photos of a clue that this team has solved. It is loaded on demand, and polls. */
export default function PhotoFeed({ clue }: { clue: string }) {
  const { hunt, team } = usePlay();
  const [shown, setShown] = useState(STEP);
  const params = { path: { hunt: hunt.id, team: team.id }, query: { clue } };
  const { data } = useQuery(clue, NO_EVENTS, {
    read: () =>
      hunt.privacy?.feed
        ? body(api.GET('/v1/hunts/{hunt}/teams/{team}/feed', { params }))
        : body(api.GET('/v1/hunts/{hunt}/teams/{team}/album', { params })),
    changedBy: 'reset',
    spacing: 1000,
  });
  if (!data?.photos.length) return null;
  return (
    <section className="stack tight">
      <h2>{t.album.feed}</h2>
      <ul className="photos plain" aria-label={t.album.feed}>
        {data.photos.slice(0, shown).map(({ team, team_name, media, form }) => (
          <li key={team + media}>
            <Thumbnail small src={sharedPhotoUrl(media)} alt={team_name} video={form === 'video'} />
            <bdi className="small plain-text">{team_name}</bdi>
          </li>
        ))}
      </ul>
      {data.photos.length > shown && <Button onClick={() => setShown(shown + STEP)}>{t.album.more}</Button>}
    </section>
  );
}
