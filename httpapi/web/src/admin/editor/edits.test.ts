import { expect, test } from 'vitest';
import type { Team } from '../../data/model';
import { distance } from '../../map/geometry';
import { withCopy } from './changes';
import { unlockGraph } from './graph';
import { pathOf, rehearsedTeams, settingLink } from './findings';
import { affectsVerdicts, copyOf, insert, nextId, remove, removeHint, rename, revoke, slug } from './items';
import type { JsonObject } from './json';
import { settingName } from './names';
import { merge } from './merge';
import { localNumber, plainNumber } from '../data/numbers';
import { movePoint, parsePoint, placeClue, translation } from './places';
import { moveAllPlaces, moveStation, removeStation, renameStation } from './stations';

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

test('a copy can be told from its original in each language', () => {
  const clue = { id: 'a', title: { en: 'Gate', de: 'Tor' } };
  expect(withCopy({ languages: ['en', 'de'], clues: [clue] }, 'clues', clue, 'b').clues).toEqual([
    clue,
    { id: 'b', title: { en: 'Gate (copy)', de: 'Tor (copy)' } },
  ]);
});

const [a, b, c, d] = [
  { id: 'a', round: 'route', answers: ['x'] },
  { id: 'b', round: 'route', answers: ['x'] },
  { id: 'c', answers: ['x'] },
  { id: 'd', answers: ['x'] },
];
const route = { id: 'route', order: 'fixed' };
const race = { clues: [a, b, c, d], rounds: [route], divisions: [{ id: 'short' }] };

test.each<[string, boolean, JsonObject]>([
  ['an answer, about which the server asks', false, { clues: [a, b, c, { ...d, answers: ['y'] }] }],
  ['a deleted clue', true, { clues: [a, b, c] }],
  ['the order of a route', true, { clues: [b, a, c, d] }],
  ['an unlock', true, { clues: [a, b, c, { ...d, unlock: 'c' }] }],
  ['the round of a clue', true, { clues: [a, b, { ...c, round: 'route' }, d] }],
  ['the unlock of a round', true, { rounds: [{ ...route, unlock: 'c' }] }],
  ['a route that becomes free', true, { rounds: [{ id: 'route' }] }],
  ['the rounds of a division', true, { divisions: [{ id: 'short', rounds: ['route'] }] }],
  ['a new station', true, { clues: [a, b, c, d, { id: 'e', answers: [{ kind: 'code', value: 'E' }] }] }],
  ['a new riddle', false, { clues: [a, b, c, d, { id: 'e', answers: ['x'] }] }],
  ['the order outside a route', false, { clues: [a, b, d, c] }],
  ['a title and points', false, { clues: [{ ...a, title: 'A', points: 5 }, b, c, d] }],
  ['a new division', false, { divisions: [{ id: 'short' }, { id: 'long', rounds: ['route'] }] }],
])('%s needs a rejudge: %s', (_, expected, change) => {
  expect(affectsVerdicts(race, { ...race, ...change })).toBe(expected);
});

test('a problem of a listed setting names its item', () => {
  const hunt = { stations: [{ id: 'a' }, { id: 'b', title: 'The beech' }], ranking: ['points'] };
  const names = ['stations[0]', 'stations[1].code', 'ranking[0]'].map((path) => settingName(hunt, path));
  expect(names.map((name) => name.split(' › ').at(-1))).toEqual(['a', 'The beech', 'Ranking']);
});

test.each([
  ['Ms. O’Neil’s Café Trail!', 'ms-oneils-cafe-trail'],
  ['宝探し', ''],
])('the id of %s is "%s"', (title, id) => expect(slug(title)).toBe(id));

