import type { Cluster } from './cluster';
import { expect, test } from './fixtures';
import { createHunt } from './player';

const projector = { viewport: { width: 1920, height: 1080 }, hasTouch: false };
const minutes = (n: number) => new Date(Date.now() + n * 60_000).toISOString();

const names = (
  'Compass Roses,The Lost Causes,Map Folders,Wrong Turn Society,Night Owls,X Marks the Spot,Puffin Patrol,' +
  'The Extraordinarily Long-Winded Wanderers of Class 7b,Trailblazers,Die Spürnasen,Sea Dogs,Slow and Steady,Latecomers'
).split(',');

/** Creates a hunt in which each team has solved fewer clues than the one before, and the last team none. */
async function playedHunt(cluster: Cluster, id: string): Promise<void> {
  const clues = Array.from({ length: 13 }, (_, i) => ({ id: `c${i}`, points: 10 + 10 * (i % 4), answers: ['yes'] }));
  clues.push({ id: 'jackpot', points: 1000, answers: ['yes'] });
  const description = 'Thirteen stations between the **harbor** and the castle. Bring good shoes.';
  const schedule = { starts_at: minutes(-80), ends_at: minutes(42) };
  await cluster.api('POST', '/hunts', {
    public: true,
    id,
    title: 'The Old Town Trail',
    description,
    registration: 'open',
    ...schedule,
    clues,
  });
  for (const [i, name] of names.entries()) {
    await cluster.addTeam(id, { id: `t${i}`, name, division: i % 3 ? 'Juniors' : 'Seniors' });
  }
  const lines = names.flatMap((_, i) =>
    Array.from({ length: 12 - i }, (_, n) => {
      const at = minutes(-78 + ((n + 0.1 + ((i * 7 + n * 3) % 9) / 11) * 76) / (12 - i));
      return JSON.stringify({ key: `k${n}`, team: `t${i}`, clue: `c${n}`, answer: 'yes', at });
    }),
  );
  const headers = { Authorization: `Bearer ${cluster.adminToken}` };
  const url = `${cluster.proxy.upstreams.at(-1)}/v1/hunts/${id}/submissions:batch`;
  expect(await (await fetch(url, { method: 'POST', headers, body: lines.join('\n') })).text()).not.toContain('"error"');
}

// The responses are injected, because three nodes cannot lose a partition's quorum and keep the controller's.
test('the big screen keeps its standings through an outage, and says how old they are', async ({ cluster, device }) => {
  await createHunt(cluster, { id: 'outage', clues: [{ id: 'one', points: 1, answers: ['yes'] }] });
  await cluster.api('POST', '/hunts/outage/teams/otters/submissions', { clue: 'one', answer: 'yes' });
  const screen = await device('outage', projector);
  const { page, context } = screen;
  const leader = page.getByRole('listitem').filter({ hasText: 'Otters' }).first();
  const graph = page.locator('.screen-graph .graph');
  const note = page.getByText(/^Standings as of .* They will update by themselves\.$/);
  await screen.open('/h/outage/board');
  await expect(graph).toBeVisible();

  await context.route(/\/leaderboard/, async (route) => {
    if (!route.request().url().includes('consistency=stale')) {
      const json = { type: 'urn:cairn:problem:unavailable', title: 'Unavailable', status: 503, code: 'unavailable' };
      return route.fulfill({ status: 503, contentType: 'application/problem+json', json });
    }
    const response = await route.fetch();
    return route.fulfill({ response, headers: { ...response.headers(), 'cairn-staleness': '4m10s' } });
  });
  cluster.proxy.sendEvent('outage', 'outdated', { since: minutes(0) });
  await expect(note).toContainText('less than a minute ago');
  await expect(leader).toBeVisible();
  await expect(graph).toBeVisible();

  await page.reload();
  await expect(note).toContainText(/4\smin ago/);
  await expect(leader).toBeVisible();

  await context.unrouteAll({ behavior: 'wait' });
  cluster.proxy.sendEvent('outage', 'leaderboard', {});
  await expect(note).toBeHidden();
  await expect(graph).toBeVisible();
});

