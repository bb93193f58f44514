import { divisionOf } from '../../data/divisions';
import { hasScored } from '../../data/standing';
import { format, locale, t } from '../../i18n';
import { knownZone } from '../../i18n/zone';
import { BrandCover } from '../../ui/Brand';
import { Mark } from '../../ui/Mark';
import { timesOf } from '../../ui/times';
import { countSolves } from '../clues/summary';
import { finalStatus } from '../standing';
import { usePlay } from '../usePlay';
import { useResult } from '../useResult';

/** One sheet of paper. Without a name, a visitor's has a line to write on. */
export function Certificate({ names }: { names: string }) {
  const { hunt, team, clock, clues, finished } = usePlay();
  const ended = hunt.state === 'closed' || hunt.state === 'ended';
  const ranked = hunt.leaderboard !== 'none' && !hunt.frozen && hasScored(team) && !finalStatus(hunt, team);
  const solves = clues.flatMap((clue) => clue.solved_at ?? []).sort();
  const day = new Date(team.finished_at ?? solves.at(-1) ?? hunt.starts_at ?? team.created_at);
  const figures = [
    ...(hunt.ranking.includes('points') && team.score > 0 ? [[t.results.score, format.number(team.score)]] : []),
    [t.results.solved, format.number(countSolves(hunt, team.solves, clues))],
    ...timesOf(hunt, { elapsed: clock.elapsed }).map(([criterion, time]) => [t.results.times[criterion], time]),
  ];
  return (
    <section className="certificate" aria-label={t.keepsake.certificate}>
      <div className="certificate-frame">
        <BrandCover />
        <Mark size={96} />
        <h2>{t.keepsake.certificate}</h2>
        <div>
          <p className="certificate-name" dir="auto">
            {team.visitor ? names : team.name}
          </p>
          {!team.visitor && <p dir="auto">{names}</p>}
        </div>
        <div>
          <p>{finished ? t.keepsake.completed : t.keepsake.tookPart}</p>
          <p className="certificate-hunt" dir="auto">
            {hunt.title}
          </p>
        </div>
        {/* Paper outlasts a provisional rank. */}
        {ranked && ended && <Place />}
        <dl>
          {figures.map(([name, value]) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ))}
        </dl>
        <p>{day.toLocaleDateString(locale, { dateStyle: 'long', timeZone: knownZone(hunt.time_zone) })}</p>
      </div>
    </section>
  );
}

function Place() {
  const { hunt, team } = usePlay();
  const division = divisionOf(hunt, team.division);
  const { rank } = useResult();
  if (!rank) return null;
  return (
    <div>
      <p className="certificate-place">{t.results.rank({ n: rank })}</p>
      {division && <p dir="auto">{t.results.inDivision({ division: division.title })}</p>}
    </div>
  );
}
