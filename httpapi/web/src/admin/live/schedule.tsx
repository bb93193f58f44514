/** The dialogs that change a hunt's state and schedule. */

import { useState } from 'preact/compat';
import { parseDuration, serverClock } from '../../data/time';
import { format } from '../../i18n';
import { live, teams } from '../../i18n/console';
import { browserZone, knownZone } from '../../i18n/zone';
import { Callout } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { Link } from '../../ui/router';
import {
  api,
  changeHunt,
  editHunt,
  useHunt,
  useNow,
  useQuery,
  UserError,
  type Hunt,
  type HuntChange,
  type Schemas,
  type Team,
} from '../data';
import { sentence } from '../data/errors';
import { toMarkdown } from '../data/typed';
import { usesOpenAnswers, sharesPhotos } from '../data/uses';
import { asText, type JsonObject } from '../editor/json';
import { RehearsalFindings } from '../editor/Rehearsal';
import { cannotStart, ReviewNotice } from '../editor/ReviewNotice';
import { UnsavedNotice } from '../editor/UnsavedNotice';
import { reschedule } from '../editor/server';
import { countUnjudged, listItems } from '../inbox/items';
import { KeepDownloads } from '../results/downloads';
import { SilentPhones, useLatePlay } from '../results/LatePlay';
import { PackSummary } from '../teams/Packs';
import { ShiftStarts, useShift } from '../teams/ShiftStarts';
import { MINUTE, nextMultiple, shiftFor, timeOf, timestamp } from '../teams/starts';
import { Checkbox, FormDialog, NumberInput, TimeInput, toast } from '../ui';
import { SheetsReminder } from './SheetsReminder';

const MAX_MINUTES = 7 * 24 * 60;

interface Props {
  totals?: Schemas['ProgressTotals'];
  onClose: () => void;
}

/** The dialogs show the other warnings before the hunt opens. */
function warnOfState({ warnings }: Hunt): void {
  const warning = warnings?.find(({ path }) => path === 'state');
  if (warning) toast(sentence(warning.detail), { tone: 'bad' });
}

export async function setState(hunt: string, state: Schemas['HuntState']['state'], reason?: string): Promise<void> {
  const { data } = await api.POST('/v1/hunts/{hunt}/state', { params: { path: { hunt } }, body: { state, reason } });
  warnOfState(data!);
}

/**
 * Sets a hunt's state together with other changes, which are undefined if they are not wanted. A state alone takes the
 * route that every node has, so that a hunt can be started, paused and ended at any moment of an upgrade.
 */
export async function changeState(hunt: string, change: HuntChange, key: string): Promise<void> {
  const { state, reason, ...others } = change;
  if (state && Object.values(others).every((other) => other === undefined)) return setState(hunt, state, reason);
  warnOfState((await changeHunt(hunt, change, key)).hunt);
}

/**
 * Holds the state of a dialog that opens the hunt with a new start, in milliseconds. Without one, it suggests the
 * hunt's or the first team's. It returns the offers to move the hunt's other times and the teams' starts along with it.
 */
