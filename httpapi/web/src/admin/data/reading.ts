/** What the server makes of an organizer's list, which is read again whenever the list or a choice changes. */

import { useEffect, useMemo, useState } from 'preact/compat';
import { beginWork } from '../../ui/work';
import { errorMessage } from './errors';

/** The pause in typing after which a list is read, in milliseconds. */
const DELAY_MS = 300;

export interface Reading<T> {
  /** The last result. It stays while newer inputs are read, and if that fails, so that the page does not jump. */
  data?: T;
  /** Whether `data` is the result for the present inputs. */
  current: boolean;
  /** Why the present inputs could not be read. */
  error?: string;
  retry: () => void;
}

/** Calls `read` once the inputs have stopped changing. A response to earlier inputs is dropped. */
export function useReading<T>(read: () => Promise<T>, inputs: unknown[]): Reading<T> {
  const [retries, setRetries] = useState(0);
  const [last, setLast] = useState<{ request?: object; data?: T; error?: string }>({});
  const request = useMemo(() => ({}), [...inputs, retries]);

  useEffect(() => {
    let isWanted = true;
    const timer = setTimeout(async () => {
      const endWork = beginWork();
      const result = await read().then(
        (data) => ({ data, error: undefined }),
        (cause) => ({ error: errorMessage(cause) }),
      );
      endWork();
      if (isWanted) setLast(({ data }) => ({ request, data, ...result }));
    }, DELAY_MS);

    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [request]);

  const hasEnded = last.request === request;
  return {
    data: last.data,
    current: hasEnded && !last.error,
    error: hasEnded ? last.error : undefined,
    retry: () => setRetries(retries + 1),
  };
}
