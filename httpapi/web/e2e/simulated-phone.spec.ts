/**
 * The benchmarks and the load tests simulate phones with httpapi/systemtest/bench/crowd. Its TestRequestsOfTheApp plays
 * the same hunt as this test, and both compare their requests with one file. So neither the app nor the simulated phone
 * can change what it sends without the other.
 */

import { readFileSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import type { Page } from '@playwright/test';
import { repository } from './cluster';
import { expect, test } from './fixtures';
import { button, chooseFile, picture } from './player';

const testdata = (name: string) =>
  JSON.parse(readFileSync(joinPath(repository, 'httpapi/systemtest/bench/crowd/testdata', name), 'utf8'));

/** Describes JSON by its sorted fields, with their values unless those are strings. */
function shape(value: unknown): string {
  if (typeof value === 'string') return '';
  if (typeof value !== 'object') return `=${JSON.stringify(value)}`;

  // A guess claims its time only if it has waited for 2 s, as it may on a busy machine.
  const fields = Object.entries(value!).filter(([name]) => name !== 'claimed_at');
  const described = fields.map(([name, field]) => name + shape(field));
  return `{${described.sort().join(' ')}}`;
}

/** Describes a URL without what differs from run to run. */
function route(address: string): string {
  const { pathname, searchParams } = new URL(address);
  const varies = ['claimed_at', 'team', 'version'];
  const query = [...searchParams].map(([name, value]) => (varies.includes(name) ? name : `${name}=${value}`));
  const path = pathname.slice(pathname.indexOf('/v1/')).replace(/\/(teams|media)\/[^/]+/, '/$1/ID');
  return path + (query.length > 0 ? `?${query.sort().join('&')}` : '');
}

/** Returns a list that gets each of a page's requests to the API, and each message on its sockets. */
async function record(page: Page): Promise<string[]> {
  const sent: string[] = [];
  const add = (method: string, url: string, body?: string, key?: string | null) =>
    url.includes('/v1/') && sent.push([method, route(url), body, key && 'with a key'].filter(Boolean).join(' '));

  page.on('request', (request) => {
    const { 'content-type': type, 'idempotency-key': key } = request.headers();
    if (type !== 'application/json') add(request.method(), request.url(), type, key);
  });

  // Chromium does not report the body of a Request that was copied, so the page reports its requests with JSON.
  const reportJson = (method: string, url: string, body: string, key: string | null) =>
    add(method, url, shape(JSON.parse(body)), key);
  await page.exposeFunction('reportJson', reportJson);
  await page.addInitScript(() => {
    const send = window.fetch;
    window.fetch = async (input, init) => {
      const request = new Request(input, init);
      const { method, url, headers } = request;
      if (headers.get('Content-Type') === 'application/json') {
        await Reflect.get(window, 'reportJson')(
          method,
          url,
          await request.clone().text(),
          headers.get('Idempotency-Key'),
        );
      }
      return send(request);
    };
  });

  page.on('websocket', (socket) => {
    sent.push(`GET ${route(socket.url())}`);
    socket.on('framesent', ({ payload }) => sent.push(shape(JSON.parse(String(payload)))));
  });
  return sent;
}

test('the app sends the requests of the simulated phone, and no others', async ({ cluster, device }) => {
  const expected = new Map<string, string[]>(Object.entries(testdata('requests.json')));
  const hunt = testdata('hunt.json');
  await cluster.api('POST', '/hunts', hunt);
  const { join_code } = await cluster.addTeam('crowd', { id: 'otters', name: 'Otters' });

  const phone = await device('crowd');
  const { page } = phone;
  const main = page.getByRole('main');
  const sent = await record(page);

  // The requests of an occasion may be on several connections, which have no common order.
  async function occasion(name: string, requests = sent) {
    await expect.poll(() => requests.toSorted(), name).toEqual(expected.get(name)!.toSorted());
    requests.length = 0;
    expected.delete(name);
  }
  async function openClue(name: string) {
    await page.getByRole('link', { name: 'Clues', exact: true }).first().click();
    await main.getByRole('link', { name }).first().click();
  }
  async function guess(answer: string, verdict: string) {
    await page.getByRole('textbox', { name: 'Your answer' }).fill(answer);
    await button(page, 'Submit').click();
    await expect(main).toContainText(verdict);
  }

  await phone.open(`/h/crowd/join#${join_code}`);
  await page.getByRole('textbox', { name: 'Your nickname' }).fill('Ada');
  await button(page, 'Join team').click();
  await expect(button(page, 'Live')).toBeVisible();
  await occasion('join');

  await cluster.api('POST', '/hunts/crowd/state', { state: 'open' });
  await page.getByRole('link', { name: 'The gate' }).click();
  await occasion('start');

  await guess('foe', 'Not right');
  await occasion('wrong guess');

  await button(page, 'Reveal hint 1').click();
  await button(page, 'Reveal hint').click();
  await expect(main).toContainText('Look up.');
  await occasion('hint');

  await guess('friend', 'Correct!');
  await openClue('The hall');
  await occasion('solve');

  await main.getByRole('button', { name: /^Skip/ }).click();
  await button(page, 'Skip clue').click();
  await openClue('The view');
  await occasion('skip');

  await chooseFile(page, 'Choose a picture', await picture(page, 'image/jpeg', 400, 400));
  await button(page, 'Send photo').click();
  await occasion('photo');

  await cluster.api('POST', '/hunts/crowd/teams/otters/submissions', { clue: 'well', answer: 'deep' });
  await openClue('The roof');
  await occasion('teammate');

  await page.getByRole('link', { name: 'Ranks' }).click();
  await expect(main.getByRole('heading', { level: 2 })).toBeVisible();
  await occasion('leaderboard');

  const newcomer = await device('newcomer');
  const sentByNewcomer = await record(newcomer.page);
  await newcomer.open('/h/crowd');
  await newcomer.page.getByRole('textbox', { name: 'Your code' }).fill('springfield-potters');
  await button(newcomer.page, 'Continue').click();
  await expect(newcomer.page.getByRole('main')).toContainText('That code does not work here.');
  await occasion('wrong code', sentByNewcomer);

  await newcomer.page.getByRole('textbox', { name: 'Your code' }).fill(hunt.registration_code);
  await button(newcomer.page, 'Continue').click();
  await newcomer.page.getByRole('textbox', { name: 'Team name' }).fill('Herons');
  await newcomer.page.getByRole('textbox', { name: 'Your nickname' }).fill('Bo');
  await button(newcomer.page, 'Create team').click();
  await expect(button(newcomer.page, 'Live')).toBeVisible();
  await occasion('register', sentByNewcomer);

  expect([...expected.keys()], 'occasions that were not played').toEqual([]);
});
