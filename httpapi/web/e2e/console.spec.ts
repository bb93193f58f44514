import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Schemas, Team } from '../src/data/model';
import { expect, test } from './fixtures';

const clues = [
  { id: 'gate', title: 'The gate', points: 10, prompt: 'What is **open**?', answers: ['sesame'] },
  { id: 'tower', title: 'The tower', points: 20, prompt: 'Count the steps.', answers: ['99'], unlock: 'gate' },
];

test('sign-in, roles, and a session that ends', async ({ cluster, device }) => {
  for (const id of ['mine', 'theirs'])
    await cluster.api('POST', '/hunts', { id, title: `Hunt of ${id}`, public: true, clues });
  const newToken = (role: string) => cluster.api<Schemas['TokenCreated']>('POST', '/tokens', { role, hunt: 'mine' });
  const [first, second, judge] = [await newToken('organizer'), await newToken('organizer'), await newToken('judge')];
  const phone = await device('staff');
  const { page } = phone;
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const sections = page.getByRole('navigation', { name: 'Console' }).getByRole('link');
  async function signIn(pasted: string) {
    await page.getByLabel('Token or sign-in link').fill(pasted);
    await page.keyboard.press('Enter');
  }

  await phone.open('/');
  await page.getByRole('link', { name: 'Organize a hunt' }).click();
  await signIn('cairn_o_wrong');
  await expect(page.getByRole('alert')).toContainText('That token is not valid');
  await phone.audit('console-sign-in');

  await phone.open(`/admin#token=${first.token}`);
  await expect(page.getByRole('heading', { level: 2 })).toHaveText(['Hunt of mine']);
  expect(page.url()).toBe(`${cluster.url}/admin`);
  await expect(page.locator('.console-nav a')).toHaveText(['Hunts']);
  await expect(sections, 'a phone shows no bar for one link').toHaveCount(0);
  await expect(page.getByText('Phones cannot reach 127.0.0.1')).toBeVisible();
  const remedy = page.getByRole('link', { name: 'How to go online' });
  await expect(remedy).toHaveAttribute('href', '/games/docs/organize/online.md');
  await phone.audit('console-hunts');
  await phone.open('/admin/h/theirs/teams');
  await expect(page.getByText('There is no such page')).toBeVisible();

  await test.step('a revoked token loses no input', async () => {
    await phone.open('/admin/h/mine/teams');
    await button('Add a team').click();
    await page.getByLabel('Name').fill('Owls');
    await cluster.api('DELETE', `/tokens/${first.id}`);
    // A node may trust its copy of a token for a few seconds. Returning to the tab checks the session.
    await expect(async () => {
      await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
      await expect(page.getByRole('heading', { name: 'Your session has ended' })).toBeVisible({ timeout: 1000 });
    }).toPass();
    await signIn(`${cluster.url}/admin#token=${second.token}`);
    await button('Add').click();
    await expect(page.getByRole('link', { name: 'Owls' })).toBeVisible();
  });

  await page.getByRole('button', { name: 'account and settings' }).click();
  await button('Sign out').click();
  await signIn(judge.token);
  await expect(sections).toHaveText(['Inbox', 'Gallery']);
  await expect(page).toHaveURL(`${cluster.url}/admin/h/mine/inbox`);
});

