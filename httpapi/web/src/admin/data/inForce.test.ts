import { expect, test } from 'vitest';
import { asObject, setIn, type JsonObject, type Path, type Value } from '../editor/json';
import { asWritten, inForce, movedTo } from './inForce';

const written = { defaults: 2, clues: [{ id: 'a' }, { id: 'b' }], prizes: [{ id: 'cup', clue: 'a' }] };
const defaults = {
  defaults: 2,
  matching: 'forgiving',
  registration: 'open',
  registration_code: 'generate',
  skip: { after: '5m' },
  photos: { album: true, size: 'print' },
  clock: { start: 'team' },
  clues: [{ id: 'b', attempts: { limit: 1, then: 'continue' } }],
  prizes: [{ id: 'cup', per_address: 5 }],
};

function edit(from: JsonObject, path: Path, value: Value, filled: JsonObject = defaults) {
  const shown = inForce(from, filled);
  return asWritten(from, filled, shown, asObject(setIn(shown, path, value)));
}

test('the document in force has the defaults, lacks what is off, and would get no further defaults', () => {
  const shown = inForce({ ...written, matching: 'strict', skip: 'none', photos: { album: false } }, defaults);

  expect(shown).toEqual({
    defaults: 1,
    registration: 'open',
    registration_code: 'generate',
    photos: { size: 'print' },
    clock: { start: 'team' },
    clues: [{ id: 'a' }, defaults.clues[0]],
    prizes: [{ id: 'cup', clue: 'a', per_address: 5 }],
  });
});

test.each<[Path, Value, JsonObject]>([
  [['title'], 'Quiz', { title: 'Quiz' }],
  [['matching'], undefined, { matching: 'strict' }],
  [['registration'], undefined, { registration: 'closed' }],
  [['registration_code'], undefined, { registration_code: 'none' }],
  [['skip'], undefined, { skip: 'none' }],
  [['skip', 'cost'], 1, { skip: { after: '5m', cost: 1 } }],
  [['photos', 'album'], undefined, { photos: { album: false } }],
  [['clock', 'limit'], '1h', { clock: { limit: '1h' } }],
  [['clock'], undefined, {}],
  [['clues', 1, 'attempts', 'limit'], 3, { clues: [{ id: 'a' }, { id: 'b', attempts: { limit: 3 } }] }],
  [['clues', 1, 'id'], 'c', { clues: [{ id: 'a' }, { id: 'c' }] }],
  [['clues', 0], undefined, { clues: [{ id: 'b' }] }],
  [['prizes', 0, 'per_address'], undefined, { prizes: [{ id: 'cup', clue: 'a', per_address: 'none' }] }],
  [['prizes', 0], { id: 'cup' }, { prizes: [{ id: 'cup' }] }],
])('setting %j to %j writes only that', (path, value, change) => {
  expect(edit(written, path, value)).toEqual({ ...written, ...change });
});

test('what is off stays written when something else changes', () => {
  const off = { ...written, registration: 'closed', registration_code: 'none', photos: { album: false } };
  expect(edit(off, ['title'], 'Quiz', { defaults: 2 })).toEqual({ ...off, title: 'Quiz' });
});

test('a hunt without a cooldown by default can get one', () => {
  const changed = edit({ defaults: 2 }, ['attempts'], undefined, { attempts: { cooldown: 'none' } });
  expect(changed).toEqual({ defaults: 2, attempts: { cooldown: { after: 10 } } });
});

test('an older hunt turns a setting off by omitting it, and may have the code "none"', () => {
  const older = { registration: 'open', registration_code: 'none', offline: 'all' };
  expect(inForce(older)).toEqual(older);
  expect(edit(older, ['offline'], undefined, { defaults: 1 })).toEqual({ ...older, offline: undefined });
});

test('moving to later defaults lets nobody in, and shares no photo', () => {
  expect(movedTo({ skip: { after: '1m' } }, defaults)).toEqual({
    defaults: 2,
    registration: 'closed',
    skip: { after: '1m' },
    photos: { album: false },
  });
});
