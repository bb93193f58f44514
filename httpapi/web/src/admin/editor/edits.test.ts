import { expect, test } from 'vitest';
import { distance } from '../../player/geometry';
import { unlockGraph } from './graph';
import { copyOf, rematched, rename, slug } from './items';
import { movePoint, parsePoint, placeClue, translation } from './places';

test('renaming changes the references to an item, and nothing else with that name', () => {
  const hunt = (clue: string, round: string) => ({
    finish_clue: clue,
    rounds: [{ id: round, unlock: { solved: clue } }],
    clues: [
      { id: clue, round, answers: ['a'] },
      { id: 'z', unlock: { any: [clue, { at_least: 1, round }, { all: [{ after: '1m', since_unlock: clue }] }] } },
    ],
  });
  expect(rename(hunt('a', 'a'), 'clues', 'a', 'b')).toEqual(hunt('b', 'a'));
  expect(rename(hunt('a', 'a'), 'rounds', 'a', 'b')).toEqual(hunt('a', 'b'));
});

test('a copy gets a code of its own', () => {
  const clue = { id: 'a', future: 1, answers: ['x', { kind: 'code', value: '7KQ4-M9XD', reply: 'Hi' }] };
  expect(copyOf(clue, 'b', 'B')).toEqual({
    id: 'b',
    title: 'B',
    future: 1,
    answers: ['x', { kind: 'code', reply: 'Hi' }],
  });
});

test('a rejudge is offered for changed answers only', () => {
  const before = { clues: ['a', 'b'].map((id) => ({ id, answers: ['x'] })) };
  const after = { clues: [{ id: 'a', answers: ['x'], title: 'A' }, { id: 'b', answers: ['y'] }, { id: 'c' }] };
  expect(rematched(before, after)).toEqual(['b']);
  expect(rematched(before, { ...before, normalize: 'letters' })).toEqual(['a', 'b']);
});

test.each([
  ['Ms. O’Neil’s Café Trail!', 'ms-oneils-cafe-trail'],
  ['宝探し', ''],
])('the id of %s is "%s"', (title, id) => expect(slug(title)).toBe(id));

test.each([
  ['47.2, 8.5', { lat: 47.2, lon: 8.5 }],
  [' −33.85 151.2 ', { lat: -33.85, lon: 151.2 }],
  ['47,2 8,5', { lat: 47.2, lon: 8.5 }],
  ['geo:47.2,-8.5', { lat: 47.2, lon: -8.5 }],
  ['47.2,', undefined],
  ['151.2, -33.85', undefined],
])('coordinates %s', (text, point) => expect(parsePoint(text)).toEqual(point));

test('a pin takes its check-in along, and leaves other places', () => {
  const [here, there, other] = [1, 2, 3].map((lat) => ({ lat, lon: 0 }));
  const clue = (pin = here) => ({
    location: { ...pin },
    answers: [
      { kind: 'geo', ...pin },
      { kind: 'coordinates', ...other },
    ],
  });
  expect(movePoint(clue(), here!, there!)).toEqual(clue(there));
  expect(placeClue({ answers: [{ kind: 'geo' }] }, here!)).toEqual({
    location: here,
    answers: [{ kind: 'geo', ...here }],
  });
});

test('stations that move to another latitude keep their distances', () => {
  const [a, b] = [
    { lat: 56.5, lon: -2 },
    { lat: 56.502, lon: -1.99 },
  ];
  const shift = translation(a, { lat: -1.3, lon: 36.8 });
  expect(distance(shift(a), shift(b)) / distance(a, b)).toBeCloseTo(1, 2);
});

test('the graph marks cycles, unknown and unreachable clues, but no harmless loop', () => {
  const unlocks = {
    a: { all: ['b', 'ghost'] },
    b: 'a',
    c: 'b',
    d: { any: ['e', { after: '1h' }] },
    e: 'd',
    f: 'ghost',
  };
  const clues = [...Object.entries(unlocks).map(([id, unlock]) => ({ id, unlock })), { id: 'free' }];
  const paths = ['clues[0].unlock', 'clues[0].unlock.all[1]', 'clues[2].unlock', 'clues[5].unlock'];
  const { nodes, independent } = unlockGraph(
    { clues },
    paths.map((path) => ({ path, detail: '' })),
  );
  const faults = Object.fromEntries(nodes.map(({ id, fault }) => [id, fault]));
  expect(faults).toEqual({ a: 'cycle', b: 'cycle', c: 'unreachable', ghost: 'unknown' });
  expect(independent.map(({ id }) => id)).toEqual(['free']);
});
