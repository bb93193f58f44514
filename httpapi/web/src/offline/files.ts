/**
 * The files of offline play. Those of the pack are stored as they arrive, encrypted. Once the engine has a file's key,
 * a readable copy goes into a cache under the file's usual URL, where the service worker finds it. Files that are
 * outside the pack, such as the map and the logo, go there at once.
 */

import { asApiError, baseUrl } from '../data/api';
import { mediaUrl } from '../data/page';
import { describe, download, type RemoteFile } from './download';
import type { Engine } from './engine';
import type { ReadableFile } from './engine-protocol';
import { StorageError, type Base, type PackStorage } from './storage';

/** The header of a readable copy that has the name of its source. */
const SOURCE = 'Cairn-Source';
const OPAQUE = 'application/octet-stream';

export function absolute(path: string): string {
  return new URL(path, baseUrl).href;
}

/** As on the server, a file that is opened as a page must not run script in the app's origin. */
function toResponse(bytes: ArrayBuffer, type: string, source: string): Response {
  const inline = /^(image\/(?!svg)|audio\/|video\/|application\/ogg|text\/plain)/.test(type);
  const headers = {
    'Accept-Ranges': 'bytes',
    'Content-Type': inline || /^(image\/svg|application\/pdf)/.test(type) ? type : OPAQUE,
    'Content-Length': String(bytes.byteLength),
    'Content-Disposition': inline ? 'inline' : 'attachment',
    'Content-Security-Policy':
      "sandbox allow-same-origin allow-downloads; default-src 'none'; img-src 'self' data:; media-src 'self'; " +
      "style-src 'unsafe-inline'",
    'X-Content-Type-Options': 'nosniff',
    [SOURCE]: source,
  };
  return new Response(bytes, { headers });
}

function sum(values: number[]): number {
  return values.reduce((a, b) => a + b, 0);
}

export class Files {
  constructor(
    private readonly hunt: string,
    private readonly team: string,
    private readonly storage: PackStorage,
  ) {}

  /**
   * Fetches what is missing of a base's files, one at a time so that guesses get through. It returns their size in
   * bytes, and whether the server denied any that are outside the pack.
   */
  async fetch({ pack, urls }: Base, readable: ReadableFile[], progress: (done: number, total: number) => void) {
    const directory = `${baseUrl}/v1/hunts/${this.hunt}/teams/${this.team}/pack/files/`;
    const files: RemoteFile[] = pack.files.map((file) => ({ ...file, url: directory + file.name, type: OPAQUE }));
    let cached = 0;
    let incomplete = false;
    for (const url of urls.filter((url) => !readable.some((file) => this.urlOf(file) === url))) {
      const copy = await this.storage.withCache((cache) => cache.match(url));
      try {
        if (copy) cached += Number(copy.headers.get('Content-Length'));
        else files.push(await describe(url));
      } catch (error) {
        if (asApiError(error).transient) throw error;
        incomplete = true;
      }
    }

    const stored = await this.storage.sizes();
    const size = pack.data.length + cached + sum(files.map((file) => file.size));
    let missing = sum(files.map((file) => file.size - (stored.get(file.name) ?? 0)));
    // Each locked file will need room for its readable copy, at a time when nothing can be done about it.
    const locked = pack.files.filter(({ name }) => !readable.some((file) => file.name === name));
    const { quota = Infinity, usage = 0 } = (await navigator.storage?.estimate?.().catch(() => undefined)) ?? {};
    if (missing + sum(locked.map((file) => file.size)) > quota - usage) throw new StorageError('the pack does not fit');

    for (const file of files) {
      const from = stored.get(file.name) ?? 0;
      if (from < file.size) {
        progress(size - missing, size);
        await download(file, from, this.storage, (bytes) => progress(size - missing + bytes - from, size));
        missing -= file.size - from;
      }
      if (urls.includes(file.url)) {
        const copy = toResponse(await this.storage.read(file.name, file.size), file.type, file.name);
        await this.storage.withCache((cache) => cache.put(file.url, copy));
        await this.storage.delete(file.name);
      }
    }
    return { size, incomplete };
  }

  /** Makes the missing readable copies of files that have arrived. A damaged file is deleted, to be fetched again. */
  async decrypt({ pack }: Base, readable: ReadableFile[], engine: Engine): Promise<void> {
    if (readable.length === 0) return;
    const copies = new Set((await this.storage.withCache((cache) => cache.keys())).map(({ url }) => url));
    const missing = readable.filter((file) => !copies.has(this.urlOf(file)));
    if (missing.length === 0) return;
    const stored = await this.storage.sizes();
    for (const file of missing) {
      const size = pack.files.find(({ name }) => name === file.name)?.size;
      if (!size || stored.get(file.name) !== size) continue;
      const bytes = await engine.decryptFile(file, await this.storage.read(file.name, size)).catch(async (error) => {
        if (error.reason === 'corrupt') await this.storage.delete(file.name);
        throw error;
      });
      await this.storage.withCache((cache) => cache.put(this.urlOf(file), toResponse(bytes, file.type, file.name)));
    }
  }

  /** Deletes the files of earlier versions. */
  async prune({ pack, urls }: Base): Promise<void> {
    const needed = new Set([...urls, ...pack.files.map(({ name }) => name)]);
    for (const name of (await this.storage.sizes()).keys()) if (!needed.has(name)) await this.storage.delete(name);
    await this.storage.withCache(async (cache) => {
      for (const { url } of await cache.keys()) {
        if (!needed.has(url) && !needed.has((await cache.match(url))?.headers.get(SOURCE) ?? ''))
          await cache.delete(url);
      }
    });
  }

  private urlOf({ media }: ReadableFile): string {
    return absolute(mediaUrl(media, this.hunt));
  }
}
