import { expect, test } from 'vitest';
import { allCodes, CodeLists, parseCodes } from './codes';
import { rename } from './items';

test.each([
  ['\ufeff007\r\n\r\n B \rTAKEN\n007', { codes: ['007', 'B'], repeated: 2 }],
  ['A\nB,5 EUR', { badLine: 2 }],
  ['A\tB', { badLine: 1 }],
  ['é'.repeat(129), { badLine: 1 }],
])('the codes of %j are %j', (text, expected) => {
  expect(parseCodes(text, ['TAKEN'])).toEqual(expected);
});

test('a long list is abridged, and is restored after an edit and a reload', () => {
  const list = (prefix: string) => Array.from({ length: 500 }, (_, i) => prefix + i);
  const document = { prizes: [{ codes: list('A') }, { codes: list('B') }, { codes: ['C'] }] };
  const abridged = allCodes(new CodeLists().abridge(document));
  expect(abridged).toHaveLength(3);

  const reloaded = new CodeLists();
  reloaded.abridge(structuredClone(document));
  const edited = { prizes: [{ codes: [...abridged, 'D'] }] };
  expect(allCodes(reloaded.restore(edited))).toEqual([...list('A'), ...list('B'), 'C', 'D']);
});

test('a prize follows the new id of its clue', () => {
  const document = { clues: [{ id: 'a' }], prizes: [{ id: 'a', clue: 'a' }] };
  expect(rename(document, 'clues', 'a', 'b').prizes).toEqual([{ id: 'a', clue: 'b' }]);
});
