import { describe, expect, test } from 'vitest';
import * as solver from '../../../testing/solver';
import { withPuzzle } from './clue';
import { answersOf, KINDS, makePuzzle, taskOf, type Kind, type Puzzle } from './puzzle';
import { seeded } from './random';

const MEDIA = '0'.repeat(64);
const LATIN = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ';
const LANGUAGES = ['en', 'de', 'es', 'fr'];
const RUNS = Number(process.env.PUZZLE_RUNS ?? 100);

function solve(kind: Kind, puzzle: Puzzle, dictionary: string[]): string {
  if (kind === 'mirror') return solver.solveMirror(puzzle.svg);
  if (kind === 'anagram') return solver.solveAnagram(puzzle.svg, dictionary);
  if (kind === 'search') return solver.solveSearch(puzzle.svg, taskOf(puzzle, MEDIA));
  return solver.solveCipher(puzzle.svg);
}

/** Returns random words that suit a kind. The first has at least five characters, and so is nowhere by chance. */
function randomText(kind: Kind, seed: number): string {
  const random = seeded(seed);
  const hasDigits = ['shift', 'morse', 'mirror'].includes(kind) && random(2) === 0;
  const characters = LATIN + (hasDigits ? '0123456789' : '');
  const length = 5 + random(kind === 'search' ? 26 : 56);
  const next = (i: number) => (i > 4 && random(7) === 0 ? ' ' : '') + characters[random(characters.length)];
  return Array.from({ length }, (_, i) => next(i)).join('');
}

describe.each(KINDS)('%s', (kind) => {
  test('a random text is decoded from the task and the picture, whose markup does not have it', () => {
    for (let seed = 0; seed < RUNS; seed++) {
      const text = randomText(kind, seed);
      const letters = text.replaceAll(' ', '');
      const puzzle = makePuzzle(kind, text.toLowerCase(), LANGUAGES[seed % 4]!, seed)!;

      expect(puzzle?.solution, `seed ${seed}`).toBe(text);
      expect(solve(kind, puzzle, text.split(' ')), `seed ${seed}`).toBe(kind === 'search' ? letters : text);
      for (const markup of [taskOf(puzzle, MEDIA), puzzle.hint, puzzle.svg, puzzle.svg.replace(/<.*?>/g, '')]) {
        expect(markup.toUpperCase().replace(/\W/g, ''), `seed ${seed}`).not.toContain(letters);
      }
    }
  });

  test('the same arguments give the same puzzle', () => {
    expect(makePuzzle(kind, 'old oak', 'en', 7)).toEqual(makePuzzle(kind, 'old oak', 'en-GB', 7));
  });
});

test('the keys are the usual ones, so that a player who knows a cipher needs none', () => {
  const key = (kind: Kind, text = 'oak') => solver.keyOf(makePuzzle(kind, text, 'en', 1)!.svg);
  const distances = key('shift').map(({ text, below }) => (LATIN.indexOf(text) - LATIN.indexOf(below) + 26) % 26);

  expect(new Set(distances).size).toBe(1);
  for (const cell of key('numbers')) expect(LATIN[Number(cell.text) - 1]).toBe(cell.below);
  for (const cell of key('morse', 'año 1')) expect(solver.morseLetter(cell)).toBe(cell.below);
  for (const cell of key('pigpen')) expect(solver.pigpenLetter(cell)).toBe(cell.below);
});

test('mirror writing has no text that could be read backwards', () => {
  expect(makePuzzle('mirror', 'Tür 12', 'de', 1)!.svg).not.toContain('<text');
});

test('a hint does not end in the middle of an umlaut', () => {
  expect(makePuzzle('morse', 'Tür', 'de', 1)).toMatchObject({ hint: expect.stringMatching(/ T…$/), solution: 'TUER' });
  expect(makePuzzle('morse', 'Küche', 'de', 1)!.hint).toMatch(/ KÜ…$/);
});

test('the hint of an anagram tells it from other words', () => {
  const { svg, hint } = makePuzzle('anagram', 'melon', 'en', 1)!;

  expect(solver.solveAnagram(svg, ['LEMON', 'MELON'])).toBe('MELON');
  expect(hint).toBe('It begins with MEL…');
});

