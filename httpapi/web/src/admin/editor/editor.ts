/** The state of one hunt's editor: the draft, its history, its problems, and saving it. */

import { asApiError } from '../../data/api';
import type { Schemas } from '../../data/model';
import { Cell } from '../../data/observable';
import { asWritten, inForce, withValues } from '../data/inForce';
import { CodeLists } from './codes';
import { equal, isObject, type JsonObject, type Value } from './json';
import { merge, type Conflict, type Side } from './merge';
import { addsToOlderHunt, readAddedValues } from './olderHunt';

export type DocumentProblem = Schemas['DocumentProblem'];

/** A stored document. The ETag is kept as it arrived, because the server undoes what proxies do to it. */
export interface Version {
  document: JsonObject;
  /** The values of the fields that it omits. */
  defaults?: JsonObject;
  etag: string;
}

/** What the server says about a document that it has stored. */
interface Remarks {
  warnings: DocumentProblem[];
  rejudge?: Schemas['Rejudged'];
}

/** What survives a reload. */
export interface Draft {
  /** The version that the draft is an edit of. */
  base: Version;
  document: JsonObject;
  /** Typed YAML that is not part of the document yet, because it awaits its check or has a syntax error. */
  unparsed?: string;
}

/** The server's result for a document, or for unparsed YAML. The lines of the problems are those of the YAML. */
export interface Check {
  document?: JsonObject;
  yaml: string;
  errors: DocumentProblem[];
  warnings: DocumentProblem[];
  offlineClues?: Schemas['OfflineClue'][];
  revealsVerdicts?: Schemas['DocumentProblem'];
  translations?: Schemas['TranslationIssue'][];
}

export interface EditorState extends Draft {
  check?: Check;
  /** The values of the fields that the draft omits, as of the last check. */
  defaults?: JsonObject;
  /** The last check did not reach the server. */
  offline?: boolean;
  /** Another editor has saved since the base. */
  behind?: boolean;
  /** The browser did not store the draft, so a reload would lose it. */
  volatile?: boolean;
  undo: JsonObject[];
  redo: JsonObject[];
}

/** Its methods reject with an ApiError. */
export interface Server {
  read(): Promise<Version>;
  write(version: Version): Promise<Version & Remarks>;
  validate(source: JsonObject | string): Promise<Schemas['Validation']>;
}

export interface DraftStorage {
  load(): Draft | undefined;
  /** Undefined removes the draft. It returns false if the draft could not be stored. */
  store(draft: Draft | undefined): boolean;
}

export type SaveResult =
  | ({ outcome: 'saved'; before: JsonObject; after: JsonObject; merged: boolean } & Remarks)
  | { outcome: 'conflict'; conflicts: Conflict[]; theirs: Version }
  | { outcome: 'invalid' };

const CHECK_DELAY_MS = 400;
const RECHECK_DELAY_MS = 5000;
/** Storing a large draft at every keystroke would slow typing. */
const STORE_DELAY_MS = 500;
const MAX_UNDO = 100;
/** How often one save merges with a newer version before it gives up. */
const MAX_MERGES = 5;

export function isDirty({ base, document, unparsed }: Draft): boolean {
  return unparsed !== undefined || !equal(base.document, document);
}

export class Editor {
  readonly state: Cell<EditorState>;
  private readonly codes = new CodeLists();
  private timer?: ReturnType<typeof setTimeout>;
  private storeTimer?: ReturnType<typeof setTimeout>;
  private closed = false;
  private saving = false;
  private lastSource?: string;
  private lastInForce?: Pick<EditorState, 'document' | 'defaults'> & { shown: JsonObject };

  constructor(
    private readonly server: Server,
    private readonly storage: DraftStorage,
    draft: Draft,
  ) {
    this.state = new Cell<EditorState>({ ...draft, defaults: draft.base.defaults, undo: [], redo: [] });
    this.codes.abridge(draft.base.document); // unparsed YAML may have its markers
    void this.check();
  }

