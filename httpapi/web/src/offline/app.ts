/** Has the service worker store the app with the engine. */

import { keepOffline } from '../data/offline';
import type { Report } from '../worker/sw';
import { StorageError } from './storage';

/** A browser may end the worker without notice, so the request is repeated after this many silent milliseconds. */
const REPORT_TIMEOUT = 60_000;

/** Plain HTTP and some embedded browsers have no service worker. */
export function canStoreApp(): boolean {
  return !!navigator.serviceWorker && !!globalThis.caches;
}

/** Resolves once the app would start without a network. The progress is in files. */
export function storeApp(series: string | undefined, progress: (done: number, total: number) => void): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  let timer: ReturnType<typeof setTimeout>;
  return new Promise<void>((resolve, reject) => {
    const expectReport = () => {
      clearTimeout(timer);
      timer = setTimeout(reject, REPORT_TIMEOUT, new Error('the service worker does not respond'));
    };
    port1.onmessage = ({ data }: MessageEvent<Report>) => {
      expectReport();
      if ('done' in data) progress(data.done, data.total);
      else if (!data.error) resolve();
      else reject(data.error === 'QuotaExceededError' ? new StorageError(data.error) : new Error(data.error));
    };
    expectReport();
    keepOffline(undefined, series, [port2]);
  }).finally(() => {
    clearTimeout(timer);
    port1.close();
  });
}
