/** The parts of a document, as problems, findings and conflicts name them. */

import { editor as editorText } from '../../i18n/console';
import { hasSlip, isParty } from '../hiding/party';
import { titles } from './conditions';
import { subjectOf, titleOf } from './items';
import { asList, asObject, getIn, parsePath, type JsonObject } from './json';

/** Names a field of the document. A field without a message has its name in the hunt file. */
export const fieldName = (field: string) => (editorText.fields as Record<string, string | undefined>)[field] ?? field;

/** Names the value at a path by its form and its field, as in "The gate › Hints". A station or prize adds its title. */
export function settingName(document: JsonObject, path: string): string {
  const { list, id } = subjectOf(document, path);
  const field = path.split(/[.[]/)[list === 'settings' ? 0 : 2];
  const form = list === 'settings' ? editorText.settings.title : titles(document)(list, id);
  const index = list === 'settings' && /^\w+\[(\d+)\]/.exec(path)?.[1];
  const item = index && titleOf(asObject(asList(document[field!])[Number(index)]));
  const owner = asObject(getIn(document, parsePath(path).slice(0, 2)));
  const isHidingPlace = field === 'solution' && isParty(document) && hasSlip(owner);
  return [form, isHidingPlace ? editorText.hiding.place.label : field && fieldName(field), item]
    .filter(Boolean)
    .join(' › ');
}