test.each([
  ['47.2, 8.5', { lat: 47.2, lon: 8.5 }],
  [' −33.85 151.2 ', { lat: -33.85, lon: 151.2 }],
  ['47,2 8,5', { lat: 47.2, lon: 8.5 }],
  ['47,5 8', { lat: 47.5, lon: 8 }],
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

test.each([
  ['3,5', '3.5', '3.5'],
  ['3.5', '3.5', '3.5'],
  ['1,250', '1250', '1.250'],
  ['1.250', '1.250', '1250'],
  ['0,250', '0.250', '0.250'],
  ['1,250,000', '1250000', '1250000'],
  ['1.250,5', '1250.5', '1250.5'],
  ['1,250.5', '1250.5', '1250.5'],
  ['1 250,5', '1250.5', '1250.5'],
  ['−,5', '-0.5', '-0.5'],
  ['3,', '3', '3'],
  ['6,02e23', '6.02e23', '6.02e23'],
  ['12345678901234567890,1', '12345678901234567890.1', '12345678901234567890.1'],
  ['1,2,3', undefined, undefined],
  ['3 m', undefined, undefined],
])('%s is %s in English and %s in German', (text, english, german) => {
  expect([plainNumber(text, '.'), plainNumber(text, ',')]).toEqual([english, german]);
});

test('a stored number is shown so that it reads back the same', () => {
  for (const separator of '.,') expect(plainNumber(localNumber('1.125', separator), separator)).toBe('1.125');
});

test('divisions follow their rounds, but never get all rounds by losing their last', () => {
  const rounds = [{ id: 'a' }, { id: 'b' }];
  const hunt = { rounds, divisions: [{ rounds: ['a', 'b'] }, { rounds: ['a'] }, {}] };
  expect(rename(hunt, 'rounds', 'a', 'c').divisions).toEqual([{ rounds: ['c', 'b'] }, { rounds: ['c'] }, {}]);
  expect(remove(hunt, 'rounds', 'a').divisions).toEqual([{ rounds: ['b'] }, { rounds: ['a'] }, {}]);
});

test('a revoked clue leaves the list however it returns', () => {
  const hunt = { clues: [{ id: 'a' }, { id: 'b' }] };
  const revoked = revoke(hunt, 'a');
  expect(revoked).toEqual({ clues: [{ id: 'b' }], revoked_clues: ['a'] });
  expect(insert(revoked, 'clues', { id: 'a' }).revoked_clues).toBeUndefined();
  expect(rename(revoked, 'clues', 'b', 'a').revoked_clues).toBeUndefined();
  const edited = { clues: [{ id: 'a', title: 'A' }, { id: 'b' }] };
  expect(merge(hunt, revoked, edited, () => 'theirs').merged).toEqual(edited);
  expect(merge(hunt, revoked, revoke(hunt, 'b')).merged).toEqual({ revoked_clues: ['b', 'a'] });
});

test('a chain of hints closes over one that is removed', () => {
  const hints = [{ id: 'a' }, { id: 'b', requires: 'a' }, { id: 'c', requires: 'b' }];
  expect(removeHint(hints, 1)).toEqual([{ id: 'a' }, { id: 'c', requires: 'a' }]);
  expect(removeHint(hints, 0)).toEqual([{ id: 'b' }, { id: 'c', requires: 'b' }]);
});

test('clues follow a shared station that is renamed, moved or removed', () => {
  const here = { lat: 1, lon: 2 };
  const there = { lat: 3, lon: 4 };
  const hunt = (station: string, point = here, center?: typeof here) => ({
    stations: [{ id: station, code: 'POST-31', ...point }],
    clues: [
      { id: 'a', location: { show: 'area', center }, answers: [{ kind: 'code', station }] },
      {
        id: 'b',
        answers: [
          { kind: 'code', station },
          { kind: 'geo', ...point },
        ],
      },
    ],
  });
  expect(renameStation(hunt('s'), 's', 't')).toEqual(hunt('t'));
  expect(moveStation(hunt('s', here, here), 's', there)).toEqual(hunt('s', there));
  expect(moveAllPlaces(hunt('s', here, here), () => there)).toEqual(hunt('s', there));
  expect(removeStation(hunt('s'), 's')).toEqual({
    clues: [
      { id: 'a', location: { show: 'area', ...here }, answers: [{ kind: 'code' }] },
      { id: 'b', answers: [{ kind: 'code' }, { kind: 'geo', ...here }] },
    ],
  });
});

test('a finding leads to its setting, or else to its clue', () => {
  const hunt = { clues: [{ id: 'a' }, { id: 'b' }] };
  const finding = { code: 'stranded' as const, text: '' };
  expect(pathOf(hunt, { ...finding, clue: 'b', path: 'ranking' })).toBe('ranking');
  expect(pathOf(hunt, { ...finding, clue: 'b' })).toBe('clues[1]');
  expect(pathOf(hunt, finding)).toBe('');
  expect(decodeURI(settingLink('h', hunt, 'clues[1].skip'))).toBe('h/h/build?clue=b&view=edit&field=clues[1].skip');
});

test('a rehearsal gets the teams that will play, and no division that the draft lacks', () => {
  const teams: Partial<Team>[] = [
    { name: 'Owls', division: 'long', starts_at: 'noon' },
    { division: 'deleted', time_limit: '1h' },
    { kind: 'test' },
    { status: 'disqualified' },
  ];
  expect(rehearsedTeams({ divisions: [{ id: 'long' }] }, teams)).toEqual([
    { division: 'long', starts_at: 'noon' },
    { time_limit: '1h' },
  ]);
});

test('the next id counts up, and keeps a year', () => {
  expect(['walk', 'walk-2', 'walk-2030'].map(nextId)).toEqual(['walk-2', 'walk-3', 'walk-2030-2']);
});
