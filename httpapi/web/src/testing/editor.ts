/**
 * Opens the editor and the page "New hunt" in a component test, with a server that stores one hunt. That server accepts
 * every document. To show that a real server does too, a test calls `expectGoldenVersions`.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { screen, within } from '@testing-library/preact/pure';
import { expect, onTestFinished, vi } from 'vitest';
import type { Hunt, Schemas } from '../data/model';
import { browser } from './browser';
import { field, oldTown, openConsole, press, serveHunt } from './console';
import { fill, user } from './page';
import { example, json, problem, server } from './server';

export type HuntDocument = Schemas['HuntDocument'];

/** Every version of the hunt's document that the server has stored, oldest first. */
let versions: HuntDocument[] = [];

/** The values that the server gives to the fields that a document omits. By default there are none. */
let filled: object = {};

/** Sets those values, for a document with the latest defaults. */
export function serveDefaults(values: object): void {
  filled = values;
  onTestFinished(() => void (filled = {}));
}

/** A stored hunt without a version has the first defaults, and a document without an id is that of a new hunt. */
function defaultsOf({ id, defaults = id ? 1 : 2 }: HuntDocument) {
  return { defaults, ...(defaults === 2 && filled) } as Schemas['Validation']['defaults'];
}

export const stored = () => versions.at(-1)!;

/** Stores a new version of the hunt, as the save of another editor does. It returns the server's response. */
export function store(document: HuntDocument, status = 200): Response {
  versions.push(document);
  const { id, title, state = 'open', registration = 'closed', time_zone, occasion } = document;
  const version = versions.length;
  const fields = { id, title: typeof title === 'string' ? title : id, state, registration, time_zone, version };
  const hunt = { ...fields, occasion, document, defaults: defaultsOf(document) };
  return json(serveHunt(oldTown(hunt as Partial<Hunt>)), status, { ETag: `"${version}"` });
}

/** Returns the result of checking a document. Its file is in JSON, which is a form of YAML. */
export function checked(document: HuntDocument, findings: Partial<Schemas['Validation']> = {}): Schemas['Validation'] {
  const defaults = defaultsOf(document);
  return { document, defaults, yaml: JSON.stringify(document, null, 2), errors: [], warnings: [], ...findings };
}

/** Sets what the server finds in a draft. */
export function onCheck(find: (draft: HuntDocument) => Partial<Schemas['Validation']>): void {
  server.on('POST /v1/hunts:validate', ({ text }) => checked(JSON.parse(text), find(JSON.parse(text))));
}

export const CLEAN_REHEARSAL: Schemas['Rehearsal'] = {
  findings: [],
  checked: [{ code: 'unsolved_clue', text: 'What if a team cannot solve one clue?' }],
  duration: { fast: '2m0s', slow: '10m0s' },
};

type ImportRow = Schemas['ImportRow'];

/** Returns the rows that a request to the importer has, or undefined if it has a text or a file. */
export function rowsOf({ text }: { text: string }): ImportRow[] | undefined {
  return text.startsWith('{"rows"') ? JSON.parse(text).rows : undefined;
}

/** A stand-in for the server's importer. It splits a text at line ends and at "|", and makes the simplest clues. */
export function simpleImport(request: { text: string; query: Record<string, string> }): Schemas['Import'] {
  const { making = 'riddles', order, occasion, kind: kindOfAll, points: pointsOfAll } = request.query;
  const split = (line: string, i: number): ImportRow => {
    const [task = '', answer] = line.split(' | ');
    return { line: i + 1, task, answers: answer ? [answer] : undefined };
  };

  const rows = (rowsOf(request) ?? request.text.split('\n').map(split)).map((row) => ({
    ...row,
    clue: `clue-${row.line}`,
    kind: kindOfAll ?? row.kind ?? (row.answers ? 'text' : making === 'photos' ? 'photo' : 'code'),
    points: Number(pointsOfAll ?? row.points ?? 10),
    unsure: row.review && `The reason is ${row.review}.`,
  }));
  const clues = rows.map(({ clue: id, task: prompt, kind, answers, points, review }) => ({
    id,
    prompt,
    points,
    answers: kind === 'text' ? answers!.flatMap((answer) => answer.split('; ')) : [{ kind }],
    review,
  }));

  const isFixed = order ? order === 'fixed' : rows.some(({ other }) => other?.time_limit);
  const settings = { order: isFixed ? 'fixed' : order && occasion && 'any', languages: ['en'] };
  const document = { id: 'list', ...settings, clues: clues.length > 0 ? clues : undefined } as HuntDocument;
  const lines = request.text.split('\n').map((line, i) => ({
    role: 'task' as const,
    row: i + 1,
    also: line.includes(' | ') ? ['answer'] : undefined,
  }));
  return { format: 'text', making, rows, lines, document, yaml: '', notes: [] };
}

/**
 * Responds to imports with what the real importer made of a list, which TestConsoleImports records under a name. That
 * test also shows that the rows, if they are sent back unchanged, become the same hunt.
 */
