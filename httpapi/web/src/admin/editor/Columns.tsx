/** Shows what each column of an imported table became, and lets the organizer change it. */

import { useRef, useState } from 'preact/compat';
import type { Schemas } from '../../data/model';
import { editor as catalog } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Select } from '../ui';
import './columns.css';

const words = catalog.columns;

export interface ImportedTable {
  file: File;
  columns: Schemas['ImportColumn'][];
}

interface Props {
  table: ImportedTable;
  /** Imports the file again with the API's parameter `columns`, and resolves to whether that succeeded. */
  onChange: (chosen: string) => Promise<boolean>;
}

export function Columns({ table, onChange }: Props) {
  const options = Object.entries(words.meanings).map(([value, label]) => ({ value, label }));
  const applied = useRef<Record<string, string>>({});
  const imports = useRef(Promise.resolve());
  const [pending, setPending] = useState<Record<string, string | undefined>>({});

  // An organizer may change the next column before the server has responded. The imports run in turn, so that the
  // last response has every change.
  function choose(letter: string, meaning: string) {
    setPending((all) => ({ ...all, [letter]: meaning }));
    imports.current = imports.current.then(async () => {
      const chosen = { ...applied.current, [letter]: meaning };
      const entries = Object.entries(chosen).map((entry) => entry.join('='));
      if (await onChange(entries.join(','))) applied.current = chosen;
      setPending((all) => (all[letter] === meaning ? { ...all, [letter]: undefined } : all));
    });
  }

  return (
    <fieldset className="import-columns">
      <legend>{words.title}</legend>
      {table.columns.some(({ unsure }) => unsure) && <Callout tone="warn">{words.unsure}</Callout>}
      <ul>
        {table.columns.map(({ letter, header, example, meaning, unsure }) => (
          <li key={letter} data-unsure={unsure}>
            <span className="import-column">
              <strong>
                <bdi>{header ?? words.unnamed({ letter })}</bdi>
              </strong>
              <span className="muted small">
                {unsure && <em>{words.check} · </em>}
                <bdi>{example}</bdi>
              </span>
            </span>
            <Select
              compact
              label={words.becomes({ letter })}
              options={options}
              value={pending[letter] ?? meaning}
              onChange={(next) => choose(letter, next)}
            />
          </li>
        ))}
      </ul>
    </fieldset>
  );
}
