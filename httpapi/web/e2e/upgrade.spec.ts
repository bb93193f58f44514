/** Pages stay open, and phones play without a signal, while three nodes go from the last release to this tree and back. */

import type { Page } from '@playwright/test';
import type { Schemas } from '../src/data/model';
import { binary, type Cluster } from './cluster';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button, choosePeriod, join, paste } from './player';

/** The program of the last release, with its pages. TestBaselinePages builds it. */
const baseline = process.env.BASELINE_BINARY!;

test.use({ clusterOptions: { nodes: 3, program: baseline } });
test.skip(!baseline, 'runs in make test-upgrade');

const CLUES = 9;
const HINT_COST = 2;

/** Each clue is unlocked by the one before it, so a guess that is lost or out of order stops its team. */
const clues = Array.from({ length: CLUES }, (_, i) => ({
  id: `c${i + 1}`,
  title: `Station ${i + 1}`,
  points: 10,
  unlock: i > 0 ? `c${i}` : undefined,
  prompt: 'Find the word, or how many meters away it is.',
  answers: [`word${i + 1}`, { kind: 'number', value: 500 }] as const,
  hints: [{ id: 'h', text: 'Look up.', cost: HINT_COST }],
}));

/** A team with one phone. It records the guesses that the player has made, to compare them with the server's. */
class Player {
  readonly page: Page;
  score = 0;
  private solved = 0;
  private readonly made: string[] = [];

  constructor(
    private readonly cluster: Cluster,
    readonly phone: Device,
    readonly team: string,
  ) {
    this.page = phone.page;
  }

  async join(name: string): Promise<void> {
    await join(this.phone, 'walk', (await this.cluster.addTeam('walk', { id: this.team, name })).join_code);
    await this.expectPack();
  }

  async expectPack(): Promise<void> {
    await this.showClues();
    await expect.poll(() => this.read(''), { timeout: 120_000 }).toMatchObject({ pack: 'current' });
    await expect(this.page.getByRole('main')).toContainText('Ready for offline play', { timeout: 120_000 });
  }

  /** Makes a wrong guess at the next clue, and then solves it. */
  async solve({ withHint = false } = {}): Promise<void> {
    const { page } = this;
    const { title, answers } = clues[this.solved++]!;
    await this.showClues();
    await page.getByRole('main').getByRole('link', { name: title }).first().click();
    if (withHint) {
      await button(page, 'Reveal hint 1').click();
      await button(page, 'Reveal hint').click();
      await expect(page.getByRole('main')).toContainText('Look up.');
      this.score -= HINT_COST;
    }

    await this.guess(`not ${answers[0]}`, 'incorrect');
    await expect(page.locator('.verdict')).toContainText('Not right');
    await this.guess(answers[0], 'correct');
    await expect(page.locator('.verdict')).toContainText('Correct!');
    this.score += 10;
    await this.showClues();
  }

  /** The server must have each guess once and in order, and the phone's copy must equal a fresh read. */
  async expectInSync(): Promise<void> {
    const recorded = async () => {
      const { submissions } = await this.read<Schemas['Submissions']>('/submissions');
      return submissions.map(({ answer, verdict }) => `${answer}: ${verdict}`).reverse();
    };
    await expect.poll(recorded, { timeout: 120_000 }).toEqual(this.made);
    expect(await this.read('')).toMatchObject({ score: this.score });

    await expect(async () => {
      const url = `${this.cluster.url}/v1/hunts/walk/teams/${this.team}/changes`;
      const fresh = await this.page.evaluate(async (url) => (await fetch(url)).json(), url);
      const stored = await storedState(this.page);
      for (const part of ['hunt', 'team', 'clues', 'timeline']) expect(stored[part], part).toEqual(fresh[part]);
    }).toPass({ timeout: 90_000 });
  }

