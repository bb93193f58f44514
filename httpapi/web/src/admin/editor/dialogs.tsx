import { useState } from 'preact/compat';
import { t } from '../../i18n';
import { editor as editorText } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { FormDialog } from '../ui';
import { describe, titles } from './conditions';
import { ProblemIcon, sentence, type Problem } from './forms/problems';
import type { JsonObject } from './json';
import type { Conflict, Side } from './merge';
import { idOf, itemsOf, titleOf, type List } from './items';
import { fieldName, settingName } from './names';
import { inWords } from './values';

const isList = (field?: string): field is List => field === 'clues' || field === 'rounds';

interface ProblemsProps {
  document: JsonObject;
  problems: Problem[];
  onSelect: (problem: Problem) => void;
  onClose: () => void;
}

export function ProblemsDialog({ document, problems, onSelect, onClose }: ProblemsProps) {
  return (
    <Dialog title={editorText.problems.title} onClose={onClose}>
      <p className="muted">
        {problems[0]?.tone === 'bad' ? editorText.problems.errorsHelp : editorText.problems.warningsHelp}
      </p>
      <ul className="plain divided">
        {problems.map((problem, i) => (
          <li key={i}>
            <button type="button" className="editor-problem-link" onClick={() => (onClose(), onSelect(problem))}>
              <ProblemIcon tone={problem.tone} label={editorText.problems.tones[problem.tone]} />
              <span>
                <strong>{settingName(document, problem.path)}</strong>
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

interface DeleteProps {
  title: string;
  /** The number of teams that have solved the clue. It is absent if the server did not say. */
  solved?: number;
  onDelete: (revoke: boolean) => void;
  onClose: () => void;
}

/** Asks what becomes of the points of a clue that is deleted. */
export function DeleteDialog({ title, solved, onDelete, onClose }: DeleteProps) {
  const words = editorText.deletion;
  function choose(revoke: boolean) {
    onClose();
    onDelete(revoke);
  }
  return (
    <Dialog title={words.title({ clue: title })} onClose={onClose}>
      <p>
        <strong>{solved ? words.question({ n: solved }) : words.unknown}</strong>
      </p>
      <p className="muted">{words.help}</p>
      <div className="stack tight">
        <Button onClick={() => choose(false)}>{words.keep}</Button>
        <Button onClick={() => choose(true)}>{words.revoke}</Button>
        <Button variant="quiet" onClick={onClose}>
          {t.common.cancel}
        </Button>
      </div>
    </Dialog>
  );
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
    if (!isList(first))
      return [editorText.settings.title, ...[first!, id ?? [], rest].flat().map(fieldName)].join(' › ');
    if (id === undefined) return editorText.conflicts.order[first];
    const name = title.mine(first, id) === id ? title.theirs(first, id) : title.mine(first, id);
    return [name, ...rest.map(fieldName)].join(' › ');
  }
  function show(conflict: Conflict, side: Side): string {
    const { path, [side]: value } = conflict;
    const [first, id] = path;
    if (value === undefined) return editorText.conflicts.deleted;
    if (isList(first) && path.length === 1)
      return (value as string[]).map((each) => title[side](first, each)).join(', ');
    if (isList(first) && path.length === 2)
      return editorText.conflicts.changed({ title: titleOf(value as JsonObject) });
    if (path.at(-1) === 'unlock') return describe(value, title[side]);

    const clue = itemsOf({ mine, theirs }[side], 'clues').find((each) => idOf(each) === id);
    return inWords(value, clue);
  }
  return (
    <FormDialog
      wide
      title={editorText.conflicts.title}
      action={editorText.conflicts.save}
      disabled={conflicts.some(({ path }) => !choices[path.join()])}
      onSubmit={() => onResolve((path) => choices[path.join()] ?? 'theirs')}
      onClose={onClose}
    >
      <p className="muted">{editorText.conflicts.help}</p>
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
                  <span className="eyebrow muted">{editorText.conflicts.sides[side]}</span>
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
