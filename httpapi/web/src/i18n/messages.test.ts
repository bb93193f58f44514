import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { messageUses } from '../../build/message-uses.ts';
import * as messages from '../../build/messages.ts';
import { parseGlossary } from './glossary';
import { bind, setOccasion, type Part } from './message';

const { argumentsOf, NAMESPACES, compile, flatten, parseMessage, placeholders, read } = messages;

const files = NAMESPACES.flatMap((namespace) =>
  messages.languagesOf(namespace).map((language) => ({ namespace, language })),
);
const isForServer = (path: string) => /^(shell|sheets)\./.test(path);

test('the documented languages exist', () => {
  expect(messages.languagesOf('player')).toEqual(expect.arrayContaining(['en', 'de', 'es', 'fr', 'ja', 'ar']));
  expect(messages.languagesOf('console')).toEqual(expect.arrayContaining(['en', 'de', 'es', 'fr']));
});

describe.each(files)('the $namespace namespace in $language', ({ namespace, language }) => {
  const english = flatten(read(namespace, 'en'));
  const own = flatten(read(namespace, language));
  const where = (wrong: (message: string, path: string) => boolean) =>
    [...own].filter(([path, message]) => english.has(path) && wrong(message, path));

  test('has exactly the English messages', () => {
    const missing = [...english.keys()].filter((path) => !own.has(path));
    const obsolete = [...own.keys()].filter((path) => !english.has(path));
    const isRequired = (path: string) => !path.endsWith('@lesson') || isForServer(path); // pages have a glossary
    expect([...missing, ...obsolete].filter(isRequired)).toEqual([]);
  });

  test('has variants that can be used in place of their messages', () => {
    for (const [path, variant] of [...own].filter(([path]) => path.endsWith('@lesson'))) {
      const original = own.get(path.split('@')[0]!)!;
      expect(argumentsOf(original), path).toEqual(expect.arrayContaining(argumentsOf(variant)));
      expect(argumentsOf(variant).length > 0, path).toBe(argumentsOf(original).length > 0);
    }
  });

  test('has the same arguments', () => {
    expect(where((message, path) => argumentsOf(message).join() !== argumentsOf(english.get(path)!).join())).toEqual(
      [],
    );
  });

  // A single word, such as "Team", is often the same in another language.
  test.runIf(language !== 'en')('has no phrase that is still English', () => {
    const isPhrase = (message: string) => /[a-z]{2} [a-z]{2}/i.test(message) && message !== 'Capture the flag';
    expect(where((message, path) => message === english.get(path) && isPhrase(message))).toEqual([]);
  });

  // The form for millions in French and Spanish is optional.
  test.each(['cardinal', 'ordinal'] as const)('has the %s forms of the numbers below 200', (type) => {
    const rules = new Intl.PluralRules(language, { type });
    const forms = Array.from({ length: 200 }, (_, n) => rules.select(n));
    const lacksForm = (message: string) =>
      placeholders(parseMessage(message)).some(
        ([, kind, cases]) => kind === type && forms.some((form, n) => !cases![form] && !cases![`=${n}`]),
      );
    expect(where(lacksForm)).toEqual([]);
  });

  test.runIf(namespace === 'player')('gives the server only what it can format', () => {
    expect(where((message, path) => isForServer(path) && /\{(?!\w+\})|'/.test(message))).toEqual([]);
    expect(own.get('sheets.months')!.split(/\s/)).toHaveLength(12);
  });
});

function sources(relative: string, pattern: RegExp, recursive = false) {
  const directory = join(messages.directory, relative);
  return readdirSync(directory, { recursive, encoding: 'utf8' })
    .filter((name) => pattern.test(name) && !/[._]test\.|\.d\.ts$/.test(name))
    .map((name) => ({ name, text: readFileSync(join(directory, name), 'utf8') }));
}

test('every message is used', () => {
  const uses = sources('..', /\.tsx?$/, true).flatMap(({ name, text }) => messageUses(name, text));
  const prefixes = [...new Set(uses)].map((use) => `${use}.`);
  const server = [...sources('../..', /\.go$/), ...sources('../../../internal/sheets', /\.(go|html)$/)];
  function isUsed(namespace: string, path: string): boolean {
    if (isForServer(path)) return server.some(({ text }) => text.includes(`"${path.split('.')[1]}"`));
    if (path.endsWith('Glossary')) return true;
    const full = `${namespace}.${path}.`;
    return prefixes.some((prefix) => full.startsWith(prefix) || prefix.startsWith(full));
  }
  for (const namespace of NAMESPACES) {
    const unused = [...flatten(read(namespace, 'en')).keys()].filter((path) => !isUsed(namespace, path.split('@')[0]!));
    expect.soft(unused, namespace).toEqual([]);
  }
});

test.each(NAMESPACES)('in the %s namespace, a variant can be used in place of its message', (namespace) => {
  const english = flatten(read(namespace, 'en'));
  for (const [path, variant] of [...english].filter(([path]) => path.includes('@'))) {
    const original = english.get(path.replace(/@(party|lesson|photos|walk)$/, ''));
    expect(original, path).not.toBeOneOf([undefined, variant]);
    expect(argumentsOf(original!), path).toEqual(expect.arrayContaining(argumentsOf(variant)));
    expect(argumentsOf(variant).length > 0, path).toBe(argumentsOf(original!).length > 0);
  }
});

test('an occasion chooses its variants', () => {
  const group = bind({ who: 'Teams', 'who@lesson': 'Pupils', start: 'Start' }, 'en') as object;

  setOccasion('lesson');
  expect({ ...group }).toEqual({ who: 'Pupils', start: 'Start' });
  setOccasion('walk');
  expect({ ...group }).toEqual({ who: 'Teams', start: 'Start' });
});

test('a lesson replaces whole words of a message, but not its values or its variant', () => {
  const words = parseGlossary('team=pupil, your team is=you are');
  const source = { a: 'Team {team}: your team is in steam, teamed', b: 'x', 'b@lesson': 'team' };
  const group = bind(compile(source, source), 'en', false, { lesson: words }) as {
    a: (values: object) => string;
    b: string;
  };

  setOccasion('lesson');
  expect([group.a({ team: 'A team' }), group.b]).toEqual(['Pupil A team: you are in steam, teamed', 'team']);
  setOccasion(undefined);
  expect(group.a({ team: 'A' })).toBe('Team A: your team is in steam, teamed');
});

test('a lesson in German has the dative and the genitive of its nouns', () => {
  const words = parseGlossary(read('player', 'de').lessonGlossary as string);
  const german = new Map(NAMESPACES.flatMap((name) => [...flatten(read(name, 'de'), `${name}.`)]));
  const texts = [...german].map(([path, text]) => german.get(`${path}@lesson`) ?? words(text));
  const broken = /(von \{[^}]*\} other \{#|(bei|vor|allen) anderen|jedes) Schüler\b|Stunde-[A-Z]/;
  expect(texts.filter((text) => broken.test(text))).toEqual([]);
});

/**
 * What a pupil must not read: a word for a team, its members or the organizers, the plural of "you", and what a glossary
 * makes of a sentence about a team, such as "create a pupil". Japanese and Arabic also list the words for
 * playing and judging. A new language needs an entry.
 */
const TEAM_WORDS: Record<string, RegExp> = {
  en: /\bteam|organizers|(create|join|your) (a |the )?pupil|pupil (card|code|name)/i,
  de: /team|spielleitung|schulkind|\bprofil|\b(euch|euer|eure[mnrs]?|habt|könnt|seid|prüft|sprecht|fragt)\b|\bihr\b(?! (Name|Wert))/i,
  es: /equipo|compañer|la organización|perfil|vuestr|\b(tu|mi|ese|del?|al|crea un) alumno\b/i,
  fr: /équip|organisateurs|(votre|mon|une|cette|toute l’) ?élève\b|de votre session|la vôtre/i,
  ja: /チーム|仲間|主催者|プレイ|遊|審査|スタッフ|生徒(を作|に参加|の仲間|の誰か|全員|の動き|の質問|の回答|をリセット)/,
  ar: /فريق|فرق|زميل|زملا|منظم|معلم(ون|ين)|لا?عب|تحكيم|الدرس|ة[كي]|حسابك|تلميذ[كي]|أنشئ تلميذ|كم(?!\p{L})/u,
};

/** The messages that no pupil gets: those of teams with several players, of visitors, and of pages without a hunt. */
const NOT_IN_A_LESSON = [
  /^(home|shell|sheets|visit|keepsake)\./,
  /Glossary$/,
  /^register\.(?!wrongCode|badName|full|chooseDivision|nameHint|yourCode)/,
  /^join\.(joining|confirm|otherTeam)$/,
  /^team\.(addPhone|addPhoneHelp|qr|test)$/,
];

test.each(messages.languagesOf('player'))('a lesson in %s speaks to one pupil, and never to a team', (language) => {
  const source = read('player', language);
  const words = parseGlossary(source.lessonGlossary as string);
  const own = flatten(source);
  const textOf = (parts: Part[]): string =>
    parts
      .map((part) =>
        typeof part === 'string'
          ? part
          : Object.values(part[2] ?? {})
              .map(textOf)
              .join(' '),
      )
      .join(' ');

  const shown = [...own]
    .filter(([path]) => !path.includes('@') && !NOT_IN_A_LESSON.some((pattern) => pattern.test(path)))
    .map(([path, message]) => {
      const variant = own.get(`${path}@lesson`);
      return [path, variant ? textOf(parseMessage(variant)) : words(textOf(parseMessage(message)))] as const;
    });

  expect(shown.filter(([, text]) => TEAM_WORDS[language]!.test(text))).toEqual([]);
});

// It would keep the words of the hunt that was open when the module was loaded.
test.each(['lesson', 'photos'])('no constant keeps a message whose words depend on the occasion %s', (occasion) => {
  const words = parseGlossary(read('player', 'en')[`${occasion}Glossary`] as string);
  const english = new Map(NAMESPACES.flatMap((name) => [...flatten(read(name, 'en'), `${name}.`)]));
  const varies = (path: string) => {
    const text = english.get(path)?.replace(/\{\w+/g, '') ?? '';
    return words(text) !== text || english.has(`${path}@${occasion}`);
  };
  const pages = sources('..', /\.tsx?$/, true).filter(({ name }) => !name.startsWith('testing/'));
  const uses = pages.flatMap(({ name, text }) => messageUses(name, text, true));
  expect(uses.filter(varies)).toEqual([]);
});

test('uses are found through aliases, and an index uses a whole group', () => {
  const text = `import { t } from '../i18n';
    const { join: words, unused } = t;
    show(words.title, t.errors[code as keyof typeof t.tabs], other.words);`;
  expect(messageUses('a.ts', text)).toEqual(['player.join.title', 'player.errors']);
});

const FORMS = '{n, plural, =0 {none} one {one} two {two} few {few} many {many} other {# other}}';

test.each([
  ['en', FORMS, { n: 0 }, 'none'],
  ['de', FORMS, { n: 1200 }, '1.200 other'],
  ['ar', FORMS, { n: 103 }, 'few'],
  ['ar-EG', FORMS, { n: 100 }, '١٠٠ other'],
  ['fr', '{n, plural, one {one} other {other}}', { n: 1e6 }, 'other'],
  ['en', '{n} and {n, number}', { n: 2030 }, '2030 and 2,030'],
  ['en', '{on, select, true {<{name}>} other {}}', { on: true, name: '{n}' }, '<{n}>'],
  ['ar', '{name}!', { name: 'Owls' }, '\u2068Owls\u2069!'],
])('in %s, %s with %j is %s', (locale, message, values, expected) => {
  const namespace = bind(compile({ message }), locale, locale === 'ar') as { message: (values: object) => string };
  expect(namespace.message(values)).toBe(expected);
});

test('English replaces a message that is missing or has other arguments', () => {
  const compiled = compile({ a: 'Yes', b: 'No', c: '{team}' }, { a: 'Ja', c: '{name}' });
  expect(compiled).toEqual({ a: 'Ja', b: 'No', c: [['team']] });
});
