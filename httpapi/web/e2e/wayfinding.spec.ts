import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture, verdicts } from './player';

test('a drawing becomes a plan, and then a turned map', async ({ cluster, organizer, device }) => {
  const code = await createHunt(cluster, {
    id: 'yard',
    map: {},
    clues: [{ id: 'oak', title: 'The oak', answers: ['acorn'] }],
  });
  const desk = await organizer('/h/yard/build', { serviceWorkers: 'block' });
  const { page } = desk;
  async function save() {
    await Promise.all([
      page.waitForResponse((response) => response.request().method() === 'PUT' && response.ok()),
      button(page, 'Save').click(),
    ]);
    return (await cluster.api<{ clues: { location: object }[] }>('GET', '/hunts/yard/teams/otters/clues')).clues[1]!
      .location;
  }
  await chooseFile(page, 'Use my own drawing', await picture(page, 'image/png', 600, 300), 'image/png');
  const plan = (await page.locator('.leaflet-image-layer').boundingBox())!;
  expect(plan.width / plan.height).toBeCloseTo(2, 1);
  await page.mouse.click(plan.x + plan.width / 2, plan.y + plan.height / 2);
  await button(page, 'Pin of Station 2').waitFor();
  expect(await save()).toMatchObject({ x: expect.closeTo(0.5), y: expect.closeTo(0.5) });

  const player = await device('yard');
  const phone = player.page;
  await join(player, 'yard', code);
  await phone.getByRole('link', { name: 'Map', exact: true }).click();
  await expect(button(phone, 'Station 2').locator('.pin-head')).toHaveText('1');

  const json = { enabled: true, addresses: [{ name: 'School, Oslo', lat: 60, lon: 10 }] };
  await page.route(/\/v1\/addresses.*q=school/, (route) => route.fulfill({ json }));
  await button(page, 'More map actions').click();
  await page.getByRole('menuitem', { name: 'Align the picture' }).click();
  await page.getByLabel('Or go to coordinates').fill('school');
  await button(page, 'Go').click();
  await button(page, 'School, Oslo').click();
  // The middle lies between the two other corners, so it stays where it is.
  await button(page, 'Top left').hover();
  const handle = (await button(page, 'Top left').boundingBox())!;
  const to = { x: handle.x + 60, y: handle.y - 40 };
  await page.mouse.down();
  await page.mouse.move(to.x, to.y, { steps: 3 });
  await page.mouse.up();
  const corner = await page
    .locator('.map-turned image')
    .evaluate((image: SVGImageElement) => new DOMPoint().matrixTransform(image.getScreenCTM()!).toJSON());
  expect(Math.hypot(corner.x - to.x, corner.y - to.y)).toBeLessThan(3);
  await button(page, 'Done').click();
  expect(await save()).toEqual({ show: 'exact', lat: expect.closeTo(60, 4), lon: expect.closeTo(10, 4) });
  await expect(phone.locator('.map-turned image')).toBeVisible();
});

test('a phone points the way, checks in by itself, and prints a certificate', async ({ cluster, device }) => {
  const place = { points: 10, location: { show: 'exact' }, answers: [{ kind: 'geo', lat: 47.2, lon: 8.5 }] };
  const code = await createHunt(cluster, {
    id: 'way',
    auto_check_in: true,
    finish_clue: 'home',
    reveal: 'manual',
    ending: 'All is well.',
    clues: [
      { id: 'home', ...place },
      { id: 'pier', after: 'A boat is waiting.', ...place },
      { id: 'well', location: { lat: 47.2, lon: 8.5 }, arrive: { within_m: 30 }, answers: ['deep'] },
    ],
  });
  const phone = await device('way');
  const { page } = phone;
  await page.addInitScript(`
    window.calls = new Set();
    navigator.vibrate = () => calls.add('vibrate');
    navigator.wakeLock.request = async () => void calls.add('wake lock');
    window.print = () => {};`);
  await phone.moveTo(47.1991, 8.5);
  await join(phone, 'way', code);
  await page.getByRole('link', { name: 'pier' }).click();
  await expect(page.getByRole('link', { name: 'Open in a maps app' })).toHaveAttribute('href', /47\.2.*8\.5/);
  await expect(async () => {
    const west = { absolute: true, alpha: 90, beta: 30, gamma: 0 };
    await page.evaluate((init) => dispatchEvent(new DeviceOrientationEvent('deviceorientationabsolute', init)), west);
    await expect(page.locator('.place .direction svg')).toHaveCSS('rotate', '-270deg', { timeout: 500 });
  }).toPass();

  await phone.moveTo(47.2, 8.5);
  await expect.poll(async () => (await verdicts(cluster, 'way')).sort()).toEqual(['arrived', 'correct']);
  expect(await page.evaluate('[...calls]')).toEqual(['wake lock', 'vibrate']);

  await cluster.api('POST', '/hunts/way/freeze', {});
  const position = { lat: 47.2, lon: 8.5, accuracy_m: 5 };
  const finish = await cluster.api('POST', '/hunts/way/teams/otters/submissions', { clue: 'home', position });
  expect(finish).toMatchObject({ verdict: 'correct' });
  await cluster.api('POST', '/hunts/way/state', { state: 'closed' });
  await page.getByRole('link', { name: 'Results', exact: true }).click();
  await page.getByRole('link', { name: 'Open your keepsake' }).click();
  await expect(page.getByRole('article')).toContainText(/A boat is waiting.*All is well/s);
  const certificate = page.getByRole('region', { name: 'Certificate' });
  await phone.audit('keepsake');
  await expect(certificate).not.toContainText('1st place');
  await cluster.api('POST', '/hunts/way/reveal');
  await expect(certificate).toContainText('1st place');

  const sheets = async (format: string) => (await page.pdf({ format })).toString('latin1').match(/\/Type \/Page\b/g);
  expect(await sheets('A4')).toHaveLength(2);
  await button(page, 'Print the certificate').click();
  expect(await sheets('Letter')).toHaveLength(1);
});
