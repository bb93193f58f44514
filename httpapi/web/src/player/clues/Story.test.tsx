import { expect, onTestFinished, test, vi } from 'vitest';
import { at, expectAccessible, fireEvent, screen, textOf, user } from '../../testing';
import { backend, clue, follow, openApp, phone, press, screenText } from '../../testing/player';

const intro = 'The owl has lost her glasses.';
const solvedTree = clue('tree', { state: 'solved', solved_at: at(0), after: 'A feather falls.' });
const pond = clue('pond', { kinds: ['geo'], arrive: { by: 'position', within_m: 30 } });

test('a teammate’s solve continues the story, on the clue’s screen and above the list', async () => {
  await openApp('', { intro, clues: [clue('tree')] });
  expect(screenText()).toContain(intro);
  await follow(/^The tree/);

  await backend.change({ clues: [solvedTree, pond] });
  expect(screenText()).toContain('A feather falls.');

  await press('Back');
  expect(screenText()).toMatch(/A feather falls.*The pond/);
});

test('a phone that joins late has only the latest part above its clues', async () => {
  await openApp('', { intro, clues: [solvedTree, pond] });

  expect([...document.querySelectorAll('.chapter')].map(textOf)).toEqual(['The tree A feather falls.']);
});

test('a last step without a task leads to the ending, and the story can be read again', async () => {
  await openApp('clues/pond', { intro, clues: [solvedTree, pond] });
  await phone.moveTo(47.2, 8.5);

  backend.willJudge('arrived', {}, () => ({ clues: [solvedTree, clue('pond', { kinds: ['continue'] })] }));
  await press('I am here');
  backend.willJudge('correct', {}, () => ({ ending: 'She can read again.' }));
  await press('Continue');

  expect(backend.guesses).toMatchObject([{ position: { lat: 47.2, lon: 8.5 } }, { clue: 'pond', answer: 'continue' }]);
  expect(screenText()).toContain('She can read again.');
  expect(screenText()).not.toContain(intro);
  await user.click(screen.getByText('Read the story again'));
  expect(screenText()).toContain(intro);
  await expectAccessible();
});

test('a recording in a task keeps the space bar, with which the browser plays it', async () => {
  await openApp('clues/tree', { clues: [clue('tree', { prompt: `![The owl](media:${'cd'.repeat(32)}#audio)` })] });
  const recording = screen.getByLabelText('The owl');

  // jsdom plays nothing. A browser does if the element has controls, and the page cancels neither event of the key.
  expect(recording.matches('audio[controls]:not([tabindex="-1"], [inert] *)')).toBe(true);
  for (const send of [fireEvent.keyDown, fireEvent.keyUp])
    expect(send(recording, { key: ' ', code: 'Space' })).toBe(true);
});

test('the opening story is read aloud, without the clues below it', async () => {
  const speak = vi.fn();
  class SpeechSynthesisUtterance {
    constructor(readonly text: string) {}
  }
  Object.assign(globalThis, { SpeechSynthesisUtterance, speechSynthesis: { speak, cancel() {} } });
  onTestFinished(() => void Object.assign(globalThis, { speechSynthesis: undefined }));
  await openApp('', { intro, clues: [clue('tree')] });
  document.querySelector<HTMLElement>('.chapter .markdown')!.innerText = intro; // jsdom has no innerText

  await press('Read aloud');

  expect(speak.mock.calls).toMatchObject([[{ text: intro }]]);
  await press('Stop reading');
});
