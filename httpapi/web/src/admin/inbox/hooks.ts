import { useEffect, useRef, useState } from 'preact/compat';
import { asApiError } from '../data';
import { claim, release } from './items';

/** A claim lasts two minutes. */
const RENEW_MS = 45_000;
/** Without input for this long, the judge is assumed to have left. */
const IDLE_MS = 120_000;

/** Reports whether the tab is visible and has had input recently. A forgotten tab must not hold a claim. */
export function usePresence(): boolean {
  const [present, setPresent] = useState(!document.hidden);
  useEffect(() => {
    const stop = new AbortController();
    let timer: ReturnType<typeof setTimeout>;
    function update() {
      setPresent(!document.hidden);
      clearTimeout(timer);
      timer = setTimeout(setPresent, IDLE_MS, false);
    }
    update();
    for (const type of ['visibilitychange', 'pointerdown', 'pointermove', 'keydown']) {
      document.addEventListener(type, update, { signal: stop.signal, passive: true });
    }
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, []);
  return present;
}

/** Claims and releases are sent in order, so that a late release cannot end a newer claim. */
let requests: Promise<unknown> = Promise.resolve();

/** Holds the claim on an item while wanted is true. onResult gets false if the item is closed or another judge has it. */
export function useClaim(hunt: string, item: string, wanted: boolean, onResult: (held: boolean) => void): void {
  const latest = useRef(onResult);
  latest.current = onResult;
  useEffect(() => {
    if (!wanted) return undefined;
    let active = true;
    async function attempt() {
      if (!active) return;
      try {
        await claim(hunt, item);
        if (active) latest.current(true);
      } catch (error) {
        // After any other error the item can still be decided, and the next renewal tries again.
        if (active && asApiError(error).code === 'conflict') latest.current(false);
      }
    }
    const renew = () => void (requests = requests.then(attempt));
    const timer = setInterval(renew, RENEW_MS);
    renew();
    return () => {
      active = false;
      clearInterval(timer);
      requests = requests.then(() => release(hunt, item)).catch(() => {});
    };
  }, [hunt, item, wanted]);
}

/** Binds keys by their lowercase letter or digit. They are inactive in text fields and dialogs, and do not repeat. */
export function useKeys(bindings: Record<string, (() => unknown) | false | undefined>): void {
  const latest = useRef(bindings);
  latest.current = bindings;
  useEffect(() => {
    function press(event: KeyboardEvent) {
      const typing = (event.target as Element).matches('input:not([type=radio]), textarea, select');
      const action = latest.current[event.key.toLowerCase()];
      if (!action || typing || event.repeat || event.ctrlKey || event.metaKey || event.altKey) return;
      if (document.querySelector('dialog[open]')) return;
      event.preventDefault();
      action();
    }
    document.addEventListener('keydown', press);
    return () => document.removeEventListener('keydown', press);
  }, []);
}