test('letters that invite it spell no rude word', () => {
  for (let seed = 0; seed < RUNS; seed++) {
    const grid = makePuzzle('search', 'tis as sexist as its tests', LANGUAGES[seed % 4]!, seed)!;

    expect(['ASS', 'SEX', 'TIT', 'CON', 'CUL', 'SAU'].flatMap(solver.occurrences(grid.svg))).toEqual([]);
    expect(makePuzzle('anagram', 'hits', 'en', seed)!.description).not.toContain('S H I T');
    expect(makePuzzle('shift', 'oat', 'en', seed)!.description).not.toContain('S E X');
  }
});

const ALL = KINDS.join(' ');
const TEXTS: [language: string, text: string, kinds: string][] = [
  ['en', 'bed', ALL],
  ['en', 'Dad’s T-shirt!', ALL],
  ['de', 'Kühlschrank', ALL],
  ['de', 'große Fußmatte', ALL],
  ['fr', 'boîte aux lettres', ALL],
  ['fr', 'l’œuf du garçon', ALL],
  ['es', '¿El buzo\u0301n?', ALL],
  ['es', 'bañera', 'shift numbers morse mirror anagram search'],
  ['pl', 'Łódź', 'shift numbers morse pigpen mirror anagram'],
  ['tr', 'ışık', 'shift numbers morse pigpen mirror anagram'],
  ['en', 'Otto', 'shift numbers morse pigpen anagram search'],
  ['en', 'Room 12 at 10:30', 'shift morse mirror'],
  ['en', '4711', 'shift morse mirror'],
  ['el', 'θησαυρός', 'shift numbers anagram'],
  ['ru', 'зелёный чай', 'shift numbers anagram'],
  ['uk', 'їжак', 'shift numbers anagram'],
  ['ar', 'تحت الشجرة', 'anagram'],
  ['ja', 'れいぞうこ', 'anagram'],
  ['ja', '冷蔵庫', ''],
  ['th', 'ตู้เย็น', ''],
  ['en', '2+2', ''],
  ['en', '<b>', ''],
  ['en', '?!', ''],
  ['en', 'ab'.repeat(31), ''],
];

test.each(TEXTS)('in %s, "%s" suits the kinds: %s', (language, text, kinds) => {
  expect(KINDS.filter((kind) => makePuzzle(kind, text, language, 1)).join(' ')).toBe(kinds);
});

// TestConsolePuzzles in httpapi/systemtest/handlers/console_test.go sends each clue's solution to the real server.
test('records what players decode, with the answers that their clues get in the strictest hunt', async () => {
  const hunt = { id: 'puzzles', normalize: 'exact', registration: 'open' };
  const cases = new Set<string>();
  for (const [language, text] of TEXTS) {
    for (const kind of KINDS) {
      const puzzle = makePuzzle(kind, text, language, 1);
      if (!puzzle) continue;

      const { answers } = withPuzzle(hunt, {}, language, { task: '', answers: answersOf(puzzle, text) });
      cases.add(JSON.stringify({ solution: solve(kind, puzzle, puzzle.solution.split(' ')), answers }));
    }
  }

  const clues = [...cases].map((each, i) => JSON.stringify({ id: `clue-${i}`, ...JSON.parse(each) }));
  const file = `[${JSON.stringify(hunt).slice(0, -1)},"clues":[\n${clues.join(',\n')}\n]}]\n`;
  await expect(file).toMatchFileSnapshot('../../../../../systemtest/handlers/testdata/console/puzzles.json');
});

test('a puzzle in a second language leaves the first alone, and translates its hint', () => {
  const hunt = { languages: ['en', 'de'] };
  const clue = { prompt: 'Brr!', answers: [{ en: 'fridge', de: 'Kühlschrank' }] };

  const english = withPuzzle(hunt, clue, 'en', { task: 'A', hint: 'FRI…', answers: ['fridge'] });
  const both = withPuzzle(hunt, english, 'de', { task: 'B', hint: 'KÜH…', answers: ['Kühlschrank'] });

  expect(both).toEqual({
    prompt: { en: 'Brr!\n\nA', de: 'B' },
    hints: [{ id: expect.any(String), text: { en: 'FRI…', de: 'KÜH…' } }],
    answers: clue.answers,
  });
});
