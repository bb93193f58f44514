import { expect, test } from 'vitest';
import type { Value } from './json';
import { inWords } from './values';

test.each<[Value, string]>([
  [[{ kind: 'number', value: '7' }, 'seven'], 'A number: 7\nseven'],
  [{ kind: 'choice', value: ['b'] }, 'Multiple choice: Elm'],
  [{ kind: 'geo', lat: 47.2, lon: 8.5 }, 'A check-in at a place: 47.2, 8.5'],
  [{ kind: 'photo' }, 'A photo'],
  [{ value: { en: 'oak', de: 'Eiche' } }, 'English: oak, German: Eiche'],
  [{ id: 'hint-1', text: `Look up ![](media:${'a'.repeat(64)})` }, 'Text: Look up [▣1]'],
  [false, 'Off'],
])('%j is described as %j', (value, words) => {
  expect(inWords(value, { choices: [{ id: 'b', text: 'Elm' }] })).toBe(words);
});