function useOpening(chosen?: number, defaultZone?: string) {
  // The offers describe the hunt as it was at first, also after an attempt whose outcome is unknown.
  const [hunt] = useState(useHunt());
  const { id, state, starts_at, ends_at, document: original = { id } } = hunt;
  const [now] = useState(serverClock.now());
  const from = timeOf(starts_at);
  const startFor = (first: number) => chosen ?? [from, first].find((at) => at > now) ?? nextMultiple(now, 15 * MINUTE);
  const shift = useShift((first) => shiftFor({ from, to: startFor(first), opensAt: now }, first));
  const to = startFor(timeOf(shift.starts?.first));

  // The times of a hunt without a start follow the teams' starts.
  const by = isNaN(to) ? 0 : isNaN(from) ? shift.by : to - from;
  const moves = by !== 0;
  const moveTimes = (document: object) =>
    reschedule(
      { time_zone: defaultZone, ...document },
      { starts_at: timestamp(to), assumed_start: timestamp(to - by) },
    );

  // "Now" changes every second, but the preview and the rehearsal are repeated only once a minute.
  const minute = Math.floor(to / MINUTE);
  const preview = useQuery(`${minute} ${moves}`, async () => (moves ? moveTimes(original) : null), { keep: true });
  const [wanted, setWanted] = useState(true);
  const hasOtherTimes = moves && preview.data?.otherTimes !== 0;
  const movesTimes = hasOtherTimes && wanted;

  // The preview knows whether a change of the clocks alters the hunt's length. It may be that of an earlier choice.
  const previewed = (field: string) => timeOf(asText(preview.data?.document[field]));
  const movedEnd = to + previewed('ends_at') - previewed('starts_at') || timeOf(ends_at) + by;
  const end = movesTimes ? movedEnd : timeOf(ends_at);
  const endsFirst = end <= to;

  /** Returns a document with the new schedule. */
  async function withSchedule(document: JsonObject): Promise<JsonObject> {
    if (movesTimes) return (await moveTimes(document)).document;
    return { time_zone: defaultZone, ...document, starts_at: timestamp(to) };
  }

  function open(setsStart: boolean) {
    const start = { at: timestamp(to), time_zone: defaultZone };
    const withTimes = { ...start, move_times: true, assumed_start: timestamp(to - by) };
    const change: HuntChange = {
      state: state === 'draft' ? 'open' : undefined,
      start: movesTimes ? withTimes : setsStart ? start : undefined,
      shift: shift.duration,
    };
    return shift.send((key) => changeState(id, change, key));
  }

  // A hunt that is opened without a start is rehearsed with one too, because its teams start at that time.
  const teamsMove = shift.wanted ? shift.by : 0;
  async function prepare(document: JsonObject, stored: Team[]): Promise<[JsonObject, Team[]]> {
    const moved = (team: Team) => ({
      ...team,
      starts_at: team.starts_at && timestamp(timeOf(team.starts_at) + teamsMove),
    });
    return [await withSchedule(document), stored.map(moved)];
  }

  const ranksByArrival =
    !!original.offline && original.clock?.offline_times !== 'claimed' && original.registration !== 'visitors';
  const newEnd = ends_at && live.schedule.newEnd({ to: format.time(movedEnd), from: format.time(ends_at) });
  const isBlocked = cannotStart(hunt);
  const offers = (
    <>
      <UnsavedNotice hunt={id} />
      <ReviewNotice hunt={hunt} />
      <ShiftStarts shift={shift} />
      {hasOtherTimes && (preview.data || preview.error) && (
        <fieldset className="plain" disabled={shift.locked}>
          <Checkbox
            label={live.schedule.moveTimes({
              duration: format.duration(nextMultiple(Math.abs(by), MINUTE)),
              later: by > 0,
            })}
            hint={newEnd || live.schedule.moveTimesHelp}
            value={wanted}
            onChange={setWanted}
          />
        </fieldset>
      )}
      {endsFirst && <Callout tone="warn">{live.schedule.ended({ time: format.time(end) })}</Callout>}
      {ranksByArrival && <Callout tone="info">{teams.packs.arrivalCounts}</Callout>}
      {!isBlocked && !endsFirst && !isNaN(to) && (
        <RehearsalFindings hunt={id} version={`${minute} ${movesTimes} ${teamsMove}`} prepare={prepare} />
      )}
    </>
  );
  const { loading, locked } = shift;
  return { from, to, ownStarts: !!shift.starts?.teams, loading, locked, endsFirst, isBlocked, offers, open };
}

export function StartDialog({ onClose }: Props) {
  const t = live.start;
  const { clock } = useHunt();
  // The time in the offers follows the clock, in case the dialog stays open for a while.
  useNow();
  const now = Math.floor(serverClock.earliest() / 1000) * 1000;
  const { from, ownStarts, loading, endsFirst, isBlocked, offers, open } = useOpening(now);
  if (loading) return null;
  async function start() {
    await open(!isNaN(from) && !endsFirst);
    toast(t.done);
  }
  return (
    <FormDialog title={t.title} action={t.action} disabled={isBlocked} onSubmit={start} onClose={onClose}>
      <p>
        {clock?.start === 'team' ? t.teamStart : ownStarts ? t.ownStarts : t.help}{' '}
        {!isNaN(from) && !endsFirst && t.replaces({ time: format.time(from) })}
      </p>
      <SheetsReminder />
      <PackSummary starting />
      {offers}
    </FormDialog>
  );
}

