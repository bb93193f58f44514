/** What the console adds to a new hunt. Every other setting that the organizer has not chosen is left to the server. */

import { language } from '../../i18n';
import { defaultZone } from '../data';
import type { JsonObject } from './json';

/** Returns a document as a draft, with the browser's time zone unless it has one. */
export const asDraft = (document: JsonObject): JsonObject => ({
  time_zone: defaultZone(),
  ...document,
  state: 'draft',
});

/** Gives a hunt without a language that of the console. Forgiving answers follow it. */
export const withLanguage = (document: JsonObject): JsonObject => ({
  ...document,
  languages: document.languages ?? [language],
});
