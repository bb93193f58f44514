/** Asks how a table of clues or teams is read: its first rows, with a choice above each column. */

import { ChevronRight } from 'lucide-preact';
import { useEffect, useState, type ReactNode } from 'preact/compat';
import type { Schemas } from '../../data/model';
import { frame } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import './imports.css';
import { Select } from './inputs';

const words = frame.imports;

/** The rows that are shown, including the header. */
const SHOWN_ROWS = 5;

/** What the organizer has said about a table. The names are those of the API's parameters. */
export interface Choices {
  /** The meanings by the letters of their columns. */
  columns?: Record<string, string>;
  sheet?: string;
  header_row?: string;
  separator?: string;
  first_start?: string;
  skip?: number[];
}

/** Returns the parameters of an import. */
export function choiceParameters({ columns = {}, skip, ...rest }: Choices) {
  const entries = Object.entries(columns).map((entry) => entry.join('='));
  return { ...rest, columns: entries.join() || undefined, skip: skip?.join() };
}

/** The response to an import of clues or teams. */
type Imported = Pick<Schemas['Import'], 'columns' | 'table'>;

/** Reports whether the result of an import must not be used yet. */
export const needsChoices = (imported?: Imported) => !!imported?.table?.ask?.length;

interface Props {
  imported?: Imported;
  /** The label of each meaning that a column can have. */
  meanings: Record<string, string>;
  choices: Choices;
  onChange: (choices: Choices) => void;
  /** The first clue or team, as it would appear. */
  children?: ReactNode;
}

/** It shows nothing for a source that is no table, and is collapsed if all headers are known. */
export function TableChoices({ imported, meanings, choices, onChange, children }: Props) {
  const { columns = [], table } = imported ?? {};
  const asks = needsChoices(imported);

  // The choices stay in view once the last question has been answered.
  const [open, setOpen] = useState(false);
  const deservesLook = asks || columns.some(({ unsure }) => unsure) || (table?.sheets?.length ?? 0) > 1;
  useEffect(() => {
    if (deservesLook) setOpen(true);
  }, [deservesLook]);
  if (!table) return null;

  const options = Object.entries(meanings).map(([value, label]) => ({ value, label }));
  const used = columns.filter(({ meaning }) => meaning !== 'ignore');
  const summary = [...new Set(used.map(({ meaning }) => meanings[meaning] ?? meaning))];
  if (used.length < columns.length) summary.push(words.ignored({ n: columns.length - used.length }));
  const from = Math.max(table.lines.indexOf(table.header_row), 0);

  const choose = (chosen: Record<string, string>) =>
    onChange({ ...choices, columns: { ...choices.columns, ...chosen } });
  const confirm = () => choose(Object.fromEntries(columns.map(({ letter, meaning }) => [letter, meaning])));

  return (
    <details className="import-columns" open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <ChevronRight />
        <strong>{words.columns}</strong>
        <span className="muted small">{summary.join(' · ')}</span>
      </summary>
      <div className="stack tight">
        {asks && <Callout tone="warn">{words.ask[table.ask![0] as keyof typeof words.ask]}</Callout>}
        <Settings table={table} choices={choices} onChange={onChange} />
        <div className="import-choices">
          <div className="import-grid" role="group" aria-label={words.firstRows} tabIndex={0}>
            <table>
              <tbody>
                <tr>
                  {columns.map(({ letter, meaning, unsure }) => (
                    <td key={letter} data-unsure={unsure}>
                      <Select
                        compact
                        label={words.becomes({ letter })}
                        options={options}
                        value={choices.columns?.[letter] ?? meaning}
                        onChange={(next) => choose({ [letter]: next })}
                      />
                    </td>
                  ))}
                </tr>
                {table.cells.slice(from, from + SHOWN_ROWS).map((cells, row) => (
                  <tr key={row} data-header={table.lines[from + row] === table.header_row}>
                    {cells.map((cell, i) => (
                      <td key={i} dir="auto" title={cell} className={columns[i]?.meaning === 'ignore' ? 'muted' : ''}>
                        {cell}
                      </td>
                    ))}
                  </tr>
                ))}
              </tbody>
            </table>
          </div>
          <div className="import-first" aria-live="polite">
            <span className="muted small">{children ? words.first : words.nothingYet}</span>
            {children}
          </div>
        </div>
        {children && columns.some(({ unsure }) => unsure) && (
          <div className="row">
            <Button onClick={confirm}>{words.keep}</Button>
          </div>
        )}
      </div>
    </details>
  );
}

/** The choices about the table as a whole, where they matter. */
function Settings({
  table,
  choices,
  onChange,
}: { table: Schemas['ImportTable'] } & Pick<Props, 'choices' | 'onChange'>) {
  const { ask = [], sheets = [], separators = [] } = table;
  const asOption = (value: string) => ({ value, label: value });
  const headerRow = choices.header_row ?? (ask.includes('header_row') ? '' : String(table.header_row));
  const rows = table.lines.map((n, i) => ({
    value: String(n),
    label: words.row({ n, text: table.cells[i]!.filter(Boolean).join(', ').slice(0, 40) }),
  }));

  return (
    <div className="import-settings">
      {sheets.length > 1 && (
        // Another sheet has other columns, so the choices begin again.
        <Select
          label={words.sheet}
          options={sheets.map(asOption)}
          value={choices.sheet ?? table.sheet!}
          onChange={(sheet) => onChange({ sheet })}
        />
      )}
      <Select
        label={words.headerRow}
        options={[
          ...(headerRow ? [] : [{ value: '', label: words.decide }]),
          { value: '0', label: words.noHeader },
          ...rows,
        ]}
        value={headerRow}
        onChange={(header_row) => onChange({ ...choices, header_row })}
      />
      {(separators.length > 0 || choices.separator) && (
        <Select
          label={words.separator}
          options={[
            { value: '', label: words.usualSeparators },
            { value: 'none', label: words.noSeparator },
            ...separators.map(asOption),
          ]}
          value={choices.separator ?? ''}
          onChange={(separator) => onChange({ ...choices, separator: separator || undefined })}
        />
      )}
      {(ask.includes('first_start') || choices.first_start !== undefined) && (
        <Field
          type="time"
          label={words.firstStart}
          value={choices.first_start ?? ''}
          onChange={(first_start) => onChange({ ...choices, first_start })}
        />
      )}
    </div>
  );
}
