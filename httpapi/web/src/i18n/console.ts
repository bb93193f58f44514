/** The console's messages, by area. */
import { language, messages } from '.';

export const {
  audit,
  cluster,
  editor,
  frame,
  hunts,
  inbox,
  live,
  online,
  owners,
  prizes,
  report,
  results,
  storage,
  teams,
  time,
  visits,
} = messages('console');

/** Returns a label as it is written within a sentence. German nouns keep their capitals. */
export function inSentence(label: string): string {
  return language === 'de' ? label : label.toLocaleLowerCase(language);
}
