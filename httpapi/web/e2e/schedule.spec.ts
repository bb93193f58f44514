import type { Hunt, Team } from '../src/data/model';
import { expect, test } from './fixtures';
import { button } from './player';

const MINUTE = 60_000;

// The browser is in New York. Tokyo has no daylight saving time, so its clocks are always 9 hours ahead of UTC.
const inTokyo = (at: number) => new Date(at + 9 * 60 * MINUTE).toISOString().slice(0, 16);

test('a race is planned, scheduled, repaired and ended', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', {
    id: 'cup',
    state: 'draft',
    time_zone: 'Asia/Tokyo',
    ranking: ['points', 'elapsed'],
    finish_clue: 'home',
    clock: { limit: '60m', late_penalty: { points: 2, per: '1m' } },
    clues: [
      { id: 'a', points: 100, answers: ['x'] },
      { id: 'home', title: 'Home', points: 0, answers: ['x'] },
    ],
  });
  for (const name of ['Ants', 'Bees', 'Cats', 'Dogs', 'Eels']) {
    await cluster.addTeam('cup', { id: name.toLowerCase(), name, kind: name === 'Eels' ? 'guest' : 'normal' });
  }
  const starts = async () =>
    (await cluster.api<{ teams: Team[] }>('GET', '/hunts/cup/teams')).teams.map((team) => Date.parse(team.starts_at!));
  const desktop = await organizer('/h/cup/teams', { timezoneId: 'America/New_York' });
  const { page } = desktop;
  const dialog = page.getByRole('dialog');
  const goTo = (name: string) => page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name }).click();
  async function submit(action: string) {
    await button(dialog, action).click();
    await expect(dialog).toBeHidden();
  }
  const now = Math.floor(Date.now() / MINUTE) * MINUTE;

  await test.step('plan the starts, and schedule the hunt half an hour after the first', async () => {
    await button(page, 'Starts').click();
    await page.getByRole('menuitem', { name: 'Plan the starts' }).click();
    await page.getByLabel('Teams at a time').fill('2');
    await page.getByLabel('First start (Tokyo time)').fill(inTokyo(now + 60 * MINUTE));
    await expect(dialog.getByRole('row')).toHaveText([/Start/, /Tokyo.*Ants, Bees/, /Cats, Dogs/, /Eels/]);
    await submit('Set 5 starts');
    expect(await starts()).toEqual([60, 60, 65, 65, 70].map((minutes) => now + minutes * MINUTE));

    await goTo('Live');
    await button(page, 'Schedule').click();
    await page.getByLabel('Start (Tokyo time)').fill(inTokyo(now + 90 * MINUTE));
    await expect(page.getByLabel(/Move the starts of 5 teams 30\smin later/)).toBeChecked();
    await submit('Schedule');
    await expect(page.getByText('until the start')).toBeVisible();
    expect(await starts()).toEqual([90, 90, 95, 95, 100].map((minutes) => now + minutes * MINUTE));
  });

  const first = now - 180 * MINUTE;
  await test.step('three hours pass, and a finish is granted with its time', async () => {
    const url = `${cluster.url}/v1/hunts/cup`;
    const headers = { Authorization: `Bearer ${cluster.adminToken}` };
    const read = await fetch(url, { headers });
    const body = JSON.stringify({ ...((await read.json()) as Hunt).document, starts_at: new Date(first) });
    const put = await fetch(url, {
      method: 'PUT',
      headers: { ...headers, 'If-Match': read.headers.get('ETag')! },
      body,
    });
    expect(put.status, await put.text()).toBe(200);
    await cluster.api('POST', '/hunts/cup/teams:shift', { by: '-270m' });
    for (const [team, clue, minutes] of [
      ['ants', 'a', 20],
      ['bees', 'a', 20],
      ['bees', 'home', 58],
      ['cats', 'a', 20],
      ['eels', 'a', 20],
    ] as const) {
      const at = new Date(first + minutes * MINUTE).toISOString();
      await cluster.api('POST', `/hunts/cup/teams/${team}/adjustments`, { kind: 'solve', clue, at, reason: 'Seen' });
    }
    await desktop.open('/admin/h/cup/teams/ants');
    await button(page, 'Adjust').click();
    await page.getByLabel('Adjustment').selectOption('solve');
    await page.getByLabel('Clue', { exact: true }).selectOption('home');
    await expect(dialog).toContainText(/This makes the team 2\shr.* late/);
    await page.getByRole('radio', { name: 'Earlier' }).check();
    await page.getByLabel('Happened at').fill(inTokyo(first + 55 * MINUTE));
    await expect(dialog).not.toContainText('late');
    await page.getByLabel('Reason').fill('Flat battery');
    await submit('Apply');
  });

  await test.step('end with the results held, and read them', async () => {
    await goTo('Live');
    await button(page, 'End').click();
    await expect(dialog).toContainText('teams have not finished');
    await page.getByLabel('Hold the results').check();
    await submit('End the hunt');
    expect(await cluster.api('GET', '/hunts/cup')).toMatchObject({ state: 'closed', frozen: true });
    await cluster.api('PATCH', '/hunts/cup/teams/dogs', { status: 'disqualified' });
    await page.getByRole('link', { name: 'Reveal' }).click();
    await button(page, 'Publish the results').click();
    await submit('Publish the results');
    await expect(page.getByRole('table', { name: 'Standings' }).getByRole('row')).toHaveText([
      /Rank/,
      /^1Ants.*55:00100$/,
      /^2Bees.*58:00100$/,
      /^–Cats.*Did not finish/,
      /^–Eels.*Guest/,
      /^–Dogs.*Disqualified/,
    ]);
    await page.getByRole('button', { name: '1st place' }).click();
    await expect(page.getByText('Ants is above Bees')).toContainText('finished in less time, 55:00 against 58:00.');
    await desktop.audit('results-explained');
  });
});

