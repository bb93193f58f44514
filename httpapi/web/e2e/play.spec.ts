import { writeFileSync } from 'node:fs';
import { join as joinPath } from 'node:path';
import type { Submission } from '../src/data/model';
import type { Cluster } from './cluster';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button, chooseFile, picture } from './player';

test.use({ clusterOptions: { nodes: 3 } });

const pier = { lat: 56.49759, lon: -2.00593 };
const fountain = { lat: 56.49982, lon: -2.00049 };

const city = {
  id: 'city',
  title: 'Harbor Walk',
  description: 'Follow the trail from the harbor to the **lighthouse**.',
  clock: { start: 'team', limit: '2h' },
  finish_clue: 'lamp',
  map: { image: 'map.svg', bounds: [-2.01, 56.495, -1.99, 56.505] },
  rounds: [
    { id: 'harbor', title: 'The Harbor' },
    { id: 'town', title: 'The Town', unlock: { at_least: 2, round: 'harbor' } },
  ],
  clues: [
    {
      id: 'flags',
      round: 'harbor',
      title: 'Signal flags',
      points: 10,
      prompt:
        'Flags cost $5 and $10. Let $n = p \\cdot q$ and $\\pmb{e} = 2^{16} + 1$.\n\n$$\\frac{1}{n^2} < \\sqrt{e}$$',
      answers: ['kelp'],
      hints: [{ id: 'sea', text: 'It grows in the sea.', cost: 1 }],
    },
    {
      id: 'pier',
      round: 'harbor',
      title: 'The pier',
      points: 20,
      location: { ...pier, show: 'exact' },
      answers: [{ kind: 'geo', ...pier }],
    },
    {
      id: 'fountain',
      round: 'town',
      title: 'The fountain',
      points: 40,
      location: { ...fountain, show: 'exact', required_within_m: 50 },
      answers: [{ kind: 'code' }],
    },
    {
      id: 'clock',
      round: 'town',
      title: 'The chapel clock',
      points: 80,
      prompt: '![A clock](clock.svg)',
      choices: [
        { id: 'four', text: 'Four' },
        { id: 'eight', text: 'Eight' },
      ],
      answers: [{ kind: 'choice', value: 'four' }],
      attempts: { limit: 2 },
    },
    { id: 'pose', round: 'town', title: 'Strike a pose', points: 160, answers: [{ kind: 'photo', review: 'after' }] },
    {
      id: 'list',
      round: 'town',
      title: 'The shopping list',
      points: 320,
      require: 2,
      answers: ['rope', 'candle', 'oil'],
    },
    { id: 'lamp', title: 'Light the lamp', points: 640, unlock: { at_least: 4, round: 'town' }, answers: ['tide'] },
  ],
};

/** Does what an organizer does: creates the hunt from its files, adds a team, and prints. Returns the printed file. */
async function organize(cluster: Cluster): Promise<string> {
  const file = (name: string) => joinPath(cluster.dir, name);
  const svg = (color: string) =>
    `<svg xmlns="http://www.w3.org/2000/svg" width="300" height="200"><rect width="300" height="200" fill="${color}"/></svg>`;
  writeFileSync(file('map.svg'), svg('#cdb'));
  writeFileSync(file('clock.svg'), svg('#bcd'));
  writeFileSync(file('city.json'), JSON.stringify(city));
  await cluster.cli('hunt', 'create', '-f', file('city.json'));
  await cluster.addTeam('city', { id: 'otters', name: 'Otters' });
  await cluster.cli('hunt', 'print', 'city', '-f', file('sheets.html'));
  return file('sheets.html');
}

async function openTab({ page }: Device, name: string): Promise<void> {
  await page.getByRole('navigation', { name: 'Sections' }).getByRole('link', { name }).click();
}

async function openClue(phone: Device, title: string): Promise<void> {
  await openTab(phone, 'Clues');
  await phone.page.getByRole('main').getByRole('link', { name: title }).first().click();
  await expect(phone.page.getByRole('heading', { level: 1, name: title })).toBeVisible();
}

