import { expect, test } from 'vitest';
import { cluesOf, isTable, parseList } from './list';

test.each([
  ['What has keys?\tpiano\r\nHow many candles?\t8\r\n', ['What has keys?', 'piano', 'How many candles?', '8']],
  ['1. What has keys? - piano\n2) Look in the fridge', ['What has keys?', 'piano', 'Look in the fridge', '']],
  ['2*3*4 = 24\n2 + 2 = ? | 4\n3 + 3 = ?', ['2*3*4', '24', '2 + 2 = ?', '4', '3 + 3 = ?', '']],
  ['Go north - then look up\nHint: it is red', ['Go north - then look up', '', 'Hint: it is red', '']],
  ['1. Roses are red,\nlook in the bed.\n2. Done -> yes', ['Roses are red,\nlook in the bed.', '', 'Done', 'yes']],
  ['Roses are red,\nwhat is blue? | sky\n\nThe end', ['Roses are red,\nwhat is blue?', 'sky', 'The end', '']],
  ['A | 1\nB | 2\n\nC | 3', ['A', '1', 'B', '2', 'C', '3']],
  ['1984. That was when? → then\nNext', ['1984. That was when?', 'then', 'Next', '']],
  ['Town hall geo:47.2,8.5\nWell: 47.2051, 8.5012', ['Town hall', 'geo:47.2,8.5', 'Well', '47.2051, 8.5012']],
  ["Pier 7 - N 47° 12.3' E 8° 30'\n47.2051, 8.5012", ['Pier 7', "N 47° 12.3' E 8° 30'", '', '47.2051, 8.5012']],
  ['Count to 3, 4\nRead https://example.org', ['Count to 3, 4', '', 'Read https://example.org', '']],
])('%j is split into tasks and answers', (text, cells) => {
  expect(parseList(text).flatMap(({ task, answer }) => [task, answer])).toEqual(cells);
});

test('a text with options is left to the importer', () => {
  expect(isTable('Capital?\tRome\tOslo\t2')).toBe(true);
  expect(isTable('1.\tCapital?\tRome\t')).toBe(false);
});

test('a row becomes a clue, unless it is empty', () => {
  const rows = [
    { task: '2*3', answer: 'six; 6;' },
    { task: ' ', answer: '' },
    { task: 'Look up', answer: '' },
  ];
  expect(cluesOf(rows, { kind: 'code' })).toMatchObject([
    { title: 'Clue 1', prompt: '2\\*3', answers: ['six', '6'] },
    { title: 'Clue 2', answers: [{ kind: 'code' }] },
  ]);
});

test('an answer that names a place makes a station, unless the hunt is online', () => {
  const rows = ['geo:47.2,8.5;u=35', '3, 4', '1,000', '90°; 90'].map((answer) => ({ task: 'Where?', answer }));
  const place = { lat: 47.2, lon: 8.5 };
  expect(cluesOf(rows, { kind: 'code' }, true)).toMatchObject([
    { location: place, answers: [{ kind: 'geo', ...place }, { kind: 'code' }] },
    { answers: ['3, 4'] },
    { answers: ['1,000'] },
    { answers: ['90°', '90'] },
  ]);
  expect(cluesOf(rows, { kind: 'continue' })[0]).not.toHaveProperty('location');
});