  /** Resumes the stored draft, which needs no connection, or else starts from the current version. */
  static async open(server: Server, storage: DraftStorage): Promise<Editor> {
    const stored = storage.load();
    if (stored) return new Editor(server, storage, stored);
    const base = await server.read();
    return new Editor(server, storage, { base, document: base.document });
  }

  close(): void {
    this.closed = true;
    clearTimeout(this.timer);
    this.flush();
  }

  /** Stores the latest changes now. Call it before the page may be discarded. */
  flush(): void {
    if (this.storeTimer === undefined) return;
    clearTimeout(this.storeTimer);
    this.storeTimer = undefined;
    const { base, document, unparsed } = this.state.get();
    const draft = { base, document, unparsed };
    const volatile = !this.storage.store(isDirty(draft) ? draft : undefined);
    if (volatile !== !!this.state.get().volatile) this.set({ volatile });
  }

  /** Returns the draft with the values of its defaults. The result is the same object until either changes. */
  inForce(): JsonObject {
    const { document, defaults } = this.state.get();
    if (this.lastInForce?.document !== document || !equal(this.lastInForce.defaults, defaults)) {
      this.lastInForce = { document, defaults, shown: inForce(document, defaults) };
    }
    return this.lastInForce.shown;
  }

  /** Changes the document in force. Consecutive changes with the same source are one step of the history. */
  edit(change: (document: JsonObject) => JsonObject, source?: string): void {
    const { document, defaults } = this.state.get();
    const shown = this.inForce();
    this.replace(asWritten(document, defaults, shown, change(shown)), source);
  }

  /** Is like edit, for a document that has only what the organizer wrote. */
  replace(changed: JsonObject, source?: string): void {
    const { document, undo } = this.state.get();
    if (equal(changed, document)) return;
    const continued = source !== undefined && source === this.lastSource;
    this.setDraft({ document: changed, undo: continued ? undo : [...undo.slice(1 - MAX_UNDO), document], redo: [] });
    this.lastSource = source;
  }

  /** Sets the YAML, which becomes the document once the server has parsed it. Undefined discards it. */
  editYaml(unparsed: string | undefined): void {
    const source = this.lastSource;
    this.setDraft({ unparsed });
    this.lastSource = source;
  }

  undo(): void {
    const { document, undo, redo } = this.state.get();
    if (undo.length > 0) this.setDraft({ document: undo.at(-1), undo: undo.slice(0, -1), redo: [...redo, document] });
  }

  redo(): void {
    const { document, undo, redo } = this.state.get();
    if (redo.length > 0) this.setDraft({ document: redo.at(-1), undo: [...undo, document], redo: redo.slice(0, -1) });
  }

  /** Returns to the base. It can be undone. */
  discard(): void {
    this.editYaml(undefined);
    this.replace(this.state.get().base.document);
  }

  /** Reads the current version, and adopts it unless that would need a merge. It never rejects. */
  async refresh(): Promise<void> {
    const { base } = this.state.get();
    const current = await this.server.read().catch(() => undefined);
    const state = this.state.get();
    if (!current || this.saving || state.base !== base) return;
    if (equal(current.document, base.document)) this.set({ base: current, behind: false });
    else if (isDirty(state)) this.set({ behind: true });
    else this.rebase(current, current.document);
  }

  /** Stores the draft, merged with whatever others have saved. It rejects as a call of the API does. */
  async save(): Promise<SaveResult> {
    this.saving = true;
    try {
      if (this.state.get().unparsed !== undefined) await this.check();
      for (let merges = 0, merged = false; this.state.get().unparsed === undefined; merges++) {
        try {
          return await this.write(merged);
        } catch (error) {
          const { code, problem } = asApiError(error);
          if (code === 'invalid' && problem.errors) return this.rejected(problem.errors);
          if (code !== 'precondition_failed' || merges === MAX_MERGES) throw error;
        }
        const theirs = await this.server.read();
        const { base, document, unparsed } = this.state.get();
        if (unparsed !== undefined) break; // it is an edit of the old base
        const result = merge(base.document, document, theirs.document);
        if (result.conflicts.length > 0) return { outcome: 'conflict', conflicts: result.conflicts, theirs };
        merged ||= !equal(base.document, theirs.document);
        this.rebase(theirs, result.merged);
      }
      return { outcome: 'invalid' };
    } finally {
      this.saving = false;
    }
  }

