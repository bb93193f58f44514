/**
 * The list from which a new hunt is made. The server reads it, in two steps: each pasted text or file becomes rows, and
 * the rows, with whatever the organizer has typed or corrected, become the hunt.
 */

import { useEffect, useLayoutEffect, useRef } from 'preact/compat';
import type { Schemas } from '../../data/model';
import { frame } from '../../i18n/console';
import { errorMessage, UserError } from '../data';
import { useReading, type Reading } from '../data/reading';
import { choiceParameters, needsChoices, type Choices } from '../ui/TableChoices';
import { asText, type JsonObject } from './json';
import { corrected, hasAnswer, isEmpty, isIncomplete, newKey, newRow, withEmptyRow, withReading } from './rows';
import type { ImportRow, Row } from './rows';
import { useFormDraft } from './storage';
import { postFile } from './upload';

export type Import = Schemas['Import'];

/** The parameters of an import that the form sets. */
export interface Settings {
  making: string;
  /** Absent until the organizer has chosen one. */
  order?: 'fixed' | 'free';
  occasion?: string;
  /** Of all rows. */
  kind?: string;
  points?: number;
  /** Of a row that states none. */
  default_points?: number;
}

/** A pasted text, or a file. */
interface Source {
  key: number;
  text?: string;
  fileName?: string;
  /** It does not outlast a reload. Its rows do, and can still be taken out together. */
  file?: File;
  /** The title that the file had, after a reload. */
  title?: string;
  choices: Choices;
  /** The text was pasted as one line, and has not been edited. */
  isOneLine?: boolean;
}

/** A source with the result of the first step. After a failure, that is the last result before it. */
export interface Split {
  source: Source;
  making?: string;
  imported?: Import;
  /** The text that `imported` is for. */
  readText?: string;
  error?: string;
}

interface State {
  rows: Row[];
  sources: Source[];
  /** Absent until the organizer has changed what the sources say. */
  intro?: string;
  /** The state before a source was taken out, until the next change. */
  undone?: State;
}

/** Returns the title of the hunt that a source states, or "". */
export function titleOfSource({ source, imported }: Split): string {
  const ofFile = source.file ? asText((imported?.document as JsonObject | undefined)?.title) : source.title;
  return imported?.title ?? ofFile ?? '';
}

/** Returns the state without its files. The rows of `whole` are left out too, because they would lack their pictures. */
function storable({ rows, intro }: State, splits: Split[], whole?: Source): State {
  const kept = rows.filter(({ origin }) => !whole || origin !== whole.key);
  const isOfUse = ({ key, fileName }: Source) => !fileName || kept.some(({ origin }) => origin === key);
  const sources = splits.map((each) =>
    each.source.file ? { ...each.source, file: undefined, title: titleOfSource(each) } : each.source,
  );
  return { rows: kept, sources: sources.filter(isOfUse), intro };
}

/** Lets the server decide again what a row without an answer is: a hiding place, a photo mission, and so on. */
function undecided(row: Row): Row {
  if (row.origin || hasAnswer(row.fields)) return row;
  return corrected(row, { kind: undefined });
}

function post(body: Blob, query: Partial<Settings> & { name?: string }) {
  return postFile<Import>('/v1/imports', { ...query }, body, () => {});
}

function readSource({ file, text = '', choices }: Source, settings: Partial<Settings>): Promise<Import> {
  return post(file ?? new Blob([text]), { ...settings, name: file?.name, ...choiceParameters(choices) });
}

/** The first step, unless `last` is still its result. What is being made can change how a text is split. */
async function split(source: Source, settings: Settings, last?: Split): Promise<Split> {
  const { making, kind, default_points } = settings;
  if (last?.source === source && last.making === making && !last.error) return last;
  if (!source.file && !source.text?.trim()) return { source, making };

  try {
    const imported = await readSource(source, { making, kind, default_points });
    return { source, making, imported, readText: source.text };
  } catch (cause) {
    return { ...last, source, error: errorMessage(cause) };
  }
}

