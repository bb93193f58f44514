import { expect, test } from 'vitest';
import { screen, user } from '../../../testing';
import { field, press } from '../../../testing/console';
import { onCheck, openEditor, openSection, pick, save, serveDefaults, stored } from '../../../testing/editor';
import type { HuntDocument } from '../../../testing/editor';

const choices = [
  { id: 'a', text: 'Oslo' },
  { id: 'b', text: 'Bergen' },
];
const quiz: HuntDocument = { id: 'quiz', clues: [{ id: 'city', choices, answers: [{ kind: 'choice', value: 'a' }] }] };
const oneAttempt = { clues: [{ id: 'city', attempts: { limit: 1, then: 'continue' } }] };

test('a default is shown, and turning it off is written', async () => {
  serveDefaults({ matching: 'forgiving', registration: 'open', leaderboard: 'none' });
  await openEditor({ ...quiz, defaults: 2 });

  await openSection('Registration');
  expect(field('Teams are added')).toHaveValue('open');
  await user.selectOptions(field('Teams are added'), '');
  await save();

  expect(stored()).toEqual({ ...quiz, defaults: 2, registration: 'closed' });
  expect(field('Teams are added')).toHaveValue('');
});

test('the one attempt of a choice can be typed over', async () => {
  serveDefaults(oneAttempt);
  await openEditor({ ...quiz, defaults: 2 }, 'clue=city');
  const limit = document.querySelector<HTMLInputElement>('[data-path="clues[0].attempts.limit"]')!;
  expect(limit).toHaveValue('1');

  await user.type(limit, '{Backspace}3');
  await save();

  expect(stored().clues![0]!.attempts).toEqual({ limit: 3 });
});

test('a new choice in an older hunt gets the attempts that it would get in a new hunt', async () => {
  onCheck(({ id }) => (id ? {} : { defaults: { defaults: 2, ...oneAttempt } as never }));
  await openEditor({ id: 'quiz', clues: [{ id: 'city', answers: ['Oslo'] }] }, 'clue=city');

  await pick('Kind of answer', 'Multiple choice');
  await save();

  expect(stored()).toMatchObject(oneAttempt);
  expect(stored()).not.toHaveProperty('defaults');
});

test('an older hunt moves to the newer defaults by an edit', async () => {
  serveDefaults({ matching: 'forgiving' });
  await openEditor(quiz);

  await openSection('Newer defaults');
  await press('Use the newer defaults');
  await save();

  expect(stored()).toEqual({ ...quiz, defaults: 2 });
  expect(screen.queryByText('Newer defaults')).toBeNull();
});
