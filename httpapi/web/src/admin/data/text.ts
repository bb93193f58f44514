import { language } from '../../i18n';

/** Returns a text of a hunt's document in the console's language, or else in the first one that it has. */
export function textOf(text: string | Record<string, string> | undefined): string {
  return (typeof text === 'object' ? (text[language] ?? Object.values(text)[0]) : text) ?? '';
}
