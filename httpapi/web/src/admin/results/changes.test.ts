import { expect, test } from 'vitest';
import { visibleChanges, type Change } from './changes';

function change(team: string, before: object, after: object): Change {
  const place = { rank: 1, score: 0, solves: 1 };
  return { team, name: team, before: { ...place, ...before }, after: { ...place, ...after } };
}

test('the corrected team comes first, and a rank that nobody sees is no change', () => {
  const changes = [
    change('passed', {}, { rank: 2 }),
    change('idle', { solves: 0, rank: 3 }, { solves: 0, rank: 4 }),
    change('scored', {}, { score: 5 }),
    change('moved', { solves: 0, division: 'short' }, { solves: 0, division: 'long' }),
  ];
  expect(visibleChanges(changes, 'moved').map(({ team }) => team)).toEqual(['moved', 'passed', 'scored']);
});
