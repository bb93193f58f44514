import { expect, test } from 'vitest';
import { screen, user } from '../../../testing';
import { openEditor, openSection, save, stored, type } from '../../../testing/editor';

test('the points of a clue are made to fall with time, and fixed again', async () => {
  const capital = { id: 'capital', points: 1000, answers: ['Bern'] };
  await openEditor({ id: 'quiz', clues: [capital] }, 'clue=capital');
  await user.click(screen.getByRole('switch', { name: 'Advanced' }));
  await openSection('Scoring');
  const toggle = () => user.click(screen.getByRole('checkbox', { name: 'Faster answers earn more points' }));

  await toggle();
  await type('Full points for', '5');
  await type('Then falling for', '20');
  await save();
  expect(stored().clues).toEqual([{ ...capital, time_decay: { after: '5s', over: '20s', to: 500 } }]);

  await toggle();
  await save();
  expect(stored().clues).toEqual([capital]);
});
