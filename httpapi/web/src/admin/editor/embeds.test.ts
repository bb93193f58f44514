import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { described, embedsOf, withEmbeds, withMarkers, withUploadsOf } from './embeds';

const picture = `![A leaf](media:${'a'.repeat(64)})`;
const link = `[Notes](media:${'b'.repeat(64)} "title")`;

test('markers hide uploads, and can be moved', () => {
  const text = `${picture} [web](https://example.org) ${link} ${picture}`;
  const embeds = embedsOf(text);
  expect(withMarkers(text, embeds)).toBe('[▣1] [web](https://example.org) [▣2] [▣1]');
  expect(withEmbeds('[▣2] [▣3] [▣1]', embeds)).toBe(`${link} [▣3] ${picture}`);
});

test('a description may have any characters', () => {
  const description = 'a [b] \\ $& ';
  expect(embedsOf(described(embedsOf(picture)[0]!, description))).toMatchObject([{ description }]);
});

test('a translation is previewed with the uploads that the server gives it', () => {
  const file = join(import.meta.dirname, '../../../../../cluster/hunt/document/testdata/translated-uploads.json');
  const text = readFileSync(file, 'utf8').replace(/(?<=media:)[ABC]/g, (letter) => letter.toLowerCase().repeat(64));
  const cases: { name: string; original: string; translation: string; shown: string }[] = JSON.parse(text);

  expect(cases.map(({ name, original, translation }) => [name, withUploadsOf(original, translation)])).toEqual(
    cases.map(({ name, shown }) => [name, shown]),
  );
});
