import { expect, test } from 'vitest';
import { screen, user } from '../../testing';
import { ADMIN, allowResultsPage, oldTown, openConsole } from '../../testing/console';

test('each download leads to its export, with the proof that the console has made the link', async () => {
  const target = (name: RegExp) => screen.getByRole<HTMLAnchorElement>('link', { name }).href.split('/old-town/')[1];
  allowResultsPage();
  await openConsole('h/old-town/results', { staff: { ...ADMIN, proof: 'p' } });
  await user.click(screen.getByText('Other systems and storage'));

  expect(target(/^Grades.*percentage/)).toMatch(/^results\?format=report&labels=en&type=xlsx&lang=en[\w-]*&proof=p&/);
  expect(target(/^Results \(CSV/)).toMatch(/^results\?format=csv&bom=true&lang=en[\w-]*&proof=p&/);
  expect(target(/^Photos/)).toBe('photos.zip?proof=p&session=staff');
  expect(target(/^The hunt with its results/)).toBe('export?results=true&proof=p&session=staff');
  expect(target(/^Give a copy/)).toBe('export?copy=true&proof=p&session=staff');
  expect(target(/^CTFtime feed/)).toBe('leaderboard?format=ctftime&proof=p&session=staff');
});

test.each([
  { answer: { kind: 'text', value: 'oak' }, hasPhotos: false },
  { answer: { kind: 'photo' }, hasPhotos: true },
] as const)('a walk has no grades, and photos only if it asks for any: $hasPhotos', async ({ answer, hasPhotos }) => {
  const document = { occasion: 'walk' as const, clues: [{ id: 'tree', answers: [answer] }] };
  allowResultsPage();
  await openConsole('h/old-town/results', { hunt: oldTown({ occasion: 'walk' }, document) });

  expect(screen.queryByRole('link', { name: /^Grades/ })).toBeNull();
  expect(!!screen.queryByRole('link', { name: /^Photos/ })).toBe(hasPhotos);
});
