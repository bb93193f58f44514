import { Hourglass, Lock, MapPin, Save, SkipForward, Timer, TriangleAlert, UserCheck } from 'lucide-preact';
import { Fragment, useEffect, useRef } from 'preact/compat';
import { format, t } from '../../i18n';
import { Callout, Chip } from '../../ui/Callout';
import { Or } from '../../ui/Form';
import { Progress } from '../../ui/Progress';
import { navigate } from '../../ui/router';
import { NoLocation } from '../clues/Direction';
import { describeMissed, describePrice, isOpen, isSpent, openedByPhoto, placeOf, takesUpload } from '../clues/summary';
import { useConnection, useNow, type Clue, type Position, type TeamEvent } from '../data';
import { hasLocation, usePosition } from '../device/position';
import { SharingNote } from '../join/PrivacyNotice';
import { isAt } from '../map/pins';
import { usePlay } from '../usePlay';
import { CheckIn, ChoiceForm, Continue, OpenForm, PhotoForm, TextForm, VideoForm } from './controls';
import { describeGuess, isCode, isPastArrival, useEntries, useQueuedAttempts, type ClueEntry } from './entries';
import './guess.css';
import { declinedBy } from './reviews';
import { Spent } from './Spent';
import { useSender, type Sender } from './useSender';
import { Onward, Solved, Unconfirmed, Unlocked, Verdict } from './Verdict';

const controls = [
  { kinds: ['continue'], Control: Continue },
  { kinds: ['geo'], Control: CheckIn },
  { kinds: ['choice'], Control: ChoiceForm },
  { kinds: ['photo'], Control: PhotoForm },
  { kinds: ['video'], Control: VideoForm },
  { kinds: ['open'], Control: OpenForm },
  { kinds: ['text', 'number', 'coordinates', 'code'], Control: TextForm },
];

/** The controls of a clue and the verdict on this phone's last guess, or why the clue takes no guesses. */
export function Answer({ clue }: { clue: Clue }) {
  const { phase, timeline, clues, team } = usePlay();
  const sender = useSender(clue.id);
  const entry = useEntries().findLast((entry) => entry.clue === clue.id || entry.key === sender.lastKey);
  const { fix } = usePosition(false);
  const solved = clue.state === 'solved';
  const playable = isOpen(clue) && phase !== 'ended';
  const attemptsLeft = (clue.attempts_left ?? Infinity) - useQueuedAttempts(clue);

  /** A verdict is outdated once a teammate or an organizer has changed the clue's state, or the phone has moved. */
  function isCurrent({ result, problem, guess, clue: target }: ClueEntry): boolean {
    if (isPastArrival(clue, guess, result?.verdict ?? problem?.code)) return false;
    if (result && timeline.some(({ type, at }) => type === 'reset' && at > result.at)) return false;
    if (result?.verdict === 'saved' && !team.verdicts_withheld) return false;
    if (target !== clue.id) return true;
    if (solved) return result?.verdict === 'correct';
    if (clue.state !== 'open') return false;
    const wasAway = (result?.verdict ?? problem?.code) === 'not_there' || isMissedCheckIn(guess, result);
    if (wasAway && hasReachedPin(clue, guess.position, fix)) return false;
    const corrects = ({ type, adjustment }: TeamEvent) =>
      adjustment || type === 'rejudged' || type.startsWith('photo_');
    return !result || !timeline.some((event) => event.clue === clue.id && corrects(event) && event.at > result.at);
  }
  const current = entry && !sender.preparing && isCurrent(entry) ? entry : undefined;

  // In a quiz without a signal, the player need not wait for the verdict on a last attempt.
  const isUnsent = useConnection() === 'offline' || !!current?.delayed;
  const lastIsUnsent = playable && isUnsent && attemptsLeft <= 0;
  const canLeaveUnsent = lastIsUnsent && clues.filter(isOpen).length > 1;

  // A step with nothing more to read leads on without a second press.
  const result = solved && current?.key === sender.lastKey ? current?.result : undefined;
  const leadsOn = clue.kinds.includes('continue') && !!result && !result.reply && !clue.after && !clue.solution;
  useEffect(() => {
    if (leadsOn)
      navigate(result.unlocked.length === 1 ? `clues/${result.unlocked[0]}` : '', { replace: true, scroll: true });
  }, [leadsOn]);

  // When the controls disappear with the focus in them, a keyboard or screen reader continues from here.
  const hasControls = playable && !lastIsUnsent;
  const section = useRef<HTMLElement>(null);
  useEffect(() => {
    if (!hasControls && document.activeElement === document.body) section.current?.focus({ preventScroll: true });
  }, [hasControls]);

  return (
    <section ref={section} tabIndex={-1} className={playable ? 'card answer' : 'answer'}>
      {playable && !current && <Declined clue={clue} />}
      {lastIsUnsent && <p>{t.clue.lastQueued}</p>}
      {hasControls && <Controls clue={clue} sender={sender} attemptsLeft={attemptsLeft} />}
      {!playable && <Unplayable clue={clue} />}
      <Verdict entry={current} on={clue.id}>
        {solved && !current && <Solved clue={clue} />}
        {clue.state === 'pending' && !current && entry?.unconfirmed && <Unconfirmed />}
      </Verdict>
      {isSpent(clue) && <Spent clue={clue} judged={current?.result?.verdict === 'incorrect'} />}
      {(clue.state === 'skipped' || clue.state === 'saved' || canLeaveUnsent) && (
        <div className="stack form spent">
          <Onward clue={clue} />
        </div>
      )}
      {clue.state === 'pending' && phase !== 'ended' && <NextAfterPhoto clue={clue} />}
    </section>
  );
}

