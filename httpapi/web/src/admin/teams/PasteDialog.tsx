/** Adds the teams of a list that is typed, pasted or chosen as a file. The server reads the list. */

import { FileUp, X } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { categoryTitles, divisionTitle } from '../../data/divisions';
import { parseDuration, serverClock } from '../../data/time';
import { format, reworded } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { WITH_DATE } from '../../i18n/format';
import { Button, IconButton } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { FileButton } from '../../ui/FileButton';
import { Progress } from '../../ui/Progress';
import { api, defaultZone, errorMessage, request, useHunt, UserError, type Hunt, type Schemas } from '../data';
import { useReading } from '../data/reading';
import { FormDialog, TextArea, toast } from '../ui';
import { Difference, Notes, Questions, ReadingError, type Answers } from '../ui/imports';
import { choiceParameters, needsChoices, TableChoices, type Choices } from '../ui/TableChoices';
import { rememberPasted } from './order';
import { MINUTE, startProblem, timeOf, type StartProblem } from './starts';

type Row = Schemas['TeamImportRow'];

const words = text.paste;

/** Teams in one request. It stays far below the size that a proxy accepts, and lets the dialog show progress. */
const CHUNK = 1000;
const PREVIEW_ROWS = 50;
/** A longer list, in characters, is kept out of the text area, whose layout would block the page. */
const MAX_EDITABLE = 50_000;

/** A registered team stays as it is by default, because staff may have moved its start since the list was written. */
const NO_ANSWERS: Answers = { update: 'no' };

/** Returns what the organizer is asked about a row: whether it is a registered team, or whether to update that team. */
function questionOf({ existing }: Row) {
  if (!existing) return undefined;
  return existing.certain ? existing.update && 'update' : 'same';
}

/** Reports whether the browser's locale writes the month before the day. */
function isMonthFirst(): boolean {
  const types = new Intl.DateTimeFormat().formatToParts().map(({ type }) => type);
  return types.indexOf('month') < types.indexOf('day');
}

/** Returns the teams of a list, or undefined if it is blank. */
async function read(hunt: string, list: string | File, choices: Choices) {
  if (typeof list === 'string' && !list.trim()) return undefined;

  const response = await request('/v1/team-imports', {
    method: 'POST',
    headers: { 'Content-Type': 'application/octet-stream' },
    body: list,
    query: {
      hunt,
      ...choiceParameters(choices),
      time_zone: format.zone() ?? defaultZone(),
      month_first: isMonthFirst(),
    },
  });
  return (await response.json()) as Schemas['TeamImport'];
}

/** Sends teams, and returns one result for each. A team's id makes a repetition harmless. */
async function send(hunt: string, rows: Row[], signal: AbortSignal): Promise<Schemas['TeamLine'][]> {
  const response = await request(`/v1/hunts/${hunt}/teams:batch`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/x-ndjson' },
    body: rows.map(({ team }) => `${JSON.stringify(team)}\n`).join(''),
    signal,
  });
  const lines = (await response.text().catch(() => '')).split('\n').slice(0, -1);
  if (lines.length !== rows.length) throw new UserError(words.interrupted);
  return lines.map((line) => JSON.parse(line) as Schemas['TeamLine']);
}

interface Props {
  initial?: string;
  /** Is called once all teams of the list are in the hunt. */
  onAdded?: () => Promise<unknown>;
  onClose: () => void;
}

