import { useEffect } from 'preact/compat';
import { t } from '../../i18n';
import { Callout } from '../../ui/Callout';
import { Confirm } from '../../ui/Dialog';
import { isOpen } from '../clues/summary';
import { awaitsConfirmation, useGame, useOutbox } from '../data';
import { usePlay } from '../usePlay';

interface Props {
  /** The guess is known to be the code of the finish. */
  certain?: boolean;
  /** The number of queued guesses that were made after it. */
  later?: number;
  onConfirm: () => void;
  onClose: () => void;
}

/** Asks before a guess that ends the team's play. */
export function FinishDialog({ certain, later = 0, ...rest }: Props) {
  const stillOpen = usePlay().clues.filter((clue) => isOpen(clue) && !clue.finish).length;
  return (
    <Confirm title={t.clue.finishTitle} action={t.clue.finish} {...rest}>
      <p>{certain ? t.clue.finishCodeHelp : t.clue.finishHelp}</p>
      <p>{t.clue.finishUnsent}</p>
      {later > 0 && <Callout tone="warn">{t.clue.finishLater({ n: later })}</Callout>}
      {stillOpen > 0 && <Callout tone="warn">{t.clue.finishOpen({ n: stillOpen })}</Callout>}
    </Confirm>
  );
}

/**
 * Asks about a code that would finish. It belongs on every screen, since a code that was queued offline may be sent at
 * any time, and later guesses wait for the answer.
 */
export function FinishQuestion() {
  const game = useGame();
  const queued = useOutbox().entries.filter((entry) => entry.status === 'queued');
  const index = queued.findIndex(awaitsConfirmation);
  const key = queued[index]?.key;

  // After a teammate's finish, or a second scan of the same code, there is nothing left to ask.
  const finished = usePlay().clock.state === 'finished';
  useEffect(() => void (key && finished && game.answerFinish(key, false)), [key, finished]);
  if (!key || finished) return null;

  // The dialog closes just before it confirms, and only the first answer counts.
  return (
    <FinishDialog
      key={key}
      certain
      later={queued.length - index - 1}
      onConfirm={() => game.answerFinish(key, true)}
      onClose={() => queueMicrotask(() => void game.answerFinish(key, false))}
    />
  );
}
