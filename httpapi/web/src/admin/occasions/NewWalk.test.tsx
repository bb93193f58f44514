import { expect, test } from 'vitest';
import { shown } from '../../testing/console';
import { onCheck, openEditor, openNewHunt } from '../../testing/editor';

const detail = 'Phones cannot play a walk yet.';
const warnOfAddress = () =>
  onCheck(({ occasion }) => ({ warnings: occasion === 'walk' ? [{ path: 'occasion', detail }] : [] }));

test('the warning about the address appears as soon as a walk is chosen', async () => {
  warnOfAddress();
  await openNewHunt({ form: 'walk' });

  expect(shown()).toContain(`${detail} Go online`);
});

test('a walk that phones cannot play is not called ready', async () => {
  warnOfAddress();
  await openEditor({ id: 'town', occasion: 'walk', clues: [{ id: 'gate', answers: ['green'] }] }, 'ready');

  expect(shown()).toContain(detail);
  expect(shown()).not.toContain('is ready');
});
