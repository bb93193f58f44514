import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { englishLines } from '../../build/english.ts';
import { compile, read } from '../../build/messages.ts';
import type { Namespaces } from '../i18n/namespaces';
import { bind } from '../i18n/message';
import { fill, screen, textOf, user, within } from '../testing';
import { backend, clue, follow, JOIN_CODE, openApp, press, row, screenText } from '../testing/player';

const german = compile(read('player', 'en'), read('player', 'de'));
const t = bind(german, 'de', false) as Namespaces['player'];

// The server writes the language and its messages into the page.
beforeEach(() => {
  document.documentElement.lang = 'de';
  vi.stubGlobal('cairnMessages', { player: german });
});
afterEach(() => void (document.documentElement.lang = 'en'));

/** Returns the English among the page's texts, and among those that only screen readers and tooltips show. */
function english(): string[] {
  const elements = [...document.body.querySelectorAll('*')];
  const hasText = (element: Element) => [...element.childNodes].some(({ nodeType }) => nodeType === Node.TEXT_NODE);
  const labels = ['aria-label', 'title', 'placeholder', 'alt'].flatMap((name) =>
    elements.flatMap((element) => element.getAttribute(name) ?? []),
  );
  return englishLines([document.title, ...elements.filter(hasText).map(textOf), ...labels], 'de', 'player');
}

const openTab = (name: string) =>
  user.click(within(screen.getByRole('navigation', { name: t.tabs.label })).getByRole('link', { name }));

test('a German phone shows no English from the team’s card to the story’s ending and the keepsake', async () => {
  const tree = clue('tree', { title: 'Der Baum', prompt: 'Wie heißt er?' });
  backend.signedIn = false;
  await openApp(`join#${JOIN_CODE}`, {
    hunt: { title: 'Hofrallye', privacy: { retain: '90d' } },
    team: { name: 'Füchse' },
    intro: 'Die Schulglocke ist verschwunden.',
    clues: [clue('tree', { title: tree.title, kinds: ['code'], arrive: { by: 'station' } })],
    standings: { rank: 1, rows: [row('Füchse', { team: 'otters', rank: 1, score: 10, solves: 1 })] },
  });
  expect(english(), 'the card').toEqual([]);

  await press(t.join.confirm);
  expect(screenText()).toContain('Die Schulglocke ist verschwunden.');
  expect(english(), 'the intro').toEqual([]);

  await follow(/^Der Baum/);
  expect(screenText()).toContain(t.arrival.help.station);
  expect(english(), 'the way to the station').toEqual([]);

  backend.willJudge('arrived', { clue: 'tree' }, () => ({ clues: [tree, clue('thief', { title: 'Wer war es?' })] }));
  await openApp('c#BAUM-CODE');
  await fill(screen.getByLabelText(t.clue.answer), 'Eiche');
  expect(english(), 'the task').toEqual([]);

  backend.willJudge('correct');
  await press(t.clue.submit);
  expect(screenText()).toContain(t.verdict.correct);
  expect(english(), 'the verdict').toEqual([]);

  const ending = 'Ihr habt die Pause gerettet!';
  await backend.change({ clues: backend.cluesWith('thief', { state: 'solved' }), ending });
  await openTab(t.tabs.results);
  expect(screenText()).toContain(ending);
  expect(english(), 'the ending').toEqual([]);

  await follow(t.keepsake.open);
  expect(screen.getByRole('heading', { name: t.keepsake.certificate })).toBeVisible();
  expect(english(), 'the keepsake').toEqual([]);

  // The search does find English.
  screen.getByRole('main').append(Object.assign(document.createElement('p'), { textContent: '3 attempts left' }));
  expect(english()).toEqual(['3 attempts left']);
});
