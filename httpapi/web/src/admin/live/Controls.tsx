import {
  ArrowLeftRight,
  CalendarClock,
  ChartBar,
  Eye,
  Flag,
  History,
  Pause,
  Play,
  Share2,
  Snowflake,
  TimerReset,
  Trophy,
  Undo2,
} from 'lucide-preact';
import { useState } from 'preact/compat';
import { phaseOf, type Phase } from '../../data/phase';
import { parseDuration } from '../../data/time';
import { format } from '../../i18n';
import { live, report as reportText, teams } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Link } from '../../ui/router';
import { useHunt, useNow, type Hunt, type Schemas } from '../data';
import { usesQuestions } from '../data/uses';
import { useIsPhotoHunt, useLayout } from '../frame/sections';
import { RunAgainButton } from '../hunts/RunAgain';
import { GradesLink } from '../results/downloads';
import { ShiftDialog } from '../teams/ShiftStarts';
import { ActionButton, Menu, toast } from '../ui';
import { BackToDraftDialog } from './BackToDraft';
import { endedAs, presentTotals } from './cells';
import { PausesDialog } from './PausesDialog';
import { useSharedDeadline, type Progress } from './progress';
import {
  EndDialog,
  ExtendDialog,
  FreezeDialog,
  PauseDialog,
  ReopenDialog,
  ScheduleDialog,
  setState,
  StartDialog,
} from './schedule';
import { ScreensDialog } from './ScreensDialog';

const t = live.clock;
const dialogs = {
  start: StartDialog,
  schedule: ScheduleDialog,
  pause: PauseDialog,
  extend: ExtendDialog,
  freeze: FreezeDialog,
  end: EndDialog,
  reopen: ReopenDialog,
  pauses: PausesDialog,
  shift: ShiftDialog,
  reset: BackToDraftDialog,
  screens: ScreensDialog,
};

type Totals = Schemas['ProgressTotals'];

/** The hunt's state and clock, and the buttons that change them. */
export function Controls({ report }: { report?: Progress }) {
  const totals = report && presentTotals(report);
  const [hunt, now] = [useHunt(), useNow()];
  const [open, setOpen] = useState<keyof typeof dialogs>();
  const phase = phaseOf(hunt, now);
  const started = phase !== 'draft' && phase !== 'upcoming';
  const unscheduled = phase === 'draft' && Date.parse(hunt.starts_at ?? '') > now;
  const hasRanks = hunt.leaderboard !== 'none';
  const isLesson = !hasRanks && hunt.registration !== 'visitors' && usesQuestions(hunt.document);
  const layout = useLayout(hunt);
  const isPhotoHunt = useIsPhotoHunt();
  const Open = open && dialogs[open];

  async function resume() {
    await setState(hunt.id, 'open');
    toast(live.resume.done);
  }

  // During play it takes the place of Freeze, so that End does not move under the pointer.
  const results = (
    <Link
      to={`h/${hunt.id}/results`}
      className={phase === 'over' && !isPhotoHunt ? 'button primary' : 'button secondary'}
    >
      <Trophy /> {hunt.frozen ? live.freeze.reveal : live.results}
    </Link>
  );
  return (
    <section className="live-controls" data-phase={phase} aria-label={t.label}>
      <div className="live-controls-state brand">
        <Clock {...{ hunt, phase, now }} />
        {totals && totals.teams > 0 && <Counts totals={totals} absent={report.absent.teams} ended={phase === 'over'} />}
      </div>
      <div className="live-controls-actions">
        {!started && (
          <>
            <Button variant={unscheduled ? 'secondary' : 'primary'} icon={Play} onClick={() => setOpen('start')}>
              {live.start.action}
            </Button>
            <Button
              variant={unscheduled ? 'primary' : 'secondary'}
              icon={CalendarClock}
              onClick={() => setOpen('schedule')}
            >
              {phase === 'draft' ? live.schedule.first.action : live.schedule.again.action}
            </Button>
          </>
        )}
        {phase === 'running' && (
          <Button icon={Pause} onClick={() => setOpen('pause')}>
            {live.pause.action}
          </Button>
        )}
        {hunt.state === 'paused' && (
          <ActionButton variant={phase === 'paused' ? 'primary' : 'secondary'} icon={Play} action={resume}>
            {live.resume.action}
          </ActionButton>
        )}
        {hunt.state === 'closed' && (
          <Button icon={Play} onClick={() => setOpen('reopen')}>
            {live.resume.reopen}
          </Button>
        )}
        {hunt.state !== 'closed' && (
          <Button icon={TimerReset} onClick={() => setOpen('extend')}>
            {hunt.ends_at || hunt.clock?.limit ? live.extend.action : live.extend.setEnd}
          </Button>
        )}
        {started && phase !== 'over' && !hunt.frozen && hasRanks && !isPhotoHunt && (
          <Button icon={Snowflake} onClick={() => setOpen('freeze')}>
            {live.freeze.action}
          </Button>
        )}
        {hunt.frozen && phase !== 'over' && results}
        {started && hunt.state !== 'closed' && (
          <Button icon={phase === 'over' ? Eye : Flag} onClick={() => setOpen('end')}>
            {phase === 'over' ? live.end.showSolutions : live.end.action}
          </Button>
        )}
        {phase === 'over' && (!isLesson || hunt.frozen) && results}
        {phase === 'over' && !isPhotoHunt && (
          <Link to={`h/${hunt.id}/results/report`} className={isLesson ? 'button primary' : 'button secondary'}>
            <ChartBar /> {reportText.title}
          </Link>
        )}
        {phase === 'over' && isLesson && <GradesLink />}
        {phase === 'over' && hunt.occasion === 'lesson' && <RunAgainButton hunt={hunt} />}
        <Menu
          label={t.more}
          items={[
            { label: live.screens.action, icon: Share2, onSelect: () => setOpen('screens') },
            !layout && { label: teams.shift.title, icon: ArrowLeftRight, onSelect: () => setOpen('shift') },
            started && { label: live.pauses.title, icon: History, onSelect: () => setOpen('pauses') },
            phase === 'draft' && { label: live.reset.ofDraft, icon: Undo2, onSelect: () => setOpen('reset') },
          ]}
        />
        {hunt.freeze_at && (hunt.frozen || Date.parse(hunt.freeze_at) > now) && (
          <p className="live-controls-freeze row small" role="status">
            <Snowflake /> {(hunt.frozen ? t.frozenSince : t.freezesAt)({ time: format.time(hunt.freeze_at) })}
          </p>
        )}
        {phase !== 'draft' && (
          <Button variant="quiet" className="live-controls-reset" icon={Undo2} onClick={() => setOpen('reset')}>
            {live.reset.action}
          </Button>
        )}
      </div>
      {Open && <Open totals={totals} onClose={() => setOpen(undefined)} />}
    </section>
  );
}

