/**
 * The list from which a new hunt is made. The server reads it, in two steps: a pasted text or a file becomes rows, and
 * the rows, with whatever the organizer has typed or corrected, become the hunt.
 */

import { useEffect, useState } from 'preact/compat';
import type { Schemas } from '../../data/model';
import { frame } from '../../i18n/console';
import { UserError } from '../data';
import { useReading } from '../data/reading';
import { choiceParameters, needsChoices, type Choices } from '../ui/TableChoices';
import { isAboutPlace } from './review';
import { postFile } from './upload';

export type Import = Schemas['Import'];
export type ImportRow = Schemas['ImportRow'];

/** The parameters of an import that the form sets. */
export interface Settings {
  making: string;
  /** Absent until the organizer has chosen one. */
  order?: 'fixed' | 'free';
  young: boolean;
  /** Of all rows. */
  kind?: string;
  points?: number;
  /** Of a row that states none. */
  default_points?: number;
}

export interface Row {
  key: number;
  /** What is sent to the server. */
  fields: ImportRow;
  /** The pasted text or the file that the row is from. A typed row has none. */
  origin?: File;
  /** The organizer has changed the row, so it stays as it is when its origin is read again. */
  isCorrected?: boolean;
}

/** The last text that was pasted, or the last file. */
export interface Source {
  file: File;
  /** Absent for a file. */
  text?: string;
  choices: Choices;
  /** The lines whose rows the organizer has removed. */
  removed: (number | undefined)[];
}

let lastKey = 0;

const newRow = (fields: ImportRow = { task: '' }, origin?: File): Row => ({ key: ++lastKey, fields, origin });

const hasAnswer = ({ answers = [], options = [] }: ImportRow) => [...answers, ...options].some((text) => text.trim());

export const isEmpty = ({ fields }: Row) => !fields.task.trim() && !hasAnswer(fields) && !fields.other;

/** A list ends with an empty row, in which the next clue is typed or pasted. */
const withEmptyRow = (rows: Row[]) => (rows.length > 0 && isEmpty(rows.at(-1)!) ? rows : [...rows, newRow()]);

/** Replaces the rows of a source with those of its latest reading. Corrected rows stay, and removed rows stay out. */
function withRowsOf({ file, removed }: Source, read: ImportRow[], rows: Row[]): Row[] {
  const others = rows.filter(({ origin }) => origin !== file);
  const kept = rows.filter(({ origin, isCorrected }) => origin === file && isCorrected);

  // A second list can repeat the ids of the first.
  const taken = new Set(others.map(({ fields }) => fields.clue));
  const settled = new Set([...removed, ...kept.map(({ fields }) => fields.line)]);
  const fresh = read
    .filter(({ line }) => !settled.has(line))
    .map((fields) => newRow({ ...fields, clue: taken.has(fields.clue) ? undefined : fields.clue }, file));
  const own = [...kept, ...fresh].sort((a, b) => (a.fields.line ?? 0) - (b.fields.line ?? 0));

  // The row into which the text was pasted has the focus. It keeps that as the first of the new rows.
  const first = rows.findIndex(({ origin }) => origin === file);
  if (own[0] && first >= 0 && kept.length === 0) own[0] = { ...own[0], key: rows[first]!.key };

  const at = first >= 0 ? first : others.length - 1;
  return withEmptyRow([...others.slice(0, at), ...own, ...others.slice(at)]);
}

/** Reports whether a row is marked because it lacks what its kind needs. With another kind, it may lack nothing. */
export const isIncomplete = ({ review }: ImportRow) => review === 'no_answer' || review === 'no_place';

/** Lets the server decide again what a row without an answer is: a hiding place, a photo mission, and so on. */
function undecided(fields: ImportRow): ImportRow {
  if (hasAnswer(fields)) return fields;
  return { ...fields, kind: undefined, ...(isIncomplete(fields) && { review: undefined, unsure: undefined }) };
}

/** A corrected row is checked again. A guessed pin stays a guess, however, if only the task is changed. */
function corrected(row: Row, changes: Partial<ImportRow>): Row {
  const keepsMark = 'task' in changes && isAboutPlace(row.fields.review);
  const unmarked = keepsMark ? {} : { review: undefined, unsure: undefined, checked: undefined };
  return { ...row, isCorrected: true, fields: { ...row.fields, ...unmarked, ...changes } };
}

function post(body: Blob, query: Partial<Settings> & { name?: string }) {
  return postFile<Import>('/v1/imports', { ...query }, body, () => {});
}

function readSource({ file, text, choices }: Source, settings: Partial<Settings>): Promise<Import> {
  return post(file, { ...settings, name: text ? undefined : file.name, ...choiceParameters(choices) });
}

/** Returns the hunt that rows become, and what each row became, by its key. */
async function readRows(rows: Row[], intro: string, settings: Settings) {
  const sent = rows.flatMap((row, i) => {
    if (isEmpty(row)) return [];

    // The server finds out itself whether a row is still incomplete. The line is the row's number on the page.
    const review = isIncomplete(row.fields) ? undefined : row.fields.review;
    return { ...row.fields, line: i + 1, review, unsure: undefined };
  });
  const imported = await post(new Blob([JSON.stringify({ rows: sent, intro: intro || undefined })]), settings);

  return { imported, became: new Map(imported.rows?.map((row) => [rows[row.line! - 1]?.key, row])) };
}

