import { useEffect, useMemo, useState } from 'preact/compat';
import { categoryTitles, divisionTitle } from '../../data/divisions';
import { parseDuration, serverClock } from '../../data/time';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { WITH_DATE } from '../../i18n/format';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Progress } from '../../ui/Progress';
import { errorMessage, refresh, request, useHunt, UserError, type Schemas } from '../data';
import { FormDialog, Select, TextArea, toast } from '../ui';
import { rememberPasted } from './order';
import { dayOfStarts, entriesOf, fields, isMonthFirst, parseRoster, type Entry, type RosterField } from './roster';
import { MINUTE, startProblem, timeOf, type StartProblem } from './starts';

/** Teams in one request. It stays far below the size that a proxy accepts, and lets the dialog show progress. */
const CHUNK = 1000;
const PREVIEW_ROWS = 50;
/** A longer list, in characters, is kept out of the text area, whose layout would block the page. */
const MAX_EDITABLE = 50_000;

/** Sends teams, and returns one result for each. A team's id makes a repetition harmless. */
async function send(hunt: string, entries: Entry[], signal: AbortSignal): Promise<Schemas['TeamLine'][]> {
  const response = await request(`/v1/hunts/${hunt}/teams:batch`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/x-ndjson' },
    body: entries.map(({ team }) => `${JSON.stringify(team)}\n`).join(''),
    signal,
  });
  const lines = (await response.text().catch(() => '')).split('\n').slice(0, -1);
  if (lines.length !== entries.length) throw new UserError(text.paste.interrupted);
  return lines.map((line) => JSON.parse(line) as Schemas['TeamLine']);
}

export function PasteDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const [pasted, setPasted] = useState('');
  const [chosen, setChosen] = useState<RosterField[]>();
  const [sent, setSent] = useState<number>();
  /** The server's errors, by line. */
  const [rejected, setRejected] = useState(new Map<number, string>());
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), []);

  const roster = useMemo(() => parseRoster(pasted), [pasted]);
  const columns = chosen?.length === roster.columns.length ? chosen : roster.columns;
  const entries = useMemo(() => {
    const day = dayOfStarts(hunt, serverClock.now());
    return entriesOf({ ...roster, columns }, hunt, { day, zone: format.zone(), monthFirst: isMonthFirst() });
  }, [roster, columns, hunt.version]);
  const warningOf = ({ team }: Entry) => startProblem(timeOf(team.starts_at), hunt, serverClock.now());
  const warnings = new Set(entries.flatMap((entry) => warningOf(entry) ?? []));
  const invalid = entries.filter(({ problem }) => problem).length;

  async function submit() {
    const errors = new Map<number, string>();
    let created = 0;
    rememberPasted(
      hunt.id,
      entries.map(({ team }) => team.id!),
    );
    try {
      for (let from = 0; from < entries.length; from += CHUNK) {
        setSent(from);
        const results = await send(hunt.id, entries.slice(from, from + CHUNK), closed.signal);
        results.forEach(({ error }, i) => error && errors.set(entries[from + i]!.line, errorMessage(error)));
        created += results.filter(({ status }) => status === 'created').length;
      }
    } finally {
      setSent(undefined);
      setRejected(errors);
      refresh();
    }
    if (errors.size > 0)
      throw new UserError(text.paste.partly({ added: entries.length - errors.size, failed: errors.size }));
    toast(text.paste.done({ created, existing: entries.length - created }));
  }

  function edit(value: string) {
    setPasted(value);
    setRejected(new Map());
  }
  function interceptLong(event: ClipboardEvent) {
    const value = event.clipboardData?.getData('text/plain') ?? '';
    if (value.length <= MAX_EDITABLE) return;
    event.preventDefault();
    edit(`${pasted && `${pasted}\n`}${value}`);
  }
  const choose = (column: number, field: RosterField) =>
    setChosen(columns.map((other, i) => (i === column ? field : other === field ? 'ignore' : other)));

  return (
    <FormDialog
      wide
      title={text.paste.title}
      action={text.paste.action({ n: entries.length })}
      disabled={entries.length === 0 || invalid > 0}
      onSubmit={submit}
      onClose={onClose}
    >
      {pasted.length > MAX_EDITABLE ? (
        <div className="row">
          <p className="grow">{text.paste.long}</p>
          <Button disabled={sent !== undefined} onClick={() => edit('')}>
            {text.paste.clear}
          </Button>
        </div>
      ) : (
        <TextArea
          label={text.paste.label}
          hint={text.paste.hint}
          placeholder={text.paste.example}
          rows={6}
          wrap="off"
          spellcheck={false}
          readOnly={sent !== undefined}
          value={pasted}
          onChange={edit}
          onPaste={interceptLong}
        />
      )}
      {entries.length > 0 && <Preview {...{ entries, columns, rejected, choose, warningOf }} />}
      {warnings.size > 0 && (
        <Callout tone="warn">{[...warnings].map((warning) => text.startProblems[warning].help).join(' ')}</Callout>
      )}
      {invalid > 0 && <Callout tone="warn">{text.paste.invalid({ n: invalid })}</Callout>}
      {sent !== undefined && entries.length > CHUNK && (
        <div className="stack tight" role="status">
          <Progress value={sent} max={entries.length} />
          <span className="muted small">{text.paste.progress({ sent, total: entries.length })}</span>
        </div>
      )}
    </FormDialog>
  );
}

