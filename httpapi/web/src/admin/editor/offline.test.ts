import { expect, test } from 'vitest';
import type { JsonObject } from './json';
import { withOffline } from './offline';

const ends_at = '2030-05-01T12:00:00Z';

test.each<[string, JsonObject, JsonObject | undefined]>([
  ['no deadline', {}, undefined],
  ['an end', { ends_at }, { grace: '30m' }],
  ['a finish that does not end play', { ends_at, finish_clue: 'z' }, undefined],
  ['a short grace period', { clock: { limit: '2h', grace: '5m' } }, { limit: '2h', grace: '30m' }],
  ['a long grace period', { clock: { grace: '1h' } }, { grace: '1h' }],
  ['another mode', { offline: 'all', clock: { grace: '5m' } }, { grace: '5m' }],
])('choosing offline play in a hunt with %s', (_, document, clock) => {
  expect(withOffline(document, 'sealed')).toEqual({ ...document, offline: 'sealed', clock });
});

test('turning offline play off removes only its own settings', () => {
  const clock = { grace: '30m', offline_times: 'claimed' };
  expect(withOffline({ offline: 'all', clock }, undefined)).toEqual({ clock: { grace: '30m' } });
  expect(withOffline({ offline: 'all' }, undefined)).toEqual({});
});
