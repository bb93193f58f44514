/** What phones without a signal may still do to the results. */

import { Hourglass, WifiOff } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { results } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Link } from '../../ui/router';
import {
  api,
  body,
  changeHunt,
  LONG_TIMEOUT,
  NEVER,
  useHunt,
  useQuery,
  withTimeout,
  type Live,
  type Schemas,
} from '../data';
import { GuessText } from '../live/GuessText';
import { clueTitle } from '../teams/shared';
import { Checkbox, FormDialog, toast } from '../ui';
import { hidesRanks } from './changes';
import { ChangedPlaces, usePreview } from './Preview';
import './preview.css';

const t = results.late;

type Report = Schemas['LatePlay'];
type Action = Schemas['LateAction'];

/** The phones or teams that a notice names. */
const MAX_NAMED = 8;

interface Options {
  /** See useQuery. */
  interval?: number;
  /** Set if the silent phones are shown. Before the end any phone can fall silent, and after it one can only return. */
  phones?: 'beforeEnd' | 'afterEnd';
}

/** Events announce late play, but not the report that each phone sends every minute in a hunt with offline play. */
export function useLatePlay({ interval = 5000, phones }: Options): Live<Report> {
  const { id: hunt, offline } = useHunt();
  const read = () =>
    body(api.GET('/v1/hunts/{hunt}/late_play', { params: { path: { hunt } }, ...withTimeout(LONG_TIMEOUT) }));
  const awaitsPhones = ({ silent }: Report) => phones === 'beforeEnd' || (phones === 'afterEnd' && silent > 0);
  return useQuery(`${hunt} ${phones}`, read, {
    on: ['hunt'],
    interval,
    lag: offline && phones ? interval : 0, // this page's clock may reach the end before the server's
    changesAt: (report, readAt) => (offline && awaitsPhones(report) ? readAt + interval : NEVER),
    keep: true,
  });
}

/** Counts all teams at the times that their phones report, without deciding on any late play. */
export function ClaimedTimesDialog({ onClose }: { onClose: () => void }) {
  const { id: hunt } = useHunt();
  const preview = usePreview({ claimed_times: true });
  async function accept(key: string) {
    await changeHunt(hunt, { claimed_times: true }, key);
    toast(t.claimed.done);
  }
  return (
    <FormDialog wide title={t.claimed.label} action={t.accept} onSubmit={accept} onClose={onClose}>
      <p className="muted">{t.claimed.help}</p>
      <Callout tone="warn">{t.claimed.warning}</Callout>
      <ChangedPlaces preview={preview} />
    </FormDialog>
  );
}

/** Says that late play waits for a decision, and opens the dialog for it. */
export function LatePlayNotice({ report, withDismissed }: { report?: Report; withDismissed?: boolean }) {
  const [deciding, setDeciding] = useState<Report>();
  const review = (
    <Button variant={report?.undecided ? 'secondary' : 'quiet'} onClick={() => setDeciding(report)}>
      {t.review}
    </Button>
  );
  return (
    <>
      {!!report?.undecided && (
        <Callout tone="warn" icon={Hourglass} title={t.waiting({ n: report.undecided })}>
          <div className="stack tight">
            <p>{t.waitingHelp}</p>
            <div className="row">{review}</div>
          </div>
        </Callout>
      )}
      {withDismissed && report?.undecided === 0 && report.teams.length > 0 && (
        <p className="row wrap muted small">
          {t.dismissedTeams({ n: report.teams.length })} {review}
        </p>
      )}
      {deciding && <LatePlayDialog report={deciding} onClose={() => setDeciding(undefined)} />}
    </>
  );
}

/** Actions of one team that are accepted or left out together. */
interface Group {
  key: string;
  team: string;
  name: string;
  actions: Action[];
  afterSolutions: boolean;
  dismissed: boolean;
}

function groupsOf({ teams }: Report): Group[] {
  const groups = new Map<string, Group>();
  for (const { team, name, actions } of teams) {
    for (const action of actions) {
      const { after_solutions: afterSolutions = false, dismissed = false } = action;
      const key = `${team} ${afterSolutions} ${dismissed}`;
      if (!groups.has(key)) groups.set(key, { key, team, name, actions: [], afterSolutions, dismissed });
      groups.get(key)!.actions.push(action);
    }
  }
  return [...groups.values()];
}

function byTeam(groups: Group[]): Schemas['LateActions'][] {
  return [...new Set(groups.map(({ team }) => team))].map((team) => ({
    team,
    actions: groups.filter((group) => group.team === team).flatMap(({ actions }) => actions.map(({ id }) => id)),
  }));
}

