import { Hourglass, RotateCcw, Undo2 } from 'lucide-preact';
import { format, t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { useGame, useOutbox } from '../data';
import { describeEntry, useBlocker } from '../guess/entries';
import { useClueTitle, usePlay } from '../usePlay';

/** Guesses are sent in order, so one that has to wait holds back the rest. The player may remove it instead. */
export function Blocked() {
  const game = useGame();
  const { clues } = usePlay();
  const blocker = useBlocker();
  if (!blocker) return null;

  const { key, notBefore } = blocker;
  const clue = clues.find(({ id }) => id === blocker.guess.clue);
  const guess = describeEntry(blocker, clue);
  return (
    <Callout tone="warn" icon={Hourglass} title={t.outbox.blocked.title}>
      <div className="stack tight">
        <p>
          {notBefore
            ? t.outbox.blocked.wait({ guess, time: format.exactTime(notBefore) })
            : t.outbox.blocked.upload({ guess })}
        </p>
        <Button onClick={() => game.discard(key)}>{t.outbox.blocked.remove}</Button>
      </div>
    </Callout>
  );
}

/** Says that the server has rejected a withdrawal that waited in the queue. Its dialog has long been closed by then. */
export function NotTakenBack() {
  const game = useGame();
  const titleOf = useClueTitle();
  const words = t.photo.takeBack;
  return useOutbox().notWithdrawn?.map(({ key, guess }) => (
    <Callout key={key} tone="bad" icon={Undo2} title={words.failed}>
      <div className="stack tight">
        <p>{words.failedHelp({ clue: titleOf(guess.clue) })}</p>
        <Button onClick={() => game.discard(key)}>{t.outbox.dismiss}</Button>
      </div>
    </Callout>
  ));
}

/** Says that the server has lost some of this phone's actions in a restore, and that they are sent again. */
export function Restored() {
  const game = useGame();
  const { entries, awaitsClue } = useOutbox();
  const { phase } = usePlay();
  const resent = entries.filter((entry) => entry.resent && entry.status !== 'rejected');
  if (resent.length === 0) return null;

  const queued = entries.filter((entry) => entry.status === 'queued');
  const sending = resent.some((entry) => entry.status === 'queued');
  const discard = (list: typeof entries) => list.forEach(({ key }) => void game.discard(key));

  // A new start would run the team's clock from now, and the guesses would arrive within seconds of it. So they wait
  // until staff have entered the real start, unless the team gives them up.
  const notStarted = sending && phase === 'lobby';
  const locked = awaitsClue && !notStarted;
  const words = t.outbox.restored;
  return (
    <Callout tone={notStarted ? 'warn' : 'info'} icon={RotateCcw} title={words.title}>
      <div className="stack tight">
        <p>{notStarted ? words.notStarted : sending ? words.sending : words.sent({ n: resent.length })}</p>
        {locked && <p>{words.locked}</p>}
        {locked && <Button onClick={game.stopAwaitingClues}>{words.sendAnyway}</Button>}
        {notStarted && <Button onClick={() => discard(queued)}>{words.discard}</Button>}
        {!sending && <Button onClick={() => discard(resent)}>{t.outbox.dismiss}</Button>}
      </div>
    </Callout>
  );
}
