import { Square, Volume2 } from 'lucide-preact';
import { useEffect, useState, type MouseEvent } from 'preact/compat';
import { language, localeOf, t } from '../../i18n';
import { Button } from '../../ui/Button';
import { usePlay } from '../usePlay';

/** What is read of a clue's screen: the title, the organizers' texts and the choices. */
const SPOKEN = 'h1:not(.visually-hidden), .markdown, .choices bdi';

/** Reads the clue or the part of the story that contains it with the browser's voice for the hunt's language. */
export function ReadAloud() {
  const { hunt } = usePlay();
  const [state, setState] = useState<'silent' | 'speaking' | 'failed'>('silent');
  const speaking = state === 'speaking';
  useEffect(() => (speaking ? () => speechSynthesis.cancel() : undefined), [speaking]);
  if (!globalThis.speechSynthesis) return null;

  function speak({ currentTarget }: MouseEvent<HTMLElement>) {
    const root = currentTarget.closest('.chapter, article')!;
    const blocks = [...root.querySelectorAll<HTMLElement>(SPOKEN)];
    // Chrome cuts off a long utterance, so each sentence is one. A period after a digit may mark an ordinal.
    const sentences = blocks
      .flatMap((block) => block.innerText.replace(/\D[.!?؟] |[。！？]/g, '$&\n').split('\n'))
      .map((sentence) => sentence.trim())
      .filter(Boolean);

    // A clue may consist of the organizer's own recording.
    if (sentences.length === 0)
      return void root
        .querySelector('audio')
        ?.play()
        .catch(() => {});

    setState('speaking');
    for (const [i, sentence] of sentences.entries()) {
      const utterance = new SpeechSynthesisUtterance(sentence);
      utterance.lang = localeOf(hunt.language || language, navigator.languages);
      utterance.onerror = ({ error }) => setState(['canceled', 'interrupted'].includes(error) ? 'silent' : 'failed');
      if (i === sentences.length - 1) utterance.onend = () => setState('silent');
      speechSynthesis.speak(utterance);
    }
  }
  return (
    <Button variant="quiet" icon={speaking ? Square : Volume2} onClick={speaking ? () => setState('silent') : speak}>
      {t.clue.readAloud[state]}
    </Button>
  );
}
