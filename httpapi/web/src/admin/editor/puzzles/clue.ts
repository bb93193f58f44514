/** Puts a puzzle into a clue of a draft. */

import { newHintId } from '../items';
import { asList, asObject, asText, isObject, isTranslations, type Json, type JsonObject, type Value } from '../json';
import { languagesOf, translationOf, withTranslation } from '../languages';

/** An answer is a text, a text by language, or an object with either as its value. */
const fieldsOf = (answer: Value): JsonObject =>
  isObject(answer) && !isTranslations(answer) ? answer : { value: answer };
const isText = (answer: Value) => (fieldsOf(answer).kind ?? 'text') === 'text';

/** Whether any one text solves a clue. At a station, in contrast, a puzzle only says where to go. */
export const isTyped = (clue: JsonObject) => asList(clue.answers).every(isText) && (clue.require ?? 'any') === 'any';

/** Returns a clue's first text answer, if possible in a language. */
export function firstAnswer(clue: JsonObject, language: string): string {
  const { value } = fieldsOf(asList(clue.answers).find(isText));
  return asText(asObject(value)[language] ?? value);
}

interface Parts {
  task: string;
  hint?: string;
  answers: string[];
}

/** Adds a puzzle's parts to a clue, in one of the hunt's languages. What the organizer has written stays. */
export function withPuzzle(hunt: JsonObject, clue: JsonObject, language: string, parts: Parts): JsonObject {
  const languages = hunt.languages ? languagesOf(hunt) : [language];
  const read = (text: Value) => asText(translationOf(text, languages, language));
  const write = (text: Value, to: string) => withTranslation(text, languages, language, to);

  // A puzzle for a second language translates the hint of the first, which ends in the same way.
  function withHint(hints: JsonObject[], hint: string): Json[] {
    if (hints.some(({ text }) => read(text) === hint)) return hints;
    const original = hints.find(({ text }) => !read(text) && asText(text).endsWith('…'));
    if (!original) return [...hints, { id: newHintId(), text: write(undefined, hint) }];
    return hints.map((each) => (each === original ? { ...each, text: write(each.text, hint) } : each));
  }

  return {
    ...clue,
    prompt: write(clue.prompt, [read(clue.prompt).trimEnd(), parts.task].filter(Boolean).join('\n\n')),
    hints: parts.hint ? withHint(asList(clue.hints).map(asObject), parts.hint) : clue.hints,
    answers: parts.answers.length > 0 ? withAnswers(hunt, asList(clue.answers), parts.answers) : clue.answers,
  };
}

/** A puzzle shows neither case nor every accent, so its answers are matched loosely even where others are not. */
function withAnswers(hunt: JsonObject, answers: Json[], texts: string[]): Json[] {
  const isLoose = (normalize: Value) => !['case', 'trim', 'exact'].includes(asText(normalize ?? hunt.normalize));
  const accepted = answers
    .map(fieldsOf)
    .filter(({ normalize }) => isLoose(normalize))
    .flatMap(({ value }) => (isObject(value) ? Object.values(value) : [value]));

  const added = texts
    .filter((text) => !accepted.includes(text))
    .map((value) => (isLoose(hunt.normalize) ? value : { value, normalize: 'loose' }));
  return [...answers.filter((answer) => asText(fieldsOf(answer).value)), ...added];
}
