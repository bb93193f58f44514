import { expect, test } from 'vitest';
import { described, embedsOf, withEmbeds, withMarkers } from './embeds';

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
