import { Printer, Puzzle } from 'lucide-preact';
import { createPortal, lazy, Suspense, use, useEffect, useRef, useState } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Markdown, MediaUrl } from '../../../ui/Markdown';
import { embedsOf } from '../embeds';
import { useTranslation } from '../forms/translation';
import type { Cursor } from '../json';
import './puzzles.css';
import { newSeed, seeded, shuffled } from './random';

const PuzzleDialog = lazy(() => import('./PuzzleDialog'));

/** The buttons below a clue's task that make a puzzle, and that print a task with a picture. */
export function PuzzleTools({ clue, shuffles }: { clue: Cursor; shuffles: boolean }) {
  const [open, setOpen] = useState(false);
  const [printings, setPrintings] = useState(0);
  const title = useTranslation(clue.at('title')).at.text;
  const task = useTranslation(clue.at('prompt')).at.text;
  const [seed] = useState(newSeed);
  const listed = clue.at('choices').items;
  const choices = shuffles ? shuffled(listed, seeded(seed)) : listed; // the right choice may be listed first
  const hasPicture =
    choices.some((choice) => choice.at('image').text) ||
    embedsOf(task).some(({ source }) => source.startsWith('!') && !/#(audio|video)/.test(source));
  return (
    <>
      <Button className="editor-add" variant="quiet" icon={Puzzle} onClick={() => setOpen(true)}>
        {editorText.puzzles.make}
      </Button>
      {hasPicture && (
        <Button className="editor-add" variant="quiet" icon={Printer} onClick={() => setPrintings(printings + 1)}>
          {editorText.puzzles.print}
        </Button>
      )}
      <Suspense fallback={null}>{open && <PuzzleDialog clue={clue} onClose={() => setOpen(false)} />}</Suspense>
      {printings > 0 && <Handout key={printings} title={title} task={task} choices={choices} />}
    </>
  );
}

/** Replaces the page on paper, and prints it. It then stays mounted, because a phone prints after print() returns. */
function Handout({ title, task, choices }: { title: string; task: string; choices: Cursor[] }) {
  const sheet = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const pictures = [...sheet.current!.querySelectorAll('img')];
    void Promise.allSettled(pictures.map((picture) => picture.decode())).then(() => sheet.current && print());
  }, []);

  return createPortal(
    <div ref={sheet} className="puzzle-handout">
      {title && <h1 dir="auto">{title}</h1>}
      <Markdown text={task} />
      <div className="handout-choices">
        {choices.map((choice, i) => (
          <PrintedChoice key={i} choice={choice} />
        ))}
      </div>
    </div>,
    document.body,
  );
}

function PrintedChoice({ choice }: { choice: Cursor }) {
  const url = use(MediaUrl);
  const { text } = useTranslation(choice.at('text')).at;
  const image = choice.at('image').text;
  return <p dir="auto">{image ? <img src={url(image)} alt={text} /> : text}</p>;
}
