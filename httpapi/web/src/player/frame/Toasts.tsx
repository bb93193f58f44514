import { Megaphone, Send, Sparkles, type LucideIcon } from 'lucide-react';
import { useEffect, useEffectEvent, useRef, useState } from 'react';
import { format, t } from '../../i18n';
import { describeGuess, useEntries, verdictStyle } from '../guess/entries';
import { Link, usePath } from '../router';
import { useClueTitle, usePlay } from '../usePlay';

const VISIBLE_MS = 6000;

interface Toast {
  icon: LucideIcon;
  text: string;
  to: string;
  points?: number;
}

/** Announces what happens outside the current screen: solves, messages, and verdicts on guesses that were delayed. */
export function Toasts() {
  const { timeline, notices, clues } = usePlay();
  const entries = useEntries();
  const path = usePath();
  const titleOf = useClueTitle();
  const [toast, setToast] = useState<Toast>();
  const show = (next: Toast) => next.to !== path && setToast(next);

  useAdded(
    entries.filter((entry) => entry.status !== 'queued'),
    (entry) => entry.key,
    ({ clue, guess, result, status, claimedAt }) => {
      const immediate = result && Date.parse(result.at) - Date.parse(claimedAt) < VISIBLE_MS;
      if (immediate || result?.verdict === 'correct') return;
      const subject = describeGuess(
        guess,
        clues.find(({ id }) => id === clue),
      );
      const text = t.toast.settled(subject, verdictStyle(result?.verdict ?? status).label);
      show({ icon: Send, text, to: clue ? `clues/${clue}` : '' });
    },
  );
  useAdded(
    timeline,
    (event) => event.seq,
    ({ clue, player, points, verdict, kind, type, at }) => {
      const solved = verdict === 'correct' || (type === 'adjustment' && kind === 'solve');
      // The screen that sent a code shows its verdict.
      const shown = entries.some(({ guess, result }) => !guess.clue && result?.at === at) && ['', 'c'].includes(path);
      if (!solved || shown) return;
      show({ icon: Sparkles, text: t.toast.solved(titleOf(clue), player), to: `clues/${clue}`, points });
    },
  );
  useAdded(
    notices,
    (notice) => notice.id,
    () => show({ icon: Megaphone, text: t.toast.notice, to: 'messages' }),
  );

  useEffect(() => {
    const timer = setTimeout(() => setToast(undefined), VISIBLE_MS);
    return () => clearTimeout(timer);
  }, [toast]);
  useEffect(() => setToast(undefined), [path]);

  return (
    <div className="toasts" aria-live="polite">
      {toast && (
        <Link key={toast.text} to={toast.to} className="toast">
          <toast.icon />
          <span className="grow">{toast.text}</span>
          {!!toast.points && <strong>{format.signed(toast.points)}</strong>}
        </Link>
      )}
    </div>
  );
}

/** Calls onAdded for each item that the list did not have at the previous render. */
function useAdded<T>(items: T[], keyOf: (item: T) => string | number, onAdded: (item: T) => void) {
  const known = useRef<Set<string | number>>(undefined);
  const compare = useEffectEvent(() => {
    for (const item of items) if (known.current?.has(keyOf(item)) === false) onAdded(item);
    known.current = new Set(items.map(keyOf));
  });
  useEffect(() => compare(), [items]);
}
