/** A pack in IndexedDB, which plain HTTP has too. Every key begins with packName; see deletePack. */

import type { IDBPDatabase } from 'idb';
import type { Schemas } from '../data/model';
import { deletePack, packName } from '../data/offline';
import { withDatabase } from '../data/storage';

/** A pack with a checkpoint that belongs to it. The other fields are from just before the checkpoint was requested. */
export interface Base {
  pack: Schemas['Pack'];
  checkpoint: Schemas['Checkpoint'];
  /** The keys of the entries that the server had accepted. */
  accepted: string[];
  /** In milliseconds on the server's clock. */
  requestedAt: number;
  huntVersion: number;
  /** Whether the team had clues. */
  started: boolean;
  /** See lastReset. */
  resetAt: number;
  /** The URLs of the files that the team could see. */
  urls: string[];
}

export type CodeKeys = Record<string, string>;

/** The browser's storage is full or blocked. */
export class StorageError extends Error {}

/** Its methods reject with a StorageError. */
export class PackStorage {
  readonly name: string;

  constructor(
    private readonly hunt: string,
    private readonly stopped: AbortSignal,
  ) {
    this.name = packName(hunt);
  }

  /** Returns what is stored, after deleting the data of any other owner. */
  open(owner: string): Promise<{ base?: Base; codeKeys?: CodeKeys }> {
    return this.use(async (db) => {
      if ((await db.get('state', [this.name, 'owner'])) !== owner) {
        await deletePack(this.hunt);
        await db.put('state', owner, [this.name, 'owner']);
      }
      const { store } = db.transaction('state');
      const [pack, rest, codeKeys] = await Promise.all(
        ['pack', 'base', 'keys'].map((key) => store.get(this.below(key))),
      );
      return { base: pack && { ...rest, pack }, codeKeys };
    });
  }

  /** Replaces the pack and the checkpoint in one transaction. */
  async saveBase({ pack, ...rest }: Base, newPack: boolean): Promise<void> {
    await this.use((db) => {
      const { store, done } = db.transaction('state', 'readwrite', { durability: 'strict' });
      const put = async () => {
        const key = [this.name, 'pack', pack.id];
        if (newPack || !(await store.getKey(key))) {
          await store.delete(this.below('pack'));
          await store.put(pack, key);
        }
        await store.put(rest, [this.name, 'base']);
      };
      return Promise.all([put(), done]);
    });
  }

  async saveCodeKeys(keys: CodeKeys): Promise<void> {
    await this.use((db) => db.put('state', keys, [this.name, 'keys']));
  }

  /** Returns how many bytes of each file are stored, from its start. */
  async sizes(): Promise<Map<string, number>> {
    const keys = await this.use((db) => db.getAllKeys('state', this.below('file')));
    const sizes = new Map<string, number>();
    for (const [, , file, start, end] of keys as [string, string, string, number, number][]) {
      const size = sizes.get(file) ?? 0;
      sizes.set(file, start <= size ? Math.max(size, end) : size);
    }
    return sizes;
  }

  /** Stores a part of a file. Parts may overlap, because two tabs may download at once. */
  async write(file: string, start: number, bytes: ArrayBuffer): Promise<void> {
    await this.use((db) =>
      db.put('state', { start, bytes }, [this.name, 'file', file, start, start + bytes.byteLength]),
    );
  }

  /** Returns a file that is complete. */
  async read(file: string, size: number): Promise<ArrayBuffer> {
    const whole = new Uint8Array(size);
    const parts = await this.use((db) => db.getAll('state', this.below('file', file)));
    for (const { start, bytes } of parts) whole.set(new Uint8Array(bytes), start);
    return whole.buffer;
  }

  delete(file: string): Promise<void> {
    return this.use((db) => db.delete('state', this.below('file', file)));
  }

  /** Runs an operation on the cache from which the service worker serves readable files. */
  withCache<T>(operation: (cache: Cache) => Promise<T>): Promise<T> {
    return this.guarded(async () => operation(await caches.open(this.name)));
  }

  private below(...path: string[]): IDBKeyRange {
    return IDBKeyRange.bound([this.name, ...path], [this.name, ...path, []]);
  }

  private use<T>(operation: (db: IDBPDatabase) => Promise<T>): Promise<T> {
    return this.guarded(() => withDatabase(operation));
  }

  private async guarded<T>(operation: () => Promise<T>): Promise<T> {
    // A late write would outlive the deletion of the pack.
    if (this.stopped.aborted) throw new StorageError('the pack is closed');
    return operation().catch((cause) => Promise.reject(new StorageError(String(cause))));
  }
}
