import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { formatPath } from './json';
import { localized, missingTexts, TEXT_FIELDS, withLanguages, withTranslation } from './languages';
import { merge } from './merge';

const languages = ['de', 'es'];
const fixed = { id: 'oak', skip: { after: '5m' }, meta: { title: 'x' }, nudges: [{ kind: 'code', value: 'AB' }] };
const hunt = {
  languages,
  title: { de: 'Hof', es: 'Patio' },
  clues: [{ ...fixed, after: 'Gut', answers: ['Eiche'], choices: [{ id: 'a' }] }],
};

test('the text fields are those of the schema', () => {
  const fields = new Set<string>();
  JSON.parse(readFileSync('../../cluster/hunt/document/schema.json', 'utf8'), (field, schema) => {
    const forms = JSON.stringify((schema?.items ?? schema)?.anyOf ?? '');
    if (schema?.description && forms.includes('/Translations')) fields.add(field);
    return schema;
  });
  expect(fields).toEqual(new Set([...TEXT_FIELDS, 'value', 'DocumentAnswer']));
});

test('deleted clues and choices are not translated', () => {
  const deleted = {
    clues: [{ id: 'oak', deleted_choices: [{ id: 'a', text: 'Eiche' }] }],
    deleted_clues: [{ id: 'gate', title: 'Tor', answers: ['Eisen'] }],
  };
  expect(withLanguages({ languages, ...deleted }, ['es', 'de'])).toMatchObject(deleted);
  expect(missingTexts({ languages, ...deleted }).get('es')).toEqual([]);
});

test('one language of a text is edited', () => {
  expect(withTranslation('Hof', languages, 'es', 'Patio')).toEqual(hunt.title);
  expect(withTranslation(hunt.title, languages, 'es', undefined)).toBe('Hof');
  expect(withTranslation(hunt.title, languages, 'de', undefined)).toEqual({ es: 'Patio' });
  expect(withTranslation('Hof', languages, 'de', undefined)).toBeUndefined();
  expect(withTranslation(['Hof', 'Tor'], languages, 'es', ['Patio'])).toEqual([hunt.title, 'Tor']);
  expect(withTranslation(['Tor', hunt.title], languages, 'de', ['Hof'])).toEqual([hunt.title]);
});

test('texts keep their language when the default changes', () => {
  const swapped = withLanguages(hunt, ['es', 'de']);
  expect(swapped.clues).toEqual([{ ...hunt.clues[0], after: { de: 'Gut' }, answers: [{ de: 'Eiche' }] }]);
  expect(withLanguages(swapped, languages)).toEqual(hunt);
  expect(withLanguages(hunt, ['es'])).toEqual({ ...hunt, languages: ['es'], title: 'Patio' });
  expect(localized(hunt, 'es')).toEqual({ ...hunt, title: 'Patio' });
  expect(missingTexts(hunt).get('es')!.map(formatPath)).toEqual(['clues[0].after']);
});

test('a translation merges with an edit of the original', () => {
  const result = merge({ ...hunt, title: 'Hof' }, hunt, { ...hunt, title: 'Schulhof' });
  expect(result).toMatchObject({ conflicts: [], merged: { title: { de: 'Schulhof', es: 'Patio' } } });
});