function Clock({ hunt, phase, now }: { hunt: Hunt; phase: Phase; now: number }) {
  const { starts_at, clock, state, reason } = hunt;
  const deadline = useSharedDeadline();
  const shared = phase === 'running' ? deadline : undefined;
  const timeUp = !!shared && Date.parse(shared) <= now;
  const ends_at = timeUp ? hunt.ends_at : (shared ?? hunt.ends_at);
  const target = phase === 'upcoming' ? starts_at : phase === 'running' ? ends_at : undefined;
  const ended = ends_at && Date.parse(ends_at) <= now;
  const facts = [
    phase === 'draft' && t.draftHelp,
    phase === 'paused' && reason,
    state === 'closed' && t.closed,
    phase === 'upcoming' && t.startsAt({ time: format.time(starts_at!) }),
    ends_at && (ended || state !== 'closed') && (ended ? t.endedAt : t.endsAt)({ time: format.time(ends_at) }),
    timeUp ? t.timeUp : phase === 'running' && !ends_at && t.noEnd,
    phase !== 'over' && clock?.limit && t.limit({ duration: format.duration(parseDuration(clock.limit)) }),
  ];
  return (
    <div className="live-controls-clock">
      <p>
        <strong className="numeric" role={target ? 'timer' : undefined}>
          {target ? format.clock(Date.parse(target) - now) : t.phases[phase]}
        </strong>
        {target && <span className="muted"> {phase === 'upcoming' ? t.untilStart : t.left}</span>}
      </p>
      <p className="muted small">{facts.filter(Boolean).join(' · ')}</p>
      {phase === 'draft' && starts_at && (
        <p className="live-controls-unscheduled small">
          {(Date.parse(starts_at) > now ? t.willNotStart : t.awaitsStart)({ time: format.time(starts_at) })}
        </p>
      )}
    </div>
  );
}

/** After the end, the clocks of a hunt that allows unranked play still count as running. */
function Counts({ totals, absent, ended }: { totals: Totals; absent: number; ended: boolean }) {
  const counts = { ...totals, absent };
  const states = (['waiting', 'playing', 'late', 'finished', 'over', 'absent'] as const).filter(
    (state) => counts[state] > 0,
  );
  // Without a finish clue, the teams that End has stopped include those that had solved everything.
  const over = endedAs(useHunt());
  const overLabel = over && (over === 'stopped' ? t.played : t.notFinished);
  const labels = { ...t.totals, ...(ended && { playing: t.played }), ...(overLabel && { over: overLabel }) };
  return (
    <dl className="live-controls-counts">
      {states.map((state) => (
        <div key={state}>
          <dt className="muted small">{labels[state]}</dt>
          <dd className="numeric">{format.number(counts[state])}</dd>
        </div>
      ))}
    </dl>
  );
}