test('the cluster page names a busy hunt and its owner', async ({ cluster, organizer }) => {
  const creator = { role: 'creator', name: 'Hill School' };
  const { token, owner } = await cluster.api<Schemas['TokenCreated']>('POST', '/tokens', creator);
  const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
  const body = JSON.stringify({ id: 'lively', clues });
  const created = await fetch(`${cluster.url}/v1/hunts`, { method: 'POST', headers, body });
  const { id } = (await created.json()) as { id: string };
  await cluster.api('POST', `/hunts/${id}/teams`, { id: 'red', name: 'Red' });
  const desktop = await organizer('/cluster', { token: cluster.adminToken });

  let playing = true;
  const play = async () => {
    while (playing) {
      await Promise.all([cluster.api('GET', `/hunts/${id}/teams/red`), new Promise((done) => setTimeout(done, 50))]);
    }
  };
  const players = Promise.all(Array.from({ length: 4 }, play));
  try {
    await expect(desktop.page.getByRole('table', { name: 'Busiest hunts' })).toContainText('lively', {
      timeout: 30_000,
    });
    const link = desktop.page.getByRole('table', { name: 'Busiest owners' }).getByRole('link', { name: creator.name });
    await expect(link).toHaveAttribute('href', new RegExp(`/admin/owners/${owner}$`));
    await desktop.audit('console-busiest');
  } finally {
    playing = false;
    await players;
    await cluster.api('DELETE', `/owners/${owner}`); // the other tests expect a cluster without owners
  }
});

test('teams are pasted, found, printed, adjusted and deleted', async ({ cluster, organizer }) => {
  await cluster.api('POST', '/hunts', { id: 'school', title: 'School', clues });
  const desktop = await organizer('/h/school/teams');
  const { page } = desktop;
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const timeline = page.getByRole('list', { name: 'Timeline' }).getByRole('listitem');
  const path = '/hunts/school/teams/5a-night-owls';
  const score = async () => (await cluster.api<Team>('GET', path)).score;
  async function choose(menu: string, item: string) {
    await button(menu).click();
    await page.getByRole('menuitem', { name: item }).click();
  }

  const list = ['Class\tTeam', '5a\tNight Owls', ...Array.from({ length: 59 }, (_, i) => `5b\tTeam ${i}`)].join('\n');
  for (const outcome of ['Added 60 teams.', 'Added 0 teams. 60 teams existed already.']) {
    await button('Paste a list').click();
    await page.getByLabel('One team on each line').fill(`${list}\n5a\tNight Owls`);
    await expect(button('Add 61 teams')).toBeDisabled();
    await page.getByLabel('One team on each line').fill(list);
    await button('Add 60 teams').click();
    await expect(page.getByText(outcome)).toBeVisible();
  }
  await button('Next page').click();
  await expect(page.getByText('51–60')).toBeVisible();
  await page.getByRole('searchbox').fill('owl');
  await expect(page.getByRole('table').getByRole('link')).toHaveText(['Night Owls']);
  await desktop.audit('console-teams');

  const opened = desktop.context.waitForEvent('page');
  await choose('Print', 'Cards of the teams found');
  const cards = await opened;
  await expect(cards.locator('.card code')).toHaveText([(await cluster.api<Team>('GET', path)).join_code!]);
  await cards.close();

  await page.getByRole('link', { name: 'Night Owls' }).click();
  await cluster.api('POST', `${path}/submissions`, { clue: 'gate', answer: 'barley' });
  await expect(timeline.first()).toContainText('barley');
  await button('Adjust').click();
  await page.getByLabel('Deduct points').check();
  await page.getByLabel('Points', { exact: true }).fill('7');
  await page.getByLabel('Reason').fill('Ran across the road');
  await button('Apply').click();
  await expect.poll(score).toBe(-7);
  await desktop.audit('console-team');
  await button('Undo: Score adjusted').click();
  await expect.poll(score).toBe(0);

  await page.getByRole('radio', { name: 'What it sees' }).check();
  await button('Unlock The tower').click();
  await page.getByLabel('Reason').fill('The gate is closed');
  await button('Apply').click();
  await page.locator('summary', { hasText: 'The tower' }).click();
  await expect(page.getByText('Count the steps.')).toBeVisible();

  await button('Edit').click();
  await page.getByLabel('Status').selectOption('Hidden');
  await page.getByLabel('Time limit').fill('90');
  await button('Save').click();
  await expect.poll(() => cluster.api('GET', path)).toMatchObject({ status: 'hidden', time_limit: '1h30m0s' });
  await page.locator('.snackbar', { hasText: 'Saved.' }).getByRole('button', { name: 'Undo' }).click();
  await expect
    .poll(() => cluster.api<Team>('GET', path).then((t) => [t.status, t.time_limit]))
    .toEqual(['active', undefined]);

  await choose('More actions', 'Reset team');
  await button('Reset team').click();
  await expect(button('Unlock The tower')).toBeVisible();
  await choose('More actions', 'Delete team');
  await button('Delete team').click();
  await expect(page.getByRole('table').getByRole('link').first()).toHaveText('Team 0');

  await page.getByRole('link', { name: 'Hunts' }).click();
  await choose('Actions for School', 'Delete hunt');
  await button('Delete now').click();
  await page.getByLabel('Type school to confirm').fill('school');
  await button('Delete hunt').click();
  await expect(page.getByText('Deleted School.')).toBeVisible();
  await expect(cluster.api('GET', '/hunts/school')).rejects.toThrow('not_found');
});

