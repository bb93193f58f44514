/** The server sees a phone's actions in order and each once, also without a signal and after a restore. */

import { join as joinPath } from 'node:path';
import type { Page } from '@playwright/test';
import type { Schemas } from '../src/data/model';
import type { Cluster } from './cluster';
import type { Device } from './device';
import { expect, onEmptyServer } from './fixtures';
import { button, chooseFile, createHunt, join, picture, verdicts } from './player';

// A restore replaces the cluster.
const test = onEmptyServer();

const RESTORED = 'The hunt was restored from a backup';

/** Returns a clue for each id, whose code unlocks the next. */
function route(...ids: string[]) {
  return ids.map((id, i) => ({
    id,
    title: `Control ${id}`,
    points: 10,
    unlock: ids[i - 1],
    answers: [{ kind: 'code', value: `post-code-${id}` }],
  }));
}

async function sendCode(page: Page, id: string): Promise<void> {
  const box = page.getByRole('textbox', { name: 'Station code' });
  await box.fill(`post-code-${id}`);
  await button(page, 'Send code').click();
  await expect(box).toHaveValue('');
}

async function submissions(cluster: Cluster, hunt: string) {
  const list = await cluster.api<Schemas['Submissions']>('GET', `/hunts/${hunt}/teams/otters/submissions`);
  return list.submissions.reverse();
}

async function backUp(cluster: Cluster, name: string): Promise<string> {
  const file = joinPath(cluster.dir, `${name}.backup`);
  await cluster.cli('backup', 'create', file);
  return file;
}

async function restoreHunt(cluster: Cluster, backup: string, hunt: string): Promise<void> {
  await cluster.api('DELETE', `/hunts/${hunt}`);
  await cluster.cli('backup', 'restore-hunt', backup, hunt);
}

/** The restore of one hunt ends its sessions. */
async function joinAgain({ page }: Device, code: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Team code' }).fill(code);
  await button(page, 'Continue').click();
  await button(page, 'Join team').click();
}

test('a runner without a signal who visits the controls backwards gets no place', async ({ cluster, device }) => {
  const clues = route('c31', 'c32', 'c33', 'home');
  const race = { id: 'race', ranking: ['elapsed'], clock: {}, finish_clue: 'home', place_requires: 'finish', clues };
  const phone = await device('runner');
  const { page } = phone;
  await join(phone, 'race', await createHunt(cluster, race));
  await phone.setOnline(false);
  for (const id of ['c33', 'c32', 'c31', 'home']) await sendCode(page, id);
  await phone.setOnline(true);

  const sent = page.getByRole('list', { name: 'Saved guesses that were sent' }).getByRole('listitem');
  await expect(sent).toHaveText([/c33.*Not right/, /c32.*Not right/, /c31.*Correct!/, /home.*Not right/]);

  // A later code is sent after anything that the app has queued by itself.
  await sendCode(page, 'c32');
  await expect(page.getByRole('main')).toContainText('Control c33');
  await cluster.api('POST', '/hunts/race/state', { state: 'closed' });
  expect(await verdicts(cluster, 'race')).toEqual(['incorrect', 'incorrect', 'correct', 'incorrect', 'correct']);
  expect(await cluster.api('GET', '/hunts/race/teams/otters')).toMatchObject({ place_status: 'not_finished' });
});

test('a guess in a cooldown holds back later ones, until the player removes it', async ({ cluster, device }) => {
  const cooldown = { after: 1, base: '1h', max: '1h' };
  const riddle = { id: 'riddle', title: 'The riddle', answers: ['time'], attempts: { cooldown } };
  const phone = await device('waiting');
  const { page } = phone;
  await join(phone, 'wait', await createHunt(cluster, { id: 'wait', clues: [riddle, ...route('gate')] }));
  await page.getByRole('link', { name: 'The riddle' }).click();
  await phone.setOnline(false);
  for (const text of ['wind', 'rain']) {
    await page.getByRole('textbox', { name: 'Your answer' }).fill(text);
    await button(page, 'Submit').click();
    await expect(page.getByRole('list', { name: 'Your team’s guesses' })).toContainText(text);
  }
  await button(page, 'Back').click();
  await sendCode(page, 'gate');
  await phone.setOnline(true);

  await expect(page.getByRole('main')).toContainText('“rain” cannot be sent before');
  await phone.audit('guesses-held-back');
  expect(await verdicts(cluster, 'wait')).toEqual(['incorrect']);
  await button(page, 'Remove it and send the others').click();
  await expect.poll(() => verdicts(cluster, 'wait')).toEqual(['incorrect', 'correct']);
});

