/** The journey of a party on its defaults, from New hunt to the treasure. */

import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from './cluster';
import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { photograph } from './photo';
import { button, chooseFile } from './player';

// A parent's laptop has no certificate, so its pages are not a secure context.
test.use({ clusterOptions: { publicHost: LAN_HOST } });

const PLACES = ['Mailbox', 'Fridge', 'Spoon', 'Sofa', 'Bed', 'Shoe', 'Toothbrush'];

async function moveStart(cluster: Cluster, hunt: string, start: Date): Promise<void> {
  const url = `${cluster.url}/v1/hunts/${hunt}`;
  const headers = { Authorization: `Bearer ${cluster.adminToken}` };
  const current = await fetch(url, { headers });
  const body = JSON.stringify({ ...(await current.json()).document, starts_at: start.toISOString() });
  const version = current.headers.get('ETag')!;
  const response = await fetch(url, { method: 'PUT', headers: { ...headers, 'If-Match': version }, body });
  expect(response.status, await response.text()).toBe(200);
}

test('a parent prints a hunt without typing, and children follow its pictures', async ({ cluster, device }) => {
  const desk = (await device('parent')).page;
  let clicks = 0;
  await desk.exposeFunction('countClick', () => clicks++);
  await desk.addInitScript(`addEventListener('pointerup', () => countClick(), true); print = () => {}`);

  await desk.goto(`${cluster.publicUrl}/admin#token=${cluster.adminToken}`);
  await desk.getByRole('link', { name: 'Create your first hunt' }).click();
  await desk.getByRole('button', { name: /^Party/ }).click();
  await desk.getByRole('radio', { name: '3 to 5' }).check();
  for (const name of [...PLACES, 'Write the clues', 'Make my hunt', 'Print']) await button(desk, name).click();
  await expect.poll(() => clicks).toBe(13); // the browser's own dialog takes one more

  // The links come from the paper, which is one page.
  await desk.pdf({ path: join(cluster.dir, 'hide.pdf') });
  execFileSync('pdftoppm', ['-gray', '-r', '150', 'hide.pdf', 'page'], { cwd: cluster.dir });
  const pages = readdirSync(cluster.dir).filter((name) => name.startsWith('page-'));
  expect(pages).toHaveLength(1);
  const links = execFileSync('zbarimg', ['--quiet', '--raw', ...pages], { cwd: cluster.dir, stdio: 'pipe' });
  const linkOf = (code: string) =>
    links
      .toString()
      .split('\n')
      .find((link) => link.endsWith(code))!;
  const [start, ...stations] = (await desk.getByRole('code').allInnerTexts()).map(linkOf);
  const drawings = await desk
    .locator('.hiding-list img')
    .evaluateAll((all) => all.map((image) => decodeURIComponent(image.getAttribute('src')!.split(',')[1]!)));

  // Without a phone, the start slip shows the first place, and each further slip shows the next place.
  const onSlips = await desk
    .locator('.hiding-slips img')
    .evaluateAll((all: HTMLImageElement[]) => Promise.all(all.map(async ({ src }) => (await fetch(src)).text())));
  expect(onSlips.slice(0, -1)).toEqual(drawings);

  // The children come 18 hours after the hunt was made. Their time and the delays of their hints begin with the scan.
  const hunt = desk.url().split('/').at(-2)!;
  const printedAt = Date.now();
  await moveStart(cluster, hunt, new Date(printedAt - 18 * 3_600_000));
  const team = () => cluster.api<{ clock: { starts_at: string } }>('GET', `/hunts/${hunt}/teams/team-1`);
  expect(await team()).toMatchObject({ clock: { state: 'ready' } });
  const children = await device('children');
  const phone = children.page;
  const decoder = phone.waitForEvent('requestfinished', (request) => request.url().includes('qr-scanner-worker'));
  await phone.goto(start!);
  const shownDrawing = () =>
    phone.locator('.simple-task img').evaluate(async ({ src }: HTMLImageElement) => (await fetch(src)).text());
  await expect.poll(shownDrawing).toBe(drawings[0]);
  await expect(phone.getByRole('navigation')).toBeHidden();
  expect(Date.parse((await team()).clock.starts_at)).toBeGreaterThan(printedAt);

  // The mailbox is beyond the Wi-Fi. Its scan counts once the children are back.
  await decoder;
  await children.setOnline(false);
  const shot = { width: 1200, x: 0.5, y: 0.5, turn: 0.3, tilt: 0.3 };
  await chooseFile(phone, 'Scan a code', await photograph(phone, stations[0]!, shot));
  await expect(phone.locator('.verdict')).toContainText(/saved/i);
  await children.setOnline(true);
  await expect.poll(shownDrawing).toBe(drawings[1]);

  // A slip that is found by guessing gets a cross, and still works at its turn.
  await phone.goto(stations[2]!);
  await expect(phone.getByText('Not right')).toBeAttached();
  for (let i = 1; i < stations.length; i++) {
    await expect.poll(shownDrawing).toBe(drawings[i]);
    await phone.goto(stations[i]!);
  }
  await expect(phone.getByRole('img', { name: 'Treasure' })).toBeInViewport({ ratio: 1 });
  expect(await team()).toMatchObject({ solves: PLACES.length, score: 0 });

  // After Start over, the same slip starts the time again.
  await button(desk, 'Start over').click();
  await desk.getByLabel(/^Type .* to confirm/).fill(/\/h\/([^/]+)/.exec(desk.url())![1]!);
  await button(desk.getByRole('dialog'), 'Start over').click();
  await expect.poll(team).toMatchObject({ solves: 0, clock: { state: 'ready' } });
  await phone.goto(start!);
  await expect.poll(shownDrawing).toBe(drawings[0]);

  // The next party's run has no team yet.
  await cluster.api('POST', `/hunts/${hunt}/runs`, {});
  await desk.goto(`${cluster.publicUrl}/admin/h/${hunt}-2/hide`);
  await button(desk, 'Get the hunt ready').click();
  await expect(desk.getByRole('code')).toHaveCount(1 + PLACES.length);
  await expect(button(desk, 'Get the hunt ready')).toBeHidden();
});