  /** Regains the signal, but loads the nodes' app before it sends anything. That app finds the other's queue. */
  async returnWithOtherApp(): Promise<void> {
    const { proxy } = this.cluster;
    const { name } = this.phone;
    const before = await buildOf(this.page);
    proxy.withoutSockets.add(name);
    proxy.dropped.set(name, /^POST /);
    await this.phone.setOnline(true);

    // The service worker responds with the stored page until it has all files of the other one.
    await expect(async () => {
      await this.phone.open('/h/walk');
      expect(await buildOf(this.page)).not.toBe(before);
    }).toPass({ timeout: 120_000, intervals: [3000] });
    proxy.withoutSockets.delete(name);
    proxy.dropped.delete(name);
  }

  private async guess(answer: string, verdict: string): Promise<void> {
    await this.page.getByRole('main').getByRole('textbox').first().fill(answer);
    await this.page.keyboard.press('Enter');
    this.made.push(`${answer}: ${verdict}`);
  }

  private showClues(): Promise<void> {
    return this.page.getByRole('link', { name: /^(Clues|Results)/ }).click();
  }

  private read<T>(path: string): Promise<T> {
    return this.cluster.api<T>('GET', `/hunts/walk/teams/${this.team}${path}`);
  }
}

/** Identifies the build of the player app by the names of its files. */
const buildOf = (page: Page) => page.locator('meta[name=cairn-assets]').getAttribute('content');

/** Returns the copy of the team's state that the app has saved. */
function storedState(page: Page): Promise<Record<string, unknown>> {
  return page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const db = await result(indexedDB.open('cairn'));
    const values = await result(db.transaction('state').objectStore('state').getAll());
    db.close();
    return values.find((value) => value?.state?.timeline).state;
  });
}

/** A console on the page Live, and a big screen, in two tabs. */
async function openStaffPages(cluster: Cluster, desk: Device): Promise<{ live: Page; screen: Page }> {
  const [live, screen] = [await desk.context.newPage(), await desk.context.newPage()];
  await live.goto(`${cluster.url}/admin/h/walk/live`);
  await screen.goto(`${cluster.url}/h/walk/board`);
  for (const page of [live, screen]) await expect(page.getByText('Herons').first()).toBeVisible();
  return { live, screen };
}

/** Opens a page of a console whose build no node has any longer. It must work at once, or after the reload it offers. */
async function expectTeamsPage(desk: Device, page: Page): Promise<void> {
  await page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name: 'Teams' }).click();
  const [heading, reload] = [page.getByRole('heading', { name: 'Teams', level: 1 }), button(page, 'Reload')];
  await expect(heading.or(reload)).toBeVisible();
  if (await reload.isVisible()) await reload.click();
  await expect(heading).toBeVisible();
  await expect(page.getByRole('main')).toContainText('Otters');

  // The console has reported the file that it could not load.
  const missingFile = /Failed to fetch dynamically imported module|Unable to preload CSS/;
  desk.problems.splice(0, Infinity, ...desk.problems.filter((problem) => !missingFile.test(problem)));
}

test('until an upgrade is finalized, the console makes hunts that the baseline reads', async ({
  cluster,
  organizer,
}) => {
  test.slow();
  await cluster.replace(binary, 0, 1, 2);
  const { page } = await organizer();
  const created = async () => {
    await page.waitForURL(/\/build/);
    const id = page.url().match(/h\/([^/]+)\/build/)![1];
    return (await cluster.api<{ document: { clues: object[] } }>('GET', `/hunts/${id}`)).document;
  };

  await page.goto(`${cluster.url}/admin/new/more`);
  await page.getByRole('textbox', { name: 'Clue 1', exact: true }).click();
  await paste(page, '1. What has keys? - piano\n2. What has a neck? - bottle');
  await expect(page.getByText('The text became 2 clues.')).toBeVisible();
  await button(page, 'Make my hunt').click();
  expect(await created()).toHaveProperty('order');

  await page.goto(`${cluster.url}/admin/new/party`);
  for (const name of ['Fridge', 'Bed', 'Write the clues', 'Make my hunt']) await button(page, name).click();
  await page.getByRole('link', { name: 'Build', exact: true }).click();
  expect(await created()).toHaveProperty('order');

  const upload = async (name: string, text: string) => {
    await page.goto(`${cluster.url}/admin/new/more`);
    await page.locator('input[type=file]').setInputFiles({ name, mimeType: 'text/plain', buffer: Buffer.from(text) });
  };
  await upload('table.csv', 'question,answer\nWhat has keys?,piano\n');
  await expect(page.getByText('table.csv became 1 clue.')).toBeVisible();
  await page.getByRole('textbox', { name: 'Name of the hunt' }).fill('table.csv');
  await button(page, 'Make my hunt').click();
  await page.waitForURL(/\/build/);
  expect((await created()).clues).toHaveLength(1);

  // The editor loads parts of itself late, such as its preview, and would report them as missing once the nodes stop.
  await expect(page.getByRole('main')).toContainText('What has keys?');
  await page.goto('about:blank');

  // The baseline can read the hunts that were made.
  await cluster.replace(baseline, 0, 1, 2);
  const { hunts } = await cluster.api<Schemas['Hunts']>('GET', '/hunts');
  expect(hunts).toHaveLength(3);
  for (const { id } of hunts) expect(await cluster.api('GET', `/hunts/${id}`)).toHaveProperty('document.clues');
});