const isMissedCheckIn = (guess: ClueEntry['guess'], result: ClueEntry['result']) =>
  result?.verdict === 'incorrect' && guess.answer === undefined;

/** Whether the phone has moved from elsewhere to the clue's pin. Entering a search area is not enough. */
function hasReachedPin(clue: Clue, from?: Position, to?: Position): boolean {
  return !!from && !!to && !placeOf(clue)?.area && !isAt(clue, from) && isAt(clue, to);
}

/** A route or a quiz goes on while a photo or an open answer waits for a judge. */
function NextAfterPhoto({ clue }: { clue: Clue }) {
  const { hunt, clues, timeline } = usePlay();
  const opened = openedByPhoto(clues, timeline, clue.id);
  if (opened.length === 0 && !hunt.ends_with_clues) return null;
  return (
    <div className="stack form after-photo">
      {opened.length > 0 ? <Unlocked clues={opened} /> : <Onward clue={clue} />}
    </div>
  );
}

/** Says that the organizers declined the team's latest photo, and why. */
function Declined({ clue }: { clue: Clue }) {
  const decision = declinedBy(usePlay().timeline, clue.id);
  if (!decision) return null;
  return (
    <div className="declined" role="status">
      <Callout tone="bad" title={t.photo.declined({ form: decision.form ?? 'photo' })}>
        {decision.reason && <p dir="auto">{decision.reason}</p>}
        <p>{t.photo.declinedHelp}</p>
      </Callout>
    </div>
  );
}

