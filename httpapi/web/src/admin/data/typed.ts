/**
 * Texts are stored as Markdown, which would join the lines of a poem and read "2*3*4" as emphasis. The console therefore
 * edits a typed form, in which every character stands for itself, apart from the tags that the buttons for bold and
 * italics insert: [b]…[/b] and [i]…[/i].
 */

import { Marked, type Token } from 'marked';
import { mathSyntax } from '../../ui/math-syntax';

const markdown = new Marked({ extensions: mathSyntax });

export type Style = 'b' | 'i';

const STARS = { b: '**', i: '*' };
const STYLED = /\[([bi])\](.+?)\[\/\1\]/g;
/** What Markdown must get unchanged: a web address, which becomes a link, and the marker of an upload. */
const VERBATIM = /((?:https?:\/\/|www\.)[^\s<]+?(?=\[▣|[\s<]|$)|\[▣\d+\])/;
/**
 * An underscore within a word and an ampersand that starts no entity have no meaning, and stay readable in the file.
 * The group matches such an underscore, because Safari has no lookbehind before 16.4.
 */
const SPECIAL = /([\p{L}\p{N}]_(?=[\p{L}\p{N}]))|[\\*`[<~$_]|&(?=#?\w+;)/gu;
const NO_BREAK_SPACE = '\u00a0';

/** Returns the Markdown that renders as a typed text. Several spaces or empty lines in a row render as one. */
export function toMarkdown(typed: string): string {
  const paragraphs = typed.split(/\n\s*\n/).filter((paragraph) => paragraph.trim());
  const linesOf = (paragraph: string) => paragraph.split('\n').filter((line) => line.trim());
  // Two spaces at the end of a line are a line break. A backslash would be taken for a part of a web address.
  return paragraphs.map((paragraph) => linesOf(paragraph).map(lineToMarkdown).join('  \n')).join('\n\n');
}

function lineToMarkdown(line: string): string {
  const converted = inlineToMarkdown(line.trimEnd());
  return converted
    .replace(/^[ \t]+/, (indent) => NO_BREAK_SPACE.repeat(indent.length)) // four would start a block of code
    .replace(/^[#>+\-=|:]/, '\\$&')
    .replace(/^(\d+)([.)])(?=\s|$)/, '$1\\$2');
}

function inlineToMarkdown(text: string): string {
  let converted = '';
  let end = 0;
  for (const { 0: whole, 1: style, 2: inner, index } of text.matchAll(STYLED)) {
    converted += escaped(text.slice(end, index)) + emphasized(style as Style, inner!, index === end && end > 0);
    end = index + whole.length;
  }
  return converted + escaped(text.slice(end));
}

/** Stars work only between a letter and what is not a star. Anywhere else it takes HTML. */
function emphasized(style: Style, text: string, followsAnother: boolean): string {
  const [, before, core, after] = /^(\s*)(.*?)(\s*)$/.exec(text)!;
  if (!core) return text;

  const inner = inlineToMarkdown(core);
  const starsWork = !followsAnother && /^[\p{L}\p{N}]([^*]*[\p{L}\p{N}])?$/u.test(inner);
  return before + (starsWork ? STARS[style] + inner + STARS[style] : `<${style}>${inner}</${style}>`) + after;
}

function escaped(text: string): string {
  return text
    .split(VERBATIM)
    .map((part, i) => (i % 2 === 1 ? part : part.replace(SPECIAL, (found, inWord?: string) => inWord ?? `\\${found}`)))
    .join('');
}

/** Returns the typed form of Markdown, or undefined if it has none, as for a list, a table or a formula. */
export function fromMarkdown(source: string): string | undefined {
  try {
    const blocks = markdown.lexer(source).filter(({ type }) => type !== 'space');
    const typed = blocks
      .map(typedForm)
      .join('\n\n')
      .replace(/^\u00a0+/gm, (indent) => ' '.repeat(indent.length));

    // The comparison also catches what the tokens hide, such as a link with a text of its own.
    return rendered(toMarkdown(typed)) === rendered(source) ? typed : undefined;
  } catch {
    return undefined; // it is nested too deeply
  }
}

function typedForm(token: Token): string {
  const inner = () => ('tokens' in token && token.tokens ? token.tokens.map(typedForm).join('') : token.raw);
  switch (token.type) {
    case 'paragraph':
      return inner();
    case 'strong':
      return `[b]${inner()}[/b]`;
    case 'em':
      return `[i]${inner()}[/i]`;
    case 'br':
      return '\n';
    case 'escape':
      return token.raw.slice(1);
    case 'html':
      return token.raw.replace(/^<(\/?[bi])>$/, '[$1]');
    default:
      return token.raw.replaceAll('\n', ' ');
  }
}

/** Returns HTML that is equal for two texts if they look the same. */
function rendered(source: string): string {
  return markdown
    .parse(source, { async: false })
    .replace(/<(\/?)strong>/g, '<$1b>')
    .replace(/<(\/?)em>/g, '<$1i>')
    .replace(/[ \n]+/g, ' ')
    .trim();
}

/** Adds a style to a range of a typed text, line by line, or removes it. It returns the range of the same words. */
export function toggleStyle(text: string, [from, to]: [number, number], style: Style) {
  const [open, close] = [`[${style}]`, `[/${style}]`];
  const [before, selected, after] = [text.slice(0, from), text.slice(from, to), text.slice(to)];
  if (before.endsWith(open) && after.startsWith(close)) {
    const plain = selected.replaceAll(open, '').replaceAll(close, '');
    const start = from - open.length;
    return { text: before.slice(0, start) + plain + after.slice(close.length), from: start, to: start + plain.length };
  }

  const styled = selected.replace(/\n+/g, `${close}$&${open}`);
  const start = from + open.length;
  return { text: before + open + styled + close + after, from: start, to: start + styled.length };
}
