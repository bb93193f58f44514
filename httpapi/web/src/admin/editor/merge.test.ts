import { describe, expect, test } from 'vitest';
import { asList, asObject, getIn, moved, setIn, type JsonObject, type Path, type Value } from './json';
import { merge } from './merge';

const clue = (id: string) => ({ id, title: id, points: 10, answers: [id] });
const base: JsonObject = { id: 'park', title: 'Park', clues: ['a', 'b', 'c'].map(clue) };

type Edit = (doc: JsonObject) => JsonObject;
const set =
  (path: Path, value: Value): Edit =>
  (doc) =>
    asObject(setIn(doc, path, value));
const order = (ids: string): Edit => set(['clues'], [...ids].map(clue));
const ids = (doc: JsonObject) =>
  asList(doc.clues)
    .map((item) => asObject(item).id)
    .join('');

describe('changes that do not conflict', () => {
  test.each<[string, Edit, Edit]>([
    ['different settings', set(['title'], 'Mine'), set(['freeze_at'], '2026-05-01T10:00:00Z')],
    ['different clues', set(['clues', 0, 'title'], 'Mine'), set(['clues', 1, 'title'], 'Theirs')],
    ['different fields of a clue', set(['clues', 0, 'title'], 'Mine'), set(['clues', 0, 'points'], 5)],
    ['a removed field', set(['clues', 0, 'points'], undefined), set(['clues', 0, 'prompt'], 'Theirs')],
    ['the same change', set(['title'], 'Same'), set(['title'], 'Same')],
    ['an edit and a deletion of another clue', set(['clues', 0, 'title'], 'Mine'), set(['clues', 2], undefined)],
    ['an object that both created', set(['clock', 'limit'], '1h'), set(['clock', 'start'], 'team')],
    ['a field that the editor does not know', set(['title'], 'Mine'), set(['clues', 1, 'future', 'x'], 1)],
    ['a corrected and an accepted answer', set(['clues', 0, 'answers', 0], 'A'), set(['clues', 0, 'answers', 1], 'x')],
  ])('%s', (_, mine, theirs) => {
    const want = { merged: theirs(mine(base)), conflicts: [] };
    expect(merge(base, mine(base), theirs(base))).toEqual(want);
    expect(merge(base, theirs(base), mine(base))).toEqual(want);
  });

  test('answers that both added are kept once', () => {
    const answers = (...list: string[]) => set(['clues', 0, 'answers'], list)(base);
    expect(merge(base, answers('a', 'x', 'y'), answers('a', 'y', 'z'))).toEqual({
      merged: answers('a', 'y', 'z', 'x'),
      conflicts: [],
    });
  });

  test.each([
    ['abcx', 'abcy', 'abcyx'],
    ['xabc', 'abyc', 'xabyc'],
    ['cab', 'aybc', 'cayb'],
    ['axbc', 'cba', 'cbax'],
    ['bc', 'abcy', 'bcy'],
    ['ab', 'bc', 'b'],
  ])('the orders %s and %s give %s', (mine, theirs, want) => {
    const { merged, conflicts } = merge(base, order(mine)(base), order(theirs)(base));
    expect([ids(merged), conflicts]).toEqual([want, []]);
  });

  test('a station that was stored by a save whose response was lost gets no second code', () => {
    const added = (code: JsonObject, text = 'x') =>
      set(['clues', 3], { id: 'x', answers: [text, { kind: 'code', ...code }] })(base);
    const stored = added({ value: '7KQ4-M9XD' });
    expect(merge(base, added({}), stored)).toEqual({ merged: stored, conflicts: [] });
    expect(merge(base, added({}, 'edited since'), stored).conflicts).toMatchObject([
      { path: ['clues', 'x', 'answers'] },
    ]);
  });

  test('the first clues of an empty hunt', () => {
    expect(ids(merge({}, order('x')({}), order('y')({})).merged)).toBe('yx');
  });
});

describe('conflicts', () => {
  test.each<[string, Edit, Edit]>([
    ['title', set(['title'], 'Mine'), set(['title'], 'Theirs')],
    ['clues b points', set(['clues', 1, 'points'], 1), set(['clues', 1, 'points'], undefined)],
    ['clues b', set(['clues', 1], undefined), set(['clues', 1, 'title'], 'Theirs')],
    ['clues b', set(['clues', 1, 'title'], 'Mine'), set(['clues', 1], undefined)],
    ['clues a answers', set(['clues', 0, 'answers', 0], 'x'), set(['clues', 0, 'answers', 0], 'y')],
    ['clues c unlock', set(['clues', 2, 'unlock'], { all: ['a'] }), set(['clues', 2, 'unlock'], { score: 5 })],
    ['ranking', set(['ranking'], ['points']), set(['ranking'], ['solves'])],
    ['clues', order('bac'), order('acb')],
  ])('%s is resolved as chosen, and other changes are kept', (path, mine, theirs) => {
    const [left, right] = [set(['description'], 'Mine'), set(['public'], false)];
    for (const [side, edit] of [
      ['mine', mine],
      ['theirs', theirs],
    ] as const) {
      const { merged, conflicts } = merge(base, left(mine(base)), right(theirs(base)), () => side);
      expect(conflicts.map((conflict) => conflict.path.join(' '))).toEqual([path]);
      expect(merged).toEqual(left(right(edit(base))));
    }
  });

  test('a clue whose id is the name of a field is merged like any other', () => {
    const doc = { clues: [clue('map')] };
    expect(merge(doc, set(['clues', 0, 'title'], 'x')(doc), set(['clues', 0, 'points'], 1)(doc)).conflicts).toEqual([]);
  });
});

test('random edits: every changed title is in the result or in a conflict', () => {
  let seed = 1;
  const random = (n: number) => (seed = (seed * 48271) % 0x7fffffff) % n;
  function edited(side: string): JsonObject {
    let clues = [...'abcdef'].map(clue);
    for (let step = 0; step < 4; step++) {
      const i = random(clues.length);
      clues = [
        clues.map((item, j) => (j === i ? { ...item, title: side + step } : item)),
        clues.filter((_, j) => j !== i),
        moved(clues, i, random(clues.length)),
        [...clues.slice(0, i), clue(side + step), ...clues.slice(i)],
      ][random(4)]!;
    }
    return { clues };
  }
  for (let round = 0; round < 500; round++) {
    const sides = [edited('mine'), edited('theirs')] as const;
    const { merged, conflicts } = merge(order('abcdef')({}), ...sides, () => (random(2) ? 'mine' : 'theirs'));
    const result = new Map(asList(merged.clues).map((item) => [asObject(item).id, asObject(item).title]));
    expect(result.size).toBe(asList(merged.clues).length);
    for (const item of sides.flatMap((side) => asList(side.clues))) {
      const [id, title] = [getIn(item, ['id']), getIn(item, ['title'])];
      const wasEdited = String(title).length > 1;
      if (!wasEdited || conflicts.some(({ path }) => path[1] === id)) continue;
      expect(result.get(id)).toBe(title);
    }
  }
});