test('the cluster page is in the navigation, and charts the guesses', async ({ cluster, organizer }) => {
  const desktop = await organizer('', { token: cluster.adminToken });
  const { page } = desktop;
  await cluster.api('POST', '/hunts', { id: 'charted', clues });
  await cluster.api('POST', '/hunts/charted/teams', { id: 'red', name: 'Red' });
  await cluster.api('POST', '/hunts/charted/state', { state: 'open' });
  const guesses = async () => {
    const { points } = await cluster.api<Schemas['ClusterHistory']>('GET', '/cluster/history');
    return points.filter(({ time }) => Date.parse(time) > began - 1000).some((point) => point.guesses_per_second > 0);
  };
  const began = Date.now();
  await cluster.api('POST', '/hunts/charted/teams/red/submissions', { clue: 'gate', answer: 'barley' });
  await expect.poll(guesses).toBe(true);

  const sections = page.getByRole('navigation', { name: 'Console' }).getByRole('link');
  await expect(sections).toHaveText(['Hunts', 'Organizers', 'Cluster']);
  await sections.last().click();
  await expect(page.getByRole('img', { name: /guesses per second. The highest value is [1-9]/ })).toBeVisible();
});

test('the cluster page shows storage and warnings', async ({ cluster, organizer }) => {
  const desktop = await organizer('/cluster', { token: cluster.adminToken });
  const { page } = desktop;
  const figure = (label: string) => page.locator('.figures > div', { hasText: label });
  await expect(figure('Least free space')).toContainText(/[MG]iB/);
  await expect(figure('Object store')).toContainText('Not used');

  const json = await cluster.api<Schemas['Cluster']>('GET', '/cluster');
  json.nodes[0]!.disk = { free_bytes: 12 << 20, state: 'full' };
  json.log_time = new Date(Date.parse(json.time) + 200 * 60_000).toISOString();
  json.stores = [{ use: 'media', url: 's3://photos', state: 'failing' }];
  json.warnings = [
    { code: 'disk_full', message: 'The disk is full on n1.' },
    { code: 'backup_unencrypted', message: 'n1: Scheduled backups are not encrypted.' },
    { code: 'unknown', message: 'A warning from a later release.' },
  ];
  await page.route(/\/v1\/cluster\?/, (route) => route.fulfill({ json }));
  await expect(figure('Least free space')).toContainText('12 MiB');
  await expect(figure('Object store')).toContainText('Failing');
  await expect(figure('Log time')).toContainText('ahead');
  for (const { message } of json.warnings) await expect(page.getByText(message)).toBeVisible();
  await desktop.audit('console-cluster-warnings');
  await page.setViewportSize({ width: 390, height: 844 });
  await desktop.audit('console-cluster-warnings-phone');
});