/** Both steps can have the same note. The first names the lines of the source, and is kept. */
const distinct = (notes: Import['notes']) =>
  notes.filter(({ detail }, i) => notes.findIndex((note) => note.detail === detail) === i);

export type ClueList = ReturnType<typeof useClueList>;

/** Returns the order that the form shows until the organizer chooses one. Time limits work only in a fixed order. */
function defaultOrder(making: string, rows: Row[]) {
  const hasTimeLimits = rows.some(({ fields }) => fields.other?.time_limit);
  return making === 'riddles' || making === 'walk' || hasTimeLimits ? 'fixed' : 'free';
}

/** Holds the rows of a new hunt, and keeps what the server makes of them up to date. No failure changes a row. */
export function useClueList(chosen: Settings) {
  const [rows, setRows] = useState(() => [newRow()]);
  const [intro, setIntro] = useState('');
  const [source, setSource] = useState<Source>();
  const settings = { ...chosen, order: chosen.order ?? defaultOrder(chosen.making, rows) };
  const { making, order, young, kind, points, default_points } = settings;

  // The first step. What is being made can change how a text is split, so the source is then read again.
  const splitting = useReading(
    async () => source && { source, imported: await readSource(source, { making, default_points }) },
    [source?.file, source?.choices, making],
  );
  const split = splitting.data?.source.file === source?.file ? splitting.data?.imported : undefined;
  useEffect(() => setRows((all) => all.map((row) => ({ ...row, fields: undecided(row.fields) }))), [making]);
  useEffect(() => {
    if (source && split) setRows((all) => withRowsOf(source, needsChoices(split) ? [] : (split.rows ?? []), all));
  }, [split]);
  useEffect(() => setIntro((typed) => typed || (split?.intro ?? '')), [split?.intro]);

  // The second step. Rows cannot carry the pictures of a workbook or an archive, so such a file is read as a whole.
  const whole = split?.files?.length ? source : undefined;
  const isSplitting = !!source && !splitting.current && !splitting.error;
  async function read() {
    if (!whole) return readRows(rows, intro, settings);

    const imported = await readSource(whole, settings);
    const keys = new Map(
      rows.flatMap(({ key, origin, fields }) => (origin === whole.file ? [[fields.line, key]] : [])),
    );
    return { imported, became: new Map(imported.rows?.map((row) => [keys.get(row.line), row])) };
  }
  const reading = useReading(
    async () => (isSplitting || rows.every(isEmpty) ? undefined : read()),
    [rows, intro, isSplitting, making, order, young, kind, points],
  );

  const change = (key: number, by: (row: Row) => Row[]) =>
    setRows((all) => withEmptyRow(all.flatMap((row) => (row.key === key ? by(row) : row))));

  return {
    rows: whole ? rows.filter(({ origin }) => origin === whole.file) : rows,
    /** What a row became. Until the server has responded, that is what the row says itself. */
    became: (row: Row): ImportRow => reading.data?.became.get(row.key) ?? row.fields,
    order,
    intro,
    setIntro,
    source,
    /** The result of the first step. */
    split,
    isSplitting,
    /** A pasted text is still in one row, because it could not be split. */
    isUnsplit: !split && rows.some(({ origin, isCorrected }) => source && origin === source.file && !isCorrected),
    /** The rows can be corrected only in the editor. */
    isReadOnly: !!whole,
    notes: needsChoices(split) ? [] : distinct([...(split?.notes ?? []), ...(reading.data?.imported.notes ?? [])]),
    failure: splitting.error ? splitting : reading,
    /** Returns the hunt that the list becomes now. */
    async read() {
      if (needsChoices(split)) throw new UserError(frame.imports.chooseFirst);
      return (await read()).imported;
    },

    correct(key: number, fields: Partial<ImportRow>) {
      change(key, (row) => [corrected(row, fields)]);
    },

    setKindOfEach(kind: string) {
      setRows((all) => all.map((row) => (isEmpty(row) ? row : { ...row, fields: { ...row.fields, kind } })));
    },

    remove({ key, origin, fields }: Row) {
      if (source && origin === source.file) setSource({ ...source, removed: [...source.removed, fields.line] });
      change(key, () => []);
    },

    /** The text stays in its row until it has been split, so that it is not lost if that fails. */
    paste(key: number, text: string) {
      const file = new File([text], '');
      change(key, () => [{ key, fields: { task: text.trim() }, origin: file }]);
      setSource({ file, text, choices: {}, removed: [] });
    },

    append(added: ImportRow[]) {
      setRows((all) => withEmptyRow([...all.filter((row) => !isEmpty(row)), ...added.map((fields) => newRow(fields))]));
    },

    addFile: (file: File) => setSource({ file, choices: {}, removed: [] }),

    choose: (choices: Choices) => setSource({ ...source!, choices }),

    /** Removes the rows of the source. With a task, one row takes their place. */
    undoSource(task?: string) {
      const first = rows.find(({ origin }) => origin === source!.file);
      const joined = task ? [newRow({ task })] : [];
      setRows(withEmptyRow(rows.flatMap((row) => (row === first ? joined : row.origin === source!.file ? [] : row))));
      if (intro === split?.intro) setIntro('');
      setSource(undefined);
    },
  };
}