test('the big screen follows the hunt', async ({ cluster, device }) => {
  await playedHunt(cluster, 'old-town');
  const screen = await device('projector', projector);
  const { page } = screen;
  const rows = page.getByRole('listitem');
  await screen.open('/h/old-town/board');
  await page.getByRole('button', { name: 'Stop turning pages' }).click();
  await expect(rows).toHaveCount(10);
  await expect(rows.first()).toContainText('Compass Roses');
  await expect(page.getByRole('timer')).toContainText(/Time left[34]\d:\d\d/);
  await expect(page.getByRole('img', { name: /^Scores over time.*Compass Roses/ })).toBeVisible();
  await expect(page.getByRole('link')).toHaveAttribute('href', `${cluster.url}/h/old-town`);
  await screen.audit('board');

  await page.getByRole('button', { name: 'Next page' }).click();
  await expect(rows.last()).toContainText('Latecomers');
  await page.getByRole('button', { name: 'Next page' }).click();
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await rows.first().evaluate((row) => {
    const animate = row.animate.bind(row);
    row.animate = (frames, timing) => ((row.dataset.moved = JSON.stringify(frames)), animate(frames, timing));
  });
  await cluster.api('POST', '/hunts/old-town/teams/t12/submissions', { clue: 'jackpot', answer: 'yes' });
  await expect(rows.first()).toContainText('Latecomers');
  await expect(rows.nth(1)).toHaveAttribute('data-moved', /"translate":\["0 -\d+px","0 0"\]/);
  await page.emulateMedia({ reducedMotion: 'reduce' });

  await page.getByText('Juniors').first().click();
  await expect(rows).toHaveCount(8);
  await page.reload();
  await expect(rows.first()).toContainText('The Lost Causes');

  await cluster.api('POST', '/hunts/old-town/state', { state: 'paused' });
  await expect(page.getByRole('banner')).toContainText('Paused');
  await screen.setOnline(false);
  await expect(page.getByRole('status')).toContainText('Offline');
  await cluster.api('POST', '/hunts/old-town/state', { state: 'open' });
  await screen.setOnline(true);
  await expect(page.getByRole('timer')).toBeVisible();

  await page.setViewportSize({ width: 390, height: 844 });
  await screen.open('/h/old-town/board');
  await expect(rows).toHaveCount(10);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  await screen.audit('board-phone');
});

test('the home page lists public hunts, and a private board needs a token', async ({ cluster, device }) => {
  const clues = [{ id: 'one', points: 1, answers: ['yes'] }];
  await cluster.api('POST', '/hunts', {
    id: 'spring',
    public: true,
    title: 'Spring Puzzle Night',
    starts_at: minutes(3000),
    clues,
  });
  await cluster.api('POST', '/hunts', { id: 'staff', title: 'Staff Party', clues });
  const laptop = await device('laptop', { viewport: { width: 1280, height: 800 } });
  const { page } = laptop;
  await laptop.open('/');
  await expect(page.getByRole('listitem').filter({ hasText: 'Spring Puzzle Night' })).toContainText('Starts');
  await expect(page.getByText('Staff Party')).toHaveCount(0);
  await laptop.audit('home');

  await laptop.open('/h/staff/board');
  await page.getByLabel('Organizer token').fill('guess');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('alert')).toContainText('not valid');
  await laptop.audit('board-sign-in');
  await page.getByLabel('Organizer token').fill(cluster.adminToken);
  await page.keyboard.press('Enter');
  await expect(page.getByRole('heading', { name: 'Staff Party' })).toBeVisible();
  await expect(page.getByText('No teams yet')).toBeVisible();
  await laptop.audit('board-empty');
});
