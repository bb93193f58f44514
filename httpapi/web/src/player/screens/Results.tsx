import { Medal, Trophy } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { divisionOf } from '../../data/divisions';
import { parseDuration } from '../../data/time';
import { hasScored } from '../../data/standing';
import { format, t } from '../../i18n';
import { AsOf } from '../../ui/AsOf';
import { Mark } from '../../ui/Mark';
import { Link } from '../../ui/router';
import { timesOf } from '../../ui/times';
import { ClueCards } from '../clues/ClueCard';
import { Story } from '../clues/Story';
import { countSolves } from '../clues/summary';
import type { Row } from '../data';
import { Celebration } from '../frame/Celebration';
import { Prizes } from '../frame/Prizes';
import { Title } from '../frame/Title';
import { DelayedGuesses, RejectedGuesses } from '../guess/Guesses';
import { AllPhotos } from '../guess/SentPhotos';
import { finalStatus } from '../standing';
import { useTeamValue } from '../storage';
import { showsPoints, usePlay } from '../usePlay';
import { useResult } from '../useResult';
import { AwaitingResults } from './AwaitingResults';
import './screens.css';
import { Timeline } from './Timeline';

export function Results() {
  const { hunt, team, clues } = usePlay();
  const { rank, row, held, asOf } = useResult();
  if (team.verdicts_withheld) return <AwaitingResults />;
  return (
    <div className="page">
      <Summary rank={rank} row={row} held={held} />
      <AsOf time={asOf} />
      <Prizes show="outcomes" />
      <Story />
      {hunt.occasion !== 'lesson' && (
        <Link to="keepsake" className="button primary">
          <Medal /> {t.keepsake.open}
        </Link>
      )}
      <RejectedGuesses />
      <DelayedGuesses />
      <AllPhotos />
      <Timeline />
      {clues.length > 0 && (
        <section className="stack tight">
          <h2>{t.results.clues}</h2>
          {hunt.state !== 'closed' && !clues.some((clue) => clue.solution) && (
            <p className="muted small">{t.results.solutionsLater}</p>
          )}
          <ClueCards clues={clues} />
        </section>
      )}
    </div>
  );
}

function Summary({ rank, row, held }: { rank?: number; row?: Row; held?: boolean }) {
  const { hunt, team, clock, clues, finished } = usePlay();
  const status = finalStatus(hunt, team);
  const placed = !!rank && !status && hasScored(team);
  const division = divisionOf(hunt, team.division);
  const times = timesOf(hunt, { ...row, finished_at: team.finished_at, elapsed: clock.elapsed });
  const figures = [
    ...(showsPoints(hunt, team.score) ? [[t.results.score, format.number(team.score)]] : []),
    [t.results.solved, format.number(countSolves(hunt, team.solves, clues))],
    ...times.map(([criterion, time]) => [t.results.times[criterion], time]),
  ];
  return (
    <div className="hero brand">
      {finished && <FirstCelebration />}
      {finished ? (
        <span className="trophy">
          <Trophy />
        </span>
      ) : (
        <Mark size={72} className="stacking" />
      )}
      <Title>{finished ? t.results.finished : t.results.over}</Title>
      <p className="eyebrow">
        <bdi>{team.visitor ? t.visit.title : team.name}</bdi>
      </p>
      {placed && <strong className="hero-figure">{t.results.rank({ n: rank })}</strong>}
      {placed && division && <p dir="auto">{t.results.inDivision({ division: division.title })}</p>}
      {status && <p>{t.place.reasons[status]}</p>}
      {held && !status && <strong>{t.results.held}</strong>}
      <dl className="figures">
        {figures.map(([name, value]) => (
          <div key={name}>
            <dt className="muted small">{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {(clock.elapsed || row?.solve_time || (row?.penalty && times.length > 0)) && team.penalty && (
        <p className="muted small">
          {t.results.includesPenalty({ time: format.signedDuration(parseDuration(team.penalty)) })}
        </p>
      )}
      {placed && hunt.state !== 'closed' && hunt.state !== 'ended' && (
        <p className="muted small">{t.results.provisional}</p>
      )}
    </div>
  );
}

/** Celebrates the finish the first time that this phone shows it. */
export function FirstCelebration() {
  const [celebrated, setCelebrated] = useTeamValue('celebrated', false);
  const [first] = useState(!celebrated);
  useEffect(() => setCelebrated(true), []);
  return first ? <Celebration of="finish" /> : null;
}
