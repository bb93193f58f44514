import { expect, test } from 'vitest';
import { advance, expectAccessible, networkError, problem, screen, server, user, within } from '../../testing';
import { backend, clue, openApp, openTab, phone, PHOTO, press, screenText, sendPhoto } from '../../testing/player';

const WITHDRAW = 'POST /v1/hunts/{hunt}/teams/{team}/withdrawals';
const cake = clue('cake', { kinds: ['photo'] });

const openMission = (withdrawals = true) =>
  openApp('clues/cake', { hunt: { privacy: { withdrawals } }, clues: [cake] });

async function takeBack() {
  await press('Take back');
  const dialog = screen.getByRole('dialog', { name: 'Take back your photo?' });
  await user.click(within(dialog).getByRole('button', { name: 'Take back' }));
}

/** Lets the server do to the team's state what a withdrawal does. */
function serveWithdrawals() {
  const item = 'red.2';
  server.on(WITHDRAW, () => {
    backend.set({ timeline: backend.timeline.map((event) => ({ ...event, media: undefined, item })) });
    backend.set({ clues: [cake], timeline: backend.timelineWith({ type: 'photo_withdrawn', clue: 'cake', item }) });
    return undefined;
  });
}

test('a guest takes a photo back, and can send another', async () => {
  serveWithdrawals();
  await openMission();
  backend.willJudge('correct');
  await sendPhoto();
  await expectAccessible();

  await takeBack();

  expect(server.bodies(WITHDRAW)).toEqual([{ clue: 'cake', media: PHOTO }]);
  expect(screen.queryByRole('button', { name: 'Take back' })).toBeNull();
  expect(screen.getByRole('button', { name: 'Choose a picture' })).toBeVisible();
  expect(screenText()).not.toContain('not accepted');
  await openTab('Messages'); // its name would have the number of unread verdicts
  expect(screenText()).not.toContain('The cake');
});

test('a phone does not send a photo again after a restore, if it was taken back elsewhere', async () => {
  await openMission();
  const registered = backend.timeline;
  backend.willJudge('correct');
  await sendPhoto();
  backend.set({ clues: [cake], timeline: backend.timeline.map((event) => ({ ...event, media: undefined })) });
  await advance(1000);

  // The backend fails the test if it gets a guess that it does not expect.
  backend.set({ hunt: { restored_at: new Date().toISOString() }, timeline: registered });
  await advance(5000);
  expect(server.requests('POST /v1/hunts/{hunt}/media')).toHaveLength(1);
});

test('a photo that waits for a signal is taken back without one, and is never uploaded', async () => {
  await openMission();
  await phone.setOnline(false);
  await sendPhoto();

  await takeBack();
  await phone.setOnline(true);

  expect(server.requests('POST /v1/hunts/{hunt}/media')).toEqual([]);
});

test('without a signal, a photo that the server has stays, and the guest is told', async () => {
  await openMission();
  backend.willJudge('correct');
  await sendPhoto();
  await phone.setOnline(false);

  await takeBack();
  await advance(10_000);

  expect(within(screen.getByRole('dialog')).getByRole('alert')).toHaveTextContent(/connect|signal/i);
  await press('Cancel');
  expect(screen.getByRole('button', { name: 'Take back' })).toBeVisible();
});

test('a withdrawal overtakes the submission that is on its way, and the photo is not uploaded again', async () => {
  server.allow(WITHDRAW);
  await openMission();
  backend.holdMessages();
  await sendPhoto();

  await takeBack();
  expect(server.bodies(WITHDRAW)).toEqual([{ clue: 'cake', media: PHOTO }]);
  expect(screen.queryByRole('button', { name: 'Take back' })).toBeNull();

  // The backend fails the test if it gets a guess that it does not expect.
  await phone.setOnline(false);
  await phone.setOnline(true);
  expect(server.requests('POST /v1/hunts/{hunt}/media')).toHaveLength(1);
});

