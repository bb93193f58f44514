// Takes the pictures in docs/images.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium, expect, test, type Browser, type BrowserContextOptions, type Page } from '@playwright/test';
import { repository } from '../e2e/cluster';
import { findChromium } from '../e2e/device';
import { button } from '../e2e/player';
import { HUNT, playHalfway, teamId } from './game';
import { HOST, Server } from './server';

const DESKTOP = { viewport: { width: 1280, height: 800 } };
const PHONE = { viewport: { width: 390, height: 800 }, hasTouch: true, permissions: ['geolocation'] };

const server = new Server();
let browser: Browser;

test.beforeAll(async () => {
  await server.start();
  const args = [
    `--host-resolver-rules=MAP ${HOST} 127.0.0.1:${server.port}`,
    '--ignore-certificate-errors',
    '--disable-gpu',
  ];
  browser = await chromium.launch({ executablePath: findChromium(), args });
});

test.afterEach(() => Promise.all(browser.contexts().map((context) => context.close())));

test.afterAll(async () => {
  await browser?.close();
  await server.stop();
});

async function open(path: string, options: BrowserContextOptions): Promise<Page> {
  const defaults = {
    baseURL: `https://${HOST}`,
    locale: 'en-US',
    reducedMotion: 'reduce',
    deviceScaleFactor: 1.5,
  } as const;
  const page = await browser.newPage({ ...defaults, ...options });
  page.setDefaultTimeout(30_000);
  await page.goto(path);
  return page;
}

/** Returns the screen as a PNG data URL, once its pictures have loaded. */
async function capture(page: Page): Promise<string> {
  await page.mouse.move(0, 0);
  await page.waitForFunction(() => [...document.images].every((image) => image.complete));
  await page.waitForTimeout(1000); // maps and graphs are drawn in later frames, and send no signal
  return `data:image/png;base64,${(await page.screenshot({ animations: 'disabled' })).toString('base64')}`;
}

/** Writes screens side by side to a WebP file with a transparent background. Narrow ones get the frame of a phone. */
async function save(name: string, ...screens: string[]): Promise<void> {
  const page = await browser.newPage();
  const url = await page.evaluate(async (screens) => {
    const images = screens.map((src) => Object.assign(new Image(), { src }));
    await Promise.all(images.map((image) => image.decode()));
    const { width, height } = images[0]!;
    const [border, radius, gap, color] = width < height ? [12, 52, 44, '#23282d'] : [2, 14, 0, '#c5c9cc'];
    const step = width + 2 * border + gap;
    const canvas = Object.assign(document.createElement('canvas'), {
      width: images.length * step - gap,
      height: height + 2 * border,
    });
    const context = Object.assign(canvas.getContext('2d')!, { strokeStyle: color, lineWidth: 2 * border });
    for (const [i, image] of images.entries()) {
      const outline = new Path2D();
      outline.roundRect(i * step + border, border, width, height, radius - border);
      context.save();
      context.stroke(outline);
      context.clip(outline);
      context.drawImage(image, i * step + border, border);
      context.restore();
    }
    return canvas.toDataURL('image/webp', 0.75);
  }, screens);
  writeFileSync(join(repository, 'docs/images', `${name}.webp`), Buffer.from(url.split(',')[1]!, 'base64'));
  await page.close();
}

const goTo = (page: Page, name: string) => page.getByRole('navigation').getByRole('link', { name }).click();

async function openClue(page: Page, title: string): Promise<void> {
  await goTo(page, 'Clues');
  await page.getByRole('main').getByRole('link', { name: title }).first().click();
  await page.getByRole('heading', { level: 1, name: title }).waitFor();
}

function joinLink(hunt: string, name: string): string {
  const { teams } = JSON.parse(server.cli(['api', 'listTeams', '-f', `hunt=${hunt}`, '-f', `search=${name}`]));
  return `/h/${hunt}/join#${teams[0].join_code}`;
}

const BIRTHDAY = [
  ['What has keys but opens no door?', 'piano'],
  ['Roses are red, violets are blue,\nthe next clue is waiting inside a shoe.', ''],
  ['How many candles are on the cake?', '8'],
  ['The treasure is under the trampoline.', ''],
] as const;

