import { ArrowRight, CloudUpload } from 'lucide-preact';
import { useEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { format, t } from '../../i18n';
import { distance } from '../../map/geometry';
import { Spinner } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Mark } from '../../ui/Mark';
import { Markdown } from '../../ui/Markdown';
import { Link } from '../../ui/router';
import { ClueCards } from '../clues/ClueCard';
import { Chapter } from '../clues/Story';
import { describePrice, gotNoPoints, isOpen, nextOpen, placeOf, solvers } from '../clues/summary';
import { serverClock, useConnection, useNow, type Clue, type Submission } from '../data';
import { problemMessage, rejectionMessage } from '../errors';
import { Celebration } from '../frame/Celebration';
import { Prizes } from '../frame/Prizes';
import { usePlay } from '../usePlay';
import { describeGuess, isCode, rejection, useBlocker, verdictStyle, type ClueEntry } from './entries';
import './guess.css';

/** A solve is celebrated if it is this recent when it is shown. */
const RECENT_MS = 10_000;
const MAX_UNLOCKED = 3;

interface Props {
  entry?: ClueEntry;
  /** The clue on the screen. The verdict names its clue if that is another one. */
  on?: string;
  children?: ReactNode;
}

/** A live region with the outcome of a guess. It stays mounted, because screen readers announce only its changes. */
export function Verdict({ entry, on, children }: Props) {
  const ref = useRef<HTMLDivElement>(null);
  const state = entry && `${entry.key} ${entry.status}`;
  const [shownAt] = useState(() => serverClock.now());
  const fresh = entry && Date.parse(entry.claimedAt) >= shownAt;
  // The on-screen keyboard often covers the place of the verdict.
  useEffect(() => void (fresh && ref.current?.scrollIntoView({ block: 'nearest' })), [state, fresh]);
  return (
    <div ref={ref} className="verdict" role="status">
      {entry && <Outcome key={state} entry={entry} on={on} />}
      {entry?.unconfirmed && <Unconfirmed />}
      {children}
    </div>
  );
}

export function Unconfirmed() {
  return (
    <p className="provisional row muted small">
      <CloudUpload /> {t.offline.provisional}
    </p>
  );
}

function Outcome({ entry, on }: { entry: ClueEntry; on?: string }) {
  const clue = usePlay().clues.find(({ id }) => id === entry.clue);
  const { result, status } = entry;
  if (status === 'queued') return <Queued entry={entry} />;
  if (result?.verdict === 'correct' && clue) return <Solved clue={clue} result={result} elsewhere={clue.id !== on} />;
  const { label, ...style } = verdictStyle(result?.verdict ?? rejection(entry));
  const price = result?.verdict === 'incorrect' && result.clue && result.ranked ? clue?.wrong_answer : undefined;
  const nearMiss = (result?.typo && t.verdict.typo) || (result?.extra_words && t.verdict.extraWords);
  return (
    <Callout {...style} title={nearMiss || label}>
      {clue && clue.id !== on && <Link to={`clues/${clue.id}`}>{clue.title}</Link>}
      <p>{result ? explain(result, entry, clue) : explainRejection(entry, clue)}</p>
      {price && (
        <p>{(price.only_if_solved ? t.verdict.costIfSolved : t.verdict.cost)({ price: describePrice(price) })}</p>
      )}
      {result?.reply && !nearMiss && <Markdown text={result.reply} />}
    </Callout>
  );
}

/** A check-in that has missed a pin gets its distance. */
function explainRejection({ problem, guess }: ClueEntry, clue?: Clue): string {
  const place = clue && placeOf(clue);
  const missedPin = problem?.code === 'not_there' && !problem.late && place && !place.area;
  const isCheckIn = !guess.answer && !guess.photo;
  if (!missedPin || !isCheckIn || !guess.position) return rejectionMessage(problem);
  return t.verdict.missed({ distance: format.distance(distance(guess.position, place)) });
}

function explain(result: Submission, { guess }: ClueEntry, clue?: Clue): string | undefined {
  switch (result.verdict) {
    case 'incorrect':
      if (!result.clue) return t.verdict.unknownCode;
      if (result.distance_m !== undefined) return t.verdict.missed({ distance: format.distance(result.distance_m) });
      return guess.answer === undefined ? t.verdict.wrongPlace : describeGuess(guess, clue);
    case 'partial':
      return (
        result.parts &&
        t.clues.parts({ found: Math.min(result.parts.found, result.parts.needed), needed: result.parts.needed })
      );
    case 'nudge':
      return result.typo || result.extra_words ? t.verdict.nearMissHelp : undefined;
    case 'pending':
      return t.verdict.pendingHelp;
    case 'saved':
      return t.verdict.savedHelp;
    case 'duplicate':
      return t.verdict.duplicateHelp;
    case 'already_solved':
      return t.verdict.alreadySolvedHelp;
  }
}

