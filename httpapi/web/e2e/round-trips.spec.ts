/** On a weak signal each request takes seconds, so these tests count the requests that a player waits for in a row. */

import type { Locator, Page } from '@playwright/test';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button, createHunt } from './player';

const clues = [{ id: 'gate', title: 'The gate', answers: ['friend'] }];
const gate = (page: Page) => page.getByText('The gate').first();

/**
 * Holds back all of a phone's requests until `pass` names them, and never answers its sockets. A screen can therefore
 * appear only if it needs nothing but the requests that were passed. The requests of one call must all be waiting at
 * the same time, so they take one round trip together.
 */
async function holdRequests({ page }: Device) {
  const waiting = new Map<string, (() => Promise<void>)[]>();
  let sockets = 0;
  await page.routeWebSocket(/\/socket/, () => void sockets++);
  await page.route('**/*', (route) => {
    const line = `${route.request().method()} ${new URL(route.request().url()).pathname}`;
    waiting.set(line, [...(waiting.get(line) ?? []), () => route.continue()]);
  });

  async function pass(...patterns: RegExp[]) {
    const matching = (pattern: RegExp) => [...waiting.keys()].filter((line) => pattern.test(line));
    await expect.poll(() => patterns.filter((pattern) => matching(pattern).length === 0), 'not sent').toEqual([]);
    for (const line of new Set(patterns.flatMap(matching))) {
      const requests = waiting.get(line)!;
      waiting.delete(line);
      await Promise.all(requests.map((proceed) => proceed()));
    }
  }

  /** Opens a path. It takes one round trip for the page, and one for all the files that the page names. */
  async function open(url: string) {
    const navigation = page.goto(url, { waitUntil: 'commit' });
    await pass(/^GET .*\/h\//);
    const html = await (await navigation)!.text();
    const files = html.matchAll(/<(?:script|link rel="stylesheet")[^>]* (?:src|href)="([^"]+)"/g);
    await pass(...[...files].map(([, path]) => new RegExp(`^GET ${path}$`)));
  }

  /** Checks that one request follows a press until the clues, and that the socket then opens by itself. */
  async function expectCluesAfter(control: Locator, request: RegExp) {
    await control.click();
    await pass(request);
    await expect(gate(page)).toBeVisible();
    await expect.poll(() => sockets).toBeGreaterThan(0);
  }
  return { pass, open, expectCluesAfter };
}

const SESSION = /^GET .*\/v1\/whoami$/;
const HUNT = /^GET .*\/v1\/hunts\/\w+$/;
const JOIN = /^POST .*\/join$/;
const REGISTER = /^POST .*\/teams$/;
const OTHER_RUN = /^POST .*\/runs:find$/;

test('a team’s link leads to the clues with four requests in a row', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'link', public: false, clues });
  const phone = await device('link');
  const network = await holdRequests(phone);

  await network.open(`${cluster.url}/h/link/join#${code}`);
  await network.pass(SESSION, HUNT, JOIN);
  await network.expectCluesAfter(button(phone.page, 'Join team'), JOIN);
});

test('a new team gets its clues with the request that creates it', async ({ cluster, device }) => {
  await createHunt(cluster, { id: 'club', public: false, registration: 'open', clues });
  const phone = await device('club');
  const { page } = phone;
  const network = await holdRequests(phone);

  await network.open(`${cluster.url}/h/club`);
  await network.pass(SESSION, HUNT);
  await button(page, 'Create a team').click();
  await page.getByRole('textbox', { name: 'Team name' }).fill('Foxes');
  await page.getByRole('textbox', { name: 'Your nickname' }).fill('Zoë & Li');
  await network.expectCluesAfter(button(page, 'Create team'), REGISTER);

  const who = await page.request.get(`${cluster.url}/v1/whoami?hunt=club`);
  expect(await who.json()).toMatchObject({ role: 'team', player: 'Zoë & Li' });
});

for (const start of ['hunt', 'team']) {
  test(`a visitor gets the first task with one request, if the ${start} starts the clock`, async ({
    cluster,
    device,
  }) => {
    await cluster.api('POST', '/hunts', {
      id: 'trail',
      title: 'Trail',
      public: true,
      registration: 'visitors',
      clock: { start },
      clues,
    });
    const phone = await device('visitor');
    const network = await holdRequests(phone);

    await network.open(`${cluster.url}/h/trail`);
    await network.pass(SESSION, HUNT);
    await network.pass(OTHER_RUN);
    await network.expectCluesAfter(phone.page.getByRole('button', { name: /^Start/ }), REGISTER);
  });
}

test('the start slip of a party starts the clock with the request that joins', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'party', occasion: 'party', clock: { start: 'team' }, clues });
  const phone = await device('party');
  const network = await holdRequests(phone);

  await network.open(`${cluster.url}/h/party/join#${code}`);
  await network.pass(SESSION, HUNT, JOIN);
  await network.pass(JOIN);

  await expect(gate(phone.page)).toBeVisible();
  expect(await cluster.api('GET', '/hunts/party/teams/otters')).toMatchObject({ clock: { state: 'running' } });
});
