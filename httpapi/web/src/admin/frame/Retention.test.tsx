import { beforeEach, expect, test } from 'vitest';
import { at, DAY, example, expectAccessible, server } from '../../testing';
import { allowHuntsPage, allowResultsPage, oldTown, openConsole, shown } from '../../testing/console';

const RETENTION = 'GET /v1/hunts/{hunt}/retention';

const hunt = () => oldTown({ state: 'closed', privacy: { retain: '7d' } });

beforeEach(() => server.on(RETENTION, example(RETENTION, { first_at: at(7 * DAY), last_at: at(7 * DAY) })));

test('the pages of a hunt warn of an erasure that is near, and the results give its date', async () => {
  allowResultsPage();

  await openConsole('h/old-town/results', { hunt: hunt() });

  expect(shown()).toMatch(/personal data will be erased from .*Jan 9/);
  expect(shown()).toMatch(/Automatic erasure: .*Jan 9/);
  await expectAccessible();
});

test('the list of hunts marks an erasure that is near', async () => {
  server.on('GET /v1/hunts', { hunts: [hunt()] });
  allowHuntsPage();

  await openConsole('');

  expect(shown()).toMatch(/Erasure: .*Jan 9/);
  await expectAccessible();
});

test('an erasure whose date has passed is called overdue', async () => {
  server.on(RETENTION, example(RETENTION, { first_at: at(-DAY), last_at: at(-DAY) }));
  allowResultsPage();

  await openConsole('h/old-town/results', { hunt: hunt() });

  expect(shown()).toMatch(/Erasure is overdue: .*Jan 1/);
});

test('the warning of a lesson says that the pupils’ names are erased', async () => {
  allowResultsPage();
  server.allow('GET /v1/hunts/{hunt}/report');

  await openConsole('h/old-town/results', { hunt: { ...hunt(), occasion: 'lesson', solo: true } });

  expect(shown()).toMatch(/Pupils’ names and any remaining photos and personal data will be erased from .*Jan 9/);
});
