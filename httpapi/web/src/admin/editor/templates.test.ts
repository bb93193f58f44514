import { expect, test } from 'vitest';
import { inLanguages } from './templates';

const template = { languages: ['en', 'de', 'es'], clues: [{ id: 'a', answers: [{ en: 'oak', de: 'Eiche' }, 'x'] }] };

test.each([
  [['de'], 'Eiche'],
  [['es', 'de'], { es: 'oak', de: 'Eiche' }],
])('a template keeps only %j', (languages, answer) => {
  expect(inLanguages(template, languages)).toEqual({ languages, clues: [{ id: 'a', answers: [answer, 'x'] }] });
});
