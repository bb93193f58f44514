import { expect, test } from 'vitest';
import type { JsonObject } from './json';
import { withOffline, withRemedy } from './offline';

test.each<[string, JsonObject, JsonObject | undefined]>([
  ['no clock', {}, undefined],
  ['the grace period of a new hunt', { clock: { limit: '2h', grace: '5m0s' } }, { limit: '2h' }],
  ['a long grace period', { clock: { grace: '1h' } }, { grace: '1h' }],
  ['another mode', { offline: 'all', clock: { grace: '5m' } }, { grace: '5m' }],
])('choosing offline play in a hunt with %s', (_, document, clock) => {
  expect(withOffline(document, 'sealed')).toEqual({ ...document, offline: 'sealed', clock });
});

test('only the mode that trusts players selects their times', () => {
  const all = withOffline({ clock: { limit: '2h' } }, 'all');
  expect(all.clock).toEqual({ limit: '2h', offline_times: 'claimed' });
  expect(withOffline(all, 'sealed').clock).toEqual({ limit: '2h' });
});

test('turning offline play off removes only its own settings', () => {
  const clock = { grace: '30m', offline_times: 'claimed' };
  expect(withOffline({ offline: 'all', clock }, undefined)).toEqual({ clock: { grace: '30m' } });
  expect(withOffline({ offline: 'all' }, undefined)).toEqual({});
});

test('generating the codes of a clue keeps its other answers, and the codes of other clues', () => {
  const other = { id: 'b', answers: [{ kind: 'code', value: 'ELM' }] };
  const hunt = (code?: string) => ({
    stations: [
      { id: 's', code },
      { id: 't', code: 'ASH' },
    ],
    clues: [{ id: 'a', arrive: { station: 's' }, answers: ['acorn', { kind: 'code', value: code }] }, other],
  });
  expect(withRemedy(hunt('OAK'), 'a', 'chosen_code')).toEqual({ ...hunt(), replace_old_codes: true });
});