/** `attemptsLeft` leaves out the attempts that queued guesses will take. It is Infinity without a limit. */
function Controls({ clue, sender, attemptsLeft }: { clue: Clue; sender: Sender; attemptsLeft: number }) {
  const { phase, hunt } = usePlay();
  const paused = phase === 'paused';
  const wait = Date.parse(clue.next_attempt_at ?? '') - useNow(1000);
  const usable = clue.kinds.filter((kind) => hasLocation || kind !== 'geo');
  const shown = controls.filter(({ kinds }) => usable.some((kind) => kinds.includes(kind)));
  const within = clue.location?.required_within_m;
  if (!hasLocation && (within || (usable.length === 0 && clue.kinds.includes('geo'))) && !clue.kinds.includes('staff'))
    return <NoLocation />;

  return (
    <div className="stack form">
      {clue.arrive && <p>{t.arrival.help[clue.arrive.by]}</p>}
      {clue.parts && <Parts clue={clue} {...clue.parts} />}
      <WrongAnswerPrice clue={clue} />
      {takesUpload(clue) && <SharingNote privacy={hunt.privacy} />}
      {shown.map(({ kinds, Control }, i) => (
        <Fragment key={kinds[0]}>
          {i > 0 && !clue.parts && <Or />}
          <Control clue={clue} sender={sender} disabled={paused || wait > 0 || attemptsLeft <= 0} />
        </Fragment>
      ))}
      {clue.parts && usable.length < clue.kinds.length && <NoLocation />}
      {clue.kinds.includes('staff') && (
        <p className="row">
          <UserCheck /> {t.clue.staff}
        </p>
      )}
      {!!within && (
        <p className="row muted small">
          <MapPin /> {t.clue.nearby({ distance: format.distance(within) })}
        </p>
      )}
      {(wait > 0 || clue.attempts_left !== undefined) && !clue.kinds.includes('continue') && (
        <p className="row wrap numeric">
          {clue.attempts_left !== undefined && (
            <Chip tone={attemptsLeft <= 1 ? 'bad' : 'neutral'}>
              {t.clue.attemptsLeft({ n: Math.max(attemptsLeft, 0) })}
            </Chip>
          )}
          {wait > 0 && !paused && (
            <Chip tone="warn" icon={Timer}>
              {t.clue.cooldown({ time: format.clock(wait) })}
            </Chip>
          )}
        </p>
      )}
      {sender.feedback}
    </div>
  );
}

function WrongAnswerPrice({ clue: { wrong_answer: price, kinds } }: { clue: Clue }) {
  // A scan of the wrong station is no answer to this clue.
  if (!price || kinds.every((kind) => ['code', 'continue', 'photo', 'video', 'open', 'staff'].includes(kind)))
    return null;
  return (
    <p className="row small">
      <TriangleAlert />{' '}
      {(price.only_if_solved ? t.clue.wrongPriceIfSolved : t.clue.wrongPrice)({ price: describePrice(price) })}
    </p>
  );
}

function Parts({ clue, found, needed }: { clue: Clue; found: number; needed: number }) {
  return (
    <div className="stack tight">
      <p className="row wrap">
        <strong>{t.clues.parts({ found: Math.min(found, needed), needed: needed })}</strong>
        {clue.accepted
          ?.filter(({ answer }) => !isCode(answer, clue))
          .map((guess, i) => (
            <Chip key={i} tone="good">
              {describeGuess(guess, clue)}
            </Chip>
          ))}
      </p>
      <Progress value={found} max={needed} />
    </div>
  );
}

function Unplayable({ clue }: { clue: Clue }) {
  const { awaitsJudge, timeline } = usePlay();
  if (clue.state === 'solved' || isSpent(clue)) return null;
  if (isOpen(clue)) {
    const outcome = declinedBy(timeline, clue.id) ? t.verdict.declined : describeMissed(clue);
    return <Callout tone="neutral" icon={Lock} title={outcome} />;
  }
  const { icon, title, text } = {
    pending: {
      icon: Hourglass,
      title: t.verdict.pending,
      text: awaitsJudge ? t.verdict.pendingLast : t.verdict.pendingHelp,
    },
    saved: { icon: Save, title: t.verdict.saved, text: t.verdict.savedHelp },
    skipped: { icon: SkipForward, title: t.clues.states.skipped, text: t.clue.skipped },
    closed: { icon: Lock, title: t.clues.states.closed, text: t.clue.closed },
    open: { icon: Lock, title: t.clues.states.exhausted, text: t.clue.exhausted },
  }[clue.state];
  return (
    <div role="status">
      <Callout tone={clue.state === 'pending' || clue.state === 'saved' ? 'info' : 'neutral'} icon={icon} title={title}>
        {text}
      </Callout>
    </div>
  );
}