export function serveRecordedImport(name: string): void {
  const file = join(import.meta.dirname, '../../../systemtest/handlers/testdata/golden', `api_import_${name}.json`);
  const recorded: Schemas['Import'] = JSON.parse(readFileSync(file, 'utf8'));
  const numbered = recorded.rows!.map((row, i) => ({ ...row, line: i + 1 }));
  server.on('POST /v1/imports', (request) => (rowsOf(request) ? { ...recorded, rows: numbered } : recorded));
}

/** Responds to the editor's requests, unless the test has set their responses before. */
function serveEditor(): void {
  versions = [];
  server.fallBack('POST /v1/hunts', ({ text }) => store(JSON.parse(text), 201));
  server.fallBack('PUT /v1/hunts/{hunt}', ({ headers, text }) =>
    headers.get('If-Match') === `"${versions.length}"` ? store(JSON.parse(text)) : problem(412, 'precondition_failed'),
  );

  server.fallBack('POST /v1/hunts:validate', ({ text }) => checked(JSON.parse(text)));
  server.fallBack('POST /v1/hunts:rehearse', CLEAN_REHEARSAL);
  server.fallBack('POST /v1/hunts:try', { verdict: 'incorrect' });
  server.fallBack('POST /v1/hunts:preview', ({ body }) => {
    const { id, prompt } = (body.document as HuntDocument).clues![0]!;
    return example('POST /v1/hunts:preview', { id, prompt: prompt as string | undefined });
  });

  server.fallBack('POST /v1/imports', simpleImport);
  server.fallBack('GET /v1/templates', { templates: [] });
  server.fallBack('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.fallBack('GET /v1/hunts/{hunt}/submissions', { submissions: [] });
}

/** An upload uses XMLHttpRequest for its progress. This one passes the request to the fake server. */
class Upload {
  readonly upload = {};
  status = 0;
  response: unknown = null;
  onloadend = () => {};
  private url = '';

  open(_method: string, url: string): void {
    this.url = url;
  }

  setRequestHeader(): void {}

  async send(body: Blob): Promise<void> {
    const response = await server.fetch(this.url, { method: 'POST', body }).catch(() => undefined);
    this.status = response?.status ?? 0;
    this.response = (await response?.json()) ?? null;
    this.onloadend();
  }
}

interface Options {
  /** A phone shows one pane of the editor at a time. The default is a wide screen, with all three panes. */
  onPhone?: boolean;
}

/** Prepares the server and the browser for the editor. A test calls it if it gets there from another page. */
export function prepareEditor({ onPhone }: Options = {}): void {
  serveEditor();
  vi.stubGlobal('XMLHttpRequest', Upload);
  vi.stubGlobal('isSecureContext', true);
  if (!onPhone) browser.media.add('(min-width: 75rem)');
}

/** Opens the form of an occasion, or else "More". */
export function openNewHunt({ form = 'more', ...options }: Options & { form?: string } = {}) {
  prepareEditor(options);
  return openConsole(`new/${form}`);
}

/** Opens the editor of a hunt with a document. The query selects a clue or a view, as in "clue=gate&view=map". */
export function openEditor(document: HuntDocument, query = '', options: Options = {}) {
  prepareEditor(options);
  store(document);
  return openConsole(`h/${document.id}/build?${query}`);
}

/** Replaces the text of the field with a label. */
export const type = (label: string, text: string) => fill(field(label), text);

/** Selects the option with a text in the list with a label. */
export const pick = (label: string | RegExp, option: string) => user.selectOptions(field(label), option);

/** Selects a clue, or "Hunt settings", in the list beside the form. */
export const select = (title: string) => user.click(within(screen.getByLabelText('Rounds and clues')).getByText(title));

/** Answers the question of a new hunt with photos or names. */
export const choosePeriod = () => pick('Keep names and photos', '30d');

export const openSection = (title: string) => user.click(screen.getByText(title, { selector: 'summary > strong' }));

/** Gives a file to a button that asks for one. The button's hidden input follows it. */
export const upload = (button: HTMLElement, file: File) => user.upload(button.nextElementSibling as HTMLElement, file);

export async function save(): Promise<void> {
  await press('Save');
  expect(screen.getByText('Saved')).toBeVisible();
}

/**
 * Compares the stored versions with httpapi/systemtest/handlers/testdata/console/NAME.json. The Go tests in that
 * package send those versions to a real server, and play them. "npm test -- --update" rewrites the files.
 */
export async function expectGoldenVersions(name: string): Promise<void> {
  // The console's ids end at random. Here they are numbered in the order of their first use.
  // The ids of imported rows are those that the server gave.
  const ids: string[] = [];
  const text = JSON.stringify(versions, null, 2).replace(/"(?!row-)([a-z-]+)-[0-9a-f]{4,8}"/g, (id, word) => {
    if (!ids.includes(id)) ids.push(id);
    return `"${word}-${ids.indexOf(id)}"`;
  });

  const file = join(import.meta.dirname, '../../../systemtest/handlers/testdata/console', `${name}.json`);
  await expect(`${text}\n`).toMatchFileSnapshot(file);
}
