import { expect, test } from 'vitest';
import { advance, example, expectAccessible, fill, networkError, screen, SECOND, server } from '../../testing';
import { backend, clue, JOIN_CODE, openApp, phone, press, screenText } from '../../testing/player';

const JOIN = 'POST /v1/hunts/{hunt}/join';
const REGISTER = 'POST /v1/hunts/{hunt}/teams';

/** Rita has joined with the registration code "board", with which other players can register. */
async function signInRita(occasion: 'lesson' | 'photos'): Promise<void> {
  server.on(JOIN, ({ body }) => ({ title: 'Harbor Walk', team: body.code === 'board' ? undefined : backend.team }));
  server.on(REGISTER, ({ body: { name } }) => {
    backend.team = { ...backend.team, id: 'ben', name: name! };
    return example(REGISTER, { team: backend.team });
  });
  const hunt = { occasion, solo: true, registration: 'code' } as const;
  await openApp('', { hunt, team: { name: 'Rita' }, clues: [clue('cake')] });
}

test.each([
  ['lesson', 'join#board'],
  ['lesson', '#register=board'],
  ['photos', 'join#board'],
] as const)(
  'with the occasion %s, the address %s offers to continue as the player who is signed in',
  async (occasion, path) => {
    await signInRita(occasion);

    await openApp(path);
    expect(screenText()).not.toContain('The cake');
    await expectAccessible();
    await press('Continue as Rita');

    expect(screenText()).toMatch(/Rita.*The cake/);
    expect(location.hash).toBe('');
  },
);

test('a guest who scans the poster again gets the missions without a question', async () => {
  await signInRita('photos');

  await openApp('#register=board');

  expect(screenText()).toMatch(/Rita.*The cake/);
});

test('the next pupil at a shared tablet is told who is signed out, and gets their own questions', async () => {
  await signInRita('lesson');
  await openApp('#register=board');

  await press('This is not me');
  expect(screenText()).toContain('Rita is signed in on this device. Joining signs them out.');
  expect(screen.getByRole('button', { name: 'Continue as Rita' })).toBeVisible();
  await fill(screen.getByLabelText('Your name'), 'Ben');
  await press('Join');

  expect(server.last(REGISTER).body).toMatchObject({ name: 'Ben', registration_code: 'board' });
  expect(screenText()).toMatch(/Ben.*The cake/);
});

test('the team’s own link opens its clues without a signal, and renews the session with one', async () => {
  await openApp('', { clues: [clue('gate')] });
  await phone.setOnline(false);

  await openApp(`join#${JOIN_CODE.toLowerCase()}`);
  expect(screenText()).toContain('The gate');

  await advance(10 * SECOND);
  await phone.setOnline(true);
  expect(screenText()).toContain('The gate');
  expect(server.bodies(JOIN)).toEqual([{ code: JOIN_CODE.toLowerCase() }]);
});

test('the team’s own link does not wait for a server that never responds', async () => {
  await openApp('', { clues: [clue('gate')] });
  server.on(JOIN, () => new Promise(() => {}));

  await openApp(`join#${JOIN_CODE}`);

  expect(screenText()).toContain('The gate');
});

test('another link that is opened without a signal offers the way back, and goes on when the signal returns', async () => {
  await openApp('', { clues: [clue('gate')] });
  const foxes = { ...backend.team, id: 'foxes', name: 'Foxes' };
  server.on(JOIN, () => (backend.reachable ? { title: 'Harbor Walk', team: foxes } : networkError()));
  await phone.setOnline(false);

  await openApp('join#7KQ2-M9XD-40TB');
  await advance(5 * SECOND);
  expect(screen.getByRole('button', { name: 'Continue as Otters' })).toBeVisible();
  await phone.setOnline(true);

  expect(screenText()).toMatch(/You are joining Foxes.*Joining signs it out/);
});

test('a first link joins once', async () => {
  backend.signedIn = false;
  await openApp(`join#${JOIN_CODE}`, { clues: [clue('gate')] });

  await press('Join team');

  expect(server.bodies(JOIN)).toEqual([{ code: JOIN_CODE, dry_run: true }, { code: JOIN_CODE }]);
});