export function ScheduleDialog({ onClose }: Props) {
  const t = live.schedule;
  const [{ state }] = useState(useHunt());
  const [chosen, setChosen] = useState<number>();
  const {
    to: start,
    loading,
    locked,
    endsFirst,
    isBlocked,
    offers,
    open,
  } = useOpening(chosen, knownZone(browserZone()));
  if (loading) return null;
  async function schedule() {
    if (start <= serverClock.now()) throw new UserError(t.past);
    await open(true);
    toast(t.done({ time: format.time(start) }));
  }
  const words = state === 'draft' ? t.first : t.again;
  return (
    <FormDialog
      title={words.title}
      action={words.action}
      disabled={isNaN(start) || endsFirst || isBlocked}
      onSubmit={schedule}
      onClose={onClose}
    >
      <fieldset className="plain" disabled={locked}>
        <TimeInput label={t.start} hint={t.help} required initial={start} onChange={setChosen} />
      </fieldset>
      <SheetsReminder />
      {offers}
    </FormDialog>
  );
}

export function PauseDialog({ onClose }: Props) {
  const t = live.pause;
  const hunt = useHunt();
  const [reason, setReason] = useState('');
  const [announcing, setAnnouncing] = useState(true);
  async function pause(key: string) {
    const text = reason.trim();
    const notice = announcing && text ? toMarkdown(text) : undefined;
    await changeState(hunt.id, { state: 'paused', reason: text, notice }, key);
    toast(t.done);
  }
  return (
    <FormDialog title={t.title} action={t.action} onSubmit={pause} onClose={onClose}>
      <p>
        {t.help} {hunt.ends_at && t.endStays}
      </p>
      <Field label={t.reason} placeholder={t.placeholder} maxLength={200} value={reason} onChange={setReason} />
      <Checkbox label={t.announce} value={announcing} onChange={setAnnouncing} />
    </FormDialog>
  );
}

/** The teams' clocks run on after End. That is right if only late phones are to report, but not if play continues. */
export function ReopenDialog({ onClose }: Props) {
  const t = live.reopen;
  const { id, stopped_at, ends_at, pauses = [], offline } = useHunt();
  useNow();

  // Phones without a signal have played on, and a pause would take that time off their results.
  const [asPause, setAsPause] = useState(!offline);

  // A hunt that was ended during a pause is still in it. After the scheduled end no clock runs.
  const from = timeOf(stopped_at);
  const until = () => Math.min(serverClock.earliest(), timeOf(ends_at) || Infinity);
  const hasGap = from < until() && pauses.every((pause) => pause.until);

  async function reopen(key: string) {
    const pause = hasGap && asPause ? { from: stopped_at!, until: timestamp(until()) } : undefined;
    await changeState(id, { state: 'open', pause }, key);
    toast(live.resume.done);
  }
  return (
    <FormDialog title={t.title} action={live.resume.reopen} onSubmit={reopen} onClose={onClose}>
      <p>{t.help}</p>
      {hasGap && (
        <Checkbox
          label={t.pause({ time: format.time(from), duration: format.duration(until() - from) })}
          hint={t.pauseHelp}
          value={asPause}
          onChange={setAsPause}
        />
      )}
    </FormDialog>
  );
}

export function ExtendDialog({ onClose }: Props) {
  const t = live.extend;
  // The times are computed from the hunt as it was at first, so that a retry does not add the minutes twice.
  const [{ id, starts_at, ends_at, clock }] = useState(useHunt());
  const [now] = useState(serverClock.now());
  const limit = parseDuration(clock?.limit);
  const extending = !!ends_at || limit > 0;
  const [typed, setTyped] = useState<number | undefined>(extending ? 15 : 60);
  const [movesEnd, setMovesEnd] = useState(!!ends_at || !limit);
  const [movesLimit, setMovesLimit] = useState(limit > 0);
  const minutes = typed || 0;
  const end = Math.max(now, Date.parse(ends_at ?? starts_at ?? timestamp(now))) + minutes * MINUTE;
  const newLimit = limit + minutes * MINUTE;

  async function save() {
    await editHunt(id, (document) => {
      if (movesEnd) document.ends_at = timestamp(end);
      if (movesLimit) document.clock = { ...document.clock, limit: `${newLimit / 1000}s` };
    });
    toast(t.done);
  }
  return (
    <FormDialog
      title={extending ? t.title : t.setEnd}
      action={extending ? t.action : t.setEnd}
      disabled={!minutes || !(movesEnd || movesLimit)}
      onSubmit={save}
      onClose={onClose}
    >
      <NumberInput
        label={extending ? t.minutes : t.remaining}
        required
        min={1}
        max={MAX_MINUTES}
        initial={typed}
        onChange={setTyped}
      />
      {limit === 0 ? (
        <p>{t.newEnd({ time: format.time(end) })}</p>
      ) : (
        <div>
          {ends_at && <Checkbox label={t.newEnd({ time: format.time(end) })} value={movesEnd} onChange={setMovesEnd} />}
          <Checkbox
            label={t.newLimit({ duration: format.duration(newLimit) })}
            hint={t.ownLimits}
            value={movesLimit}
            onChange={setMovesLimit}
          />
        </div>
      )}
    </FormDialog>
  );
}