/** The report is the one that was read before the dialog opened, so that nothing is decided unseen. */
function LatePlayDialog({ report, onClose }: { report: Report; onClose: () => void }) {
  const { id: hunt, occasion, leaderboard } = useHunt();
  const groups = groupsOf(report);
  const [choices, setChoices] = useState<Record<string, boolean>>({});
  const [claimedTimes, setClaimedTimes] = useState(false);
  const isChosen = (group: Group) => choices[group.key] ?? !(group.afterSolutions || group.dismissed);

  const accepted = byTeam(groups.filter(isChosen));
  const dismissed = byTeam(groups.filter((group) => !isChosen(group) && !group.dismissed));
  // Without a selection, the preview shows what a dismissal would leave out.
  const noneChosen = accepted.length === 0 && !claimedTimes;
  const preview = usePreview({
    late_play: noneChosen ? byTeam(groups) : accepted,
    claimed_times: claimedTimes || undefined,
  });

  async function decide(key: string) {
    const decisions = [
      ...accepted.map((late) => ({ ...late, decision: 'accept' as const })),
      ...dismissed.map((late) => ({ ...late, decision: 'dismiss' as const })),
    ];
    const change = { claimed_times: claimedTimes || undefined, late_play: decisions };
    const { rejected } = (await changeHunt(hunt, change, key)).late_play;

    const withoutLatePlay = claimedTimes ? t.claimed.done : t.dismissedAll;
    const done = accepted.length > 0 ? t.accepted({ n: accepted.length }) : withoutLatePlay;
    toast(rejected > 0 ? `${done} ${t.rejected({ n: rejected })}` : done);
  }
  return (
    <FormDialog
      wide
      title={t.title}
      action={noneChosen || dismissed.length === 0 ? t.accept : t.acceptSome}
      disabled={noneChosen}
      alternative={noneChosen && dismissed.length > 0 ? { action: t.dismiss, onSubmit: decide } : undefined}
      onSubmit={decide}
      onClose={onClose}
    >
      <p className="muted">{report.claimed_times || claimedTimes ? t.help : t.helpArrival}</p>
      <ul className="late-teams plain divided" aria-label={t.title}>
        {groups.map((group) => (
          <LateGroup
            key={group.key}
            group={group}
            chosen={isChosen(group)}
            onChange={(chosen) => setChoices({ ...choices, [group.key]: chosen })}
          />
        ))}
      </ul>
      {groups.some(({ afterSolutions }) => afterSolutions) && <Callout tone="warn">{t.afterSolutionsHelp}</Callout>}
      {!report.claimed_times && !hidesRanks({ occasion, leaderboard }) && (
        <div className="late-clock">
          <Checkbox label={t.claimed.label} hint={t.claimed.help} value={claimedTimes} onChange={setClaimedTimes} />
        </div>
      )}
      {claimedTimes && <Callout tone="warn">{t.claimed.warning}</Callout>}
      <div className="stack tight">
        <strong>{noneChosen ? t.ifAll : t.ifSelected}</strong>
        <ChangedPlaces preview={preview} />
      </div>
    </FormDialog>
  );
}

function LateGroup(props: { group: Group; chosen: boolean; onChange: (chosen: boolean) => void }) {
  const hunt = useHunt();
  const { name, actions, afterSolutions, dismissed } = props.group;
  const claims = actions.map(({ claimed_at }) => Date.parse(claimed_at));
  const from = format.timeWithoutZone(Math.min(...claims));
  const until = format.timeWithoutZone(Math.max(...claims));
  const hint = t.times({ from, until, single: from === until, arrived: format.time(actions.at(-1)!.at) });
  return (
    <li>
      <Checkbox label={name} hint={hint} value={props.chosen} onChange={props.onChange} />
      <div className="late-marks row wrap">
        {actions.some(({ type }) => type === 'solve') && <Chip tone="info">{t.countsLater}</Chip>}
        {afterSolutions && <Chip tone="warn">{t.afterSolutions}</Chip>}
        {dismissed && <Chip>{t.dismissed}</Chip>}
      </div>
      <details className="disclosure">
        <summary>{t.actions({ n: actions.length })}</summary>
        <ol className="late-actions plain">
          {actions.map(({ id, type, clue, answer, answer_text, media, player, claimed_at }) => (
            <li key={id}>
              <time className="muted numeric" dateTime={claimed_at}>
                {format.exactTime(claimed_at)}
              </time>
              <bdi>{clue ? clueTitle(hunt, clue) : t.types.code}</bdi>
              {answer ? (
                <GuessText of={{ answer, answer_text }} />
              ) : (
                <em>{t.types[type === 'hint' || type === 'skip' ? type : media ? 'photo' : 'checkIn']}</em>
              )}
              {player && <bdi className="muted">{player}</bdi>}
            </li>
          ))}
        </ol>
      </details>
    </li>
  );
}

/** Names the phones that may hold play which the server has not received. */
export function SilentPhones({ report, ended }: { report?: Report; ended?: boolean }) {
  if (!report?.silent) return null;
  const more = report.silent - MAX_NAMED;
  return (
    <Callout tone="warn" icon={WifiOff} title={t.silent.title({ n: report.silent })}>
      <ul className="named-list">
        {report.silent_phones.slice(0, MAX_NAMED).map(({ name, player, reported_at }, i) => (
          <li key={i}>
            <bdi>{name}</bdi>
            {player && <bdi> ({player})</bdi>}: {t.silent.since({ time: format.time(reported_at) })}
          </li>
        ))}
        {more > 0 && <li>{t.more({ n: more })}</li>}
      </ul>
      <p>{ended ? t.silent.afterEnd : t.silent.beforeEnd}</p>
    </Callout>
  );
}

export function ImplausibleTimes({ report }: { report?: Report }) {
  const hunt = useHunt();
  if (!report?.implausible.length) return null;
  const more = report.implausible.length - MAX_NAMED;
  return (
    <Callout tone="warn" title={t.implausible.title}>
      <ul className="named-list">
        {report.implausible.slice(0, MAX_NAMED).map(({ team, name, clue, unlocked_at, played_at, at }) => (
          <li key={team}>
            <Link to={`h/${hunt.id}/teams/${team}`}>
              <bdi>{name}</bdi>
            </Link>
            {': '}
            {t.implausible.solve({
              clue: clueTitle(hunt, clue),
              unlocked: format.exactTime(unlocked_at),
              played: format.exactTime(played_at),
              arrived: format.exactTime(at),
            })}
          </li>
        ))}
        {more > 0 && <li>{t.more({ n: more })}</li>}
      </ul>
      <p>{t.implausible.help}</p>
    </Callout>
  );
}
