import { beforeEach, expect, test } from 'vitest';
import { advance, example, expectAccessible, MINUTE, screen, server } from '../../testing';
import { answer, backend, clue, openApp, openTab, press, screenText } from '../../testing/player';

const REGISTER = 'POST /v1/hunts/{hunt}/teams';
const START = 'POST /v1/hunts/{hunt}/teams/{team}/start';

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

test('the clock is started by a request of its own if the node has not started it', async () => {
  server.allow(START);
  await openApp('', { team: { clock: { state: 'ready' } } });

  await press('Start');

  expect(server.requests(START)).toHaveLength(1);
});

test('a start that came with the registration is sent again after a restore', async () => {
  server.on(START, () => backend.team);
  server.on(REGISTER, () => {
    backend.signedIn = true;
    const team = { ...backend.team, receipt: 'receipt-of-start' };
    return { team: backend.team, token: '', joined: { team, title: '', state: backend.changes() } };
  });
  await openApp('', { team: { clock: { state: 'running' } } });
  await press('Start');
  expect(server.requests(START)).toEqual([]);

  await advance(MINUTE);
  backend.set({ hunt: { restored_at: new Date().toISOString() }, team: { clock: { state: 'ready' } } });
  await advance(MINUTE);

  const key = server.requests(REGISTER)[0]!.headers.get('Cairn-Start');
  expect(server.requests(START).map(({ headers }) => headers.get('Idempotency-Key'))).toEqual([key]);
  expect(server.bodies(START)).toMatchObject([{ contact: 'receipt-of-start' }]);
});
