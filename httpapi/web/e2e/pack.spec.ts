import { randomBytes } from 'node:crypto';
import type { Page } from '@playwright/test';
import type { Cluster } from './cluster';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture, recording, verdicts } from './player';

const READY = 'Ready for offline play';
const TEAM = '/hunts/cellar/teams/otters';

const door = { id: 'door', title: 'The door', points: 10, answers: ['oak'] };
const barrel = { id: 'barrel', title: 'The barrel', points: 10, unlock: 'door', answers: ['wine'] };
const stairs = { id: 'stairs', title: 'The stairs', points: 10, unlock: 'barrel', answers: ['twelve'] };
const cellar = {
  id: 'cellar',
  title: 'The Cellar',
  offline: 'all',
  ending: 'Daylight!',
  clues: [door, barrel, stairs],
};

async function publish(cluster: Cluster, changes: object): Promise<void> {
  const url = `${cluster.url}/v1/hunts/cellar`;
  const headers = { Authorization: `Bearer ${cluster.adminToken}` };
  const version = (await fetch(url, { headers })).headers.get('ETag')!;
  const body = JSON.stringify({ ...cellar, public: true, ...changes });
  const response = await fetch(`${url}?confirm=true`, {
    method: 'PUT',
    headers: { ...headers, 'If-Match': version },
    body,
  });
  expect(response.status, await response.text()).toBe(200);
}

async function upload(cluster: Cluster, file: Buffer): Promise<string> {
  const headers = { Authorization: `Bearer ${cluster.adminToken}` };
  const body = new Uint8Array(file);
  const response = await fetch(`${cluster.url}/v1/hunts/cellar/media`, { method: 'POST', headers, body });
  return (await response.json()).id;
}

async function stationCodes(cluster: Cluster): Promise<string[]> {
  const { document } = await cluster.api<{ document: { stations: { code: string }[] } }>('GET', '/hunts/cellar');
  return document.stations.map(({ code }) => code);
}

async function expectReady(cluster: Cluster, { page }: Device): Promise<void> {
  await expect.poll(() => cluster.api('GET', TEAM)).toMatchObject({ pack: 'current' });
  await expect(page.getByRole('main')).toContainText(READY);
}

const showClues = (page: Page) => page.getByRole('link', { name: /^(Clues|Results)/ }).click();

async function openClue(page: Page, title: string): Promise<void> {
  await showClues(page);
  await page.getByRole('main').getByRole('link', { name: title }).first().click();
}

async function answer(page: Page, text: string, verdict = 'Correct!'): Promise<void> {
  await page.getByRole('main').getByRole('textbox').first().fill(text);
  await page.keyboard.press('Enter');
  await expect(page.locator('.verdict')).toContainText(verdict);
}

async function solve(page: Page, { title, answers }: typeof door): Promise<void> {
  await openClue(page, title);
  await answer(page, answers[0]!);
  await showClues(page);
}

/** Returns the names of all caches, and the keys of all stored state. */
function storedNames(page: Page): Promise<string> {
  return page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const db = await result(indexedDB.open((await indexedDB.databases())[0]!.name!));
    const keys = await result(db.transaction('state').objectStore('state').getAllKeys());
    db.close();
    return [...keys, ...(await caches.keys())].join();
  });
}

