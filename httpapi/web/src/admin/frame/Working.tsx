import { useEffect, useState } from 'preact/compat';
import { useObservable } from '../../data/live';
import { format } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Spinner } from '../../ui/Button';
import { pendingWork } from '../../ui/work';
import { confirmations } from '../data/confirmation';

/** Counts the seconds of any work that takes longer than one, also if its control has no room for that, or is gone. */
export function Working() {
  const waitsForUser = useObservable(confirmations).length > 0;
  const isWorking = useObservable(pendingWork) > 0 && !waitsForUser;
  const [seconds, setSeconds] = useState(0);
  useEffect(() => {
    setSeconds(0);
    const timer = isWorking ? setInterval(() => setSeconds((before) => before + 1), 1000) : undefined;
    return () => clearInterval(timer);
  }, [isWorking]);

  // The live region exists before its text, or it would not be announced. It is announced once, without the seconds.
  return (
    <div className="working" aria-live="polite">
      {isWorking && seconds > 0 && (
        <p className="row">
          <Spinner /> {text.working} <span aria-hidden="true">{format.elapsed(seconds * 1000)}</span>
        </p>
      )}
    </div>
  );
}
