/**
 * Keeps a team's pack and checkpoint current. Invariants:
 *
 * 1. A base is used only after the engine has read it.
 * 2. A pack replaces another only with all of its files, unless they cannot be stored. The old files are deleted last.
 * 3. The status is ready only after the app, the base and every file were found in storage. It is never stored.
 */

import { api, asApiError, body, withTimeout } from '../data/api';
import { sleep } from '../data/browser';
import type { Entry, GameState, Schemas } from '../data/model';
import { Cell, type Observable } from '../data/observable';
import { keepOffline, mediaOf } from '../data/offline';
import { mediaUrl } from '../data/page';
import { lastReset } from '../data/store';
import { backoff, Task } from '../data/task';
import { serverClock } from '../data/time';
import { canStoreApp, storeApp } from './app';
import { EngineError, startEngine, type Engine } from './engine';
import { type Action, type Output } from './engine-protocol';
import { absolute, Files } from './files';
import { WAITING, type Obstacle, type Status } from './status';
import { PackStorage, StorageError, type Base, type CodeKeys } from './storage';

/** In milliseconds: the time for a pack without its files, and the least between two requests for a checkpoint. */
const PACK_TIMEOUT = 180_000;
const SPACING = 500;
/** Milliseconds between attempts after an error that may be permanent. */
export const BLOCKED_WAIT = 30_000;

export interface PackOptions {
  /** Data that was stored for another owner is deleted. */
  owner: string;
  server: Observable<GameState>;
  entries(): Entry[];
  /** See Overlay.accepts. */
  accepts(base: Base): Promise<boolean>;
  stopped: AbortSignal;
}

function obstacleOf(error: unknown): Obstacle | undefined {
  if (error instanceof StorageError) return 'storage';
  if (error instanceof EngineError) return globalThis.WebAssembly ? 'reload' : 'browser';
  return asApiError(error).transient ? undefined : 'server';
}

export class Pack {
  readonly base = new Cell<Base | undefined>(undefined);
  readonly status = new Cell<Status>({ state: 'checking' });
  /** Resolves once the stored base is read. */
  readonly restored: Promise<void>;
  private readonly path: { hunt: string; team: string };
  private readonly storage: PackStorage;
  private readonly files: Files;
  private readonly fetcher: Task;
  private readonly installer: Task;
  private readonly adopter: Task;
  private readonly confirmer: Task;
  /** The newest base, and the last one that was stored. */
  private latest?: Base;
  private saved?: Base;
  /** The pack that may be used, the one that is ready, and the one that the server knows to be ready. */
  private usable?: Schemas['Pack'];
  private ready?: Schemas['Pack'];
  private confirmed?: Schemas['Pack'];
  private engine?: Promise<Engine>;
  private codeKeys: CodeKeys = {};

  constructor(private readonly options: PackOptions) {
    const { server, stopped } = options;
    this.path = { hunt: server.get().hunt!.id, team: server.get().team!.id };
    this.storage = new PackStorage(this.path.hunt, stopped);
    this.files = new Files(this.path.hunt, this.path.team, this.storage);
    this.fetcher = this.retrying(() => this.fetchBase());
    this.installer = this.retrying(() => this.install());
    this.adopter = this.retrying(() => this.adopt());
    this.confirmer = this.retrying(() => this.confirm());
    stopped.addEventListener('abort', () => this.engine?.then((engine) => engine.close()).catch(() => {}));
    this.restored = this.restore();
  }

  /** The newest proof of contact with the server. */
  get contact(): string | undefined {
    return this.latest?.checkpoint.contact;
  }

  /** Fetches the checkpoint, and whatever else is new or missing. */
  refresh(): void {
    void this.fetcher.run();
  }

  /** Runs the engine, and makes the files of its result readable. A failure shows in the status. */
  async evaluate(base: Base, actions: Action[]): Promise<Output | undefined> {
    let output: Output | undefined;
    try {
      // A phone may end the worker of a page in the background. The second attempt starts a new one.
      output = await this.run(base, actions).catch(() => this.run(base, actions));
      if (canStoreApp()) await this.files.decrypt(base, output.files, await this.engine!);
    } catch (error) {
      this.status.set({ state: 'blocked', obstacle: obstacleOf(error) ?? 'reload' });
    }
    return output;
  }

  /** Reads what an earlier page or another tab has stored, unless this one has something newer. */
  async restore(): Promise<void> {
    const { base, codeKeys } = (await this.storage.open(this.options.owner).catch(() => undefined)) ?? {};
    this.codeKeys = { ...this.codeKeys, ...codeKeys };
    if (!base || base.requestedAt <= (this.latest?.requestedAt ?? 0)) return;
    this.latest = base;
    this.saved = base;
    this.usable = base.pack;
    this.base.set(base);
    void this.installer.run();
  }

  private async run({ pack, checkpoint }: Base, actions: Action[]): Promise<Output> {
    if (this.options.stopped.aborted) throw new Error('the pack is closed');
    try {
      const engine = await (this.engine ??= startEngine());
      const { codeKeys } = this;
      const output = await engine.evaluate({
        pack: pack.data,
        checkpoint: checkpoint.data,
        actions,
        now: serverClock.now(),
        codeKeys,
      });
      if (Object.keys(output.codeKeys).some((code) => !(code in this.codeKeys))) {
        this.codeKeys = { ...this.codeKeys, ...output.codeKeys };
        this.storage.saveCodeKeys(this.codeKeys).catch(() => {}); // they can be derived again
      }
      return output;
    } catch (error) {
      if ((error as EngineError).reason === 'unavailable') this.engine = undefined;
      throw error;
    }
  }

