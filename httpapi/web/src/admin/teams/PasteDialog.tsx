/** Adds the teams of a list that is typed, pasted or chosen as a file. The server reads the list. */

import { FileUp, X } from 'lucide-preact';
import { useState } from 'preact/compat';
import { categoryTitles, divisionTitle } from '../../data/divisions';
import { parseDuration, serverClock } from '../../data/time';
import { format, reworded } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { WITH_DATE } from '../../i18n/format';
import { Button, IconButton } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { FileButton } from '../../ui/FileButton';
import { changeHunt, defaultZone, request, useHunt, type Hunt, type Schemas } from '../data';
import { useReading } from '../data/reading';
import { FormDialog, TextArea, toast } from '../ui';
import { Difference, Notes, Questions, ReadingError, type Answers } from '../ui/imports';
import { choiceParameters, needsChoices, TableChoices, type Choices } from '../ui/TableChoices';
import { rememberPasted } from './order';
import { MINUTE, startProblem, timeOf, type StartProblem } from './starts';

type Row = Schemas['TeamImportRow'];

const words = text.paste;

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

interface Props {
  initial?: string;
  /** Set if players can no longer join by themselves once the list is added. */
  closesJoining?: boolean;
  onClose: () => void;
}

export function PasteDialog({ initial = '', closesJoining, onClose }: Props) {
  const hunt = useHunt();
  const [list, setList] = useState<string | File>(initial);
  const [choices, setChoices] = useState<Choices>({});
  const [answers, setAnswers] = useState(NO_ANSWERS);
  const [sending, setSending] = useState(false);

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

  async function submit(key: string) {
    rememberPasted(
      hunt.id,
      rows.map((row) => (isNew(row) ? row : row.existing!).team.id!),
    );

    const change = {
      update_teams: corrected.map(({ existing }) => ({ team: existing!.team.id!, patch: existing!.update! })),
      add_teams: added.map(({ team }) => team),
      close_registration: closesJoining,
    };
    setSending(true);
    const saved = changeHunt(hunt.id, change, key).finally(() => setSending(false));
    const created = (await saved).added_teams;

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
      <ListField list={list} locked={sending} onChange={edit} />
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
      {rows.length > 0 && <Preview {...{ rows, warningOf, leaveOut }} />}
      {!needsChoices(roster) && <Notes notes={roster?.notes ?? []} />}
      {warnings.size > 0 && (
        <Callout tone="warn">{[...warnings].map((warning) => text.startProblems[warning].help).join(' ')}</Callout>
      )}
      {invalid > 0 && <Callout tone="warn">{words.invalid({ n: invalid })}</Callout>}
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
  warningOf: (row: Row) => StartProblem | undefined;
  leaveOut: (row: Row) => void;
}

/** The first teams as they were read. Marked rows come first, so that a long list cannot hide them. */
function Preview({ rows, warningOf, leaveOut }: PreviewProps) {
  const hunt = useHunt();
  const urgency = (row: Row) => (row.problem ? 2 : row.unsure || warningOf(row) ? 1 : 0);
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
                  <bdi>{row.team.name}</bdi> {row.problem && <Chip tone="bad">{reworded(row.problem)}</Chip>}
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
