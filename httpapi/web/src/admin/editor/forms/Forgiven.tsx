import { useEffect, useState } from 'preact/compat';
import type { Schemas } from '../../../data/model';
import { editor as editorText } from '../../../i18n/console';
import { api, body } from '../../data';
import { asText, type JsonObject } from '../json';

/** The pause in typing after which examples are looked for, in milliseconds. */
const TYPING_PAUSE_MS = 600;

/** Returns what a player might type for an answer: the answer without its first word, and with a letter doubled. */
function variantsOf(text: string): string[] {
  const lower = text.trim().toLowerCase();
  const variants = [lower.replace(/^\S+\s+/, ''), lower.replace(/(\p{L})(\p{L}\P{L}*)$/u, '$1$1$2')];
  return variants.filter((variant) => variant !== lower);
}

/**
 * Shows guesses that count for a text answer in a forgiving hunt. The server judges each of them, so the console needs
 * no copy of the rules. If it accepts none, a general example is shown.
 */
export function Forgiven({ document, answer }: { document: JsonObject; answer: JsonObject }) {
  const text = asText(answer.value);
  const { on_typo, spelling } = document;

  // The server reads only what affects matching. An error in a station or another clue must not hide the examples.
  const clues = [{ id: 'example', title: 'Example', answers: [{ ...answer, part: undefined, reply: undefined }] }];
  const hunt = { ...document, stations: undefined, prizes: undefined, deleted_clues: undefined, clues };
  const key = JSON.stringify(hunt);
  const [found, setFound] = useState<{ key: string; guesses: string[] }>();

  useEffect(() => {
    let current = true;
    async function ifCorrect(guess: string): Promise<string[]> {
      const trial = { document: hunt, clue: 'example', answer: guess } as Schemas['NewTrial'];
      const result = await body(api.POST('/v1/hunts:try', { body: trial })).catch(() => undefined);
      return result?.verdict === 'correct' ? [guess] : [];
    }
    const timer = setTimeout(async () => {
      const guesses = (await Promise.all(variantsOf(text).map(ifCorrect))).flat();
      if (current) setFound({ key, guesses });
    }, TYPING_PAUSE_MS);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [key]);

  const [first, second] = found?.key === key ? found.guesses : [];
  const { examples, oneExample, twoExamples, accepts } = editorText.matching;
  const general = spelling === 'strict' ? editorText.matching.spelledExamples : examples;
  const acceptsTypos = on_typo !== 'ask' && spelling !== 'strict' && answer.typos !== 0;
  return (
    <p className="muted small">
      {!first ? general : second ? twoExamples({ first, second }) : oneExample({ guess: first })}
      {acceptsTypos && ` ${accepts}`}
    </p>
  );
}
