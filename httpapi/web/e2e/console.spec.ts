/** What the console's pages need a browser for: colors, layout and a real download. Their behavior has component tests. */

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Schemas } from '../src/data/model';
import type { Cluster } from './cluster';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button } from './player';
import { DESKTOP, PHONE } from './user';

const pier = { lat: 56.49759, lon: -2.00593 };

const HARBOR_WALK = {
  id: 'harbor',
  title: 'Harbor Walk',
  finish_clue: 'home',
  rounds: [{ id: 'near' }, { id: 'far' }],
  divisions: [
    { id: 'short', title: 'Short', rounds: ['near'] },
    { id: 'long', title: 'Long' },
  ],
  clues: [
    { id: 'pier', title: 'The pier', round: 'near', points: 10, location: pier, answers: [{ kind: 'geo', ...pier }] },
    { id: 'flags', title: 'Signal flags', round: 'far', points: 20, answers: ['kelp'], attempts: { limit: 2 } },
    { id: 'home', title: 'Home', round: 'near', points: 40, answers: ['tide'] },
  ],
  prizes: [{ id: 'mug', title: 'A mug', clue: 'pier', count: 5 }],
};

/** Creates a school's hunt, in which one team has finished, one is stuck, and one has asked a question. */
async function seed(cluster: Cluster): Promise<{ owner: string }> {
  const school = { role: 'creator', name: 'Hill School' };
  const { owner } = await cluster.api<Schemas['TokenCreated']>('POST', '/tokens', school);
  await cluster.api('POST', '/hunts', HARBOR_WALK);
  await cluster.api('POST', '/hunts/harbor/transfer', { owner });
  for (const name of ['Gulls', 'Otters', 'Seals']) {
    await cluster.addTeam('harbor', { id: name.toLowerCase(), name, division: 'long' });
  }

  const guess = (team: string, body: object) => cluster.api('POST', `/hunts/harbor/teams/${team}/submissions`, body);
  for (const team of ['gulls', 'otters']) await guess(team, { clue: 'pier', position: { ...pier, accuracy_m: 8 } });
  for (const answer of ['algae', 'weed']) await guess('seals', { clue: 'flags', answer });
  await guess('gulls', { clue: 'flags', answer: 'kelp' });
  await guess('gulls', { clue: 'home', answer: 'tide' });
  await cluster.api('POST', '/hunts/harbor/teams/otters/requests', { clue: 'flags', text: 'Is it a plant?' });
  return { owner: owner! };
}

/** Goes to a page without loading the console again, and waits for a text that only the loaded page has. */
async function visit({ page }: Device, path: string, text: string | RegExp): Promise<void> {
  await page.evaluate((path) => {
    history.pushState(null, '', location.pathname.replace(/\/admin.*/, `/admin/${path}`));
    dispatchEvent(new PopStateEvent('popstate'));
  }, path);
  await expect(page.getByRole('main')).toContainText(text);
}

/** Audits the page on a desktop, and checks that it is no wider than a phone on a phone. */
async function inspect(device: Device, screen: string, { auditOnPhone = false } = {}): Promise<void> {
  const { page } = device;
  await device.audit(`console-${screen}`);

  await page.setViewportSize(PHONE);
  const width = () => page.evaluate(() => document.documentElement.scrollWidth);
  await expect.poll(width, `the width of ${screen} on a phone`).toBe(PHONE.width);
  if (auditOnPhone) await device.audit(`console-${screen}-phone`);
  await page.setViewportSize(DESKTOP);
}

/** Keeps a hunt busy until the signal is aborted. */
async function readAgainAndAgain(cluster: Cluster, stopped: AbortSignal): Promise<void> {
  while (!stopped.aborted) {
    const reads = Array.from({ length: 4 }, () => cluster.api('GET', '/hunts/harbor/teams/otters'));
    await Promise.all([...reads, sleep(100)]);
  }
}

test('the pages of a hunt have enough contrast in both themes, and fit on a phone', async ({ cluster, organizer }) => {
  await seed(cluster);
  const desk = await organizer('', { viewport: DESKTOP });
  const { page } = desk;

  // The warnings above each page have colors of their own.
  const budget: Schemas['Budget'] = { bytes: 1 << 20, used_bytes: 600_000, percent: 60, low: true };
  const time: Schemas['HuntTime'] = { now: '2030-05-01T10:00:00Z', log_time: '2030-05-01T13:00:00Z', ahead: true };
  await page.route(/\/budget\?/, (route) => route.fulfill({ json: budget }));
  await page.route(/\/time\?/, (route) => route.fulfill({ json: time }));
  await visit(desk, 'h/harbor/teams', /storage is 60% full.*Time stands still.*Seals/);
  await inspect(desk, 'teams', { auditOnPhone: true });

  for (const [screen, path, text] of [
    ['live', 'live', 'Being judged'],
    ['guesses', 'live/guesses', /Common wrong answers.*algae.*All guesses.*tide/],
    ['map', 'live/map', /2 teams.*Not back.*No check-in/],
    ['inbox', 'inbox', /Is it a plant.*Send answer/],
    ['prizes', 'prizes', /A mug.*Not yet/],
    ['results', 'results', /Standings.*Gulls/],
    ['team', 'teams/gulls', 'Solved “Home”'],
  ] as const) {
    await visit(desk, `h/harbor/${path}`, text);
    await inspect(desk, screen);
  }

  await test.step('a long dialog keeps its buttons in view', async () => {
    const dialog = page.getByRole('dialog');
    await button(page, 'Edit').click();
    await expect(button(dialog, 'Save')).toBeInViewport({ ratio: 1 });
    await desk.audit('console-edit-team');
  });
});

