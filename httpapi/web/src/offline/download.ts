/** Downloads that continue where they stopped. */

import { ApiError } from '../data/api';
import type { PackStorage } from './storage';

/** At most about this many bytes are fetched again after an interruption. */
export const PART_SIZE = 256 << 10;
/** Milliseconds without a byte after which a download counts as interrupted. */
export const STALL_TIMEOUT = 20_000;

export interface RemoteFile {
  /** Its name in storage. */
  name: string;
  url: string;
  size: number;
  type: string;
}

/** Sends a request, and aborts it unless the reader calls `alive` regularly. An error of the API is an ApiError. */
async function request<T>(url: string, init: RequestInit, read: (response: Response, alive: () => void) => Promise<T>) {
  const abort = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const alive = () => {
    clearTimeout(timer);
    timer = setTimeout(() => abort.abort(), STALL_TIMEOUT);
  };
  try {
    alive();
    const response = await fetch(url, { ...init, signal: abort.signal, redirect: 'error', cache: 'no-store' });
    const { ok, status, headers } = response;
    const type = headers.get('Content-Type') ?? '';
    if (type.startsWith('application/problem+json')) {
      const retry_after_ms = 1000 * Number(headers.get('Retry-After')) || 0;
      throw new ApiError({
        type: 'about:blank',
        title: 'The download failed',
        code: 'download',
        status,
        retry_after_ms,
      });
    }
    if (!ok || type.startsWith('text/html')) throw new Error('the response is not from a node');
    return await read(response, alive);
  } finally {
    clearTimeout(timer);
    abort.abort();
  }
}

/** Asks for the size and the type of a file. */
export function describe(url: string): Promise<RemoteFile> {
  return request(url, { headers: { Range: 'bytes=0-0' } }, async ({ headers }) => {
    const size = Number(headers.get('Content-Range')?.split('/')[1] ?? headers.get('Content-Length'));
    return { name: url, url, size, type: headers.get('Content-Type') ?? '' };
  });
}

/** Stores a file from an offset on, and reports how many of its bytes have arrived. */
export function download(file: RemoteFile, from: number, storage: PackStorage, progress: (bytes: number) => void) {
  return request(file.url, { headers: { Range: `bytes=${from}-` } }, async ({ status, headers, body }, alive) => {
    // A proxy may ignore the range.
    const whole = status === 200 && Number(headers.get('Content-Length') ?? file.size) === file.size;
    const rest = headers.get('Content-Range') === `bytes ${from}-${file.size - 1}/${file.size}`;
    if (!(whole || rest) || headers.get('Content-Type') !== file.type) throw new Error('the response is another file');
    let stored = whole ? 0 : from;
    let received = stored;
    const chunks: BlobPart[] = [];
    const reader = body!.getReader();
    while (stored < file.size) {
      const { value } = await reader.read();
      if (!value || received + value.length > file.size) throw new Error('the file has the wrong size');
      alive();
      chunks.push(value);
      received += value.length;
      progress(received);
      if (received - stored >= PART_SIZE || received === file.size) {
        await storage.write(file.name, stored, await new Blob(chunks.splice(0)).arrayBuffer());
        stored = received;
      }
    }
  });
}
