/** The outbox as the screens show it. */

import {
  Check,
  CircleDot,
  CloudUpload,
  Hourglass,
  MapPin,
  Puzzle,
  Repeat,
  Save,
  TriangleAlert,
  Undo2,
  X,
  type LucideIcon,
} from 'lucide-preact';
import { useMemo } from 'preact/compat';
import { t } from '../../i18n';
import type { Tone } from '../../ui/Callout';
import {
  asShown,
  isMiss,
  isMove,
  useConnection,
  useGameState,
  useNow,
  useOutbox,
  type Clue,
  type Entry,
  type Guess,
  type TeamEvent,
} from '../data';
import { useTeamValue } from '../storage';

export interface ClueEntry extends Entry {
  /** The clue that the guess was for, as far as it is known. */
  clue?: string;
  /** Its outcome is the phone's own. */
  unconfirmed: boolean;
}

/**
 * A scanned code is sent without a clue, so that scanning the wrong station spends no attempt. This maps its key to
 * the clue on whose screen it was scanned.
 */
export function useScanOrigins() {
  return useTeamValue<Record<string, string>>('scans', {});
}

/** Returns the guesses as the player sees them; see asShown. */
export function useEntries(): ClueEntry[] {
  const { entries } = useOutbox();
  const [origins] = useScanOrigins();
  return useMemo(
    () =>
      entries
        .filter((entry) => !isMove(entry))
        .map((stored) => {
          const entry = asShown(stored);
          const clue = entry.guess.clue ?? entry.result?.clue ?? origins[entry.key];
          return { ...entry, clue, unconfirmed: entry !== stored };
        }),
    [entries, origins],
  );
}

/** An upload that takes longer, in milliseconds, is reported as holding back the guesses after it. */
const SLOW_UPLOAD = 10_000;

/** Returns the entry that holds back later ones although there is a signal: it must wait, or its upload is slow. */
export function useBlocker(): Entry | undefined {
  const [first, next] = useOutbox().entries.filter((entry) => entry.status === 'queued');
  const offline = useConnection() === 'offline';
  const now = useNow(1000);
  if (!first || !next || offline) return undefined;

  const uploading = !!first.guess.photo && !first.media && !first.problem;
  const slow = uploading && now - Date.parse(first.claimedAt) > SLOW_UPLOAD;
  return slow || (first.notBefore ?? 0) > now ? first : undefined;
}

/** The error of the estimate of the server's time, in milliseconds. */
const CLOCK_ERROR = 1000;

/**
 * Reports whether an event seems to record a guess whose response has not arrived yet, or that missed its place. Events
 * have no idempotency key, so this is good only for not showing the guess twice.
 */
export function isRecordedBy(entry: Entry, event: TeamEvent): boolean {
  if ((event.answer ?? '').trim() !== (entry.guess.answer ?? '').trim()) return false;
  // A miss is known to be recorded, so it must match even if the phone's estimate of the time is wrong.
  if (entry.problem) return entry.problem.code === event.verdict;
  return entry.status === 'queued' && Date.parse(event.at) >= Date.parse(entry.claimedAt) - CLOCK_ERROR;
}

/**
 * Returns how many of a clue's attempts are taken by guesses that wait on this phone. In a clue with parts, only the
 * guesses beyond the missing parts are sure to take one.
 */
export function useQueuedAttempts(clue: Clue): number {
  const { timeline } = useGameState();
  const recorded = timeline.filter((event) => event.type === 'submission' && event.clue === clue.id);
  const queued = useEntries()
    .filter(({ status, guess }) => status === 'queued' && guess.clue === clue.id && (guess.answer || guess.photo))
    .filter((entry) => !recorded.some((event) => isRecordedBy(entry, event) && event.media === entry.media));
  const furtherParts = clue.parts ? Math.max(clue.parts.needed - clue.parts.found - 1, 0) : 0;
  return Math.max(queued.length - furtherParts, 0);
}

/** Whether a scan or a check-in was made to arrive at a clue, and no longer matters because the team has the task. */
export function isPastArrival(clue: Clue, guess: Guess & { media?: string }, verdict?: string): boolean {
  const missed = (verdict === 'not_there' || verdict === 'poor_fix') && !guess.answer && !guess.photo && !guess.media;
  return !clue.arrive && (verdict === 'arrived' || (missed && !clue.kinds.includes('geo')));
}

