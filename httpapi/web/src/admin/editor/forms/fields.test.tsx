import { beforeEach, expect, test, vi } from 'vitest';
import { screen, textOf, user } from '../../../testing';
import { field } from '../../../testing/console';
import { expectGoldenVersions, openEditor, openSection, save, stored, type } from '../../../testing/editor';

// In this file, the browser is German.
beforeEach(() => {
  const { NumberFormat } = Intl;
  vi.spyOn(Intl, 'NumberFormat').mockImplementation(function (locales = 'de-DE', options) {
    return new NumberFormat(locales, options);
  });
});

test('numbers and durations are typed as the browser’s locale writes them', async () => {
  const steps = { id: 'steps', points: 10, answers: [{ kind: 'number' as const, value: 7 }], attempts: { limit: 3 } };
  await openEditor({ id: 'relay', clues: [steps] }, 'clue=steps');

  await type('Number', '3,5');
  await type('Points', '1.000');
  await openSection('Attempts');
  await type('Penalty for each', '1,5');
  await save();

  expect(stored().clues).toMatchObject([{ points: 1000, answers: [{ value: '3.5' }], attempts: { penalty: '1.5m' } }]);
  await expectGoldenVersions('numbers');
});

test('a task is formatted by typed marks or by a button, and the preview shows it as teams see it', async () => {
  await openEditor({ id: 'yard', clues: [{ id: 'tree', answers: ['oak'] }] }, 'clue=tree');
  const preview = () => screen.getByLabelText('What teams see');

  await type('Task', 'Which [b]tree[/b] is this?');
  expect(preview()).toHaveTextContent('Which tree is this?');
  expect(textOf(preview().querySelector('.markdown :is(strong, b)')!)).toBe('tree');

  // In Markdown, the asterisks would be emphasis.
  await type('Task', '2*3*4');
  field('Task').select();
  await user.click(screen.getAllByRole('button', { name: 'Bold' })[0]!);
  expect(textOf(preview().querySelector('.markdown :is(strong, b)')!)).toBe('2*3*4');
});
