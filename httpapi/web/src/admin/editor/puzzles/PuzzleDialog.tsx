import { Shuffle } from 'lucide-preact';
import { use, useLayoutEffect, useMemo, useRef, useState } from 'preact/compat';
import { language as consoleLanguage } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { IconButton } from '../../../ui/Button';
import { Alert, Callout } from '../../../ui/Callout';
import { Dialog } from '../../../ui/Dialog';
import { Field } from '../../../ui/Field';
import { useAction, useHunt } from '../../data';
import { Checkbox } from '../../ui';
import { EditedLanguage } from '../forms/translation';
import { asObject, type Cursor } from '../json';
import { uploadMedia } from '../upload';
import { firstAnswer, isTyped, withPuzzle } from './clue';
import { answersOf, KINDS, makePuzzle, MAX_LETTERS, taskOf, type Kind, type Puzzle } from './puzzle';
import { newSeed } from './random';

const words = editorText.puzzles;

/** Shows a text as each kind of puzzle that suits it. Pressing a puzzle adds it to the clue. */
export default function PuzzleDialog({ clue, onClose }: { clue: Cursor; onClose: () => void }) {
  const hunt = useHunt().id;
  const edited = use(EditedLanguage);
  const language = edited.language || consoleLanguage;
  const mayBeAnswer = isTyped(asObject(clue.value));
  const [text, setText] = useState(() => firstAnswer(asObject(clue.value), language));
  const [isAnswer, setIsAnswer] = useState(mayBeAnswer);
  const [seed, setSeed] = useState(newSeed);
  const { busy, error, run } = useAction();

  const puzzles = useMemo(
    () =>
      KINDS.flatMap((kind) => {
        const puzzle = makePuzzle(kind, text, language, seed);
        return puzzle ? { kind, puzzle } : [];
      }),
    [text, language, seed],
  );

  // A phone's keyboard would cover the puzzles, so only an empty field gets the focus.
  const content = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => void (text || content.current?.querySelector('input')?.focus()), []);

  async function add(kind: Kind, puzzle: Puzzle) {
    const { id } = await uploadMedia(hunt, new Blob([puzzle.svg]), () => {});
    if (!content.current) return; // the dialog was closed meanwhile

    const parts = {
      task: taskOf(puzzle, id),
      hint: kind === 'anagram' ? puzzle.hint : undefined,
      answers: isAnswer ? answersOf(puzzle, text) : [],
    };
    clue.update((latest) => withPuzzle(edited.document, asObject(latest), language, parts));
    onClose();
  }

  return (
    <Dialog persistent title={words.make} className="wide puzzle-dialog" onClose={onClose}>
      <div ref={content} className="stack">
        <Field label={words.text} hint={mayBeAnswer ? words.help : words.placeHelp} value={text} onChange={setText}>
          <IconButton icon={Shuffle} label={words.shuffle} onClick={() => setSeed(newSeed())} />
        </Field>
        {mayBeAnswer && <Checkbox label={words.isAnswer} value={isAnswer} onChange={setIsAnswer} />}
        <Alert>{error}</Alert>
        <div className="puzzle-kinds" aria-busy={busy}>
          {puzzles.map(({ kind, puzzle }) => (
            <button key={kind} type="button" className="card" onClick={() => run(() => add(kind, puzzle))}>
              <img src={`data:image/svg+xml,${encodeURIComponent(puzzle.svg)}`} alt="" />
              <strong>{words.kinds[kind]}</strong>
            </button>
          ))}
        </div>
        <div role="status">
          {text.trim() && puzzles.length === 0 && <Callout tone="warn">{words.noKind({ n: MAX_LETTERS })}</Callout>}
          {puzzles.length > 0 && puzzles.length < KINDS.length && <p className="muted small">{words.fewerKinds}</p>}
        </div>
      </div>
    </Dialog>
  );
}
