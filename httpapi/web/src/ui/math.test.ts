// @vitest-environment jsdom
import { expect, test } from 'vitest';
import { renderMath } from './math';
import { renderMarkdown } from './sanitize';

const formulas = (text: string) => [...renderMarkdown(text, () => '').querySelectorAll<HTMLElement>('[data-math]')];

test.each([
  '$5 and $10',
  '$5-$10, or $20,000/$30,000',
  '5$/10$',
  'US$5 or CA$',
  '$HOME/$USER',
  '$2y$10$abc',
  '$$$ or $$$',
  '\\$x\\$',
  '`$x$`',
  '<code>$x$</code>',
  '$5 for `a$`',
  '```\n$$x$$\n```',
  '$ x $',
])('%j has no formula', (text) => {
  expect(formulas(text)).toEqual([]);
});

test.each([
  ['$a*b$ and ($c*d$)', ['$a*b$', '$c*d$']],
  ['Pay $5 for **$x$**.', ['$x$']],
  ['答えは$a<b \\$$です', ['$a<b \\$$']],
  ['So $$ a &lt b $$', ['$$ a &lt b $$']],
  ['$$\na \\\\\n- b\n$$', ['$$\na \\\\\n- b\n$$']],
])('%j has formulas', (text, want) => {
  expect(formulas(text).map((element) => element.textContent)).toEqual(want);
});

test('a formula becomes MathML', () => {
  const [element] = formulas('$\\frac{a}{b}$');
  renderMath(element!);
  expect(element!.querySelector('math mfrac')?.textContent).toBe('ab');
});

test.each(['$\\frac{$', '$\\def\\a{x}\\a$', '$\\href{javascript:alert(1)}{x}$', '$\\style{position:fixed}{x}$'])(
  '%j stays as it was written',
  (text) => {
    const [element] = formulas(text);
    renderMath(element!);
    expect(element!.innerHTML).toBe(text);
  },
);