export function PasteDialog({ initial = '', onAdded, onClose }: Props) {
  const hunt = useHunt();
  const [list, setList] = useState<string | File>(initial);
  const [choices, setChoices] = useState<Choices>({});
  const [answers, setAnswers] = useState(NO_ANSWERS);
  const [sent, setSent] = useState<number>();
  /** The errors of the teams that the server did not add, by line. */
  const [rejected, setRejected] = useState(new Map<number, string>());
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), []);

  const reading = useReading(() => read(hunt.id, list, choices), [list, choices, hunt.version]);
  const roster = reading.data;
  const rows = needsChoices(roster) ? [] : (roster?.rows ?? []);
  const leaveOut = ({ line }: Row) => setChoices({ ...choices, skip: [...(choices.skip ?? []), line] });
  const warningOf = ({ team }: Row) => startProblem(timeOf(team.starts_at), hunt, serverClock.now());
  const warnings = new Set(rows.flatMap((row) => warningOf(row) ?? []));
  const invalid = rows.filter(({ problem }) => problem).length;

  const answerTo = (row: Row) => questionOf(row) && (answers[row.line] ?? answers[questionOf(row)!]);
  const isUndecided = rows.some((row) => questionOf(row) && !answerTo(row));
  const corrected = rows.filter((row) => answerTo(row) === 'yes' && row.existing!.update);
  const isNew = (row: Row) => !row.existing?.certain && answerTo(row) !== 'yes';
  const added = rows.filter(isNew);

  async function submit() {
    const errors = new Map<number, string>();
    let created = 0;
    rememberPasted(
      hunt.id,
      rows.map((row) => (isNew(row) ? row : row.existing!).team.id!),
    );

    try {
      for (const { existing } of corrected) {
        const params = { path: { hunt: hunt.id, team: existing!.team.id! } };
        await api.PATCH('/v1/hunts/{hunt}/teams/{team}', { params, body: existing!.update! });
      }
      for (let from = 0; from < added.length; from += CHUNK) {
        setSent(from);
        const results = await send(hunt.id, added.slice(from, from + CHUNK), closed.signal);
        results.forEach(({ error }, i) => error && errors.set(added[from + i]!.line, errorMessage(error)));
        created += results.filter(({ status }) => status === 'created').length;
      }
    } finally {
      setSent(undefined);
      setRejected(errors);
    }

    if (errors.size > 0) throw new UserError(words.partly({ added: rows.length - errors.size, failed: errors.size }));
    await onAdded?.();

    const existing = rows.length - created;
    toast(corrected.length > 0 ? words.corrected({ created, n: corrected.length }) : words.done({ created, existing }));
  }

  /** The choices outlast the correction of a line, but not a change to a list with another first line. */
  function edit(next: string | File) {
    const firstLine = (text: string) => text.split('\n', 1)[0];
    const isSameList = typeof list === 'string' && typeof next === 'string' && firstLine(list) === firstLine(next);
    setChoices(isSameList ? { ...choices, skip: undefined } : {});
    setList(next);
    setAnswers(NO_ANSWERS);
    setRejected(new Map());
  }

  return (
    <FormDialog
      wide
      title={words.title}
      action={corrected.length > 0 ? words.apply : words.action({ n: added.length })}
      disabled={!reading.current || rows.length === 0 || invalid > 0 || isUndecided}
      onSubmit={submit}
      onClose={onClose}
    >
      <ListField list={list} locked={sent !== undefined} onChange={edit} />
      <ReadingError {...reading} />
      <TableChoices imported={roster} meanings={words.fields} choices={choices} onChange={setChoices}>
        {roster?.rows[0] && <strong dir="auto">{summary(hunt, roster.rows[0].team)}</strong>}
      </TableChoices>
      {(['same', 'update'] as const).map((kind) => (
        <Questions
          key={kind}
          kind={kind}
          texts={words.questions[kind]}
          items={rows.filter((row) => questionOf(row) === kind).map((row) => asItem(hunt, row))}
          answers={answers}
          onChange={setAnswers}
        />
      ))}
      {rows.length > 0 && <Preview {...{ rows, rejected, warningOf, leaveOut }} />}
      {!needsChoices(roster) && <Notes notes={roster?.notes ?? []} />}
      {warnings.size > 0 && (
        <Callout tone="warn">{[...warnings].map((warning) => text.startProblems[warning].help).join(' ')}</Callout>
      )}
      {invalid > 0 && <Callout tone="warn">{words.invalid({ n: invalid })}</Callout>}
      {sent !== undefined && added.length > CHUNK && (
        <div className="stack tight" role="status">
          <Progress value={sent} max={added.length} />
          <span className="muted small">{words.progress({ sent, total: added.length })}</span>
        </div>
      )}
    </FormDialog>
  );
}

interface ListFieldProps {
  list: string | File;
  locked: boolean;
  onChange: (list: string | File) => void;
}

