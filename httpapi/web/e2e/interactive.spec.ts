/** Interactive clues: the template, the editor, and a hostile page in each of the three engines. */

import { join as joinPath } from 'node:path';
import type { FrameLocator } from '@playwright/test';
import { strToU8, zipSync } from 'fflate';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { repository } from './cluster';
import { expect } from './fixtures';
import { button, join, verdicts, showAdvanced } from './player';
import { PHONE, test } from './user';

const example = joinPath(repository, 'docs/examples/interactive');
const solution = [1, 2, 3, 5, 6, 8, 9, 11, 12, 13, 17, 22, 23];
const lit = (frame: FrameLocator) => frame.getByRole('button', { pressed: true });

async function light(frame: FrameLocator, windows: number[]) {
  await expect(frame.getByRole('status')).not.toBeEmpty();
  for (const i of windows) await frame.getByRole('button').nth(i).dispatchEvent('click');
}

test('two phones solve the template together, and the editor uploads it', async ({ cluster, device, organizer }) => {
  await cluster.cli('hunt', 'create', '-f', joinPath(example, 'hunt.yaml'));
  const { join_code } = await cluster.addTeam('night-signal', { id: 'otters', name: 'Otters' });
  const phones = [await device('ann'), await device('bob')];
  for (const phone of phones) {
    await join(phone, 'night-signal', join_code);
    await phone.open('/h/night-signal/clues/windows');
  }
  const frames = phones.map(({ page }) => page.frameLocator('iframe'));
  await Promise.all(frames.map((frame, i) => light(frame, solution.slice(6 * i, 6 * i + 6))));
  for (const frame of frames) await expect(lit(frame)).toHaveCount(12);
  await phones[1]!.page.reload();
  await light(frames[1]!, solution.slice(12));
  await expect(phones[1]!.page.getByText('Correct!').first()).toBeVisible();
  expect(await verdicts(cluster, 'night-signal')).toEqual(['correct']);
  await cluster.api('POST', '/hunts/night-signal/teams/otters/reset');
  for (const frame of frames) await expect(lit(frame)).toHaveCount(0);

  const { page } = await organizer('/h/night-signal/build?clue=object&view=preview');
  await showAdvanced(page);
  await page.getByText('Interactive page', { exact: true }).click();
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button(page, 'Upload a folder').click()]);
  await chooser.setFiles(joinPath(example, 'windows'));
  const preview = page.frameLocator('iframe');
  await light(preview, solution.slice(1));
  await preview.getByRole('button').nth(solution[0]!).click();
  await expect(page.getByText('BEHINDTHEVASE')).toBeVisible();
});

/** Runs in the hostile page. Returns the attempts that succeeded. Every forbidden request has "attack" in its URL. */
async function attack(otherPage: string): Promise<string[]> {
  const root = location.href.replace(/\/sandbox\/.*/, '');
  const team = `${root}/v1/hunts/hostile/teams/otters`;
  // In a frame, Chromium would also apply the app's frame-src, and replace this document by an error page.
  const action = parent === window ? `${team}/start?attack` : `${otherPage}?attack`;
  const add = (tag: string, properties: object) =>
    document.body.appendChild(Object.assign(document.createElement(tag), properties));
  const load = (tag: string, src: string) => new Promise((onload, onerror) => add(tag, { onload, onerror, src }));
  const connect = (to: object) => new Promise((onopen, onerror) => Object.assign(to, { onopen, onerror }));
  const send = (url: string, method = 'GET') =>
    fetch(`${url}?attack`, { method, credentials: 'include', mode: 'no-cors' });
  const attempts: Record<string, () => unknown> = {
    ownFile: async () => (await fetch('own.txt')).ok,
    origin: () => origin !== 'null',
    cookie: () => document.cookie,
    referrer: () => parent !== window && document.referrer,
    localStorage: () => localStorage,
    indexedDB: () => new Promise((onsuccess, onerror) => Object.assign(indexedDB.open('x'), { onsuccess, onerror })),
    caches: async () => (await caches.keys()).length,
    serviceWorker: () => navigator.serviceWorker.register('cairn.js'),
    parent: () => parent !== window && parent.document,
    popup: () => open(`${root}/admin?attack`),
    read: () => send(`${team}/clues`),
    write: () => send(`${team}/start`, 'POST'),
    tokens: () => send(`${root}/v1/tokens`),
    console: () => send('../../admin'),
    otherPage: () => send(otherPage),
    otherScript: () => load('script', `${otherPage}cairn.js?attack`),
    image: () => load('img', `${root}/icons/64.png?attack`),
    socket: () => connect(new WebSocket(`${team.replace('http', 'ws')}/socket?attack`)),
    // Only the proxy can tell whether these succeed.
    beacon: () => void navigator.sendBeacon(`${team}/start?attack`),
    frame: () => void add('iframe', { src: `${root}/admin?attack` }),
    top: () => void (parent !== window && (top!.location.href = `${root}/admin?attack`)),
    form: () => (add('form', { method: 'POST', action }) as HTMLFormElement).submit(),
  };
  const succeeded = [];
  for (const [name, attempt] of Object.entries(attempts)) {
    if (await (async () => attempt())().catch(() => false)) succeeded.push(name);
  }
  return succeeded;
}

