import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { button } from './player';

// A parent's laptop has no certificate, so its pages are not a secure context.
test.use({ clusterOptions: { publicHost: LAN_HOST } });

const PLACES = ['Fridge', 'Spoon', 'Sofa', 'Bed', 'Teddy bear', 'Shoe', 'Umbrella', 'Toothbrush'];

test('a parent prints a hunt without typing, and children follow its pictures', async ({ cluster, device }) => {
  const desk = (await device('parent')).page;
  let clicks = 0;
  await desk.exposeFunction('countClick', () => clicks++);
  await desk.addInitScript(`addEventListener('pointerup', () => countClick(), true); print = () => {}`);

  await desk.goto(`${cluster.publicUrl}/admin#token=${cluster.adminToken}`);
  await desk.getByRole('link', { name: 'Create your first hunt' }).click();
  await desk.getByRole('button', { name: /^A hunt from hiding places/ }).click();
  await desk.getByRole('radio', { name: '3 to 5' }).check();
  for (const name of [...PLACES, 'Write the clues', 'Make my hunt', 'Print']) await button(desk, name).click();
  await expect.poll(() => clicks).toBe(14); // the browser's own dialog takes one more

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
    .locator('.hiding-cards img')
    .evaluateAll((all) => all.map((image) => decodeURIComponent(image.getAttribute('src')!.split(',')[1]!)));

  const phone = (await device('children')).page;
  await phone.goto(start!);
  await button(phone, 'Join team').click();
  const shownDrawing = () =>
    phone.locator('.simple-task img').evaluate(async ({ src }: HTMLImageElement) => (await fetch(src)).text());
  await expect.poll(shownDrawing).toBe(drawings[0]);

  // A code that is found too early gets a cross, and still works at its turn.
  await phone.goto(stations[1]!);
  await expect(phone.getByText('Not right')).toBeAttached();
  for (const [i, station] of stations.entries()) {
    await expect.poll(shownDrawing).toBe(drawings[i]);
    await phone.goto(station);
  }
  await expect(phone.getByRole('img', { name: 'Treasure' })).toBeInViewport({ ratio: 1 });

  // The next party's run has no team yet.
  const hunt = desk.url().split('/').at(-2);
  await cluster.api('POST', `/hunts/${hunt}/runs`, {});
  await desk.goto(`${cluster.publicUrl}/admin/h/${hunt}-2/hide`);
  await button(desk, 'Make a start code').click();
  await expect(desk.getByRole('code')).toHaveCount(1 + PLACES.length);
});
