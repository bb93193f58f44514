import { Printer, Puzzle } from 'lucide-preact';
import { createPortal, lazy, Suspense, useEffect, useRef, useState } from 'preact/compat';
import { editor as catalog } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Markdown } from '../../../ui/Markdown';
import { embedsOf } from '../embeds';
import { useTranslation } from '../forms/translation';
import type { Cursor } from '../json';
import './puzzles.css';

const PuzzleDialog = lazy(() => import('./PuzzleDialog'));

/** The buttons below a clue's task that make a puzzle, and that print a task with a picture. */
export function PuzzleTools({ clue }: { clue: Cursor }) {
  const [open, setOpen] = useState(false);
  const [printings, setPrintings] = useState(0);
  const title = useTranslation(clue.at('title')).at.text;
  const task = useTranslation(clue.at('prompt')).at.text;
  const hasPicture = embedsOf(task).some(({ source }) => source.startsWith('!') && !/#(audio|video)/.test(source));
  return (
    <>
      <Button className="editor-add" variant="quiet" icon={Puzzle} onClick={() => setOpen(true)}>
        {catalog.puzzles.make}
      </Button>
      {hasPicture && (
        <Button className="editor-add" variant="quiet" icon={Printer} onClick={() => setPrintings(printings + 1)}>
          {catalog.puzzles.print}
        </Button>
      )}
      <Suspense fallback={null}>{open && <PuzzleDialog clue={clue} onClose={() => setOpen(false)} />}</Suspense>
      {printings > 0 && <Handout key={printings} title={title} task={task} />}
    </>
  );
}

/** Replaces the page on paper, and prints it. It then stays mounted, because a phone prints after print() returns. */
function Handout({ title, task }: { title: string; task: string }) {
  const sheet = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const pictures = [...sheet.current!.querySelectorAll('img')];
    void Promise.allSettled(pictures.map((picture) => picture.decode())).then(() => sheet.current && print());
  }, []);

  return createPortal(
    <div ref={sheet} className="puzzle-handout">
      {title && <h1 dir="auto">{title}</h1>}
      <Markdown text={task} />
    </div>,
    document.body,
  );
}
