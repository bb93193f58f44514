import { CloudUpload, Flag, Hourglass, Pause, RotateCcw, Snowflake } from 'lucide-preact';
import { parseDuration } from '../../data/time';
import { format, t } from '../../i18n';
import { Callout } from '../../ui/Callout';
import { Link, usePath } from '../../ui/router';
import { useNow, useOutbox } from '../data';
import { NewTeamCode } from '../join/NewTeamCode';
import { NextRun } from '../join/runs';
import { placeRules } from '../standing';
import { usePlay } from '../usePlay';
import { Offline } from './Offline';
import { Blocked, NotTakenBack, Restored } from './OutboxBanners';

/** From this long before the deadline, in milliseconds, there is a warning about unsent guesses. */
const WARNING_MS = 15 * 60_000;

/** States of the hunt or the team that matter on every screen. */
export function Banners() {
  const { hunt, team, clock, phase, finished, timeline } = usePlay();
  const path = usePath();
  const onClue = path.startsWith('clues/');
  const late = hunt.clock?.late_penalty;
  const rules = placeRules(hunt, team);
  return (
    <div className="banners stack tight" aria-live="polite">
      {clock.deadline && !finished && <Unsent deadline={Date.parse(clock.deadline)} />}
      {path === '' && <NewTeamCode />}
      <Restored />
      <Blocked />
      <NotTakenBack />
      {team.status === 'disqualified' && (
        <Callout tone="bad" title={t.banner.disqualified}>
          {t.banner.disqualifiedHelp}
        </Callout>
      )}
      {timeline.filter(({ type }) => type !== 'pack_stored').at(-1)?.type === 'reset' && (
        <Callout tone="info" icon={RotateCcw} title={t.banner.reset}>
          {t.banner.resetHelp}
        </Callout>
      )}
      {phase === 'ended' && hunt.registration !== 'closed' && <NextRun />}
      {phase === 'paused' && <Paused />}
      {clock.state === 'late' && late && (
        <Callout tone="bad" icon={Hourglass} title={t.banner.late}>
          {t.banner.lateHelp({
            cost: t.common.points({ n: late.points }),
            per: format.duration(parseDuration(late.per)),
          })}{' '}
          {rules}
        </Callout>
      )}
      {rules && phase === 'playing' && clock.state !== 'late' && path === '' && (
        <Callout tone="info" icon={Flag}>
          {rules}
        </Callout>
      )}
      {hunt.frozen && path === '' && (
        <Callout tone="info" icon={Snowflake} title={t.banner.frozen}>
          {phase !== 'ended' && t.banner.stillCounts} {hunt.dynamic ? t.banner.frozenValues : t.banner.frozenHelp}
        </Callout>
      )}
      {phase === 'playing' && finished && (path === '' || onClue) && (
        <Callout tone="good" icon={Flag} title={t.results.finished}>
          {t.banner.playOn} <Link to="results">{t.banner.results}</Link>
        </Callout>
      )}
      {hunt.verdicts && team.kind === 'test' && (path === '' || onClue) && (
        <Callout tone="info">{t.banner.testTeam}</Callout>
      )}
      {phase === 'ended' && onClue && !team.verdicts_withheld && (
        <Callout tone="info" icon={Flag} title={finished ? t.results.finished : t.banner.over}>
          <Link to="">{t.banner.results}</Link>
        </Callout>
      )}
      <Offline />
    </div>
  );
}

function Paused() {
  const end = Date.parse(usePlay().hunt.ends_at ?? '');
  const endIsAhead = useNow(1000) < end;
  return (
    <Callout tone="warn" icon={Pause} title={t.banner.paused}>
      {t.banner.pausedHelp} {endIsAhead && t.banner.stillEnds({ time: format.time(end) })}
    </Callout>
  );
}

function Unsent({ deadline }: { deadline: number }) {
  const grace = parseDuration(usePlay().hunt.clock?.grace);
  const unsent = useOutbox().entries.filter((entry) => entry.status === 'queued' && entry.delayed).length;
  const now = useNow(1000);
  if (unsent === 0 || now < deadline - WARNING_MS) return null;
  const last = deadline + grace;
  return (
    <Callout tone="bad" icon={CloudUpload} title={t.banner.unsent({ n: unsent })}>
      {now < last ? t.banner.unsentHelp({ time: format.time(last) }) : t.banner.unsentLate}
    </Callout>
  );
}
