import type { Page } from '@playwright/test';
import type { Hunt, Schemas } from '../src/data/model';
import type { Cluster } from './cluster';
import { expect, test } from './fixtures';
import { button } from './player';

const pier = { lat: 56.49759, lon: -2.00593 };
const clues = [
  { id: 'pier', title: 'The pier', points: 10, location: pier, answers: [{ kind: 'geo', ...pier }] },
  { id: 'flags', title: 'Signal flags', points: 20, answers: ['kelp'], attempts: { limit: 2 } },
  { id: 'home', title: 'Home', points: 40, answers: ['tide'], unlock: 'flags' },
];

/** Creates a hunt with three teams, and returns a function that makes a guess for one of them. */
async function setUp(cluster: Cluster, id: string, hunt: object = {}) {
  await cluster.api('POST', '/hunts', { id, title: 'Harbor Walk', public: true, finish_clue: 'home', clues, ...hunt });
  for (const name of ['Gulls', 'Otters', 'Seals']) await cluster.addTeam(id, { id: name.toLowerCase(), name });
  return (team: string, guess: Schemas['NewSubmission']) =>
    cluster.api<Schemas['Submission']>('POST', `/hunts/${id}/teams/${team}/submissions`, guess);
}

const checkIn = { clue: 'pier', position: { ...pier, accuracy_m: 8 } };

async function submit(page: Page, action: string): Promise<void> {
  const submitButton = page.getByRole('dialog').last().getByRole('button', { name: action, exact: true });
  await submitButton.waitFor();
  const dialogs = await page.getByRole('dialog').count();
  await submitButton.click();
  await expect(page.getByRole('dialog')).toHaveCount(dialogs - 1);
}

test('an organizer runs a hunt and helps the teams that are stuck', async ({ cluster, organizer }) => {
  const [starts_at, ends_at] = [1, 2].map((hours) => new Date(Date.now() + hours * 3_600_000).toISOString());
  const guess = await setUp(cluster, 'live', { state: 'draft', starts_at, ends_at });
  const hunt = () => cluster.api<Hunt>('GET', '/hunts/live');
  const desktop = await organizer('/h/live/live');
  const { page } = desktop;
  const cell = (team: string, name: RegExp) => page.getByRole('row', { name: team }).getByRole('button', { name });

  await test.step('start, pause and extend', async () => {
    await button(page, 'Start now').click();
    await submit(page, 'Start now');
    await button(page, 'Pause').click();
    await page.getByLabel('Reason', { exact: true }).fill('Thunder');
    await submit(page, 'Pause');
    expect(await hunt()).toMatchObject({ state: 'paused', reason: 'Thunder' });
    await button(page, 'Resume').click();
    await expect(button(page, 'Pause')).toBeVisible();
    await button(page, 'Extend').click();
    await submit(page, 'Extend');
    expect(Date.parse((await hunt()).ends_at!) - Date.parse(ends_at!)).toBe(15 * 60_000);
  });

  await test.step('the grid has the longest stuck on top, and a cell leads to help', async () => {
    for (const answer of ['algae', 'weed']) await guess('seals', { clue: 'flags', answer });
    await guess('otters', checkIn);
    await guess('gulls', checkIn);
    await expect(page.getByRole('rowheader')).toContainText(['Seals', 'Otters', 'Gulls']);
    await desktop.audit('live-grid');
    await page.getByRole('link', { name: 'Seals' }).focus();
    for (const key of ['ArrowRight', 'ArrowRight']) await page.keyboard.press(key);
    await expect(cell('Seals', /^Signal flags: Stuck.*2 wrong guesses, no attempts left/)).toBeFocused();
    await page.keyboard.press('Enter');
    await expect(page.getByRole('list', { name: 'Guesses' }).getByRole('listitem')).toContainText(['weed', 'algae']);
    await desktop.audit('live-cell');
    await button(page, 'Give 3 more attempts').click();
    await submit(page, 'Give 3 more attempts');
    await button(page, 'Send an announcement').click();
    await page.getByLabel('Announcement', { exact: true }).fill('Read the flags from the top.');
    await submit(page, 'Send');
    await page.keyboard.press('Escape');
    await expect(cell('Seals', /^Signal flags: Working/)).toBeVisible();
    await page.getByRole('radio', { name: 'Announcements' }).check();
    await expect(page.getByRole('main').getByRole('listitem')).toContainText([
      /Seals.*from the top/,
      /All teams.*Thunder/,
    ]);
  });

  await test.step('make a wrong answer a near miss', async () => {
    await page.getByRole('radio', { name: 'Guesses' }).check();
    await button(page, 'Make “weed” a near miss').click();
    await page.getByLabel('Reply').fill('Which weed?');
    await submit(page, 'Add near miss');
    await expect(button(page, 'Make “weed” a near miss')).toBeHidden();
    expect(await guess('otters', { clue: 'flags', answer: 'WEED' })).toMatchObject({ reply: 'Which weed?' });
    const feed = page.getByRole('list', { name: 'All guesses' }).getByRole('listitem');
    await expect(feed.first()).toContainText(/WEED.*Otters.*Near miss/);
    await desktop.audit('live-guesses');
    await page.getByLabel('Verdict').selectOption('Wrong');
    await expect(feed).toHaveText([/weed/, /algae/]);
  });

  await test.step('the map has the check-ins, and a team that finishes is back', async () => {
    await page.getByRole('radio', { name: 'Map' }).check();
    await page.getByRole('button', { name: /^2 teams, / }).click();
    await expect(page.getByText('56.49759, -2.00593')).toHaveCount(2);
    await desktop.audit('live-map');
    await guess('gulls', { clue: 'flags', answer: 'kelp' });
    await guess('gulls', { clue: 'home', answer: 'tide' });
    const out = page.getByRole('region', { name: 'Not back' }).getByRole('listitem');
    await expect(out).toHaveText([/Otters.*The pier/, /Seals.*No check-in/]);
  });
});

test('an organizer erases positions and manages webhooks', async ({ cluster, organizer }) => {
  const guess = await setUp(cluster, 'results');
  await guess('otters', checkIn);
  const positions = async () => {
    const { submissions } = await cluster.api<Schemas['Submissions']>('GET', '/hunts/results/teams/otters/submissions');
    return submissions.flatMap(({ position }) => position ?? []);
  };
  const phone = await organizer('/h/results/results', { viewport: { width: 390, height: 844 } });
  const { page } = phone;

  await button(page, 'Erase…').click();
  await expect(button(page, 'Erase permanently')).toBeDisabled();
  await page.getByLabel('Type results to confirm').fill('results');
  await phone.audit('results-erase');
  expect(await positions()).toHaveLength(1);
  await submit(page, 'Erase permanently');
  expect(await positions()).toEqual([]);
  await expect(page.getByRole('row', { name: 'Otters' })).toContainText('10');

  const url = 'https://hooks.example/cairn';
  await page.getByText('Other systems and storage').click();
  await button(page, 'Add webhook').click();
  await page.getByLabel('URL').fill(url);
  await page.getByLabel('Inbox items').uncheck();
  await button(page.getByRole('dialog'), 'Add webhook').click();
  await expect(page.getByText(/^whsec_/)).toBeVisible();
  await submit(page, 'Done');
  await expect(page.getByRole('listitem').filter({ hasText: url })).toContainText(/Solves · FinishesNothing sent/);
  await phone.audit('results-phone');
  await button(page, `Delete the webhook ${url}`).click();
  await submit(page, 'Delete');
  expect(await cluster.api('GET', '/hunts/results/webhooks')).toEqual({ webhooks: [] });
});