for (const api of ['the baseline', 'this tree']) {
  test(`until an upgrade is finalized, the new pages work with the API of ${api}`, async ({
    cluster,
    device,
    organizer,
  }) => {
    test.slow();
    const party = { id: 'party', registration: 'open', registration_code: 'generate', clues };
    const { document } = await cluster.api<{ document: typeof party }>('POST', '/hunts', party);
    await cluster.api('POST', '/hunts/party/runs', {});
    await cluster.api('POST', '/hunts/party/state', { state: 'closed' });
    await cluster.api('POST', '/hunts/party-2/state', { state: 'open' });

    // A load balancer keeps a browser's pages on one node, but not its requests to the API.
    await cluster.replace(binary, ...(api === 'this tree' ? [0, 1, 2] : [0]));
    cluster.proxy.apiUpstream = cluster.proxy.upstreams[1];

    await test.step('the poster of the first run leads to the second', async () => {
      const guest = await device('guest');
      await guest.open(`/h/party#register=${document.registration_code}`);
      await expect(guest.page).toHaveURL(/\/h\/party-2/);
    });

    const { page } = await organizer();
    await test.step('the console makes a photo hunt', async () => {
      await page.goto(`${cluster.url}/admin/new/photos`);
      await page.getByRole('textbox').first().focus();
      await paste(page, 'The cake\nThe first dance');
      await expect(page.getByRole('button', { name: /^Undo/ })).toBeVisible();
      await choosePeriod(page);
      await button(page, 'Make my hunt').click();
      await expect(button(page, 'Start now')).toBeVisible();
    });

    await test.step('and a lesson', async () => {
      await page.goto(`${cluster.url}/admin/new/lesson`);
      await page.getByRole('textbox', { name: 'Question 1', exact: true }).click();
      await paste(page, '1. What has keys?\nAnswer: piano\n2. What has a neck?\nAnswer: bottle');
      await expect(page.getByText('The text became 2 questions.')).toBeVisible();
      await choosePeriod(page);
      await button(page, 'Make my lesson').click();
      await button(page, 'Start now').click();
      await button(page.getByRole('dialog'), 'Start now').click();
      await expect(page.getByRole('dialog')).toBeHidden();
    });

    await test.step('the teacher accepts another answer', async () => {
      const hunt = page.url().match(/h\/([^/]+)\//)![1]!;
      const lesson = await cluster.api<{ document: { clues: { id: string }[] } }>('GET', `/hunts/${hunt}`);
      const team = `/hunts/${hunt}/teams/${(await cluster.addTeam(hunt, { name: 'Ada' })).id}`;
      await cluster.api('POST', `${team}/submissions`, { clue: lesson.document.clues[0]!.id, answer: 'organ' });

      await page.getByRole('navigation', { name: 'Console' }).getByRole('link', { name: 'Grades' }).click();
      await button(page, 'Wrong: “organ”').click();
      await expect.poll(() => cluster.api('GET', team)).toMatchObject({ score: 1 });
    });
  });
}

test('open pages and offline packs outlast an upgrade, a rollback and finalizing', async ({
  cluster,
  device,
  organizer,
}) => {
  test.setTimeout(1_800_000);
  const attempts = { cooldown: 'none' };
  const settings = { public: true, offline: 'all', attempts, matching: 'forgiving' };
  await cluster.api('POST', '/hunts', { id: 'walk', title: 'The Walk', ...settings, clues });

  // The herons never reload, so they keep the app of the baseline. The otters lose their signal again and again.
  const herons = new Player(cluster, await device('herons'), 'herons');
  const otters = new Player(cluster, await device('otters'), 'otters');
  await herons.join('Herons');
  await otters.join('Otters');
  const desk = await organizer();
  const old = await openStaffPages(cluster, desk);

  async function expectStandings(...screens: Page[]): Promise<void> {
    const ranked = [herons, otters].sort((a, b) => b.score - a.score);
    const rows = ranked.map(({ team, score }) => new RegExp(`${team}.*${score} points`, 'i'));
    for (const screen of screens) {
      await expect(screen.getByRole('listitem').filter({ hasText: /Herons|Otters/ })).toContainText(rows);
    }
  }

  await test.step('upgrade: the old app returns to new nodes', async () => {
    await otters.phone.setOnline(false);
    await otters.solve();
    await cluster.replace(binary, 0); // the proxy prefers this node
    await herons.solve();
    await cluster.replace(binary, 1, 2);
    await otters.phone.open('/h/walk'); // from the service worker's copy
    await otters.solve({ withHint: true });
    await otters.phone.setOnline(true);

    await otters.expectInSync();
    await herons.expectInSync();
    await expectStandings(old.screen);
    await herons.page.getByRole('link', { name: 'Ranks' }).click(); // a file that no node has now
    await expect(herons.page.getByRole('main')).toContainText('Otters');
    await expect(old.live.getByRole('rowheader', { name: /^Otters/ })).toContainText(`2/${CLUES}`);
    await expectTeamsPage(desk, old.live);
    await old.live.close();
  });

  await test.step('the new app sends what the old one has queued', async () => {
    await otters.expectPack();
    await otters.phone.setOnline(false);
    await otters.solve();
    await otters.returnWithOtherApp();
    await otters.expectInSync();
    await otters.expectPack();
  });

  const current = await openStaffPages(cluster, desk);

  await test.step('rollback: the new app returns to old nodes', async () => {
    await otters.phone.setOnline(false);
    await otters.solve({ withHint: true });
    await cluster.replace(baseline, 0);
    await herons.solve();
    await cluster.replace(baseline, 1, 2);
    await otters.phone.setOnline(true);
    await otters.expectInSync();
    await otters.solve(); // on a socket

    await otters.expectInSync();
    await herons.expectInSync();
    await expectStandings(old.screen, current.screen);
    await expect(current.live.getByRole('rowheader', { name: /^Otters/ })).toContainText(`5/${CLUES}`);
    await expectTeamsPage(desk, current.live);
    await current.live.close();
  });

  await test.step('the old app sends what the new one has queued', async () => {
    await otters.expectPack();
    await otters.phone.setOnline(false);
    await otters.solve();
    await otters.returnWithOtherApp();
    await otters.expectInSync();
    await otters.expectPack();
  });

  await test.step('finalize, while a phone with the old app is away', async () => {
    await otters.phone.setOnline(false);
    await otters.solve();
    await cluster.replace(binary, 2, 1, 0);
    await expect(() => cluster.cli('operator', 'finalize')).toPass({ timeout: 60_000 });
    await herons.solve();
    await otters.solve();
    await otters.phone.setOnline(true);
    await otters.expectInSync();
    await otters.solve();

    await otters.expectInSync();
    await herons.expectInSync();
    await expectStandings(old.screen, current.screen);
    const { leaderboard } = await cluster.api<Schemas['Leaderboard']>('GET', '/hunts/walk/leaderboard');
    expect(leaderboard).toMatchObject([
      { team: 'otters', rank: 1, score: 10 * CLUES - 2 * HINT_COST },
      { team: 'herons', rank: 2, score: 30 },
    ]);
  });
});
