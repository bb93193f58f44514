/** Finds English on a page in another language, for component tests and browser tests. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { flatten, parseMessage, placeholders, read, type Namespace } from './messages.ts';

/** Returns the words of a text in lower case, with a space around each word. */
const words = (text: string) =>
  ` ${
    text
      .toLowerCase()
      .match(/\p{L}+/gu)
      ?.join(' ') ?? ''
  } `;

/** Returns the runs of words between the arguments of a namespace's messages. */
function phrases(namespace: Namespace, language: string): string[] {
  return [...flatten(read(namespace, language)).values()]
    .map(parseMessage)
    .flatMap((parts) => [...parts, ...placeholders(parts).flatMap((part) => Object.values(part[2] ?? {}).flat())])
    .filter((part) => typeof part === 'string')
    .map(words);
}

/** Returns the runs of at least three words in the English formats of the server's messages. */
function serverPhrases(): string[] {
  const file = join(import.meta.dirname, '../../internal/translate/translations/de.json');
  return Object.keys(JSON.parse(readFileSync(file, 'utf8')) as object)
    .flatMap((format) => format.split(/%[^a-z]*[a-z]/i))
    .map(words)
    .filter((phrase) => phrase.trim().split(' ').length >= 3);
}

/**
 * Returns the lines with words of an English message that the language's own messages do not have. A single word counts
 * only on a line of its own, because it may be part of a name.
 */
export function englishLines(lines: string[], language: string, namespace: Namespace): string[] {
  const own = phrases(namespace, language).join('');
  const all = [...phrases(namespace, 'en'), ...(namespace === 'console' ? serverPhrases() : [])];
  const english = all.filter((phrase) => phrase.trim().length > 2 && !own.includes(phrase));
  const isEnglish = (line: string) =>
    english.some((phrase) => (phrase.trim().includes(' ') ? line.includes(phrase) : line === phrase));
  return lines.filter((line) => isEnglish(words(line)));
}
