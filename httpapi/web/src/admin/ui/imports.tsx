/** The parts of an import's preview that clues and teams share. */

import { useId, type ReactNode } from 'preact/compat';
import type { Schemas } from '../../data/model';
import { reworded } from '../../i18n';
import { frame } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout, Chip } from '../../ui/Callout';
import type { Reading } from '../data/reading';
import './imports.css';

const words = frame.imports;

/** Lists what an import has left out or changed. */
export function Notes({ notes }: { notes: Schemas['ImportNote'][] }) {
  if (notes.length === 0) return null;
  return (
    <Callout tone="warn" title={words.notes}>
      <ul className="import-notes" tabIndex={0}>
        {notes.map(({ item, detail }, i) => (
          <li key={i}>
            {item && <strong>{item}: </strong>}
            {reworded(detail)}
          </li>
        ))}
      </ul>
    </Callout>
  );
}

/** Says why a list could not be read, if so. */
export function ReadingError({ error, retry }: Pick<Reading<unknown>, 'error' | 'retry'>) {
  if (!error) return null;
  return (
    <div className="row wrap import-error">
      <Alert>{error}</Alert>
      <Button onClick={retry}>{words.retry}</Button>
    </div>
  );
}

/** A value of the hunt above the value that an import has for it. */
export function Difference({ before, after }: { before?: string; after?: string }) {
  return (
    <span className="import-difference">
      <span className="muted small">{words.before}</span> <bdi className="muted">{before ?? '–'}</bdi>{' '}
      <span className="muted small">{words.after}</span> <bdi>{after ?? '–'}</bdi>
    </span>
  );
}

export type Answer = 'yes' | 'no';

/** The organizer's answers, by the id of a question, or by its kind for all questions without their own answer. */
export type Answers = Record<string, Answer | undefined>;

/** The questions of one kind that are shown. Any further questions take the answer for all. */
const MAX_QUESTIONS = 100;

interface QuestionsProps {
  kind: string;
  texts: Record<'title' | 'help' | Answer, string>;
  items: { id: string; subject: ReactNode }[];
  answers: Answers;
  onChange: (answers: Answers) => void;
}

/** Asks one question about several clues or teams. */
export function Questions({ kind, texts, items, answers, onChange }: QuestionsProps) {
  const prefix = useId();
  if (items.length === 0) return null;

  const answerTo = (id: string) => answers[id] ?? answers[kind];
  const given = new Set(items.map(({ id }) => answerTo(id)));
  function answerAll(answer: Answer) {
    const ids = new Set(items.map(({ id }) => id));
    onChange({ ...Object.fromEntries(Object.entries(answers).filter(([id]) => !ids.has(id))), [kind]: answer });
  }

  const row = (id: string, subject: ReactNode, value: Answer | undefined, choose: (answer: Answer) => void) => (
    <div key={id} className="import-question" role="radiogroup" aria-labelledby={prefix + id}>
      <div id={prefix + id}>{subject}</div>
      <div>
        {(['yes', 'no'] as const).map((answer) => (
          <label key={answer}>
            <input type="radio" name={prefix + id} checked={value === answer} onChange={() => choose(answer)} />
            {texts[answer]}
          </label>
        ))}
      </div>
    </div>
  );
  const all = <strong>{words.all({ n: items.length })}</strong>;
  return (
    <section className="import-section" aria-label={texts.title}>
      <h3>
        {texts.title} {given.has(undefined) && <Chip tone="warn">{words.decide}</Chip>}
      </h3>
      <p className="muted small">{texts.help}</p>
      {items.length > 2 && row(kind, all, given.size === 1 ? [...given][0] : undefined, answerAll)}
      {items
        .slice(0, MAX_QUESTIONS)
        .map(({ id, subject }) => row(id, subject, answerTo(id), (answer) => onChange({ ...answers, [id]: answer })))}
    </section>
  );
}
