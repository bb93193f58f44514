/** The storage of one team's outbox. */

import type { IDBPDatabase } from 'idb';
import type { Entry } from './model';
import { withDatabase } from './storage';

/** An entry with what is needed to send it. Its photo is stored apart, so that listing entries stays cheap. */
export interface StoredEntry extends Entry {
  /** Identifies the hunt and the team that made the guess. */
  owner: string;
  /** Increases with each guess. */
  order: number;
  player: string;
  hasPhoto: boolean;
  photoSize?: number;
  /** Its upload had expired, and was repeated. */
  reuploaded?: boolean;
  /** How often it was queued again after a rejection. */
  retries?: number;
  /** It was made after this phone's finish, and was still queued when the server accepted that. */
  afterFinish?: boolean;
  /** Present once the server has accepted it, or has kept it as late play. */
  receipt?: Receipt;
  /** If it is resent: the clue that the team had then, whether it had the task, and its solves. See awaitsClue. */
  needs?: { clue?: string; task?: boolean; solves?: number };
  /** If it is a resent code without a clue: the clue that it had counted for, or "-" for none. */
  countedFor?: string;
  /** The server has rejected the withdrawal of its photo. */
  notWithdrawn?: boolean;
  /** It is not shown as a guess. It is kept only in case of a restore, or because it is notWithdrawn. */
  hidden?: boolean;
}

/** Says when the server accepted an action. Times are in milliseconds by the server's clock. */
export interface Receipt {
  at: number;
  /** The hunt's last restore that the action is known to have followed or survived, or 0. */
  restoredAt: number;
  /** If the action must not overtake the solves of teammates: how many solves the team had before it. */
  solves?: number;
  /** The action is a skip that preceded the team's arrival, so it must not wait for one when it is resent. */
  withoutTask?: boolean;
  /** The server's proof of the time at which it first accepted the action, which then counts again after a restore. */
  stamp?: string;
}

/** Returns the fields to change in an entry, or undefined to leave it as it is. */
type Change = (entry: StoredEntry) => Partial<StoredEntry> | undefined;

/** Returns the order of an action that is made now. It does not rely on the clock, which may be set back. */
export function nextOrder(entries: StoredEntry[]): number {
  return Math.max(Date.now(), ...entries.map((e) => e.order + 1));
}

/** Safari cannot store a Blob in private browsing. */
type StoredPhoto = { type: string; bytes: ArrayBuffer };

/** Entries are kept in IndexedDB, which all tabs share. Those that it cannot take are kept in this tab's memory. */
export class EntryTable {
  /** What this tab last read or wrote. */
  private entries = new Map<string, StoredEntry>();
  /** The keys whose entry in memory is newer than that in the database. */
  private readonly unsaved = new Set<string>();
  private readonly photos = new Map<string, Blob>();
  private available = true;
  private queue: Promise<unknown> = Promise.resolve();

  constructor(private readonly owner: string) {}

  get durable(): boolean {
    return this.available && this.unsaved.size === 0;
  }

  /** Returns the entries in order, with their photos. That of an accepted entry is empty, to save memory. */
  list(): Promise<StoredEntry[]> {
    return this.serially(async () => {
      await this.load();
      const entries = [...this.entries.values()].sort((a, b) => a.order - b.order);
      const photoOf = (e: StoredEntry) => (e.status === 'accepted' ? new Blob() : this.photos.get(e.key));
      return entries.map((e) => (e.hasPhoto ? { ...e, guess: { ...e.guess, photo: photoOf(e) } } : e));
    });
  }

  /** Adds an entry, by default after all others. It resolves once the entry is on disk, or known not to be. */
  add(fields: Omit<StoredEntry, 'owner' | 'order' | 'hasPhoto'>, order?: number): Promise<void> {
    return this.serially(async () => {
      await this.load();
      const { photo, ...guess } = fields.guess;
      order ??= nextOrder([...this.entries.values()]);
      const entry: StoredEntry = {
        ...fields,
        guess,
        owner: this.owner,
        order,
        hasPhoto: !!photo,
        photoSize: photo?.size,
      };
      this.entries.set(entry.key, entry);
      if (photo) this.photos.set(entry.key, photo);
      await this.write(entry.key, async (db) => {
        const stored: StoredPhoto | undefined = photo && { type: photo.type, bytes: await photo.arrayBuffer() };
        const tx = db.transaction(['outbox', 'photos'], 'readwrite', { durability: 'strict' });
        await Promise.all([
          tx.objectStore('outbox').put(entry),
          stored && tx.objectStore('photos').put(stored, entry.key),
          tx.done,
        ]);
      });
    });
  }

  /** Changes an entry, unless another tab has removed it or has had it accepted. */
  update(key: string, change: Partial<StoredEntry>): Promise<void> {
    return this.modify(key, (e) => (e.status === 'accepted' ? undefined : change));
  }

  /** Changes an entry depending on its stored state, atomically. Clearing hasPhoto deletes its photo. */
  modify(key: string, change: Change): Promise<void> {
    const apply = (e?: StoredEntry) => {
      const fields = e && change(e);
      return fields && { ...e, ...fields };
    };
    return this.serially(async () => {
      const changed = apply(this.entries.get(key));
      if (changed) this.entries.set(key, changed);
      if (!changed || this.unsaved.has(key)) return;
      await this.write(key, async (db) => {
        const tx = db.transaction('outbox', 'readwrite');
        const put = async () => {
          const stored = apply(await tx.store.get(key));
          if (stored) await tx.store.put(stored);
        };
        await Promise.all([put(), tx.done]);
        if (changed.photoSize && !changed.hasPhoto) await db.delete('photos', key);
      });
    });
  }

  remove(key: string): Promise<void> {
    return this.serially(async () => {
      this.entries.delete(key);
      this.unsaved.delete(key);
      await this.write(key, async (db) => {
        await db.delete('outbox', key);
        await db.delete('photos', key);
      });
    });
  }

  private async load(): Promise<void> {
    try {
      await withDatabase(async (db) => {
        const stored: StoredEntry[] = await db.getAllFromIndex('outbox', 'owner', this.owner);
        for (const { key } of stored.filter((e) => e.hasPhoto && e.status !== 'accepted' && !this.photos.has(e.key))) {
          const photo: StoredPhoto | undefined = await db.get('photos', key);
          if (photo) this.photos.set(key, new Blob([photo.bytes], { type: photo.type }));
        }
        const unsaved = [...this.entries.values()].filter((e) => this.unsaved.has(e.key));
        this.entries = new Map([...stored.filter((e) => !this.unsaved.has(e.key)), ...unsaved].map((e) => [e.key, e]));
      });
      this.available = true;
    } catch {
      this.available = false;
    }

    // The photo of an accepted entry is needed again only after a restore, and can then be read from the database.
    for (const key of this.photos.keys()) {
      const entry = this.entries.get(key);
      const onDisk = this.available && !this.unsaved.has(key);
      if (!entry?.hasPhoto || (entry.status === 'accepted' && onDisk)) this.photos.delete(key);
    }
  }

  private async write(key: string, operation: (db: IDBPDatabase) => Promise<void>): Promise<void> {
    await withDatabase(operation).catch(() => this.unsaved.add(key));
  }

  private serially<T>(operation: () => Promise<T>): Promise<T> {
    return (this.queue = this.queue.then(operation, operation)) as Promise<T>;
  }
}
