import { beforeEach, expect, test } from 'vitest';
import { advance, example, expectAccessible, MINUTE, screen, server } from '../../testing';
import { answer, backend, clue, openApp, openTab, press, screenText } from '../../testing/player';

const REGISTER = 'POST /v1/hunts/{hunt}/teams';

const kitchen = clue('kitchen', { prompt: 'What did painters take from the kitchen?' });
const jar = clue('jar', { kinds: ['code'], arrive: { by: 'station' } });

beforeEach(() => {
  backend.signedIn = false;
  backend.set({
    hunt: { registration: 'visitors', leaderboard: 'none' },
    team: { visitor: true },
    intro: 'Ida Morel left us a locked box.',
    clues: [kitchen, jar],
  });
  server.on(REGISTER, () => example(REGISTER, { team: backend.team }));
});

test('one press leads from the poster to the first task', async () => {
  await openApp('');
  await expectAccessible();

  await press('Start');

  expect(server.bodies(REGISTER)).toEqual([{}]);
  expect(screenText()).toMatch(/Ida Morel left us a locked box.*What did painters take from the kitchen/);
  expect(screen.queryByRole('link', { name: 'Ranks' })).toBeNull();
});

test('one press leads from the sheet of a station to its task', async () => {
  await openApp('c#JAR-CODE');

  backend.willJudge('arrived', { clue: 'jar' }, () => ({
    clues: [kitchen, clue('jar', { prompt: 'Count the hands.' })],
  }));
  await press('Start');

  expect(backend.guesses).toMatchObject([{ answer: 'JAR-CODE' }]);
  expect(screenText()).toContain('Count the hands.');
});

test('a visitor who has solved everything gets the ending', async () => {
  await openApp('', { clues: [kitchen] });
  await press('Start');

  backend.willJudge('correct', {}, () => ({ ending: 'The box holds only a small mirror.' }));
  await answer('egg');
  await openTab('Results');

  expect(screenText()).toContain('only a small mirror');
});

test('a visitor who was deleted starts again', async () => {
  await openApp('');
  await press('Start');

  backend.endSession();
  await advance(MINUTE);
  expect(screenText()).toContain('Your last visit has ended');

  await press('Start');
  expect(server.requests(REGISTER)).toHaveLength(2);
  expect(screenText()).toContain('What did painters take from the kitchen?');
});
