import { CameraOff, Megaphone, MessageCircleQuestion, Send, Sparkles, X, type LucideIcon } from 'lucide-preact';
import { useEffect, useRef } from 'preact/compat';
import { format, t } from '../../i18n';
import { Link, usePath } from '../../ui/router';
import { clearToasts, showToast, Toasts } from '../../ui/Toasts';
import { gotNoPoints } from '../clues/summary';
import { describeEntry, rejection, useEntries, verdictStyle } from '../guess/entries';
import { declinedBy, earnedBy } from '../guess/reviews';
import { useClueTitle, usePlay } from '../usePlay';

const VISIBLE_MS = 6000;

interface Toast {
  icon: LucideIcon;
  text: string;
  to: string;
  points?: number;
}

/** Announces what happens outside the current screen: solves, messages, and verdicts on guesses that were delayed. */
export function News() {
  const { timeline, notices, clues } = usePlay();
  const entries = useEntries();
  const path = usePath();
  const titleOf = useClueTitle();
  function show({ icon: Icon, text, to, points }: Toast) {
    if (to === path) return;
    clearToasts();
    showToast(
      <Link to={to} className="toast">
        <Icon />
        <span className="grow">{text}</span>
        {!!points && <strong>{format.signed(points)}</strong>}
      </Link>,
      VISIBLE_MS,
    );
  }

  useRemoved(
    entries.filter((entry) => entry.status === 'queued' && entry.problem).map((entry) => entry.key),
    (key) => {
      const entry = entries.find((entry) => entry.key === key && entry.status !== 'queued');
      if (!entry || entry.provisional || entry.result?.verdict === 'correct') return;
      const subject = describeEntry(
        entry,
        clues.find(({ id }) => id === entry.clue),
      );
      const verdict = entry.result?.verdict ?? rejection(entry);
      const text = t.toast.settled({ guess: subject, verdict: verdictStyle(verdict).label });
      show({ icon: Send, text, to: entry.clue ? `clues/${entry.clue}` : '' });
    },
  );
  useAdded(timeline.length, (index) => {
    const { clue, player, points, verdict, kind, type, before, after, form = 'photo' } = timeline[index]!;
    if ((kind === 'unsolve' || type === 'photo_rejected') && declinedBy(timeline, clue) === timeline[index]) {
      show({ icon: CameraOff, text: t.toast.declined({ form, clue: titleOf(clue) }), to: `clues/${clue}`, points });
    }
    if (type === 'photo_accepted' && clues.some((each) => each.id === clue && gotNoPoints(each)))
      show({ icon: X, text: t.toast.noPoints({ clue: titleOf(clue) }), to: `clues/${clue}` });
    else if (type === 'photo_accepted') {
      const text = t.toast.accepted({ form, clue: titleOf(clue) });
      show({ icon: Sparkles, text, to: `clues/${clue}`, points: earnedBy(timeline, timeline[index]!) });
    }
    if (type === 'question_answered') show({ icon: MessageCircleQuestion, text: t.toast.answered, to: 'messages' });
    const rejudged = after === 'solved' && before !== 'solved';
    const solved = verdict === 'correct' || (type === 'adjustment' && kind === 'solve') || rejudged;
    // The screen that sent a code shows its verdict. The event can arrive before the response.
    const last = entries.at(-1);
    const ownCode = last && !last.guess.clue && (last.status === 'queued' || last.clue === clue);
    if (!solved || (ownCode && (path === '' || path === 'c'))) return;
    // A solve of offline play was shown when it was made, and moves in the timeline as teammates' events arrive.
    const shown = entries.some((entry) => entry.clue === clue && entry.provisional?.result?.verdict === 'correct');
    if (shown && verdict === 'correct') return;
    show({
      icon: Sparkles,
      text: t.toast.solved({ clue: titleOf(clue), hasPlayer: !!player, player: player ?? '' }),
      to: `clues/${clue}`,
      points,
    });
  });
  useAdded(notices.length, () => show({ icon: Megaphone, text: t.toast.notice, to: 'messages' }));

  useEffect(() => clearToasts, [path]);

  return <Toasts className="toasts" />;
}

/** Calls onAdded with each index that a list has gained since the previous render. */
function useAdded(length: number, onAdded: (index: number) => void) {
  const previous = useRef(length);
  useEffect(() => {
    for (let index = previous.current; index < length; index++) onAdded(index);
    previous.current = length;
  });
}

/** Calls onRemoved with each key that a list has lost since the previous render. */
function useRemoved(keys: string[], onRemoved: (key: string) => void) {
  const previous = useRef(keys);
  useEffect(() => {
    for (const key of previous.current) if (!keys.includes(key)) onRemoved(key);
    previous.current = keys;
  });
}
