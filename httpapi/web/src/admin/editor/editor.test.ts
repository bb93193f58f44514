import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ApiError } from '../../data/api';
import { Editor, isDirty, type Draft, type Server, type Version } from './editor';
import type { JsonObject } from './json';

const failure = (code: string) => new ApiError({ type: 'about:blank', title: code, status: 400, code });

/** One hunt. Its "YAML" is JSON, and it adds a field to what it stores, as the server adds codes. */
class FakeServer implements Server {
  current: Version = { document: { id: 'park', title: 'Park' }, etag: '1' };
  /** Runs after a write is applied and before its response. */
  inFlight = () => {};

  put(change: JsonObject) {
    this.current = { document: { ...this.current.document, ...change }, etag: `${this.current.etag}+` };
  }

  read = async () => this.current;

  write = async ({ document, etag }: Version) => {
    if (etag !== this.current.etag) throw failure('precondition_failed');
    this.current = { document: { ...document, generated: true }, etag: `${etag}+` };
    this.inFlight();
    return { ...this.current, warnings: [] };
  };

  validate = async (source: JsonObject | string) => {
    if (typeof source !== 'string') return { yaml: JSON.stringify(source), errors: [], warnings: [] };
    if (!source.endsWith('}')) return { errors: [{ detail: 'is not YAML', line: 1 }], warnings: [] };
    return { document: JSON.parse(source), errors: [], warnings: [] };
  };
}

async function setUp() {
  const server = new FakeServer();
  let kept: Draft | undefined;
  const storage = { load: () => kept, store: (draft?: Draft) => ((kept = structuredClone(draft)), true) };
  const open = () => Editor.open(server, storage);
  return { server, storage, open, editor: await open() };
}

const set = (editor: Editor, change: JsonObject, source?: string) =>
  editor.edit((old) => ({ ...old, ...change }), source);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('a draft outlasts a reload, and is merged with what was saved meanwhile', async () => {
  const { server, storage, open, editor } = await setUp();
  set(editor, { title: 'Mine' });
  vi.advanceTimersByTime(1000);
  server.put({ freeze_at: 'noon' });
  expect(await (await open()).save()).toMatchObject({ outcome: 'saved', merged: true });
  expect(server.current.document).toMatchObject({ title: 'Mine', freeze_at: 'noon' });
  expect(storage.load()).toBeUndefined();
});

test('a new version with the same document is no merge, and keeps the history', async () => {
  const { server, editor } = await setUp();
  set(editor, { title: 'Mine' });
  server.put({});
  expect(await editor.save()).toMatchObject({ outcome: 'saved', merged: false });
  expect(editor.state.get().undo).toHaveLength(1);
});

test('a conflict stores nothing, and a change during the choice is not overwritten', async () => {
  const { server, editor } = await setUp();
  set(editor, { title: 'Mine' });
  server.put({ title: 'Theirs' });
  const result = await editor.save();
  if (result.outcome !== 'conflict') throw new Error(result.outcome);
  server.put({ title: 'A third' });
  editor.resolve(result.theirs, () => 'mine');
  expect(await editor.save()).toMatchObject({ conflicts: [{ mine: 'Mine', theirs: 'A third' }] });
  expect(server.current.document.title).toBe('A third');
});

test("undo cannot revert another editor's change", async () => {
  const { server, editor } = await setUp();
  set(editor, { title: 'Mine' });
  server.put({ description: 'Theirs' });
  await editor.save();
  editor.undo();
  expect(editor.state.get().document.description).toBe('Theirs');
});

test('typing during a save is kept', async () => {
  const { server, editor } = await setUp();
  set(editor, { title: 'M' });
  server.inFlight = () => set(editor, { title: 'Mine' });
  await editor.save();
  expect(editor.state.get().document).toMatchObject({ title: 'Mine', generated: true });
  expect(isDirty(editor.state.get())).toBe(true);
});

test('a save whose response was lost can be repeated', async () => {
  const { server, editor } = await setUp();
  set(editor, { title: 'Mine' });
  server.inFlight = vi.fn().mockImplementationOnce(() => {
    throw failure('offline');
  });
  await expect(editor.save()).rejects.toMatchObject({ code: 'offline' });
  expect(await editor.save()).toMatchObject({ outcome: 'saved' });
});

test('only an editor without changes follows the server', async () => {
  const { server, editor } = await setUp();
  server.put({ title: 'First' });
  await editor.refresh();
  set(editor, { description: 'Mine' });
  server.put({ title: 'Second' });
  await editor.refresh();
  expect(editor.state.get()).toMatchObject({ document: { title: 'First', description: 'Mine' }, behind: true });
});

test('YAML with a syntax error is kept and not saved, and fixed YAML is saved at once', async () => {
  const { server, open, editor: first } = await setUp();
  first.editYaml('{"id": "park", "title": "Typed"');
  first.close();
  const editor = await open();
  expect(await editor.save()).toEqual({ outcome: 'invalid' });
  editor.editYaml(`${editor.state.get().unparsed}}`);
  await editor.save();
  expect(server.current.document.title).toBe('Typed');
});

test('the keystrokes in one field are undone together', async () => {
  const { editor } = await setUp();
  for (const title of ['M', 'Mi']) set(editor, { title }, 'title');
  set(editor, { description: 'D' }, 'description');
  editor.undo();
  expect(editor.state.get().document).toEqual({ id: 'park', title: 'Mi' });
  editor.undo();
  expect(isDirty(editor.state.get())).toBe(false);
  editor.redo();
  expect(editor.state.get().document.title).toBe('Mi');
});