function Queued({ entry: { key, problem, judging, recalled, notBefore = 0 } }: { entry: ClueEntry }) {
  const offline = useConnection() === 'offline';
  const wait = notBefore - useNow(1000);
  const blocker = useBlocker();
  const behind = !!blocker && blocker.key !== key;
  if (recalled) {
    const { label, ...style } = verdictStyle('recalled');
    return (
      <Callout {...style} title={label}>
        {t.verdict.recalledHelp}
      </Callout>
    );
  }
  if (judging || (!problem && !offline && !behind)) {
    return (
      <p className="row muted">
        <Spinner /> {problem || offline ? t.offline.judging : t.verdict.sending}
      </p>
    );
  }
  const { label, ...style } = verdictStyle('queued');
  const byRule = problem?.status === 409;
  return (
    <Callout {...style} title={label}>
      {wait > 0 ? (
        <span aria-live="off">{t.verdict.queuedUntil({ time: format.clock(wait) })}</span>
      ) : behind ? (
        t.verdict.queuedBehind
      ) : byRule ? (
        problemMessage(problem.code)
      ) : (
        // A guess also waits while the phone has a signal, as when it reconnects after the loss of its node.
        offline && t.verdict.queuedHelp
      )}
    </Callout>
  );
}

/** A solved clue. With a result, this phone solved it. */
export function Solved({ clue, result, elsewhere }: { clue: Clue; result?: Submission; elsewhere?: boolean }) {
  const { hunt, team, clues, timeline } = usePlay();
  const [recent] = useState(() => serverClock.now() - Date.parse(result?.at ?? clue.solved_at ?? '') < RECENT_MS);
  const solver = solvers(timeline).get(clue.id);
  // A result has the initial value, or 0 if the solve does not count. A test team sees what it would have earned.
  const points = result?.ranked === false && !team.trial ? 0 : clue.value + (clue.bonus ?? 0);
  const unlocked = clues.filter(({ id }) => result?.unlocked.includes(id));
  const step = clue.kinds.includes('continue');
  const answers = clue.accepted
    ?.filter(({ answer }) => answer && !step && !isCode(answer, clue))
    .map((guess) => describeGuess(guess, clue));
  if (gotNoPoints(clue)) {
    return (
      <div className="stack form">
        <Callout tone="bad" title={t.common.points({ n: 0 })}>
          <bdi>{answers?.join(', ')}</bdi>
        </Callout>
        <Chapter text={clue.after} />
      </div>
    );
  }
  return (
    <div className="stack form">
      {recent && !step && <Celebration of="solve" silent={!result} />}
      <div className="solved brand" data-recent={recent}>
        <span className="solved-mark">
          <Mark size={64} className={recent ? 'stacking' : ''} />
        </span>
        <div className="grow">
          <strong className="solved-title">
            {step
              ? t.story.done
              : result
                ? t.verdict.correct
                : solver
                  ? t.clues.solvedBy({ player: solver })
                  : t.clues.states.solved}
          </strong>
          <p className="muted">
            <bdi>{elsewhere ? clue.title : answers?.join(', ')}</bdi>
          </p>
        </div>
        {points > 0 && <strong className="solved-points">{format.signed(points)}</strong>}
      </div>
      {result?.reply && <Markdown text={result.reply} />}
      <Prizes show="outcomes" clue={clue.id} />
      <Chapter text={clue.after} />
      {result && Date.parse(result.at) >= Date.parse(hunt.ends_at ?? '') && !result.ranked && (
        <p className="muted">{t.verdict.unranked}</p>
      )}
      {unlocked.length > 0 && <Unlocked clues={unlocked} />}
      {!elsewhere && (recent || result) && <Onward clue={clue} />}
    </div>
  );
}

/** Leads to the next clue in a quiz, or if the team has only one to choose from, and otherwise to the first screen. */
export function Onward({ clue }: { clue: Clue }) {
  const { hunt, team, clues, phase, canBuy, ending } = usePlay();
  const goesOn = hunt.ends_with_clues || !!clue.choices || clues.filter(isOpen).length === 1;
  // The first screen also has the clues for sale, and the story's ending.
  const next = phase === 'playing' && goesOn && !canBuy && !ending ? nextOpen(clues, clue) : undefined;
  const hasResults = phase === 'ended' && !team.verdicts_withheld;
  const label = next ? t.verdict.nextClue : hasResults ? t.results.open : t.verdict.next;
  return (
    <Link to={next ? `clues/${next.id}` : ''} className="button primary">
      {label} <ArrowRight className="directional" />
    </Link>
  );
}

/** The first of the clues that a guess has opened. */
export function Unlocked({ clues }: { clues: Clue[] }) {
  return (
    <>
      <p className="eyebrow muted">{t.verdict.unlocked}</p>
      <ClueCards clues={clues.slice(0, MAX_UNLOCKED)} />
      {clues.length > MAX_UNLOCKED && (
        <p className="muted small">{t.verdict.more({ n: clues.length - MAX_UNLOCKED })}</p>
      )}
    </>
  );
}
