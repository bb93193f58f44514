import { useState } from 'preact/compat';
import { catalog } from '../../i18n/admin/editor';
import { Dialog } from '../../ui/Dialog';
import { FormDialog } from '../ui';
import { describe, titles } from './conditions';
import { ProblemIcon, sentence, type Problem } from './forms/problems';
import { isObject, type JsonObject, type Value } from './json';
import type { Conflict, Side } from './merge';
import { subjectOf, titleOf, type List } from './items';

const isList = (field?: string): field is List => field === 'clues' || field === 'rounds';

/** Names a field of the document. One that the catalog lacks has its name in the hunt file. */
const fieldName = (field: string) => (catalog.fields as Record<string, string | undefined>)[field] ?? field;

interface ProblemsProps {
  document: JsonObject;
  problems: Problem[];
  onSelect: (problem: Problem) => void;
  onClose: () => void;
}

export function ProblemsDialog({ document, problems, onSelect, onClose }: ProblemsProps) {
  const title = titles(document);
  function where(path: string): string {
    const { list, id } = subjectOf(document, path);
    const field = path.split(/[.[]/)[list === 'settings' ? 0 : 2];
    return [list === 'settings' ? catalog.settings.title : title(list, id), ...(field ? [fieldName(field)] : [])].join(
      ' › ',
    );
  }
  return (
    <Dialog title={catalog.problems.title} onClose={onClose}>
      <p className="muted">
        {problems[0]?.tone === 'bad' ? catalog.problems.errorsHelp : catalog.problems.warningsHelp}
      </p>
      <ul className="plain divided">
        {problems.map((problem, i) => (
          <li key={i}>
            <button type="button" className="editor-problem-link" onClick={() => (onClose(), onSelect(problem))}>
              <ProblemIcon tone={problem.tone} label={catalog.problems.tones[problem.tone]} />
              <span>
                <strong>{where(problem.path)}</strong>
                <br />
                {sentence(problem.detail)}
              </span>
            </button>
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

/** Writes a value for comparison with another. */
function outlineOf(value: Value): string {
  if (Array.isArray(value)) return value.map(outlineOf).join('\n');
  if (!isObject(value)) return String(value);
  const entries = Object.entries(value).filter(([, field]) => field !== undefined);
  return entries.map(([name, field]) => `${name}: ${outlineOf(field).replaceAll('\n', '; ')}`).join(', ');
}

interface ConflictsProps {
  mine: JsonObject;
  theirs: JsonObject;
  conflicts: Conflict[];
  onResolve: (choose: (path: string[]) => Side) => void;
  onClose: () => void;
}

/** Asks which side to keep for each conflict. None is preselected. */
export function ConflictsDialog({ mine, theirs, conflicts, onResolve, onClose }: ConflictsProps) {
  const [choices, setChoices] = useState<Record<string, Side>>({});
  const title = { mine: titles(mine), theirs: titles(theirs) };

  function where([first, id, ...rest]: string[]): string {
    if (!isList(first)) return [catalog.settings.title, ...[first!, id ?? [], rest].flat().map(fieldName)].join(' › ');
    if (id === undefined) return catalog.conflicts.order[first];
    const name = title.mine(first, id) === id ? title.theirs(first, id) : title.mine(first, id);
    return [name, ...rest.map(fieldName)].join(' › ');
  }
  function show(conflict: Conflict, side: Side): string {
    const { path, [side]: value } = conflict;
    const [first] = path;
    if (value === undefined) return catalog.conflicts.deleted;
    if (isList(first) && path.length === 1) return (value as string[]).map((id) => title[side](first, id)).join(', ');
    if (isList(first) && path.length === 2) return catalog.conflicts.changed(titleOf(value as JsonObject));
    return path.at(-1) === 'unlock' ? describe(value, title[side]) : outlineOf(value);
  }
  return (
    <FormDialog
      wide
      title={catalog.conflicts.title}
      action={catalog.conflicts.save}
      disabled={conflicts.some(({ path }) => !choices[path.join()])}
      onSubmit={() => onResolve((path) => choices[path.join()] ?? 'theirs')}
      onClose={onClose}
    >
      <p className="muted">{catalog.conflicts.help}</p>
      {conflicts.map((conflict) => {
        const key = conflict.path.join();
        return (
          <fieldset key={key} className="editor-conflict">
            <legend>{where(conflict.path)}</legend>
            {(['mine', 'theirs'] as const).map((side) => (
              <label key={side}>
                <input
                  type="radio"
                  name={key}
                  checked={choices[key] === side}
                  onChange={() => setChoices({ ...choices, [key]: side })}
                />
                <span className="grow">
                  <span className="eyebrow muted">{catalog.conflicts.sides[side]}</span>
                  <bdi>{show(conflict, side)}</bdi>
                </span>
              </label>
            ))}
          </fieldset>
        );
      })}
    </FormDialog>
  );
}