test('a team plays to the end without a signal, while an answer is edited', async ({ cluster, device }) => {
  const phone = await device('cellar');
  const { page } = phone;
  const main = page.getByRole('main');
  const code = await createHunt(cluster, cellar);
  const image = await upload(cluster, await picture(page, 'image/png', 300, 100));
  const brand = { logo: await upload(cluster, await picture(page, 'image/png', 64, 64)) };
  const prompt = `![A barrel](media:${image}) ![A drip](media:${await upload(cluster, recording)})`;
  const second = { ...barrel, prompt, hints: [{ id: 'h', text: 'It is red.', cost: 2 }] };
  const cached = async () => (await phone.cachedUrls()).join();
  const downloads = () =>
    cluster.proxy.log.filter(({ agent, request }) => agent === phone.name && request.includes('/pack/files/'));

  await publish(cluster, { brand, clues: [door, second] });
  await join(phone, 'cellar', code);
  await expectReady(cluster, phone);
  expect(downloads()).toHaveLength(2);
  expect(await cached()).not.toContain(image);

  await phone.setOnline(false);
  await openClue(page, 'The door');
  await answer(page, 'oak');
  await expect(main).toContainText('It is confirmed when you have a signal.');
  await phone.open('/h/cellar/clues/barrel');
  await expect(main.getByAltText('A barrel')).toHaveJSProperty('naturalWidth', 300);
  await expect(main.locator('audio')).toHaveJSProperty('duration', 1);
  expect(await cached()).toContain('/brand/');
  await button(page, 'Reveal hint 1').click();
  await button(page, 'Reveal hint').click();
  await expect(main).toContainText('It is red.');
  await answer(page, 'wine');
  await showClues(page);
  await expect(main).toContainText('Daylight!');
  await expect(main).toContainText('Your progress has not been sent yet');

  const added = await upload(cluster, await picture(page, 'image/png', 10, 10));
  const edited = { ...door, answers: ['ash'], after: `![A key](media:${added})` };
  await publish(cluster, { brand, clues: [edited, second] });
  await phone.setOnline(true);
  await expect(main).toContainText('The organizers changed the hunt');
  await expect(main).toContainText('The barrel · wine · Not counted');
  await expectReady(cluster, phone);
  expect(downloads()).toHaveLength(3);
  await button(page, 'Got it').click();

  // Once the first step counts, the hint that was read is charged. The player sends the guess again.
  await solve(page, edited);
  await expect.poll(() => cluster.api('GET', TEAM)).toMatchObject({ score: 8 });
  expect(await verdicts(cluster, 'cellar')).toEqual(['incorrect', 'correct']);
  await button(page, 'Send again').click();
  await expect.poll(() => verdicts(cluster, 'cellar')).toEqual(['incorrect', 'correct', 'correct']);
  expect(await cluster.api('GET', TEAM)).toMatchObject({ score: 18 });

  expect(await storedNames(page)).toContain('cairn pack');
  await page.getByRole('link', { name: 'Team', exact: true }).click();
  await button(page, 'Sign out').click();
  await button(page.getByRole('dialog'), 'Sign out').click();
  await expect.poll(() => storedNames(page)).not.toContain('cairn pack');
  expect(await cached()).not.toContain(image);
});

test('play that arrives after the end counts once the hunt is reopened', async ({ cluster, device }) => {
  const phone = await device('latecomer');
  const main = phone.page.getByRole('main');
  await join(phone, 'cellar', await createHunt(cluster, cellar));
  await expectReady(cluster, phone);
  await phone.setOnline(false);
  await solve(phone.page, door);
  await solve(phone.page, barrel);

  await cluster.api('POST', '/hunts/cellar/state?confirm=true', { state: 'closed' });
  await phone.setOnline(true);
  await expect(main).toContainText('The barrel · wine · Sent late');
  await cluster.api('POST', '/hunts/cellar/state', { state: 'open' });
  await expect.poll(() => cluster.api('GET', TEAM)).toMatchObject({ score: 20 });
  await expect(main).not.toContainText('Sent late');
});

