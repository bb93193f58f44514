import { expect, test } from 'vitest';
import { expectAccessible, json, networkError, screen, server, user } from '../../../testing';
import { allowLivePage, choose, field, oldTown, press } from '../../../testing/console';
import {
  choosePeriod,
  expectGoldenVersions,
  openEditor,
  openNewHunt,
  pick,
  save,
  stored,
} from '../../../testing/editor';
import type { JsonObject } from '../json';
import { copyClues, mediaOf } from './copies';
import { MISSIONS } from './missions';

test('each occasion has 24 missions, which differ in each language of the console', () => {
  const tasks = Object.values(MISSIONS)
    .flat()
    .flatMap(({ task }) => [task.en, task.de, task.es, task.fr]);

  for (const missions of Object.values(MISSIONS)) expect(missions).toHaveLength(24);
  expect(new Set(tasks).size).toBe(4 * 120);
  for (const task of tasks) expect(task, 'a short text without Markdown').toMatch(/^[^*_[\]$<|#]{15,80}$/);
});

test('a mission is added in all languages of the hunt, and is not offered again', async () => {
  const { en, de } = MISSIONS.city[0]!.task;
  await openEditor({ id: 'old-town', languages: ['de-CH', 'it', 'en'] });
  await choose('Library', 'Photo missions');
  await user.click(field('City'));
  await user.click(screen.getByText(de));
  await expectAccessible();
  await press('Add 1 clue');
  await save();

  expect(stored().clues).toMatchObject([{ prompt: { 'de-CH': de, en }, points: 10, answers: [{ kind: 'photo' }] }]);
  await choose('Library', 'Photo missions');
  expect(field('City')).toBeChecked();
  expect(screen.getByRole('dialog')).not.toHaveTextContent(de);
});

test('a school trip is made without typing, and staff see its photos first', async () => {
  await openNewHunt({ form: 'photos' });
  await press('Choose ready-made missions');
  await user.click(field('School trip'));
  await press('Pick 10 for me');
  await press('Add 10 missions');
  allowLivePage();
  await choosePeriod();
  await press('Make my hunt');

  expect(stored()).not.toHaveProperty('photos');
  expect(stored().clues!.map(({ answers }) => answers)).toEqual(Array.from({ length: 10 }, () => [{ kind: 'photo' }]));
});

const [PICTURE, FILE, FLAG] = ['a', 'b', 'c'].map((digit) => digit.repeat(64));
const DATE = '2020-05-01T10:00:00Z';

const earlier: JsonObject = {
  id: 'spring',
  languages: ['de', 'en'],
  shuffle: true,
  attempts: { limit: 1 },
  map: { image: FILE },
  rounds: [{ id: 'town' }],
  stations: [{ id: 'oak', code: '7KQ4M-9XDWT', lat: 47.2, lon: 8.5 }, { id: 'unused' }],
  prizes: [{ id: 'cup', clue: 'gate' }],
  clues: [
    {
      id: 'gate',
      round: 'town',
      prompt: { de: 'Woraus?', en: 'Made of what?' },
      arrive: { station: 'oak' },
      answers: [{ de: 'Eisen', en: 'iron' }, FLAG!],
      hints: [{ id: 'look', text: `![](media:${PICTURE})`, at: DATE }],
      closes_at: DATE,
      key_cost: 1,
    },
    { id: 'tree', unlock: { all: ['gate'] }, answers: [{ kind: 'code', station: 'oak' }] },
    {
      id: 'safe',
      unlock: { any: ['gate', { at: DATE }] },
      location: { x: 0.5, y: 0.5 },
      files: [{ name: 'plan.pdf', media: FILE }],
      answers: [
        { kind: 'code', value: 'ABCDE-12345' },
        { kind: 'code', value: '4711' },
      ],
    },
    {
      id: 'quiz',
      choices: [
        { id: 'a', text: 'Oslo', alias: 'x3f9a2' },
        { id: 'b', text: 'Bergen' },
      ],
      answers: [{ kind: 'choice', value: 'a' }],
    },
  ],
};

test('copies keep what they need, and lose what belongs to the earlier hunt', () => {
  const { clues, stations } = copyClues(earlier, ['quiz', 'safe', 'tree', 'gate'], { languages: ['en'] });
  const [gate, tree, safe, quiz] = clues;
  const id = expect.stringMatching(/^(clue|station)-/);
  const station = stations[0]!.id;

  expect(stations).toEqual([{ id, title: 'oak', lat: 47.2, lon: 8.5 }]);
  expect(gate).toEqual({
    id,
    prompt: 'Made of what?',
    arrive: { station },
    answers: ['iron', FLAG],
    hints: [{ id: 'look', text: `![](media:${PICTURE})` }],
  });
  expect(tree).toEqual({ id, title: 'tree', unlock: { all: [gate!.id] }, answers: [{ kind: 'code', station }] });
  expect(safe).toMatchObject({
    unlock: undefined,
    location: undefined,
    answers: [{ value: undefined }, { value: '4711' }],
  });
  expect(quiz).toMatchObject({ shuffle: true, attempts: { limit: 1 }, choices: [{ alias: undefined }, {}] });
  expect(mediaOf(clues)).toEqual([PICTURE, FILE]);
});

test('a copy stays as strict as its hunt was, and brings no children’s screen', () => {
  const answers = ['Fe', { value: 'iron', normalize: 'loose' }, { kind: 'number', value: 26 }];
  const source = { normalize: 'exact', clues: [{ id: 'a', answers, meta: { screen: 'simple' } }] };
  expect(copyClues(source, ['a'], {}).clues[0]).toMatchObject({
    answers: [{ value: 'Fe', normalize: 'exact' }, answers[1], answers[2]],
    meta: undefined,
  });
});

test('a condition is dropped without its clue, and in a fixed order', () => {
  expect(copyClues(earlier, ['tree'], {}).clues[0]!.unlock).toBeUndefined();
  expect(copyClues(earlier, ['gate', 'tree'], { order: 'fixed' }).clues[1]!.unlock).toBeUndefined();
});

test('clues are added once all of their files have been copied', async () => {
  const spring = oldTown({ id: 'spring', title: 'Spring', document: earlier as never });
  server.on('GET /v1/hunts', { hunts: [spring] });
  server.on('GET /v1/hunts/{hunt}/media/{media}', () => new Response('bytes'));
  server.on('POST /v1/hunts/{hunt}/media', networkError);
  await openEditor({ id: 'old-town', languages: ['en', 'de'], clues: [{ id: 'gate', answers: ['oak'] }] });
  await choose('Library', 'Clues from your other hunts');
  const edited = server.handlerOf('GET /v1/hunts/{hunt}')!;
  server.on('GET /v1/hunts/{hunt}', (sent) =>
    sent.params.hunt === 'spring' ? json(spring) : (edited(sent) as Response),
  );
  await pick('Take clues from', 'Spring (spring)');
  await press('Select all');
  await expectAccessible();

  await press('Add 4 clues');
  expect(screen.getByText('Saved')).toBeInTheDocument();

  server.on('POST /v1/hunts/{hunt}/media', { id: PICTURE!, size: 5, type: 'image/png' });
  await press('Add 4 clues');
  await save();
  await expectGoldenVersions('copied-clues');
});
