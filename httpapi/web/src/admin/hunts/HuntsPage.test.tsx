import { beforeEach, expect, test } from 'vitest';
import type { Hunt } from '../../data/model';
import { at, DAY, example, expectAccessible, fill, screen, server, textOf, user, within } from '../../testing';
import {
  allowHuntsPage,
  allowResultsPage,
  choose,
  field,
  items,
  oldTown,
  openConsole,
  ORGANIZER,
  press,
  shown,
} from '../../testing/console';

/** The hunts that the server lists. */
let hunts: Hunt[];

/** Returns a hunt as a list has it. It keeps its data, so its card sends no request. */
function listed(id: string, title: string, fields: Partial<Hunt> = {}): Hunt {
  const settings = { state: 'open', version: 1, public: true, frozen: false, registration: 'closed' } as const;
  return { id, title, ranking: [], rounds: [], ...settings, ...fields };
}

beforeEach(() => {
  hunts = [oldTown()];
  server.on('GET /v1/hunts', () => ({ hunts }));
  allowHuntsPage();
});

test('an address that phones cannot reach sends an organizer to the help', async () => {
  await openConsole('', { staff: ORGANIZER });

  expect(shown()).toContain('Phones cannot reach localhost');
  expect(screen.getByRole('link', { name: 'How to go online' })).toHaveAttribute('href', '/docs/organize/online.md');
  await expectAccessible();
});

test('an address that phones cannot reach sends an admin to the page that changes it', async () => {
  await openConsole('');

  expect(screen.getByRole('link', { name: 'Go online' })).toHaveAttribute('href', '/admin/online');
});

test('the list asks only for near erasures, because the full dates would load every idle hunt', async () => {
  await openConsole('');

  expect(server.last('GET /v1/hunts/{hunt}/retention').query.until).toBe(at(14 * DAY));
});

test('a search finds a hunt that is older than those in the list', async () => {
  const newest = Array.from({ length: 1000 }, (_, i) => listed(`new-${i}`, `Class trip ${i}`));
  server.on('GET /v1/hunts', ({ query }) =>
    query.search ? { hunts: [listed('ancient', 'Ancient Forest')] } : { hunts: newest, next_page_token: 'more' },
  );
  await openConsole('');
  expect(shown()).toContain('These are the newest hunts.');

  await fill(field('Search hunts'), 'FOREST');

  expect(server.last('GET /v1/hunts').query.search).toBe('FOREST');
  expect(screen.getAllByRole('heading', { level: 2 }).map(textOf)).toEqual(['Ancient Forest']);
  await expectAccessible();
});

test('a hunt is deleted at once after its id is typed', async () => {
  server.on('DELETE /v1/hunts/{hunt}', () => void (hunts = []));
  await openConsole('');

  await choose('Actions for The Old Town Trail', 'Delete hunt');
  await press('Delete now');
  await fill(field('Type old-town to confirm'), 'old-town');
  await press('Delete hunt');

  expect(server.last('DELETE /v1/hunts/{hunt}').params).toEqual({ hunt: 'old-town' });
  expect(shown()).toContain('Deleted The Old Town Trail.');
});

test('a copy is opened', async () => {
  const copy = oldTown({ id: 'copy', title: 'The Old Town Trail (copy)' });
  server.on('POST /v1/hunts/{hunt}/copies', copy);
  server.on('GET /v1/hunts/{hunt}', () => new Promise(() => {})); // the test ends where the copy's page begins
  await openConsole('');

  await choose('Actions for The Old Town Trail', 'Duplicate');
  await expectAccessible();
  await press('Duplicate');

  expect(server.bodies('POST /v1/hunts/{hunt}/copies')).toEqual([{ title: copy.title }]);
  expect(location.pathname).toBe('/admin/h/copy');
});

test('a creator’s hunt in the trash still counts toward the quota', async () => {
  const { quota, use } = example('GET /v1/owners/{owner}');
  const creator = { role: 'creator', owner: 'ow-1', quota: { ...quota, hunts: 2 }, use: { ...use, hunts: 2 } } as const;
  hunts = [listed('sums', 'Sums', { owner: 'ow-1' }), listed('fractions', 'Fractions', { owner: 'ow-1' })];
  server.on('POST /v1/hunts/{hunt}/trash', ({ params }) => {
    const trashed = { id: params.hunt!, title: 'Fractions', trashed_at: at(0), delete_at: at(7 * DAY) };
    hunts = hunts.filter(({ id }) => id !== trashed.id);
    server.on('GET /v1/trash', { hunts: [trashed] });
    return trashed;
  });
  await openConsole('', { staff: creator });
  expect(screen.queryByRole('region', { name: 'Trash' })).toBeNull();

  await choose('Actions for Fractions', 'Delete hunt');
  await press('Move to trash');

  expect(textOf(screen.getByRole('region', { name: 'Trash' }))).toContain('Fractions Kept until');
  expect(shown()).toContain('You have 2 of 2 hunts');
  await expectAccessible();

  await user.click(screen.getByRole('link', { name: 'New hunt' }));
  expect(screen.getByText('Lesson')).toBeVisible();
  expect(shown()).toContain('You have 2 of 2 hunts');
});

test('an admin sees whose a hunt is', async () => {
  hunts = [listed('fractions', 'Fractions', { owner: 'ow-1', owner_name: 'Ada' })];

  await openConsole('');

  expect(screen.getByRole('link', { name: 'Ada' })).toHaveAttribute('href', '/admin/owners/ow-1');
});

test('a hunt is run again from its results, and the list has both runs on one card', async () => {
  const second = oldTown({ id: 'old-town-2', series: 'old-town', run: 2 });
  server.on('POST /v1/hunts/{hunt}/runs', () => {
    hunts = [second, oldTown({ series: 'old-town', run: 1 })];
    return second;
  });
  allowResultsPage();
  await openConsole('h/old-town/results');

  await press('Run again');
  await press('Create run');
  expect(location.pathname).toBe('/admin/h/old-town-2/teams');
  expect(screen.getByText(/^Run 2 is ready\./)).toBeVisible();

  await user.click(within(screen.getByRole('navigation', { name: 'Console' })).getByRole('link', { name: 'Hunts' }));
  expect(items('Other runs of The Old Town Trail')).toEqual(['Run 1 In progress']);
});

test('a creator can duplicate a colleague’s hunt', async () => {
  const { quota, use } = example('GET /v1/owners/{owner}');
  hunts = [listed('fractions', 'Fractions', { owner: 'ow-2' })];
  await openConsole('', { staff: { role: 'creator', owner: 'ow-1', quota, use } });

  await choose('Actions for Fractions', 'Duplicate');

  expect(screen.getByRole('dialog')).toHaveTextContent('Fractions');
});
