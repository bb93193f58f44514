import { mediaUrl, useStandings } from '../../data';
import { format, t } from '../../i18n';
import { parseDuration } from '../../i18n/format';
import { AsOf } from '../../ui/AsOf';
import { Mark } from '../../ui/Mark';
import { Thumbnail } from '../../ui/Picture';
import { ClueCards } from '../clues/ClueCard';
import { Title } from '../frame/Title';
import { DelayedGuesses, RejectedGuesses } from '../guess/Guesses';
import { hasScored, useClueTitle, usePlay } from '../usePlay';
import './screens.css';
import { Timeline } from './Timeline';

export function Results() {
  const { hunt, clues } = usePlay();
  const ranks = useStandings();
  return (
    <div className="page">
      <Summary rank={ranks.data?.rank} />
      <AsOf time={ranks.asOf} />
      <RejectedGuesses />
      <DelayedGuesses />
      <Photos />
      <Timeline />
      {clues.length > 0 && (
        <section className="stack tight">
          <h2>{t.results.clues}</h2>
          {hunt.state !== 'closed' && <p className="muted small">{t.results.solutionsLater}</p>}
          <ClueCards clues={clues} />
        </section>
      )}
    </div>
  );
}

function Summary({ rank }: { rank?: number }) {
  const { hunt, team, clock, finished } = usePlay();
  const figures = [
    ...(hunt.ranking.includes('points') ? [[t.results.score, format.number(team.score)]] : []),
    [t.results.solved, format.number(team.solves)],
    ...(clock.elapsed ? [[t.results.time, format.clock(parseDuration(clock.elapsed))]] : []),
  ];
  return (
    <div className="hero brand">
      <Mark size={72} className="stacking" />
      <Title>{finished ? t.results.finished : t.results.over}</Title>
      <p className="eyebrow">
        <bdi>{team.name}</bdi>
      </p>
      {!!rank && hasScored(team) && <strong className="hero-figure">{t.results.rank(rank)}</strong>}
      <dl className="figures">
        {figures.map(([name, value]) => (
          <div key={name}>
            <dt className="muted small">{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {clock.elapsed && team.penalty && (
        <p className="muted small">{t.results.includesPenalty(format.signedDuration(parseDuration(team.penalty)))}</p>
      )}
      {!!rank && hunt.state !== 'closed' && hunt.state !== 'ended' && (
        <p className="muted small">{t.results.provisional}</p>
      )}
    </div>
  );
}

function Photos() {
  const titleOf = useClueTitle();
  const photos = new Map(usePlay().timeline.flatMap(({ media, clue }) => (media ? [[media, clue] as const] : [])));
  if (photos.size === 0) return null;
  return (
    <section className="stack tight">
      <h2>{t.results.photos}</h2>
      <div className="photos">
        {[...photos].map(([media, clue]) => (
          <Thumbnail key={media} src={mediaUrl(media)} alt={titleOf(clue)} />
        ))}
      </div>
    </section>
  );
}
