import { Flag, Hourglass, Pause, RotateCcw, Snowflake } from 'lucide-preact';
import { format, t } from '../../i18n';
import { parseDuration } from '../../i18n/format';
import { Callout } from '../../ui/Callout';
import { Link, usePath } from '../../ui/router';
import { usePlay } from '../usePlay';

/** States of the hunt or the team that matter on every screen. */
export function Banners() {
  const { hunt, team, clock, phase, timeline } = usePlay();
  const path = usePath();
  const onClue = path.startsWith('clues/');
  const late = hunt.clock?.late_penalty;
  return (
    <div className="banners stack tight" aria-live="polite">
      {team.status === 'disqualified' && (
        <Callout tone="bad" title={t.banner.disqualified}>
          {t.banner.disqualifiedHelp}
        </Callout>
      )}
      {timeline.at(-1)?.type === 'reset' && (
        <Callout tone="info" icon={RotateCcw} title={t.banner.reset}>
          {t.banner.resetHelp}
        </Callout>
      )}
      {phase === 'paused' && (
        <Callout tone="warn" icon={Pause} title={t.banner.paused}>
          {t.banner.pausedHelp}
        </Callout>
      )}
      {clock.state === 'late' && late && (
        <Callout tone="bad" icon={Hourglass} title={t.banner.late}>
          {t.banner.lateHelp(t.common.points(late.points), format.duration(parseDuration(late.per)))}
        </Callout>
      )}
      {hunt.frozen && path === '' && (
        <Callout tone="info" icon={Snowflake} title={t.banner.frozen}>
          {hunt.dynamic ? t.banner.frozenValues : t.banner.frozenHelp}
        </Callout>
      )}
      {phase === 'ended' && onClue && (
        <Callout tone="info" icon={Flag} title={clock.state === 'finished' ? t.banner.finished : t.banner.over}>
          <Link to="">{t.banner.results}</Link>
        </Callout>
      )}
    </div>
  );
}