test.describe('at length', () => {
  test.skip(!process.env.CAIRN_LONG, 'set CAIRN_LONG=1');

  test('every kind of step works without a signal', async ({ cluster, device }) => {
    const phone = await device('steps');
    const { page } = phone;
    const main = page.getByRole('main');
    const clock = { start: 'team' };
    const code = await createHunt(cluster, { ...cellar, clock });
    const image = await upload(cluster, await picture(page, 'image/png', 600, 600));
    const well = { lat: 47.2, lon: 8.5 };
    const clues = [
      { ...door, arrive: { station: 'door' }, prompt: 'Which wood is it?' },
      { id: 'well', unlock: 'door', location: { show: 'exact' }, answers: [{ kind: 'geo', ...well }] },
      { id: 'flag', unlock: 'well', location: well, arrive: { within_m: 30 }, require: 2, answers: ['red', 'blue'] },
      { id: 'riddle', unlock: 'flag', answers: ['time'], skip: { cost: 3 } },
      { id: 'pose', unlock: 'riddle', answers: [{ kind: 'photo' }] },
      { id: 'exit', unlock: { after: '3s', since_unlock: 'pose' }, answers: [{ kind: 'code', station: 'exit' }] },
    ];
    await publish(cluster, {
      clock,
      finish_clue: 'exit',
      map: { image, bounds: [8.485, 47.19, 8.515, 47.21] },
      stations: [{ id: 'door' }, { id: 'exit' }],
      clues: clues.map((clue) => ({ title: `The ${clue.id}`, points: 10, ...clue })),
    });
    const [atDoor, atExit] = await stationCodes(cluster);
    await join(phone, 'cellar', code);
    await expectReady(cluster, phone);
    await phone.audit('offline-lobby');
    await main.getByRole('button', { name: /^Start/ }).click();
    await page
      .getByRole('dialog')
      .getByRole('button', { name: /^Start/ })
      .click();
    await expect(main).toContainText('The door');
    await expectReady(cluster, phone);
    await phone.audit('offline-ready');

    await phone.setOnline(false);
    await phone.open(`/h/cellar/c#${atDoor}`);
    await expect(main).toContainText('Which wood is it?');
    await answer(page, 'elm', 'Not right');
    await answer(page, 'oak');
    await phone.audit('offline-verdict');

    await phone.moveTo(47.21, 8.5);
    await page.getByRole('link', { name: 'Map' }).click();
    await expect(main.locator(`img[src*="${image}"]`)).toHaveJSProperty('naturalWidth', 600);
    await phone.audit('offline-map');
    await openClue(page, 'The well');
    await button(page, 'I am here').click();
    await expect(main).toContainText('from the place');
    await phone.moveTo(well.lat, well.lon);
    await button(page, 'I am here').click();
    await expect(main).toContainText('Correct!');

    await openClue(page, 'The flag');
    await button(page, 'I am here').click();
    await answer(page, 'blue', 'One part found');
    await answer(page, 'red');
    await openClue(page, 'The riddle');
    await button(page, 'Skip').click();
    await button(page, 'Skip clue').click();
    await openClue(page, 'The pose');
    await chooseFile(page, 'Choose a picture', await picture(page, 'image/jpeg', 100, 100));
    await button(page, 'Send photo').click();
    await expect(main).toContainText('Being judged');
    await expect(main).toContainText('Saved on this phone');
    await expect(main.locator('.photos img')).toHaveJSProperty('naturalWidth', 100);
    await phone.audit('offline-photo');

    await openClue(page, 'The exit');
    await phone.open(`/h/cellar/c#${atExit}`);
    await page
      .getByRole('dialog')
      .getByRole('button', { name: /finish/i })
      .click();
    await expect(main).toContainText('Correct!');
    await showClues(page);
    await expect(main).toContainText('Daylight!');
    await phone.audit('offline-ending');
    await page.getByRole('banner').getByRole('button').last().click();
    await phone.audit('offline-queue');
    await page.keyboard.press('Escape');

    await phone.setOnline(true);
    await expect(main).not.toContainText('has not been sent');
    expect((await verdicts(cluster, 'cellar')).join(' ')).toBe(
      'arrived incorrect correct not_there correct arrived partial correct pending correct',
    );
    expect(await cluster.api('GET', TEAM)).toMatchObject({ score: 37, clock: { state: 'finished' } });
    await expect(main).not.toContainText('What changed');
  });

  test('a pause, a rejudge, a teammate and a reset are explained', async ({ cluster, device }) => {
    const phone = await device('away');
    const { page } = phone;
    const main = page.getByRole('main');
    await join(phone, 'cellar', await createHunt(cluster, cellar));
    async function playOffline(clue: typeof door, meanwhile: () => Promise<unknown>) {
      await expectReady(cluster, phone);
      await phone.setOnline(false);
      await solve(page, clue);
      await meanwhile();
      await phone.setOnline(true);
    }

    await playOffline(door, () => cluster.api('POST', '/hunts/cellar/state', { state: 'paused' }));
    await expect(main).toContainText('is sent when the pause ends');
    await phone.audit('offline-pause');
    await cluster.api('POST', '/hunts/cellar/state', { state: 'open' });
    await expect.poll(() => verdicts(cluster, 'cellar')).toEqual(['correct']);
    await expect(main).not.toContainText('pause');

    await playOffline(barrel, () => cluster.api('POST', `${TEAM}/reset`));
    await expect(main).toContainText('The organizers reset your team');
    await expect(main).not.toContainText('The stairs');
    await phone.audit('offline-reset');
    await button(page, 'Got it').click();
    expect(await cluster.api('GET', TEAM)).toMatchObject({ score: 0 });

    await playOffline(door, () => cluster.api('POST', `${TEAM}/submissions`, { clue: 'door', answer: 'oak' }));
    await expect(main).toContainText('A teammate was first');
    await button(page, 'Got it').click();
    expect(await cluster.api('GET', TEAM)).toMatchObject({ score: 10 });

    await playOffline(barrel, async () => {
      await publish(cluster, { clues: [{ ...door, answers: ['ash'] }, barrel, stairs] });
      await cluster.api('POST', '/hunts/cellar/rejudge', { revoke: true });
    });
    await expect(main).toContainText(/judged your team’s guesses again.*The door/);
    await page.setViewportSize({ width: 1280, height: 800 });
    await phone.audit('offline-rejudge');
    await solve(page, { ...door, answers: ['ash'] });
    await button(page, 'Send again').click();
    await expect.poll(() => cluster.api('GET', TEAM)).toMatchObject({ score: 20 });
  });

  test('the camera opens each station in a new tab, on a connection that hangs', async ({ cluster, device }) => {
    const phone = await device('stalled');
    const main = phone.page.getByRole('main');
    const stations = cellar.clues.map(({ id }) => ({ id }));
    const clues = cellar.clues.map((clue) => ({ ...clue, answers: [{ kind: 'code', station: clue.id }] }));
    await join(phone, 'cellar', await createHunt(cluster, { ...cellar, offline: 'sealed', stations, clues }));
    const [first, ...others] = await stationCodes(cluster);
    await expectReady(cluster, phone);

    cluster.proxy.stalled.add(phone.name);
    await solve(phone.page, { ...door, answers: [first!] });
    for (const code of others) {
      const tab = await phone.context.newPage();
      await tab.goto(`${cluster.url}/h/cellar/c#${code}`);
      await button(tab, 'Send code').click();
      await expect(tab.getByRole('main')).toContainText('Correct!');
    }
    await expect(main).toContainText('Daylight!');
    expect(await verdicts(cluster, 'cellar')).toEqual([]);

    // The phone gets no sign that its connection works again.
    cluster.proxy.stalled.delete(phone.name);
    await expect(main).not.toContainText('has not been sent', { timeout: 120_000 });
    expect(await verdicts(cluster, 'cellar')).toEqual(['correct', 'correct', 'correct']);
  });

  test('in a sealed hunt, a typed answer and the codes after it wait for the server', async ({ cluster, device }) => {
    const phone = await device('sealed');
    const { page } = phone;
    const main = page.getByRole('main');
    const stations = [{ id: 'door' }, { id: 'stairs' }];
    const scanned = (clue: typeof door) => ({ ...clue, answers: [{ kind: 'code', station: clue.id }] });
    const clues = [scanned(door), barrel, scanned(stairs), { id: 'bonus', unlock: { score: 10 }, answers: ['rat'] }];
    await join(phone, 'cellar', await createHunt(cluster, { ...cellar, offline: 'sealed', stations, clues }));
    const [atDoor, atStairs] = await stationCodes(cluster);
    await expectReady(cluster, phone);

    await phone.setOnline(false);
    await solve(page, { ...door, answers: [atDoor!] });
    await expect(main).toContainText('Your team has unlocked more');
    await phone.audit('offline-withheld');
    await openClue(page, 'The barrel');
    await answer(page, 'wine', 'Saved, not sent yet');
    await phone.open(`/h/cellar/c#${atStairs}`);
    expect(await main.getByRole('button').first().innerText(), 'the first screen').toBe('Send code');
    await button(page, 'Send code').click();
    await expect(main).toContainText('Saved, not sent yet');
    await phone.setOnline(true);
    await expect(main).toContainText('Correct!');
    expect(await verdicts(cluster, 'cellar')).toEqual(['correct', 'correct', 'correct']);
  });

  test('a phone with full storage says so, plays online, and gets ready later', async ({ cluster, device }) => {
    const phone = await device('full');
    const { page } = phone;
    const code = await createHunt(cluster, cellar);
    const prompt = `[The ledger](media:${await upload(cluster, randomBytes(8 << 20))})`;
    await publish(cluster, { clues: [door, barrel, { ...stairs, prompt }] });
    const devtools = await phone.context.newCDPSession(page);
    const { origin } = new URL(cluster.url);
    await devtools.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 3 << 20 });
    await join(phone, 'cellar', code);
    await expect(page.getByRole('main')).toContainText('storage is full');
    await phone.audit('offline-full');
    await solve(page, door);
    expect(await cluster.api('GET', TEAM)).toMatchObject({ pack: 'missing', score: 10 });

    let release!: () => void;
    const released = new Promise<void>((resolve) => (release = resolve));
    await page.route('**/pack/files/*', (route) => released.then(() => route.continue()));
    await devtools.send('Storage.overrideQuotaForOrigin', { origin });
    await solve(page, barrel);
    await expect(page.getByRole('main')).toContainText(/The hunt: .* of .*MB/);
    await phone.audit('offline-download');
    release();
    await expectReady(cluster, phone);
  });

  test('another hunt loads none of the code for offline play', async ({ cluster, device }) => {
    const phone = await device('plain');
    await join(phone, 'cellar', await createHunt(cluster, { ...cellar, offline: undefined }));
    await expect.poll(() => phone.cachedUrls()).toContain(`${cluster.url}/h/cellar`);
    const requests = cluster.proxy.log.filter(({ agent }) => agent === phone.name).map(({ request }) => request);
    expect(requests.join()).not.toMatch(/assets\/(engine|offline)|\/pack|\/checkpoint/);
  });
});
