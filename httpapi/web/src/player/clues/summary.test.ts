import { expect, test } from 'vitest';
import type { Clue, TeamEvent } from '../data';
import { needsOf } from '../guess/needs';
import { describeEvent } from '../screens/events';
import { groupByRound, matches, placeOf } from './summary';

function clue(id: string, fields: Partial<Clue> = {}): Clue {
  return {
    id,
    title: id,
    points: 1,
    value: 1,
    solved: 0,
    attempts: 0,
    hints: [],
    state: 'open',
    kinds: ['code'],
    ...fields,
  };
}

test('open clues and their rounds come first, and no clue is dropped', () => {
  const clues = [
    clue('a', { round: 'done', state: 'solved' }),
    clue('b', { round: 'town', attempts_left: 0 }),
    clue('c', { round: 'town' }),
    clue('d', { round: 'unknown' }),
  ];
  const rounds = ['done', 'empty', 'town'].map((id) => ({ id, title: id }));
  const groups = groupByRound(clues, rounds).map((group) => [group.round?.id, ...group.clues.map(({ id }) => id)]);
  expect(groups).toEqual([
    ['town', 'c', 'b'],
    [undefined, 'd'],
    ['done', 'a'],
  ]);
});

test('a search ignores case and accents, and covers tags', () => {
  const cafe = clue('a', { title: 'Café', tags: ['Crypto'] });
  expect([' CAFE', 'crypt', 'web'].map((query) => matches(cafe, query))).toEqual([true, true, false]);
});

test('a place on the equator is shown, and a hidden one is not', () => {
  expect(placeOf(clue('a', { location: { show: 'exact', lat: 0, lon: 5 } }))).toMatchObject({ lat: 0, lon: 5 });
  expect(placeOf(clue('a', { location: { show: 'none' } }))).toBeUndefined();
});

const fenced = clue('fenced', { location: { show: 'none', required_within_m: 50 }, max_accuracy_m: 30 });
const pier = clue('pier', { kinds: ['geo', 'code'] });
const finish = clue('finish', { finish: true });

test.each([
  ['a check-in', { clue: 'pier' }, [pier], 'required', false],
  ['a code for a clue that also takes check-ins', { clue: 'pier', answer: 'X' }, [pier], 'none', false],
  ['a guess at a geofenced clue', { clue: 'fenced', answer: 'X' }, [fenced, pier], 'required', false],
  ['a code that may be for a geofenced clue', { answer: 'X' }, [fenced, pier], 'optional', false],
  ['a guess at the finish', { clue: 'finish', answer: 'X' }, [finish, pier], 'none', true],
  [
    'a code that can only be the finish',
    { answer: 'X' },
    [finish, { ...fenced, state: 'solved' as const }],
    'none',
    true,
  ],
  ['a code without any open clue', { answer: 'X' }, [], 'none', false],
])('the needs of %s', (_, guess, clues, position, confirmation) => {
  expect(needsOf(guess, clues)).toMatchObject({ position, confirmation });
});

test('the timeline explains every change of score or time, and omits wrong guesses', () => {
  const event = (fields: Partial<TeamEvent>): TeamEvent => ({
    seq: 1,
    at: '',
    type: 'submission',
    points: 0,
    score: 0,
    ...fields,
  });
  expect(describeEvent(event({ verdict: 'incorrect' }), 'Gate')).toBeUndefined();
  expect(describeEvent(event({ verdict: 'correct' }), 'Gate')).toBe('Solved “Gate”');
  expect(describeEvent(event({ type: 'adjustment', kind: 'unsolve' }), 'Gate')).toContain('took back “Gate”');
  expect(describeEvent(event({ type: 'adjustment', kind: 'newer' }), '')).toBeDefined();
  expect(describeEvent(event({ type: 'updated', penalty: '1m0s' }), '')).toBeDefined();
});
