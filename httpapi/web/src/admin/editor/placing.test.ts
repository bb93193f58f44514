import { describe, expect, test } from 'vitest';
import { onGround } from '../../map/picture';
import { withChanged } from './changes';
import { itemsOf } from './items';
import type { JsonObject } from './json';
import { placeClue, rounded } from './places';
import { addStop, alignPicture, placeStop } from './placing';

const CORNERS = [
  { lat: 47.21, lon: 8.5 },
  { lat: 47.212, lon: 8.51 },
  { lat: 47.2, lon: 8.503 },
];
const SPOT = { x: 0.25, y: 0.5 };
const POINT = rounded(onGround(CORNERS, SPOT));

const stop = { id: 'gate', review: 'no_place', answers: [{ kind: 'code', value: 'GATE' }] };
const first = (document: JsonObject) => itemsOf(document, 'clues')[0]!;

describe.each([
  ['walk', [{ kind: 'geo', ...POINT }]],
  [undefined, [{ kind: 'geo', ...POINT }, ...stop.answers]],
])('with the occasion %s, a pasted stop gets its check-in', (occasion, answers) => {
  const plan = { occasion, map: { image: 'drawing' }, clues: [stop] };
  const marked = { ...plan, clues: [{ ...stop, location: { ...POINT } }] };

  test.each<[string, () => JsonObject]>([
    ['on a street map', () => placeStop({ ...plan, map: undefined }, 'gate', POINT)],
    ['on an aligned picture', () => placeStop(alignPicture(plan, CORNERS), 'gate', POINT)],
    ['on a plan that is aligned later', () => alignPicture(placeStop(plan, 'gate', SPOT), CORNERS)],
    ['by typed coordinates', () => withChanged(plan, 'clues', 'gate', (clue) => placeClue(clue, POINT))],
    ['by confirming its pin', () => withChanged(marked, 'clues', 'gate', (clue) => ({ ...clue, review: undefined }))],
  ])('%s', (_, place) => expect(first(place())).toEqual({ id: 'gate', location: POINT, answers }));
});

test('a station that is added on a plan becomes what it is on a street map', () => {
  for (const kind of ['checkIn', 'code', 'question', 'photo'] as const) {
    const plan = addStop({ occasion: 'walk', map: { image: 'drawing' } }, { id: 'new' }, kind, SPOT);
    expect(first(alignPicture(plan, CORNERS))).toEqual(first(addStop({}, { id: 'new' }, kind, POINT)));
  }
});

test('a question needs no coordinates, so a place on a plan settles its mark', () => {
  const plan = { map: { image: 'drawing' }, clues: [{ ...stop, answers: ['oak'] }] };
  expect(first(placeStop(plan, 'gate', SPOT))).toEqual({ id: 'gate', location: SPOT, answers: ['oak'] });
});

describe('a picture is aligned again', () => {
  const beside = { lat: 47.3, lon: 8.5 };
  const hunt = (map: JsonObject, at: JsonObject) => ({
    map: { image: 'drawing', ...map },
    stations: [{ id: 'well', ...at }],
    clues: [
      { id: 'gate', location: at, answers: [{ kind: 'geo', ...at }] },
      { id: 'station', location: beside },
    ],
  });
  const moved = hunt({ corners: CORNERS }, { ...POINT });
  const square = [
    { lat: 2, lon: 0 },
    { lat: 2, lon: 4 },
    { lat: 0, lon: 0 },
  ];

  test.each([{ corners: square }, { bounds: [0, 0, 4, 2] }])('with the pins that are on it: %j', (map) => {
    expect(alignPicture(hunt(map, { lat: 1, lon: 1 }), CORNERS)).toEqual(moved);
  });

  test('without the pins, if they were measured on the ground', () => {
    const measured = { lat: 1, lon: 1 };
    expect(alignPicture(hunt({ corners: square }, measured), CORNERS, false)).toEqual(
      hunt({ corners: CORNERS }, measured),
    );
  });
});
