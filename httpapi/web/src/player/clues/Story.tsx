import { Hourglass } from 'lucide-preact';
import { useState } from 'preact/compat';
import { t } from '../../i18n';
import { Callout } from '../../ui/Callout';
import { Markdown } from '../../ui/Markdown';
import { useEntries } from '../guess/entries';
import { usePlay } from '../usePlay';
import { useSeenClues } from './ClueCard';
import './clues.css';
import { Excerpt } from './Excerpt';
import { ReadAloud } from './ReadAloud';
import { isOpen } from './summary';

interface ChapterProps {
  title?: string;
  text?: string;
  brief?: boolean;
  /** Offers to read it aloud. A clue's screen has its own button for that. */
  spoken?: boolean;
}

/** A part of the story, unless its text is empty. A brief one shows its first lines, and the rest on request. */
export function Chapter({ title, text, brief, spoken }: ChapterProps) {
  if (!text) return null;
  // A child who cannot read would not find a recording behind "Read on".
  const shortened = brief && !text.includes('#audio');
  return (
    <section className="card chapter stack tight">
      {title && (
        <div className="row wrap">
          <h2 className="eyebrow muted grow">
            <bdi>{title}</bdi>
          </h2>
          {spoken && <ReadAloud />}
        </div>
      )}
      {shortened ? <Excerpt text={text} /> : <Markdown text={text} />}
    </section>
  );
}

export function Intro({ brief = false }) {
  return <Chapter title={t.story.intro} text={usePlay().intro} brief={brief} spoken={!brief} />;
}

/** A visitor goes straight to a clue, so the intro is above the first one that the phone opens. */
export function VisitorIntro({ clue }: { clue: string }) {
  const [[first = clue]] = useSeenClues();
  return usePlay().team.visitor && first === clue ? <Intro brief /> : null;
}

/** The parts of the story that are new to this phone. The earlier ones can be read again. */
export function Story() {
  const { intro, ending, clues, awaitsJudge, phase } = usePlay();
  const [seen] = useSeenClues();
  const entries = useEntries();
  const [open, setOpen] = useState(false);
  const solved = clues
    .filter((clue) => clue.solved_at)
    .sort((a, b) => Date.parse(a.solved_at!) - Date.parse(b.solved_at!));
  // The phone that solves a clue shows its text with the verdict, unless the guess had to wait.
  const shown = (id: string) =>
    entries.some(({ clue, result, delayed }) => clue === id && result?.verdict === 'correct' && !delayed);
  // A phone that joins late gets the intro, unless a later part is shown. Both would push the clues off the screen.
  const introIsNew = !ending && (solved.length === 0 || (seen.length === 0 && !solved.at(-1)!.after));
  const chapters = [
    { id: ' intro', title: t.story.intro, text: intro, isNew: introIsNew },
    ...solved.map(({ id, title, after }, i) => ({
      id,
      title,
      text: after,
      isNew: i === solved.length - 1 && !shown(id),
    })),
    { id: ' ending', title: t.story.ending, text: ending, isNew: true },
  ].filter(({ text }) => text);
  const earlier = chapters.filter(({ isNew }) => !isNew);
  const hasTask = phase !== 'ended' && clues.some(isOpen);
  const render = (list: typeof chapters) =>
    list.map(({ id, title, text, isNew }) => (
      <Chapter spoken key={id} title={title} text={text} brief={isNew && hasTask} />
    ));
  if (chapters.length === 0 && !awaitsJudge) return null;
  return (
    <div className="stack">
      {render(chapters.filter(({ isNew }) => isNew))}
      {awaitsJudge && (
        <Callout tone="info" icon={Hourglass} title={t.verdict.pending}>
          {t.verdict.pendingLast}
        </Callout>
      )}
      {earlier.length > 0 && (
        <details className="disclosure" onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{t.story.again}</summary>
          {open && <div className="stack">{render(earlier)}</div>}
        </details>
      )}
    </div>
  );
}