test('a first hunt', async () => {
  const desk = await open(`/admin#token=${server.token}`, { viewport: { width: 1280, height: 860 } });
  await desk.getByRole('link', { name: 'Create your first hunt' }).click();
  const more = desk.getByRole('button', { name: /^More/ });
  await more.waitFor();
  await desk.setViewportSize({ width: 1280, height: 500 });
  await save('new-hunt', await capture(desk));
  await desk.setViewportSize({ width: 1280, height: 860 });
  await more.click();
  await desk.getByRole('button', { name: /^School yard/ }).waitFor();
  for (const [i, [task, answer]] of BIRTHDAY.entries()) {
    await desk.getByRole('textbox', { name: `Clue ${i + 1}` }).fill(task);
    await desk.getByRole('textbox', { name: `Answer ${i + 1}` }).fill(answer);
  }
  await desk.getByLabel(`Kind of clue ${BIRTHDAY.length}`).waitFor();
  await button(desk, 'Make my hunt').click();
  await desk.getByRole('button', { name: /What has keys/ }).click();
  await button(desk, 'Play it yourself').click();
  await desk.frameLocator('iframe').getByRole('link', { name: 'What has keys' }).first().click();
  await save('build', await capture(desk));
  const hunt = /h\/([^/]+)\//.exec(desk.url())![1]!;

  const [cards] = await Promise.all([desk.waitForEvent('popup'), button(desk, 'Print team cards').click()]);
  await cards.locator('.card').first().waitFor();
  await cards.emulateMedia({ media: 'print' });
  await cards.setViewportSize({ width: 700, height: 315 });
  await save('cards', await capture(cards));

  await goTo(desk, 'Live');
  const phone = await open(joinLink(hunt, 'Foxes'), PHONE);
  await button(phone, 'Join team').waitFor();
  const screens = [await capture(phone)];
  await button(phone, 'Join team').click();
  await button(phone, 'Live').waitFor();
  screens.push(await capture(phone));
  await button(desk, 'Start now').click();
  await button(desk.getByRole('dialog'), 'Start now').click();
  await openClue(phone, 'What has keys');
  await phone.getByRole('textbox', { name: 'Your answer' }).fill('a piano');
  await button(phone, 'Submit').click();
  await expect(phone.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible({ timeout: 30_000 });
  await save('join', ...screens, await capture(phone));
});

test('halfway through a hunt', async () => {
  playHalfway(server);
  const phone = await open(joinLink(HUNT, 'Puffins'), {
    ...PHONE,
    geolocation: { latitude: 56.5006, longitude: -1.9989, accuracy: 12 },
  });
  await button(phone, 'Join team').click();
  await button(phone, 'Live').waitFor();
  const screens = [await capture(phone)];
  await goTo(phone, 'Map');
  await phone.locator('img.leaflet-image-layer').waitFor();
  await button(phone, 'Zoom in').click();
  await phone.locator('.leaflet-container').press('ArrowRight');
  await phone.locator('.leaflet-container').blur();
  screens.push(await capture(phone));
  await openClue(phone, 'The chapel clock');
  screens.push(await capture(phone));
  await goTo(phone, 'Ranks');
  await phone.getByText('Team Starfish').first().waitFor();
  await save('player', ...screens, await capture(phone));
  await phone.close();

  const starfish = ['-f', `hunt=${HUNT}`, '-f', `team=${teamId('Team Starfish')}`];
  server.cli(['api', 'askQuestion', ...starfish, '-f', 'text=We cannot read the last flag.']);
  const desk = await open(`/admin/h/${HUNT}/live#token=${server.token}`, DESKTOP);
  await desk.getByRole('rowheader', { name: 'Team Starfish' }).waitFor();
  await save('live', await capture(desk));

  await desk.goto(`/h/${HUNT}/board`);
  await desk.getByRole('img', { name: /^Scores over time/ }).waitFor();
  await save('big-screen', await capture(desk));
});

test('the cluster during the demo', async () => {
  const args = ['demo', '--listen', '127.0.0.1:0'];
  const demo = spawn(join(repository, 'cairn'), args, { stdio: ['ignore', 'ignore', 'pipe'] });
  let output = '';
  demo.stderr.on('data', (text) => (output += text));
  try {
    // The demo ends a few seconds after the join, so the page must be open before that.
    await expect.poll(() => output, { timeout: 200_000 }).toContain('Watch here');
    const desk = await open(/Watch here +(\S+)/.exec(output)![1]!, { viewport: { width: 1280, height: 1125 } });
    await desk.getByRole('heading', { level: 1 }).waitFor();
    await expect.poll(() => output, { timeout: 200_000 }).toContain('had moved to');
    await save('cluster', await capture(desk));
  } finally {
    if (demo.kill('SIGINT')) await once(demo, 'exit');
  }
});
