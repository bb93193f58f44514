/** Finds formulas in Markdown. math.ts, which is loaded on demand, renders them. */

import type { TokenizerAndRendererExtension } from 'marked';

// As in Pandoc, the signs of an inline formula must touch it. They must not touch a word or a number outside it,
// so "$5-$10" and "$HOME/$USER" are text.
const inline = /^\$(?!\s)(?:\\.|[^\\$`\n]){0,1999}(?:\\\S|[^\\$`\s])\$(?![a-z\d$])/i;
const display = /^\$\$(?:\\[^]|[^\\$`]){1,2000}\$\$(?![a-z\d$])/i;

function source(raw: string): string {
  return `<span data-math>${raw.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</span>`;
}

export const mathSyntax: TokenizerAndRendererExtension[] = [
  {
    name: 'math',
    level: 'inline',
    start: (text) => text.indexOf('$'),
    tokenizer(text, before) {
      const [raw] = display.exec(text) ?? inline.exec(text) ?? [];
      const afterWord = raw && /[a-z\d$]/i.test(before.at(-1)?.raw.at(-1) ?? '');
      return raw && !afterWord && !this.lexer.state.inRawBlock ? { type: 'math', raw } : undefined;
    },
    renderer: ({ raw }) => source(raw),
  },
  {
    // Without this, a line of a formula could start a list or underline a heading.
    name: 'mathBlock',
    level: 'block',
    tokenizer(text) {
      const raw = text.startsWith('$$\n') && display.exec(text)?.[0];
      return raw ? { type: 'mathBlock', raw } : undefined;
    },
    renderer: ({ raw }) => `<p>${source(raw)}</p>`,
  },
];
