// @vitest-environment jsdom
import { expect, test } from 'vitest';
import { renderMarkdown } from '../../ui/sanitize';
import { fromMarkdown, toggleStyle, toMarkdown } from './typed';

/** Returns what a player reads, with a tag for each element other than a paragraph, a line break or a link. */
function shown(source: string): string {
  function textOf(node: Node): string {
    if (!(node instanceof Element)) return node.textContent!.replaceAll('\n', '').replaceAll('\u00a0', ' ');
    const inner = [...node.childNodes].map(textOf).join('');
    const tag = { strong: 'b', em: 'i' }[node.localName] ?? node.localName;
    return tag === 'br' ? '\n' : tag === 'p' || tag === 'a' ? inner : `[${tag}]${inner}[/${tag}]`;
  }
  return [...renderMarkdown(source, (id) => id).children].map(textOf).join('\n\n');
}

test.each([
  'Roses are red,\nviolets are blue,\n\n    look in your shoe.',
  '2*3*4',
  '1984. That was the year',
  '# of candles',
  '- 5 degrees\n+ 3\n> 2\n===',
  'a | b\n--- | ---',
  'Fill in: _ _ c_t __x__',
  '<b>no tag</b> &amp; R&D \\n `x` ~~y~~ [z](w) $a$',
  'See https://example.org/a_b?c=d\nand www.example.org',
  'Your flag is {{answer}}.',
  '[b]Bold[/b], [i]slanted[/i] and in[b]side[/b]',
  '[b]“Quoted”[/b]word [b]one[/b][i]two[/i] [b]a [i]b[/i] c[/b]',
  'An open [b] tag',
])('%j is shown and edited as it was typed', (typed) => {
  expect(shown(toMarkdown(typed))).toBe(typed);
  expect(fromMarkdown(toMarkdown(typed))).toBe(typed);
});

test('random punctuation is shown as it was typed', () => {
  const pieces = [...'\\*_`[]()<>~$#+-=|:!&;."1a', ' x', '\ny', '\n\nz'];
  let seed = 1;
  const pick = () => pieces[(seed = (seed * 48271) % 2147483647) % pieces.length];
  for (let i = 0; i < 500; i++) {
    const typed = Array.from({ length: 10 }, pick).join('').trim();
    expect(shown(toMarkdown(typed))).toBe(typed);
  }
});

test('ordinary sentences and the markers of uploads are stored unchanged', () => {
  const text = 'It’s 3.5 km (north-east), isn’t it? Ask snake_case & co!\n\n[▣1]';
  expect(toMarkdown(text)).toBe(text);
});

test.each([
  ['One **bold**\nline.\n', 'One [b]bold[/b] line.'],
  ['# Heading', undefined],
  ['- a\n- b', undefined],
  ['[a link](https://example.org)', undefined],
  ['Solve $x^2$ in `code`', undefined],
  ['&copy;', undefined],
])('the stored text %j is edited as %j', (source, typed) => {
  expect(fromMarkdown(source)).toBe(typed);
});

test('a second press removes a style', () => {
  const { text, from, to } = toggleStyle('a b\nc d', [2, 5], 'b');
  expect(text).toBe('a [b]b[/b]\n[b]c[/b] d');
  expect(toggleStyle(text, [from, to], 'b')).toEqual({ text: 'a b\nc d', from: 2, to: 5 });
});
