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

/** Returns the words of the first paragraph of Markdown that has any. */
export function summary(markdown: string): string {
  const paragraphs = Lexer.lex(markdown).filter(({ type }) => type === 'paragraph');
  return paragraphs.map((paragraph) => plainText([paragraph]).trim()).find(Boolean) ?? '';
}
