// @vitest-environment jsdom
import temml from 'temml';
import { expect, test, vi } from 'vitest';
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
  renderMath([element!]);
  expect(element!.querySelector('math mfrac')?.textContent).toBe('ab');
});

test.each(['$\\frac{$', '$\\def\\a{x}\\a$', '$\\href{javascript:alert(1)}{x}$', '$\\style{position:fixed}{x}$'])(
  '%j stays as it was written',
  (text) => {
    const [element] = formulas(text);
    renderMath([element!]);
    expect(element!.innerHTML).toBe(text);
  },
);

test.each([
  ['\\begin{alignat*}{2}a&b\\end{alignat*}', true],
  ['\\begin{aligned}a&b\\end{aligned}', true],
  ['\\begin {Bmatrix}a\\end{Bmatrix}', true],
  ['\\cancelto{0}{x} + \\cancelto{1}{y}', true],
  ['\\begin{alignat}{100}a\\end{alignat}', false],
  ['\\begin{alignedat}{1e3}a\\end{alignedat}', false],
  ['\\begin{align%\nat}{100}a\\end{alignat}', false],
  ['\\cancelto{0}{'.repeat(5) + 'x}}}}}', false],
  ['\\mathllap{'.repeat(5) + 'x}}}}}', false],
])('%j is within the limits: %s', (tex, want) => {
  const [element] = formulas(`$$${tex}$$`);
  // In jsdom, MathML elements have no style, so a displayed formula cannot be inserted.
  const render = vi.spyOn(temml, '__renderToMathMLTree').mockClear();
  renderMath([element!]);
  expect(render.mock.results.map(({ type }) => type)).toEqual(want ? ['return'] : []);
});

test('the formulas of a page share one budget', () => {
  const show = (count: number) => {
    const elements = formulas(`$${'x+'.repeat(500)}x$ `.repeat(count));
    document.body.append(...elements);
    renderMath(elements);
    return elements.filter((element) => element.querySelector('math')).length;
  };
  expect(show(15)).toBe(15);
  expect(show(15)).toBe(4);
  expect(show(1)).toBe(0);

  document.body.replaceChildren();
  expect(show(1)).toBe(1);
  document.body.replaceChildren();
});

test('repetitions count towards the budget before anything is rendered', () => {
  const render = vi.spyOn(temml, '__renderToMathMLTree').mockClear();
  renderMath(formulas(`$${'\\cancelto{0}{'.repeat(4)}${'x'.repeat(300)}}}}}$`));
  expect(render).not.toHaveBeenCalled();
});