test('if the withdrawal finds nothing, it is repeated once the submission has arrived', async () => {
  server.on(WITHDRAW, problem(404, 'not_found'));
  await openMission();
  const deliver = backend.holdMessages();
  await sendPhoto();

  await takeBack();
  expect(screenText()).toContain('Being taken back');
  serveWithdrawals();
  backend.willJudge('correct');
  deliver();
  await advance(5000);

  expect(server.requests(WITHDRAW)).toHaveLength(2);
  expect(screen.queryByRole('button', { name: 'Take back' })).toBeNull();
});

test('without a signal, the withdrawal takes the place of a submission whose outcome is unknown', async () => {
  await openMission();
  backend.holdMessages();
  await sendPhoto();
  await phone.setOnline(false);

  await takeBack();
  await advance(10_000);
  expect(screenText()).toMatch(/Being taken back This needs a signal/);

  server.allow(WITHDRAW);
  await phone.setOnline(true);
  expect(server.bodies(WITHDRAW).at(-1)).toEqual({ clue: 'cake', media: PHOTO });
  expect(screenText()).not.toContain('Being taken back');
});

test('a withdrawal whose response is lost is repeated until it succeeds, always with the same key', async () => {
  server.on(WITHDRAW, networkError);
  await openMission();
  backend.holdMessages();
  await sendPhoto();

  await takeBack();
  expect(screenText()).toContain('Being taken back');
  await takeBack();

  server.on(WITHDRAW, () => undefined);
  await advance(60_000);
  const keys = server.requests(WITHDRAW).map(({ headers }) => headers.get('Idempotency-Key'));
  expect(keys.length).toBeGreaterThan(1);
  expect([...new Set(keys)]).toEqual([expect.any(String)]);
  expect(screenText()).not.toContain('Being taken back');
});

const NOT_TAKEN_BACK = /Not taken back What you sent for “The cake” may still be there/;

test.each([
  [409, 'conflict'],
  [422, 'invalid'],
] as const)('if a queued withdrawal gets %i, the guest is told, and the queue goes on', async (status, code) => {
  server.on(WITHDRAW, problem(status, code));
  await openMission();
  backend.holdMessages();
  await sendPhoto();

  await takeBack();
  await advance(60_000);

  expect(screenText()).not.toMatch(/Being taken back|to send/);
  expect(screenText()).toMatch(NOT_TAKEN_BACK);
  await expectAccessible();
  await press('Got it');
  expect(screenText()).not.toMatch(NOT_TAKEN_BACK);
});

test('a withdrawal that waited for a signal is rejected on another screen, and can be repeated', async () => {
  await openMission();
  const deliver = backend.holdMessages();
  await sendPhoto();
  server.on(WITHDRAW, networkError);
  await takeBack();
  backend.willJudge('correct');
  deliver();
  await openTab('Messages');

  server.on(WITHDRAW, problem(409, 'conflict'));
  await advance(60_000);
  expect(screenText()).toMatch(NOT_TAKEN_BACK);

  serveWithdrawals();
  history.back();
  await advance(100);
  await takeBack();
  expect(screenText()).not.toMatch(NOT_TAKEN_BACK);
});

test('each queued photo has its picture, and a photo that did not count says so', async () => {
  await openMission();
  await phone.setOnline(false);
  await sendPhoto();
  await sendPhoto();
  const pictures = screen.getAllByRole('button', { name: /^Enlarge picture/ });
  expect(new Set(pictures.map((button) => button.querySelector('img')!.src)).size).toBe(2);
  await expectAccessible();

  const ids = [PHOTO, 'cd'.repeat(32)];
  server.on('POST /v1/hunts/{hunt}/media', () => ({ id: ids.shift()!, type: 'image/jpeg', size: 4 }));
  backend.willJudge('correct');
  backend.willJudge('already_solved');
  await phone.setOnline(true);

  expect(screenText()).toContain('Your photos Take back Not counted Take back');
});

test('other hunts do not offer it', async () => {
  await openMission(false);
  backend.willJudge('correct');
  await sendPhoto();
  expect(screen.queryByRole('button', { name: 'Take back' })).toBeNull();
});