const styles = {
  correct: { tone: 'good', icon: Check },
  already_solved: { tone: 'good', icon: Check },
  arrived: { tone: 'good', icon: MapPin },
  partial: { tone: 'good', icon: Puzzle },
  pending: { tone: 'info', icon: Hourglass },
  saved: { tone: 'info', icon: Save },
  accepted: { tone: 'good', icon: Check },
  declined: { tone: 'bad', icon: X },
  replaced: { tone: 'neutral', icon: Repeat },
  withdrawn: { tone: 'neutral', icon: Undo2 },
  nudge: { tone: 'warn', icon: CircleDot },
  duplicate: { tone: 'neutral', icon: Repeat },
  incorrect: { tone: 'bad', icon: X },
  poor_fix: { tone: 'warn', icon: MapPin },
  not_there: { tone: 'warn', icon: MapPin },
  queued: { tone: 'warn', icon: CloudUpload },
  recalled: { tone: 'warn', icon: CloudUpload },
  kept: { tone: 'info', icon: Hourglass },
  late: { tone: 'info', icon: Hourglass },
  rejected: { tone: 'bad', icon: TriangleAlert },
} as const;

/** Returns what stands for the verdict of a guess without a result. */
export function rejection(entry: Entry): string {
  if (entry.recalled) return 'recalled';
  if (entry.status === 'rejected' && entry.problem?.late) return 'late';

  // Offline play sends such a hint again when its clue opens.
  const early = entry.problem?.code === 'clue_locked' || entry.problem?.code === 'not_arrived';
  if (early && entry.provisional && entry.guess.hint) return 'kept';
  return isMiss(entry) ? entry.problem!.code : entry.status;
}

/** Returns the words, the color and the icon of a verdict, or of the status of a guess that has none. */
export function verdictStyle(verdict = ''): { label: string; tone: Tone; icon: LucideIcon } {
  if (verdict === 'revoked') return { ...verdictStyle('incorrect'), label: t.guesses.revoked };
  const known = verdict in styles ? (verdict as keyof typeof styles) : 'pending';
  return { ...styles[known], label: t.verdict[known] };
}

/** Whether players write or choose the answer to a clue. */
export function takesWords({ kinds }: Pick<Clue, 'kinds'>): boolean {
  return kinds.some((kind) => ['text', 'number', 'coordinates', 'choice', 'open'].includes(kind));
}

/** Whether an answer is a station's code. If the clue also takes words, only a generated code is recognized. */
export function isCode(answer: string | undefined, clue?: Pick<Clue, 'kinds'>): boolean {
  return !!answer && !!clue?.kinds.includes('code') && (!takesWords(clue) || /^[\dA-Z]{5}-[\dA-Z]{5}$/.test(answer));
}

/** Returns a guess in words. Choices are sent as ids and shown as their texts. */
export function describeGuess(
  { answer, photo, media, hint, skip, buy }: Guess & { media?: string },
  clue?: Pick<Clue, 'kinds' | 'choices'>,
): string {
  if (buy) return t.keys.unlock;
  if (hint || skip) return hint ? t.offline.hint : t.hints.skip;
  if (clue?.kinds.includes('video') && (photo || media)) return t.clues.kinds.video;
  if (photo || media) return t.guesses.photo;
  if (answer === 'continue' && clue?.kinds.includes('continue')) return t.story.continue;
  // An erased photo has neither an answer nor a file.
  if (!answer)
    return clue?.kinds.includes('photo') && !clue.kinds.includes('geo') ? t.guesses.photo : t.guesses.checkIn;
  if (isCode(answer, clue)) return t.code.label;
  const texts = answer.split(',').map((id) => clue?.choices?.find((choice) => choice.id === id)?.text);
  return texts.includes(undefined) ? answer : texts.join(', ');
}

/** Returns an entry's guess in words, also if only the phone has unlocked its clue, as after late play. */
export function describeEntry({ guess, provisional }: Entry, clue?: Clue): string {
  if (guess.answer && !guess.clue) return t.code.label; // only a code is sent without a clue
  return describeGuess(guess, clue ?? { kinds: [], choices: provisional?.choices });
}
