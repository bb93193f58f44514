import { Lexer, type Token } from 'marked';

function plainText(tokens: Token[] = []): string {
  return tokens
    .map((token) => {
      if (token.type === 'image' || token.type === 'html') return '';
      if (token.type === 'br') return ' ';
      return 'tokens' in token ? plainText(token.tokens) : 'text' in token ? token.text : '';
    })
    .join('');
}

/** The page lists the hunts of all organizers, so each gets only a small share of its work. */
const MAX_SOURCE = 1000;

/** Returns the words of the first paragraph of Markdown that has any, or nothing if it cannot be parsed. */
export function summary(markdown: string): string {
  try {
    const paragraphs = Lexer.lex(markdown.slice(0, MAX_SOURCE)).filter(({ type }) => type === 'paragraph');
    return paragraphs.map((paragraph) => plainText([paragraph]).trim()).find(Boolean) ?? '';
  } catch {
    return '';
  }
}
