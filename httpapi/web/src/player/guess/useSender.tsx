import { useEffect, useState } from 'preact/compat';
import { format, t } from '../../i18n';
import { Spinner } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { navigate, usePath } from '../../ui/router';
import { NoLocation } from '../clues/Direction';
import { useGame, type Clue, type Guess } from '../data';
import { hasLocation, locator, usePosition } from '../device/position';
import { useAction, UserError } from '../errors';
import { parseTyped } from '../links';
import { useLinkBases } from '../openedLinks';
import { usePlay } from '../usePlay';
import { useEntries, useScanOrigins } from './entries';
import { FinishDialog } from './Finish';
import { needsOf } from './needs';

export type Sender = ReturnType<typeof useSender>;

/** What a control for one kind of guess receives. */
export interface ControlProps {
  clue: Clue;
  sender: Sender;
  disabled: boolean;
}

/**
 * Takes guesses to the outbox: it asks before the finish and adds a fresh position where one is needed. The origin is
 * the clue on the screen, if any. The caller renders `feedback`, which has the progress, the errors and the question.
 */
export function useSender(origin?: string) {
  const game = useGame();
  const { clues, hunt } = usePlay();
  const bases = useLinkBases();
  const action = useAction();
  const [origins, setOrigins] = useScanOrigins();
  const [lastKey, setLastKey] = useState<string>();
  const [locating, setLocating] = useState(false);
  const [unlocatable, setUnlocatable] = useState(false);
  const [confirm, setConfirm] = useState<{ proceed: () => void }>();

  // A scan outside a clue's screen leads to the task that it reveals.
  const { guess: sent, result } = useEntries().find(({ key }) => key === lastKey) ?? {};
  const revealed = result?.verdict === 'arrived' && !origin && !sent?.clue;
  const task = clues.find(({ id, arrive }) => revealed && id === result.clue && !arrive)?.id;
  const replace = usePath() === 'c';
  useEffect(() => void (task && navigate(`clues/${task}`, { replace, scroll: true })), [task]);

  /** Calls onStored once the guess is in the outbox, so that a form keeps its content until then. */
  function send(guess: Guess, onStored?: () => void) {
    if (action.busy) return;
    const needs = needsOf(guess, clues, origin);
    const impossible = needs.position === 'required' && !hasLocation;
    setUnlocatable(impossible);
    if (impossible) return;

    async function locate() {
      if (needs.position === 'none') return undefined;
      setLocating(true);
      const fix = locator.acquire(needs.maxAccuracy).finally(() => setLocating(false));
      return needs.position === 'optional' ? fix.catch(() => undefined) : fix;
    }
    // The marks are stored with the photo, so a photo that is queued before the hunt shares photos never gets them.
    const { album, slideshow, feed } = hunt.privacy ?? {};
    const marks = guess.photo && { album, shared: slideshow || feed };
    const proceed = () =>
      action.run(async () => {
        const key = await game.submit({ ...guess, ...marks, position: await locate(), mayFinish: needs.confirmation });
        if (origin && !guess.clue) setOrigins({ ...origins, [key]: origin });
        setLastKey(key);
        onStored?.();
      });
    if (needs.confirmation) setConfirm({ proceed });
    else void proceed();
  }

  /** Sends a typed station code. A pasted link that is not a station's is explained instead. */
  function sendCode(text: string, onStored?: () => void) {
    const link = parseTyped(text, 'station', bases);
    if (link.type === 'station') send({ answer: link.code }, onStored);
    else void action.run(() => Promise.reject(new UserError(t.code.rejected[link.type])));
  }

  const feedback = (
    <>
      {locating && <Locating />}
      {unlocatable && <NoLocation />}
      <Alert>{action.error}</Alert>
      {confirm && <FinishDialog onConfirm={confirm.proceed} onClose={() => setConfirm(undefined)} />}
    </>
  );
  /** While `preparing`, the verdict on the previous guess would be mistaken for this one's. */
  const preparing = action.busy || action.error !== undefined || unlocatable;
  return { send, sendCode, busy: action.busy, preparing, lastKey, feedback };
}

function Locating() {
  const { fix } = usePosition(false);
  return (
    <p className="row muted" role="status">
      <Spinner /> {fix ? t.position.improving({ accuracy: format.distance(fix.accuracy_m) }) : t.position.locating}
    </p>
  );
}