interface PreviewProps {
  entries: Entry[];
  columns: RosterField[];
  rejected: Map<number, string>;
  choose: (column: number, field: RosterField) => void;
  warningOf: (entry: Entry) => StartProblem | undefined;
}

/** The first rows as they are understood. Rows with a problem come first, so that a long list cannot hide them. */
function Preview({ entries, columns, rejected, choose, warningOf }: PreviewProps) {
  const hunt = useHunt();
  const problemOf = ({ line, problem }: Entry) => (problem ? text.paste.problems[problem] : rejected.get(line));
  const urgency = (entry: Entry) => (problemOf(entry) ? 2 : warningOf(entry) ? 1 : 0);
  const shown = [2, 1, 0]
    .flatMap((level) => entries.filter((entry) => urgency(entry) === level))
    .slice(0, PREVIEW_ROWS);
  const offered = fields.filter((field) => field !== 'categories' || hunt.categories || columns.includes(field));
  const options = offered.map((value) => ({ value, label: text.paste.fields[value] }));
  function cell({ team, cells }: Entry, field: RosterField, i: number) {
    const start = timeOf(team.starts_at);
    if (field === 'starts_at' && start) return (start % MINUTE ? format.exactTime : format.time)(start, WITH_DATE);
    if (field === 'division' && team.division) return divisionTitle(hunt, team.division);
    if (field === 'categories' && team.categories) return categoryTitles(hunt, team.categories);
    if (field === 'time_limit' && team.time_limit) return format.duration(parseDuration(team.time_limit));
    return cells[i];
  }
  return (
    <div className="stack tight">
      <div className="data-table roster" role="group" aria-label={text.paste.preview} tabIndex={0}>
        <table>
          <thead>
            <tr>
              <th className="number">{text.paste.line}</th>
              {columns.map((field, i) => (
                <th key={i}>
                  <Select
                    compact
                    label={text.paste.column({ n: i + 1 })}
                    options={options}
                    value={field}
                    onChange={(to) => choose(i, to)}
                  />
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((entry) => (
              <tr key={entry.line}>
                <td className="number muted">{entry.line}</td>
                {columns.map((field, i) => (
                  <td key={i} className={field === 'ignore' ? 'ignored' : undefined}>
                    <bdi>{cell(entry, field, i)}</bdi>{' '}
                    {i === 0 && problemOf(entry) && <Chip tone="bad">{problemOf(entry)}</Chip>}
                    {field === 'starts_at' && warningOf(entry) && (
                      <Chip tone="warn">{text.startProblems[warningOf(entry)!].label}</Chip>
                    )}
                  </td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {entries.length > shown.length && (
        <p className="muted small">{text.paste.more({ n: entries.length - shown.length })}</p>
      )}
    </div>
  );
}