  /** Merges the draft with the version that a save conflicted with. */
  resolve(theirs: Version, choose: (path: string[]) => Side): void {
    const { base, document } = this.state.get();
    this.rebase(theirs, merge(base.document, document, theirs.document, choose).merged);
  }

  private async write(merged: boolean): Promise<SaveResult> {
    const { base, document: sent } = this.state.get();
    const added = addsToOlderHunt(base.document, sent) && (await this.addedValues());
    const complete = added ? withValues(sent, added) : sent;
    const { warnings, rejudge, ...saved } = await this.server.write({ document: complete, etag: base.etag });

    // The server fills in codes, and the organizer may have kept typing.
    const document = merge(sent, this.state.get().document, saved.document).merged;
    this.setDraft({ base: saved, document, defaults: saved.defaults, behind: false });
    this.flush();
    const [before, after] = [inForce(base.document, base.defaults), inForce(saved.document, saved.defaults)];
    return { outcome: 'saved', before, after, merged, warnings, rejudge };
  }

  private addedValues(): Promise<JsonObject> {
    const { base, document } = this.state.get();
    return readAddedValues(this.server, base.document, this.codes.abridge(document));
  }

  /** Shows the errors of a save, which include some that a check cannot find. */
  private async rejected(errors: DocumentProblem[]): Promise<SaveResult> {
    await this.check();
    const { check, document } = this.state.get();
    if (!check?.errors.length) this.set({ check: { document, yaml: check?.yaml ?? '', errors, warnings: [] } });
    return { outcome: 'invalid' };
  }

  /** The history is dropped if another editor changed the document, because undoing would revert that too. */
  private rebase(base: Version, document: JsonObject): void {
    const foreign = !equal(base.document, this.state.get().base.document);
    this.setDraft({ base, document, behind: false, ...(foreign && { defaults: base.defaults, undo: [], redo: [] }) });
  }

  private async check(): Promise<void> {
    clearTimeout(this.timer);
    const { base, document, unparsed } = this.state.get();
    const abridged = this.codes.abridge(document);
    const [result, added] = await Promise.all([
      this.server.validate(unparsed ?? abridged).catch(() => undefined),
      addsToOlderHunt(base.document, document) ? this.addedValues().catch(() => undefined) : undefined,
    ]);
    const now = this.state.get();
    if (now.document !== document || now.unparsed !== unparsed) return;
    if (!result) {
      this.set({ offline: true });
      return this.checkAfter(RECHECK_DELAY_MS);
    }
    const parsed = unparsed === undefined ? document : (result.document as Value);
    if (unparsed !== undefined && isObject(parsed)) {
      this.replace(this.codes.restore(parsed), 'yaml');
      this.editYaml(undefined);
      clearTimeout(this.timer);
    }
    const {
      errors,
      warnings,
      yaml = '',
      offline: offlineClues,
      translations,
      reveals_verdicts: revealsVerdicts,
    } = result;
    const checked = isObject(parsed) ? this.state.get().document : undefined;
    const check = {
      document: checked,
      yaml: unparsed ?? yaml,
      errors,
      warnings,
      offlineClues,
      translations,
      revealsVerdicts,
    };
    const defaults = added ?? (result.defaults as JsonObject | undefined) ?? (checked ? undefined : now.defaults);
    this.set({ offline: false, check, defaults });
  }

  private checkAfter(ms: number): void {
    clearTimeout(this.timer);
    if (!this.closed) this.timer = setTimeout(() => void this.check(), ms);
  }

  private setDraft(change: Partial<EditorState>): void {
    this.lastSource = undefined;
    this.set(change);
    this.storeTimer ??= setTimeout(() => this.flush(), STORE_DELAY_MS);
    this.checkAfter(CHECK_DELAY_MS);
  }

  private set(change: Partial<EditorState>): void {
    this.state.set({ ...this.state.get(), ...change });
  }
}