test('an admin downloads a backup, but never a truncated one', async ({ cluster, organizer }) => {
  const desktop = await organizer('/cluster/backups', { token: cluster.adminToken });
  const { page } = desktop;
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const downloads: string[] = [];
  page.on('download', (download) => downloads.push(download.suggestedFilename()));

  await button('Download a backup').click();
  await page.getByLabel('Encryption key').fill('AGE-SECRET-KEY-1PRIVATE');
  await button('Download').click();
  await expect(page.getByRole('alert')).toContainText('Enter a public key');
  await page.getByLabel('Encryption key').clear();

  // A proxy drops the last byte, and ends the response normally.
  const route = /\/v1\/cluster\/backups\?/;
  await page.route(route, async (intercepted) => {
    if (intercepted.request().method() !== 'POST') return intercepted.continue();
    const response = await intercepted.fetch();
    const headers = { 'Cairn-Backup-Id': response.headers()['cairn-backup-id']! };
    await intercepted.fulfill({ headers, body: (await response.body()).subarray(0, -1) });
  });
  await button('Download').click();
  await expect(page.getByRole('alert')).toContainText('nothing was saved');
  await page.unroute(route);

  const [download] = await Promise.all([page.waitForEvent('download'), button('Download').click()]);
  const [entry] = (await cluster.api<Schemas['Backups']>('GET', '/cluster/backups')).backups;
  expect(hash('sha256', readFileSync(await download.path()))).toBe(entry!.sha256);
  expect(downloads).toEqual([`cairn-${entry!.id}.backup`]);
  await expect(page.getByText(`cairn backup restore ${downloads[0]}`)).toBeVisible();
  await desktop.audit('console-backups');
});

test('an admin manages tokens, and watches the cluster fail', async ({ cluster, organizer }) => {
  const desktop = await organizer('/cluster/tokens', { token: cluster.adminToken });
  const { page } = desktop;
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const events = page.getByRole('log');
  const row = (node: string) => page.getByRole('table', { name: 'Nodes' }).getByRole('row', { name: node });

  await button('New token').click();
  await button('Create').click();
  const link = await page.getByLabel('Sign-in link', { exact: true }).inputValue();
  const headers = { Authorization: `Bearer ${link.replace(`${cluster.url}/admin#token=`, '')}` };
  const status = async () => (await fetch(`${cluster.url}/v1/whoami`, { headers })).status;
  expect(await status()).toBe(200);
  const { tokens } = await cluster.api<Schemas['Tokens']>('GET', '/tokens');
  await button('Done').click();
  await button(`Revoke ${tokens.sort((a, b) => b.created_at.localeCompare(a.created_at))[0]!.id}`).click();
  await button('Revoke').click();
  await expect.poll(status).toBe(401);

  await page.getByRole('radio', { name: 'Status' }).click();
  await button('Drain n2').evaluate((element) => element.closest('table')!.parentElement!.scrollIntoView());
  await expect(button('Drain n2')).toBeInViewport({ ratio: 1 });
  await button('Drain n2').click();
  await expect(row('n2')).toContainText('Draining');
  await expect(page.getByTitle(/on n2: Leader/)).toHaveCount(0);
  await button('Undrain n2').click();
  await expect(row('n2')).toContainText('Serving');

  const [, n2, n3] = cluster.proxy.upstreams;
  await cluster.kill(n3!);
  await expect(page.getByTitle(/on n3: Unavailable/)).toHaveCount(2);
  await expect(page.getByTitle(/: Leader/)).toHaveCount(2);
  await page.reload(); // the events are the server's
  await expect(events).toContainText('n3 missed its heartbeats and is marked down');
  await expect(page.locator('.activity-marks > .tone-bad').last()).toHaveAttribute('title', /n3 missed/);
  await desktop.audit('console-cluster');

  await cluster.kill(n2!);
  await expect(page.getByText('The cluster has no quorum')).toBeVisible();
  await desktop.context.clearCookies();
  await desktop.open(`/admin/cluster?again#token=${cluster.adminToken}`);
  await expect(page.getByText('which reaches 1 of the controller’s 3 voters')).toBeVisible();
  await expect(events).toContainText('n3 missed its heartbeats');
  await cluster.heal();
  await expect(events).toContainText('n3 is back');
  await expect.poll(() => desktop.context.cookies()).toHaveLength(1);
});