  /** Returns a task that repeats work until it succeeds. */
  private retrying(work: () => Promise<void>): Task {
    const { server, stopped } = this.options;
    let failures = 0;
    return new Task(async () => {
      await this.restored;
      try {
        await work();
        failures = 0;
        return undefined;
      } catch (error) {
        if (stopped.aborted) return undefined;
        const obstacle = obstacleOf(error);
        if (obstacle) {
          this.status.set({ state: 'blocked', obstacle });
          // The files of unlocked clues are then kept as in any hunt.
          if (!this.base.get()) keepOffline(mediaOf(server.get()));
          return BLOCKED_WAIT;
        }
        // Unlike the backoff, the wait that the server asks for is not cut short by a change of the state.
        await sleep(asApiError(error).problem.retry_after_ms ?? 0, stopped);
        return backoff(failures++);
      }
    }, stopped);
  }

  private async fetchBase(): Promise<void> {
    const state = this.options.server.get();
    const hunt = state.hunt!;
    if (hunt.state === 'draft' && state.team!.kind !== 'test') return;
    if (!this.latest && this.status.get().state === 'checking') this.status.set(WAITING);
    const accepted = this.options.entries().flatMap(({ key, status }) => (status === 'accepted' ? key : []));
    const requestedAt = serverClock.now();
    const params = { path: this.path };
    const checkpoint = await body(api.GET('/v1/hunts/{hunt}/teams/{team}/checkpoint', { params }));
    if (!checkpoint.pack) throw new Error('the response is not from a node');
    let pack = this.latest?.pack;
    if (pack?.id !== checkpoint.pack) {
      pack = await body(api.GET('/v1/hunts/{hunt}/teams/{team}/pack', { params, ...withTimeout(PACK_TIMEOUT) }));
      if (pack.id !== checkpoint.pack) throw new Error('the hunt has changed again');
    }
    const paths = [hunt.brand?.logo_url, hunt.brand?.cover_url, ...mediaOf(state).map((id) => mediaUrl(id, hunt.id))];
    const urls = [...new Set(paths.flatMap((path) => (path ? absolute(path) : [])))];
    const started = state.clues.length > 0;
    const resetAt = lastReset(state.timeline);
    this.latest = { pack, checkpoint, accepted, urls, requestedAt, huntVersion: hunt.version, started, resetAt };
    await this.adopter.run();
    void this.installer.run();
    await sleep(SPACING, this.options.stopped);
  }

  /** Makes the newest base the current one, if it may be. */
  private async adopt(): Promise<void> {
    const base = this.latest;
    if (!base || base === this.saved || base.pack !== this.usable) return;
    await this.run(base, []);
    if (!(await this.options.accepts(base))) return;
    this.base.set(base);
    await this.storage.saveBase(base, base.pack !== this.saved?.pack);
    this.saved = base;
  }

  private use({ pack }: Base): Promise<void> {
    this.usable = pack;
    return this.adopter.run();
  }

  private async install(): Promise<void> {
    const base = this.latest;
    if (!base) return;
    if (!canStoreApp()) {
      await this.use(base);
      const insecure = !globalThis.isSecureContext && !!globalThis.WebAssembly;
      this.status.set({ state: 'blocked', obstacle: insecure ? 'insecure' : 'browser' });
      return;
    }
    const result = await this.download(base).catch(async (error) => {
      if (error instanceof StorageError) await this.use(base);
      else if (['checking', 'ready'].includes(this.status.get().state)) this.status.set(WAITING);
      if (error instanceof StorageError && this.saved?.pack === base.pack) await this.files.prune(base);
      throw error;
    });
    await this.use(base);
    if (this.saved?.pack !== base.pack || this.saved !== this.base.get()) {
      if (this.base.get()?.pack === base.pack) throw new Error('the checkpoint is not stored yet');
      return;
    }
    await this.files.prune(base);
    const persistent = !!(await navigator.storage?.persisted?.().catch(() => false));
    this.status.set({ state: 'ready', persistent, ...result });
    this.ready = base.pack;
    void this.confirmer.run();
  }

  private async download(base: Base) {
    // The cache's existence makes the service worker store the engine with every later build.
    await this.storage.withCache(async () => {});
    const { series } = this.options.server.get().hunt!;
    await storeApp(series, (done, total) => this.status.set({ state: 'app', done: done + 1, total }));
    const { files } = await this.run(base, []);
    if (!this.base.get()) {
      // Firefox asks the player, who may never answer.
      navigator.storage?.persist?.().catch(() => {});
      // A first pack without its files is better than none.
      await this.use(base);
    }
    const result = await this.files.fetch(base, files, (done, total) =>
      this.status.set({ state: 'files', done, total }),
    );
    await this.files.decrypt(base, files, await this.engine!);
    return result;
  }

  private async confirm(): Promise<void> {
    const pack = this.ready;
    if (!pack || pack === this.confirmed) return;
    try {
      await api.PUT('/v1/hunts/{hunt}/teams/{team}/pack/receipt', {
        params: { path: this.path },
        body: { pack: pack.id },
      });
      this.confirmed = pack;
    } catch (error) {
      // After a rejection the phone is ready anyway, and tries again with its next checkpoint.
      if (asApiError(error).transient) throw error;
    }
  }
}