export function FreezeDialog({ onClose }: Props) {
  const t = live.freeze;
  const { id: hunt, privacy } = useHunt();
  const [manual, setManual] = useState(true);
  async function submit(key: string) {
    await changeHunt(hunt, { freeze: true, reveal: manual ? 'manual' : 'at_end' }, key);
    toast(t.done);
  }
  return (
    <FormDialog title={t.title} action={t.confirm} onSubmit={submit} onClose={onClose}>
      <p>{t.help}</p>
      {sharesPhotos(privacy) && <p>{t.photos}</p>}
      <Checkbox label={t.manual} value={manual} onChange={setManual} />
    </FormDialog>
  );
}

function PhonesAway() {
  const { data: report } = useLatePlay({ phones: 'beforeEnd' });
  if (report?.silent) return <SilentPhones report={report} />;
  return (
    <Callout tone="info">
      {!!report?.phones && live.end.reported({ n: report.phones })} {live.end.offline}
    </Callout>
  );
}

export function EndDialog({ totals, onClose }: Props) {
  const t = live.end;
  const hunt = useHunt();
  const { id, frozen, document, place_requires, offline, leaderboard } = hunt;
  const countQuestions = async () => (await listItems(id, 'open', 'question', 1)).open;
  const inbox = useQuery(id, () => Promise.all([countUnjudged(hunt), countQuestions()]), { on: ['inbox'] });
  const [choice, setChoice] = useState<boolean>();
  if (!inbox.data && !inbox.error) return null;

  const [photos = 0, questions = 0] = inbox.data ?? [];
  const both = photos > 0 && questions > 0;
  const waiting = t.waiting({ photos, questions, both, open: usesOpenAnswers(document) });
  const byStaff = (answer: Schemas['DocumentAnswer']) => typeof answer === 'object' && answer.kind === 'staff';
  const staffClues = document?.clues?.filter(({ answers = [] }) => answers.some(byStaff)).length ?? 0;
  const playing = totals ? totals.playing + totals.late : 0;
  const revealsAtEnd = document?.reveal === 'at_end';
  const held = frozen && !revealsAtEnd;
  const canHold = !held && leaderboard !== 'none';
  const hold = canHold && (choice ?? (photos > 0 || staffClues > 0));

  async function end(key: string) {
    await changeState(id, { state: 'closed', ...(hold && { freeze: true, reveal: 'manual' }) }, key);
    toast(hold || held ? t.doneHeld : t.done);
  }
  return (
    <FormDialog title={t.title} action={t.confirm} danger={playing > 0} onSubmit={end} onClose={onClose}>
      <p>
        {t.help} {held ? t.staysFrozen : frozen && !hold && t.reveals} {document?.photos?.album && t.album}
      </p>
      {playing > 0 && <Callout tone="warn">{t.playing({ n: playing })}</Callout>}
      {offline && <PhonesAway />}
      {place_requires === 'finish' && !!totals?.not_back && (
        <Callout tone="warn" title={t.unfinished({ n: totals.not_back })}>
          {t.unfinishedHelp}
        </Callout>
      )}
      {photos + questions > 0 && (
        <Callout tone="warn" title={waiting}>
          {photos > 0 && t.canChange} <Link to={`h/${id}/inbox`}>{t.inbox}</Link>
        </Callout>
      )}
      {!inbox.data && <Callout tone="warn">{t.inboxUnread}</Callout>}
      {staffClues > 0 && <Callout tone="info">{t.staffClues({ n: staffClues })}</Callout>}
      <KeepDownloads />
      {canHold && <Checkbox label={t.hold} hint={t.holdHelp} value={hold} onChange={setChoice} />}
    </FormDialog>
  );
}