test('a change of the results is shown above its form, and waits for a confirmation', async ({
  cluster,
  organizer,
}) => {
  await seed(cluster);
  const desk = await organizer('/h/harbor/teams/gulls', { viewport: DESKTOP });
  const { page } = desk;
  const division = page.getByRole('combobox', { name: 'Division' });
  const question = page.getByRole('dialog', { name: 'Change the results?' });
  const gulls = () => cluster.api('GET', '/hunts/harbor/teams/gulls');

  await button(page, 'Edit').click();
  await division.selectOption('Short');
  await button(page, 'Save').click();
  await expect(question).toContainText('Long: Otters would take first place.');
  await expect(question.getByRole('row', { name: 'Gulls' })).toContainText(/70.*50/);
  await inspect(desk, 'confirm', { auditOnPhone: true });

  await test.step('Escape cancels only the question', async () => {
    await page.keyboard.press('Escape');
    await expect(question).toBeHidden();
    await expect(division).toHaveValue('short');
    await expect(button(page, 'Save')).toBeFocused();
    await expect(page.getByRole('dialog').getByRole('alert')).toBeHidden();
    expect(await gulls()).toMatchObject({ division: 'long', score: 70 });
  });

  await page.setViewportSize(PHONE);
  await button(page, 'Save').click();
  await expect(question.getByText('50', { exact: true })).toBeInViewport({ ratio: 1 });
  await button(question, 'Change the results').click();
  await expect.poll(gulls).toMatchObject({ division: 'short', score: 50 });
});

test('an admin’s pages show a real node, have enough contrast, and fit on a phone', async ({ cluster, organizer }) => {
  const { owner } = await seed(cluster);
  const stop = new AbortController();
  const load = readAgainAndAgain(cluster, stop.signal);
  const desk = await organizer('', { token: cluster.adminToken, viewport: DESKTOP });
  const { page } = desk;

  try {
    for (const [screen, path, text] of [
      ['hunts', '', /Harbor Walk.*Hill School/],
      ['owner', `owners/${owner}`, /Limits.*Harbor Walk/],
      ['audit', 'audit', 'Hunt created'],
      ['online', 'online', 'Do you need this?'],
    ] as const) {
      await visit(desk, path, text);
      await inspect(desk, screen);
    }

    // The seed's guesses may be older than the first point of the chart.
    await cluster.api('POST', '/hunts/harbor/teams/otters/submissions', { clue: 'home', answer: 'ebb' });
    await visit(desk, 'cluster', /Least free space[\d,]+\s[MG]iBObject storeNot used/);
    await expect(page.getByRole('img', { name: /guesses per second. The highest value is [1-9]/ })).toBeVisible();
    await expect(page.getByRole('table', { name: 'Busiest hunts' })).toContainText('harbor');
    const link = page.getByRole('table', { name: 'Busiest owners' }).getByRole('link', { name: 'Hill School' });
    await expect(link).toHaveAttribute('href', `/games/admin/owners/${owner}`);
  } finally {
    stop.abort();
    await load;
  }

  await test.step('a cluster in trouble', async () => {
    const json = await cluster.api<Schemas['Cluster']>('GET', '/cluster');
    const node = json.nodes[0]!;
    json.nodes.push({ ...node, id: 'n2', name: 'n2', disk: { free_bytes: 12 << 20, state: 'full' } });
    json.nodes.push({ ...node, id: 'n3', name: 'n3', state: 'down' });
    json.warnings = [
      { code: 'disk_full', message: 'The disk is full on n2.' },
      { code: 'backup_unencrypted', message: 'n1: Scheduled backups are not encrypted.' },
    ];
    await page.route(/\/v1\/cluster\?/, (route) => route.fulfill({ json }));

    // The table of nodes must not need scrolling sideways.
    await button(page, 'Drain n2').evaluate((element) => element.closest('table')!.parentElement!.scrollIntoView());
    await expect(button(page, 'Drain n2')).toBeInViewport({ ratio: 1 });
    await inspect(desk, 'cluster', { auditOnPhone: true });
  });

  await test.step('a backup is downloaded', async () => {
    await visit(desk, 'cluster/backups', 'A backup is one file');
    await button(page, 'Download a backup').click();
    const [download] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);

    const { backups } = await cluster.api<Schemas['Backups']>('GET', '/cluster/backups');
    const entry = backups.find(({ location }) => !location);
    expect(download.suggestedFilename()).toBe(`cairn-${entry!.id}.backup`);
    expect(hash('sha256', readFileSync(await download.path()))).toBe(entry!.sha256);
    await inspect(desk, 'backups');
  });
});