async function answer({ page }: Device, text: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Your answer' }).fill(text);
  await button(page, 'Submit').click();
}

const verdict = ({ page }: Device, text: string) =>
  expect(page.getByRole('status').filter({ hasText: text })).toBeVisible();
const connection = ({ page }: Device, text: string) => expect(button(page, text)).toBeVisible();

test('two phones play a hunt through a dead spot and the loss of their node', async ({ cluster, device }) => {
  test.slow();
  const sheets = await organize(cluster);
  const [ann, bob] = [await device('ann'), await device('bob')];

  await test.step('both phones scan the printed team card', async () => {
    for (const phone of [ann, bob]) {
      await phone.pointCameraAt(sheets, '.card[data-team="otters"] svg.qr');
      await phone.open('/h/city');
      await button(phone.page, 'Scan QR code').waitFor();
      if (phone === ann) await ann.audit('join');
      await button(phone.page, 'Scan QR code').click();
      await phone.page.getByRole('textbox', { name: 'Your nickname' }).fill(phone.name);
      if (phone === ann) await ann.audit('confirm');
      await button(phone.page, 'Join team').click();
      await connection(phone, 'Live');
    }
    await ann.audit('lobby');
    await button(ann.page, 'Start').click();
    await button(ann.page, 'Start now').click();
  });

  await test.step('formulas keep their styles under the security policy', async () => {
    await openClue(bob, 'Signal flags');
    const main = bob.page.getByRole('main');
    await expect(main).toContainText('Flags cost $5 and $10.');
    await expect(main.locator('math')).toHaveCount(3);
    await expect(main.locator('math [style*=bold]')).toHaveCSS('font-weight', '700');
  });

  await test.step('each phone sees what the other phone does', async () => {
    await openClue(ann, 'Signal flags');
    await answer(ann, 'help');
    await verdict(ann, 'Not right');
    await expect(bob.page.getByRole('list', { name: 'Your team’s guesses' })).toContainText('help');
    await button(bob.page, 'Reveal hint 1').click();
    await bob.audit('hint');
    await button(bob.page, 'Reveal hint').click();
    await expect(ann.page.getByText('It grows in the sea.')).toBeVisible();
    await ann.audit('clue');
    await answer(ann, 'Kelp');
    await verdict(ann, 'Correct!');

    await bob.moveTo(pier.lat, pier.lon);
    await openClue(bob, 'The pier');
    await button(bob.page, 'I am here').click();
    await verdict(bob, 'Correct!');
    await bob.audit('correct');
  });

  await test.step('one phone plays on without a signal, also after a reload', async () => {
    // The app, and the pictures of the map and of a clue that this phone has not opened.
    await expect.poll(() => bob.cachedUrls()).toContain(`${cluster.url}/h/city`);
    await expect.poll(async () => (await bob.cachedUrls()).filter((url) => url.includes('/media/'))).toHaveLength(2);
    await bob.setOnline(false);
    await openClue(bob, 'The shopping list');
    await answer(bob, 'rope');
    await verdict(bob, 'Saved, not sent yet');
    await openClue(bob, 'Strike a pose');
    await chooseFile(bob.page, 'Choose a picture', await picture(bob.page, 'image/jpeg', 800, 600));
    await button(bob.page, 'Send photo').click();
    await connection(bob, 'Offline, 2 to send');

    await bob.page.reload();
    await connection(bob, 'Offline, 2 to send');
    await openClue(bob, 'The chapel clock');
    await expect(bob.page.getByAltText('A clock')).toHaveJSProperty('naturalWidth', 300);
    await bob.page.getByRole('radio', { name: 'Four' }).check();
    await button(bob.page, 'Submit choice').click();
    await verdict(bob, 'Saved, not sent yet');
    await bob.audit('queued');

    await openTab(bob, 'Map');
    await expect(bob.page.locator('img.leaflet-image-layer')).toHaveJSProperty('naturalWidth', 300);
    await bob.audit('map');
    await bob.moveTo(fountain.lat, fountain.lon);
    await bob.pointCameraAt(sheets, '.station[data-clue="fountain"] svg.qr');
    await openTab(bob, 'Clues');
    await button(bob.page, 'Scan a code').click();
    await connection(bob, 'Offline, 4 to send');
    await bob.audit('clues');
  });

  await test.step('the node dies after it has recorded a guess, and before the phone learns of it', async () => {
    await openClue(ann, 'The chapel clock');
    await ann.page.getByRole('radio', { name: 'Eight' }).check();
    const killed = cluster.proxy.loseResponse(/^POST .*\/submissions$/).then((node) => cluster.kill(node));
    await button(ann.page, 'Submit choice').click();
    await killed;
    await verdict(ann, 'Not right');
    await connection(ann, 'Live');
    // Had the retry been counted, no attempt would be left.
    await ann.page.getByRole('radio', { name: 'Four' }).check();
    await button(ann.page, 'Submit choice').click();
    await verdict(ann, 'Correct!');
    await cluster.api('POST', '/hunts/city/notices', { text: 'The lighthouse closes at **six**.' });
  });

  await test.step('the signal returns, and the team finishes', async () => {
    await bob.setOnline(true);
    await connection(bob, 'Live');
    await openClue(ann, 'The shopping list');
    await expect(ann.page.getByText('1 of 2 found').first()).toBeVisible();
    await expect(ann.page.getByRole('banner')).toContainText('309');
    await answer(ann, 'candle');
    await verdict(ann, 'Correct!');

    for (const [tab, text] of [
      ['Messages', 'closes at six'],
      ['Ranks', 'Otters'],
      ['Team', 'Add a phone'],
    ] as const) {
      await openTab(bob, tab);
      await expect(bob.page.getByRole('main')).toContainText(text);
      await bob.audit(tab.toLowerCase());
    }
    await openClue(bob, 'Light the lamp');
    await answer(bob, 'tide');
    await button(bob.page, 'Finish').click();
  });

  await test.step('every guess counted once, and both show the same results', async () => {
    for (const phone of [ann, bob]) {
      await openTab(phone, 'Results');
      await expect(phone.page.getByRole('heading', { name: 'You made it!' })).toBeVisible();
      await expect(phone.page.getByRole('main')).toContainText(/Otters\s*Score\s*1,269/); // no place, as the only team
      // Each phone lists the guesses that it had saved.
      await button(phone.page, 'Got it').click();
    }
    await expect(async () => {
      const [first, second] = await Promise.all(
        [ann, bob].map(({ page }) => page.locator('main .page').ariaSnapshot()),
      );
      expect(first).toBe(second);
    }).toPass({ timeout: 45_000 });
    await ann.audit('results');

    const { submissions } = await cluster.api<{ submissions: Submission[] }>(
      'GET',
      '/hunts/city/teams/otters/submissions',
    );
    const recorded = submissions.reverse().map(({ player, clue, verdict }) => `${player} ${clue} ${verdict}`);
    // Guesses that do not depend on the photo need not wait for its upload.
    const isPhoto = (line: string) => line.includes(' pose ');
    expect(recorded.filter(isPhoto)).toEqual(['bob pose correct']);
    expect(recorded.filter((line) => !isPhoto(line))).toEqual([
      'ann flags incorrect',
      'ann flags correct',
      'bob pier correct',
      'ann clock incorrect',
      'ann clock correct',
      'bob list partial',
      'bob clock already_solved',
      'bob fountain correct',
      'ann list correct',
      'bob lamp correct',
    ]);
    const sent = cluster.proxy.log.filter(
      ({ agent, request }) => agent === 'ann' && /^POST .*submissions$/.test(request),
    );
    expect(sent.length, 'the five guesses of this phone, and a retry').toBeGreaterThan(5);
  });
});