test('a parent adds a hiding place for two teams, and plays to the treasure', async ({ organizer }) => {
  const { page } = await organizer('/new/party');
  for (const name of ['Fridge', 'Bed', 'Write the clues']) await button(page, name).click();
  await page.reload();
  await page.getByLabel('Teams').fill('Foxes, Owls');
  await button(page, 'Make my hunt').click();

  await page.getByRole('link', { name: 'Build', exact: true }).click();
  await page.getByRole('button', { name: /I hum in the kitchen/ }).click();
  await button(page, 'Actions for this clue').click();
  await page.getByRole('menuitem', { name: 'Duplicate' }).click();
  await page.getByLabel('Task', { exact: true }).fill('I spin your socks.');
  await page.getByLabel('Hiding place').fill('On the washing machine');

  // The trial begins at the first task, as the children's game does.
  await button(page, 'Play it yourself').click();
  await expect(button(page, 'Saved')).toBeVisible();
  const app = page.frameLocator('iframe');
  for (const [task, place] of [
    ['I hum in the kitchen', /fridge/],
    ['I spin your socks', /washing machine/],
    ['At night', /pillow/],
  ] as const) {
    await expect(app.locator('.simple-task')).toContainText(task);
    await button(page, 'Scan a sheet').click();
    await page.getByRole('menuitem', { name: place }).click();
  }
  await expect(app.getByRole('img', { name: 'Treasure' })).toBeVisible();
  await expect(app.locator('.stat.score')).toContainText('3 solved');

  await button(page, 'More for the test team').click();
  await page.getByRole('menuitem', { name: 'Start over' }).click();
  await expect(app.locator('.simple-task')).toContainText('I hum in the kitchen');

  await page.getByRole('link', { name: 'Hide', exact: true }).click();
  await expect(page.locator('.hiding-list li').nth(1)).toContainText('On the washing machine');
  await expect(page.locator('figcaption')).toHaveText(['Start: Foxes', 'Start: Owls', '1', '2', '3']);
});