/** The text of a list. A file or a very long text is only named. */
function ListField({ list, locked, onChange }: ListFieldProps) {
  if (typeof list !== 'string' || list.length > MAX_EDITABLE) {
    return (
      <div className="row">
        <p className="grow">{typeof list === 'string' ? words.long : <strong>{list.name}</strong>}</p>
        <Button disabled={locked} onClick={() => onChange('')}>
          {words.clear}
        </Button>
      </div>
    );
  }

  function interceptLong(event: ClipboardEvent) {
    const pasted = event.clipboardData?.getData('text/plain') ?? '';
    if (pasted.length <= MAX_EDITABLE) return;
    event.preventDefault();
    onChange(list ? `${list}\n${pasted}` : pasted);
  }

  function takeFile(event: DragEvent) {
    const file = event.dataTransfer?.files[0];
    if (!file) return;
    event.preventDefault();
    onChange(file);
  }

  return (
    <>
      <TextArea
        label={words.label}
        hint={words.hint}
        placeholder={words.example}
        rows={6}
        wrap="off"
        spellcheck={false}
        readOnly={locked}
        value={list}
        onChange={onChange}
        onPaste={interceptLong}
        onDrop={takeFile}
      />
      {!list && (
        <div className="row">
          <FileButton icon={FileUp} accept=".csv,.tsv,.txt,.xlsx,.xml" onFile={onChange}>
            {words.file}
          </FileButton>
        </div>
      )}
    </>
  );
}

/** The fields of a team that the preview shows beside its name, if any team has them. */
const DETAILS = ['division', 'categories', 'starts_at', 'time_limit'] as const;

function describe(hunt: Hunt, team: Row['team'], field: (typeof DETAILS)[number]): string {
  if (!team[field]) return '';
  if (field === 'division') return divisionTitle(hunt, team.division!);
  if (field === 'categories') return categoryTitles(hunt, team.categories!);
  if (field === 'time_limit') return format.duration(parseDuration(team.time_limit!));

  const start = timeOf(team.starts_at);
  return (start % MINUTE ? format.exactTime : format.time)(start, WITH_DATE);
}

const summary = (hunt: Hunt, team: Row['team']) =>
  [team.name, ...DETAILS.flatMap((field) => describe(hunt, team, field) || [])].join(' · ');

/** Shows a row beside the registered team that it is, or may be. */
function asItem(hunt: Hunt, { line, team, existing }: Row) {
  return {
    id: String(line),
    subject: <Difference before={summary(hunt, existing!.team)} after={summary(hunt, team)} />,
  };
}

interface PreviewProps {
  rows: Row[];
  rejected: Map<number, string>;
  warningOf: (row: Row) => StartProblem | undefined;
  leaveOut: (row: Row) => void;
}

/** The first teams as they were read. Marked rows come first, so that a long list cannot hide them. */
function Preview({ rows, rejected, warningOf, leaveOut }: PreviewProps) {
  const hunt = useHunt();
  const problemOf = ({ line, problem }: Row) => problem ?? rejected.get(line);
  const urgency = (row: Row) => (problemOf(row) ? 2 : row.unsure || warningOf(row) ? 1 : 0);
  const shown = [2, 1, 0].flatMap((level) => rows.filter((row) => urgency(row) === level)).slice(0, PREVIEW_ROWS);
  const details = DETAILS.filter((field) => rows.some(({ team }) => team[field]));

  return (
    <div className="stack tight">
      <div className="data-table roster" role="group" aria-label={words.preview} tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th className="number">{words.line}</th>
              {(['name', ...details] as const).map((field) => (
                <th key={field}>{words.fields[field]}</th>
              ))}
              <th>
                <span className="visually-hidden">{words.fields.ignore}</span>
              </th>
            </tr>
          </thead>
          <tbody>
            {shown.map((row, i) => (
              <tr key={i}>
                <td className="number muted">{row.line}</td>
                <td>
                  <bdi>{row.team.name}</bdi> {problemOf(row) && <Chip tone="bad">{reworded(problemOf(row)!)}</Chip>}
                  {row.unsure && <Chip tone="warn">{reworded(row.unsure)}</Chip>}
                </td>
                {details.map((field) => (
                  <td key={field}>
                    <bdi>{describe(hunt, row.team, field)}</bdi>{' '}
                    {field === 'starts_at' && warningOf(row) && (
                      <Chip tone="warn">{text.startProblems[warningOf(row)!].label}</Chip>
                    )}
                  </td>
                ))}
                <td className="number">
                  <IconButton
                    icon={X}
                    label={words.leaveOut({ name: row.team.name ?? '' })}
                    onClick={() => leaveOut(row)}
                  />
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {rows.length > shown.length && <p className="muted small">{words.more({ n: rows.length - shown.length })}</p>}
    </div>
  );
}
