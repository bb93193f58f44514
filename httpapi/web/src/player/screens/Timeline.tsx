import { parseDuration } from '../../data/time';
import { format, t } from '../../i18n';
import { reviews } from '../guess/reviews';
import { useClueTitle, usePlay } from '../usePlay';
import { describeEvent } from './events';
import './screens.css';

/** Everything that changed the team's score or time, oldest first. */
export function Timeline() {
  const { timeline, hunt, clock } = usePlay();
  const titleOf = useClueTitle();
  const declined = new Set(
    [...reviews(timeline).values()].flatMap(({ outcome, by }) => (outcome === 'declined' ? [by] : [])),
  );
  const items = timeline.flatMap((event) => {
    const title = titleOf(event.clue);
    const text = describeEvent(declined.has(event) ? { ...event, type: 'photo_rejected' } : event, title);
    const bonus =
      (event.bonus ?? 0) > 0 ? t.timeline.bonus({ points: t.common.points({ n: event.bonus! }) }) : undefined;
    const note = event.reason ?? event.text ?? bonus ?? event.player;
    return text ? [<Item key={event.seq} {...event} text={text} note={note} />] : [];
  });
  const rate = hunt.clock?.late_penalty;
  if (clock.late_points && rate) {
    const note = t.timeline.lateRate({
      cost: t.common.points({ n: rate.points }),
      per: format.duration(parseDuration(rate.per)),
    });
    items.push(<Item key="late" text={t.timeline.late} note={note} points={-clock.late_points} />);
  }
  return (
    <section className="stack tight">
      <h2>{t.timeline.title}</h2>
      {items.length === 0 ? (
        <p className="muted">{t.timeline.empty}</p>
      ) : (
        <ol className="plain timeline" aria-label={t.timeline.title}>
          {items}
        </ol>
      )}
    </section>
  );
}

function Item({
  text,
  note,
  at,
  played_at,
  points,
  penalty,
}: {
  text: string;
  note?: string;
  at?: string;
  played_at?: string;
  points: number;
  penalty?: string;
}) {
  const time = parseDuration(penalty);
  const tone = points < 0 || time > 0 ? 'bad' : points > 0 || time < 0 ? 'good' : 'neutral';
  return (
    <li className={`tone-${tone}`}>
      <div className="grow">
        {text}
        <p className="facts">
          {at && <time dateTime={at}>{format.time(at)}</time>}{' '}
          {played_at && <time dateTime={played_at}>{t.timeline.playedAt({ time: format.time(played_at) })}</time>}{' '}
          {note && <bdi>{note}</bdi>}
        </p>
      </div>
      <strong className="numeric">
        {points !== 0 && <span>{format.signed(points)}</span>}
        {time !== 0 && <span>{format.signedDuration(time)}</span>}
      </strong>
    </li>
  );
}