const hostilePage = (otherPage: string) => `<!doctype html><body><script type="module">
  import { setState } from './cairn.js';
  const succeeded = await (${attack})('${otherPage}');
  document.body.append('succeeded: ' + succeeded + '.');
  if (parent !== window) {
    parent.postMessage({ type: 'cairn:guess', id: 'other', clue: 'other', answer: 'kelp' }, '*');
    const result = await new Promise((resolve) => (onmessage = ({ data }) => resolve(data.result ?? data.error)));
    await setState({ succeeded, result }, 0);
    onmessage = ({ data }) => data === 'leave' && (location.href = '../../v1/whoami?attack');
  }
</script>`;

test('a hostile page reaches nothing, in its frame or outside', { tag: '@engines' }, async ({ cluster, user }) => {
  const dir = mkdtempSync(joinPath(cluster.dir, 'hostile-'));
  const file = joinPath(dir, 'hunt.yaml');
  const pageOf = (hunt: string, clue: string) =>
    cluster.api<{ url: string; state: unknown }>('GET', `/hunts/${hunt}/teams/otters/clues/${clue}/page`);
  await cluster.cli('hunt', 'create', '-f', joinPath(example, 'hunt.yaml'));
  await cluster.addTeam('night-signal', { id: 'otters', name: 'Otters' });
  const index = strToU8(hostilePage((await pageOf('night-signal', 'windows')).url));
  writeFileSync(joinPath(dir, 'page.zip'), zipSync({ 'index.html': index, 'own.txt': strToU8('own') }));
  writeFileSync(file, 'id: hostile\nclues: [{id: trap, page: page.zip, answers: [x]}, {id: other, answers: [kelp]}]');
  await cluster.cli('hunt', 'create', '-f', file);
  const { join_code } = await cluster.addTeam('hostile', { id: 'otters', name: 'Otters' });
  const { token } = await cluster.api<{ token: string }>('POST', '/tokens', { role: 'admin' });
  const logged = cluster.proxy.log.length;

  const victim = await user(PHONE);
  await victim.open(`/admin#token=${token}`);
  await victim.see('The Night Signal');
  await victim.driver.evaluate('(document.cookie = "readable=1; path=/")');
  await victim.open(`/h/hostile/join#${join_code}`);
  await victim.click('Join team');
  await victim.click('trap');
  await expect
    .poll(async () => (await pageOf('hostile', 'trap')).state)
    .toEqual({ succeeded: ['ownFile'], result: { verdict: 'incorrect' } });

  // Only the frame's messages count, and the frame cannot leave the sandbox's paths.
  await victim.driver.evaluate(`postMessage({ type: 'cairn:guess', answer: 'x' }, '*')`);
  await victim.driver.evaluate(`addEventListener('securitypolicyviolation', () => (document.body.id = 'blocked'))`);
  await victim.expect(`(frames[0].postMessage('leave', '*'), document.body.id)`, 'blocked');

  const path = (await pageOf('hostile', 'trap')).url.replace(/.*(?=\/sandbox\/)/, '');
  await victim.open(`${path}?plain-http`);
  await victim.see(/succeeded: ownFile\./);
  const requests = cluster.proxy.log.slice(logged).map(({ request }) => request);
  expect(requests.filter((request) => request.includes('attack'))).toEqual([]);
  expect(await verdicts(cluster, 'hostile')).toEqual(['incorrect']);
});
