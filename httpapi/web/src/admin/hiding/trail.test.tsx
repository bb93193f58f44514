import { createHash } from 'node:crypto';
import pictures from 'virtual:place-pictures';
import { expect, test } from 'vitest';
import { languagesOf } from '../../../build/messages.ts';
import { itemsOf } from '../editor/items';
import { PLACES } from './places';
import { planTrail, TEXTS, texts, writeHunt } from './trail';

const asWord = (name: string) => new RegExp(`(?<!\\p{L})${name}(?!\\p{L})`, 'iu');

test('each place has its own picture, which carries its license', () => {
  expect(new Set(PLACES.map((place) => pictures[place])).size).toBe(64);
  for (const svg of Object.values(pictures)) expect(svg).toMatch(/OpenMoji.*CC BY-SA 4.0/);
});

test.each(languagesOf('console'))('in %s, no riddle or hint names its place', (language) => {
  const all = Object.values(TEXTS[language]!);

  expect(new Set(all.map(({ name }) => name)).size).toBe(PLACES.length);
  expect(all.filter(({ name, riddle, hint }) => asWord(name).test(`${riddle} ${hint}`))).toEqual([]);
});

test('a trail visits each area once, changes rooms, and ends where a treasure fits', () => {
  const trail = planTrail(['bed', 'fridge', 'slide', 'spoon', 'mirror', 'toothbrush'], 'small');

  expect(trail.map(({ place }) => place)).toEqual(['slide', 'fridge', 'mirror', 'spoon', 'toothbrush', 'bed']);
});

test.each(['small', 'readers', 'older'] as const)('for %s, a hunt has its files and hides its answers', (age) => {
  const trail = planTrail(PLACES, age);
  const { document, files } = writeHunt(trail, 'Party');

  const ids = files.map((svg) => createHash('sha256').update(svg).digest('hex'));
  expect(new Set(JSON.stringify(document).match(/(?<=media:)\w+/g))).toEqual(new Set(ids));
  for (const [i, { id, title, prompt }] of itemsOf(document, 'clues').entries()) {
    expect([id, title, prompt].join(' ')).not.toMatch(asWord(texts[trail[i]!.place].name));
  }
});