/** Returns the hunt that rows become, and what each row became, by its key. */
async function readRows(rows: Row[], intro: string, settings: Settings, firstKind?: string) {
  const ids = new Set<string | undefined>();
  const sent = rows.flatMap((row, i) => {
    if (isEmpty(row)) return [];

    // A second list can repeat the ids of the first.
    const clue = ids.has(row.fields.clue) ? undefined : row.fields.clue;
    ids.add(clue);

    // The server finds out itself whether a row is still incomplete. The line is the row's number on the page.
    const review = isIncomplete(row.fields) ? undefined : row.fields.review;
    return { ...row.fields, kind: row.fields.kind ?? firstKind, line: i + 1, clue, review, unsure: undefined };
  });
  const imported = await post(new Blob([JSON.stringify({ rows: sent, intro: intro || undefined })]), settings);

  return { imported, became: new Map(imported.rows?.map((row) => [rows[row.line! - 1]?.key, row])) };
}

export type ClueList = ReturnType<typeof useClueList>;

/**
 * Holds the rows of a new hunt, and keeps what the server makes of them up to date. No failure changes a row. With
 * `firstKind`, each row has that kind until the organizer chooses another for it.
 */
export function useClueList({ firstKind, ...chosen }: Settings & { firstKind?: string }) {
  const [state, setState] = useFormDraft<State>('list', { rows: [newRow()], sources: [] }, (all) =>
    storable(all, splits, whole),
  );
  const { sources } = state;
  const lastPasted = useRef<number>(undefined);
  const update = (by: (state: State) => Partial<State>) =>
    setState((all) => ({ ...all, undone: undefined, ...by(all) }));

  // The first step.
  const lastSplit = ({ key }: Source) => splitting.data?.find(({ source }) => source.key === key);
  const splitting: Reading<Split[]> = useReading(
    () => Promise.all(sources.map((source) => split(source, { ...chosen, kind: firstKind }, lastSplit(source)))),
    [sources, chosen.making],
  );
  const splits: Split[] = sources.map((source): Split => ({ ...lastSplit(source), source }));
  const isSplitting = sources.length > 0 && !splitting.current;
  const mustChoose = splits.some(({ imported }) => needsChoices(imported));

  useLayoutEffect(() => {
    for (const { source, imported, error } of splitting.data ?? []) {
      const reading = needsChoices(imported) ? [] : (imported?.rows ?? []);
      const isLost = source.fileName && !source.file;
      if (!error && !isLost) setState((all) => ({ ...all, rows: withReading(all.rows, source.key, reading) }));
    }
  }, [splitting.data]);

  const lastMaking = useRef(chosen.making);
  useEffect(() => {
    if (lastMaking.current !== chosen.making) update((all) => ({ rows: all.rows.map(undecided) }));
    lastMaking.current = chosen.making;
  }, [chosen.making]);

  // The second step. Rows cannot carry the pictures of a workbook or an archive, so such a file is read as a whole.
  const whole: Source | undefined = splits.findLast(({ imported }) => imported?.files?.length)?.source;
  const rows = state.rows.filter(({ origin, isRemoved }) => !isRemoved && (!whole || origin === whole.key));
  const intro = state.intro ?? splits.flatMap(({ imported }) => imported?.intro ?? []).join('\n\n');
  const { making, order, occasion, kind, points } = chosen;
  async function read() {
    if (!whole) return readRows(rows, intro, chosen, firstKind);

    const imported = await readSource(whole, { ...chosen, kind: kind ?? firstKind });
    const keys = new Map(rows.map(({ key, fields }) => [fields.line, key]));
    return { imported, became: new Map(imported.rows?.map((row) => [keys.get(row.line), row])) };
  }
  const reading = useReading(
    async () => (rows.every(isEmpty) ? undefined : read()),
    [state.rows, intro, making, order, occasion, kind, points],
  );

  const became = (row: Row): ImportRow => reading.data?.became.get(row.key) ?? row.fields;
  const changeRow = (key: number, by: (row: Row) => Row[]) =>
    update((all) => ({ rows: withEmptyRow(all.rows.flatMap((row) => (row.key === key ? by(row) : row))) }));
  const removed = (row: Row): Row[] => (row.read ? [{ ...row, isRemoved: true }] : []);

  // Both steps can have the same note. Only that of the second step goes away when its row is corrected.
  const notesOnRows = reading.data?.imported.notes ?? [];
  const detailsOnRows = useRef(new Set<string>()).current;
  for (const { detail } of notesOnRows) detailsOnRows.add(detail);
  const notesOnSources = splits.flatMap(({ imported }) => imported?.notes ?? []);
  const notes = [...notesOnSources.filter(({ detail }) => !detailsOnRows.has(detail)), ...notesOnRows];

  return {
    rows,
    /** What a row became. Until the server has responded, that is what the row says itself. */
    became,
    isMarked: (row: Row) => !!(row.conflict || became(row).unsure),
    /** The hunt that the rows last became. */
    document: reading.data?.imported.document as JsonObject | undefined,
    kindOfAll: kind,
    firstKind,
    intro,
    hasIntro: state.intro !== undefined || intro !== '',
    setIntro: (typed: string) => update(() => ({ intro: typed })),
    splits,
    /** The key of the list that was last pasted, whose text takes the focus from its row. */
    lastPasted: lastPasted.current,
    isSplitting,
    splitAgain: splitting.retry,
    /** The rows can be corrected only in the editor. */
    isReadOnly: !!whole,
    notes: mustChoose ? [] : notes,
    failure: reading,
    /** Returns the hunt that the list becomes now. */
    async read() {
      if (mustChoose) throw new UserError(frame.imports.chooseFirst);
      return (await read()).imported;
    },

    correct: (key: number, fields: Partial<ImportRow>) => changeRow(key, (row) => [corrected(row, fields)]),

    /** Drops the corrections of a row that is in conflict with its text. */
    followText: (key: number) =>
      changeRow(key, (row) => (row.conflict === 'gone' ? [] : [{ ...row, fields: row.read!, conflict: undefined }])),

    setKindOfEach(kind: string) {
      const withKind = (row: Row) => (isEmpty(row) ? row : { ...row, fields: { ...row.fields, kind } });
      update((all) => ({ rows: all.rows.map(withKind) }));
    },

    remove: (key: number) => changeRow(key, removed),

    /** One line stays in its row until it has been read. For a list, a removed row holds the place. */
    paste(key: number, pasted: string) {
      const text = pasted.replace(/\r\n?/g, '\n'); // as a text field does
      const source = { key: newKey(), text, choices: {}, isOneLine: !text.trim().includes('\n') };
      const line = { task: text.trim() };
      const first = source.isOneLine ? { key, fields: line, read: line } : { ...newRow(), isRemoved: true };

      if (!source.isOneLine) lastPasted.current = source.key;
      changeRow(key, (row) => [...removed({ ...row, key: newKey() }), { ...first, origin: source.key }]);
      update((all) => ({ sources: [...all.sources, source] }));
    },

    append(added: ImportRow[]) {
      const isKept = (row: Row) => row.origin || !isEmpty(row);
      update((all) => ({ rows: withEmptyRow([...all.rows.filter(isKept), ...added.map((fields) => newRow(fields))]) }));
    },

    /** The file takes the place of any that was refused. */
    addFile(file: File) {
      const kept = splits.filter(({ source, imported }) => !source.file || imported).map(({ source }) => source);
      update(() => ({ sources: [...kept, { key: newKey(), file, fileName: file.name, choices: {} }] }));
    },

    changeSource(key: number, changes: Partial<Source>) {
      const changed = (source: Source) => (source.key === key ? { ...source, ...changes, isOneLine: false } : source);
      update((all) => ({ sources: all.sources.map(changed) }));
    },

    /** Takes a source out, with its rows. With a task, one row takes their place. */
    undoSource(key: number, task?: string) {
      update((all) => {
        const first = all.rows.find(({ origin }) => origin === key);
        const rest = (row: Row) => (row === first && task ? newRow({ task }) : row.origin === key ? [] : row);
        return {
          rows: withEmptyRow(all.rows.flatMap(rest)),
          sources: all.sources.filter((source) => source.key !== key),
          undone: task ? undefined : all,
        };
      });
    },

    /** Brings back the source that was just taken out. It is absent after any other change. */
    redo: state.undone && (() => setState(state.undone!)),
  };
}