test('starts follow a pasted list, and one press accepts all times of a team', async ({ cluster, organizer }) => {
  const start = Date.now() - 60 * MINUTE;
  const clues = ['a', 'b', 'c'].map((id) => ({ id, points: 10, answers: ['x'], round: id === 'c' ? 'far' : 'near' }));
  await cluster.api('POST', '/hunts', {
    id: 'staggered',
    starts_at: new Date(start),
    rounds: [{ id: 'near' }, { id: 'far' }],
    divisions: [{ id: 'short', rounds: ['near'] }],
    clues,
  });
  const desktop = await organizer('/h/staggered/teams');
  const { page } = desktop;
  const dialog = page.getByRole('dialog');
  await button(page, 'Paste a list').first().click();
  await dialog.getByRole('textbox').fill('Name\tDivision\nWrens\tshort\nAnts\tshort\nMoles\tshort');
  await button(dialog, 'Add 3 teams').click();
  await expect(dialog).toBeHidden();
  await button(page, 'Starts').click();
  await page.getByRole('menuitem', { name: 'Plan the starts' }).click();
  await expect(dialog.getByRole('row')).toHaveText([/Start/, /Wrens/, /Ants/, /Moles/]);

  const team = '/hunts/staggered/teams/short-ants';
  const lastSolve = async () => Date.parse((await cluster.api<Team>('GET', team)).last_solve_at!);
  for (const [clue, minutes] of [
    ['a', 10],
    ['b', 20],
  ] as const) {
    const claimed_at = new Date(start + minutes * MINUTE);
    await cluster.api('POST', `${team}/submissions`, { clue, answer: 'x', claimed_at });
  }
  const arrival = await lastSolve();
  await desktop.open('/admin/h/staggered/live');
  await expect(page.getByRole('row', { name: 'Ants' })).toContainText('2/2');
  await desktop.open('/admin/h/staggered/teams/short-ants');
  const accept = button(page, 'Accept the team’s reported times');
  await accept.first().click();
  await page.locator('.snackbar', { hasText: '2 solves count' }).getByRole('button', { name: 'Undo' }).click();
  await expect.poll(lastSolve).toBe(arrival);
  await expect(accept).toHaveCount(2);
  await accept.first().click();
  await expect.poll(lastSolve).toBe(start + 20 * MINUTE);
  await expect(accept).toHaveCount(0);
});