for (const kind of ['cluster', 'hunt']) {
  test(`after the restore of a ${kind}, a phone sends what was lost before its queue`, async ({ cluster, device }) => {
    const id = `chain-${kind}`;
    const team = `/hunts/${id}/teams/otters`;
    const clues = route('one', 'two', 'three', 'four');
    const code = await createHunt(cluster, { id, offline: 'all', clock: { offline_times: 'claimed' }, clues });
    const phone = await device(id);
    const { page } = phone;
    const main = page.getByRole('main');
    await join(phone, id, code);
    await expect(main).toContainText('Ready for offline play');

    await sendCode(page, 'one');
    await expect.poll(() => verdicts(cluster, id)).toHaveLength(1);
    const backup = await backUp(cluster, id);
    await sendCode(page, 'two');
    await expect(main).toContainText('Control three');
    await expect.poll(() => verdicts(cluster, id)).toHaveLength(2);
    const before = await submissions(cluster, id);

    await phone.setOnline(false);
    await sendCode(page, 'three');
    await expect(main).toContainText('Control four');
    await sendCode(page, 'four');
    await (kind === 'cluster' ? cluster.restore(backup) : restoreHunt(cluster, backup, id));
    expect(await cluster.api('GET', team)).toMatchObject({ score: 10 });
    await phone.setOnline(true);
    if (kind === 'hunt') await joinAgain(phone, code);

    await expect(main).toContainText(RESTORED);
    await expect(main).toContainText('This phone has sent 1 lost action again');
    await expect.poll(() => cluster.api('GET', team)).toMatchObject({ score: 40, claimed_solves: 3 });
    const after = await submissions(cluster, id);
    expect(after.map(({ clue }) => clue)).toEqual(['one', 'two', 'three', 'four']);
    expect(after[1]!.key).toBe(before[1]!.key);
    await phone.audit('restored');
    await button(page, 'Got it').first().click();
    await expect(main).not.toContainText(RESTORED);
  });
}

for (const undone of ['nothing', 'reset', 'erasure']) {
  test(`a photo and a hint without offline play, after a restore and ${undone}`, async ({ cluster, device }) => {
    const id = `photo-${undone}`;
    const team = `/hunts/${id}/teams/otters`;
    const hint = { id: 'h', text: 'Smile.', cost: 1 };
    const pose = { id: 'pose', title: 'The pose', answers: [{ kind: 'photo' }], hints: [hint] };
    const code = await createHunt(cluster, { id, clues: [pose, ...route('gate')] });
    const backup = await backUp(cluster, id);
    const phone = await device(id);
    const { page } = phone;
    await join(phone, id, code);
    await page.getByRole('link', { name: 'The pose' }).click();
    await button(page, 'Reveal hint 1').click();
    await button(page, 'Reveal hint').click();
    await expect(page.getByRole('main')).toContainText('Smile.');
    await chooseFile(page, 'Choose a picture', await picture(page, 'image/jpeg', 100, 100));
    await button(page, 'Send photo').click();
    await expect(page.getByRole('list', { name: 'Your team’s guesses' })).toContainText('Being judged');
    await button(page, 'Back').click();

    await phone.setOnline(false);
    await restoreHunt(cluster, backup, id);
    if (undone === 'reset') await cluster.api('POST', `${team}/reset`);
    if (undone === 'erasure') await cluster.api('POST', `/hunts/${id}/erase`, { teams: ['otters'] });
    await phone.setOnline(true);
    await joinAgain(phone, code);

    // This follows whatever is sent again.
    await sendCode(page, 'gate');
    const resent = undone === 'nothing';
    await expect.poll(() => verdicts(cluster, id)).toEqual(resent ? ['pending', 'correct'] : ['correct']);
    expect(await cluster.api('GET', team)).toMatchObject({ score: resent ? 9 : 10 });
  });
}

test('Reopen offers to count the time since End as a pause', async ({ cluster, organizer }) => {
  await createHunt(cluster, { id: 'gap', clock: { limit: '1h' }, clues: route('gate') });
  const { stopped_at } = await cluster.api<Schemas['Hunt']>('POST', '/hunts/gap/state', { state: 'closed' });
  const desk = await organizer('/h/gap/live');
  await button(desk.page, 'Reopen').click();
  const dialog = desk.page.getByRole('dialog');
  await expect(dialog.getByRole('checkbox', { name: /as a pause/ })).toBeChecked();
  await desk.audit('console-reopen');
  await button(dialog, 'Reopen').click();
  const reopened = { state: 'open', pauses: [{ from: stopped_at, until: expect.any(String) }] };
  await expect.poll(() => cluster.api('GET', '/hunts/gap')).toMatchObject(reopened);
});
