import { expect, test } from './fixtures';
import { button, createHunt, join } from './player';

test('values fall with other solves, and a freeze hides them until the reveal', async ({ cluster, device }) => {
  const scoring = { values: [500, 400, 300, 200] };
  const clues = [
    { id: 'heap', title: 'Heap of trouble', tags: ['pwn'], scoring, first_solves: [30, 20], answers: ['tcache'] },
    { id: 'rsa', title: 'Small primes', tags: ['crypto'], scoring, first_solves: [30, 20], answers: ['e=3'] },
  ];
  const code = await createHunt(cluster, { id: 'finals', title: 'The Finals', clues });
  const rivalSolves = async (id: string) => {
    await cluster.addTeam('finals', { id, name: `Rival ${id}` });
    await cluster.api('POST', `/hunts/finals/teams/${id}/submissions`, { clue: 'heap', answer: 'tcache' });
  };
  const phone = await device('finals');
  const { page } = phone;
  const card = page.getByRole('link', { name: /Heap of trouble/ });
  const score = page.locator('.stat.score').first();
  await join(phone, 'finals', code);
  await expect(card).toContainText('+30 for the next solve');

  await card.click();
  await page.getByRole('textbox', { name: 'Your answer' }).fill('tcache');
  await button(page, 'Submit').click();
  await expect(score).toContainText('530');
  await rivalSolves('a');
  await expect(score).toContainText('430');
  await expect(page.getByText('It started at 500 points.')).toBeVisible();
  await phone.audit('dynamic-clue');

  await cluster.api('POST', '/hunts/finals/freeze', {});
  await rivalSolves('b');
  await phone.open('/h/finals');
  await expect(page.getByText('The leaderboard is frozen')).toBeVisible();
  await expect(card).toContainText('2 solves');
  await expect(card).toContainText('+30 bonus');
  await phone.audit('frozen-clues');

  const screen = await device('projector', { viewport: { width: 1920, height: 1080 }, hasTouch: false });
  await screen.context.setExtraHTTPHeaders({ Authorization: `Bearer ${cluster.adminToken}` });
  await screen.open('/h/finals/board');
  await expect(screen.page.getByText('Ranks are frozen')).toBeVisible();
  await expect(screen.page.getByRole('listitem').filter({ hasText: 'Rival a' }).first()).toContainText('420');
  await expect(screen.page.getByText('Rival b')).toBeHidden();

  await cluster.api('POST', '/hunts/finals/reveal', {});
  await expect(score).toContainText('330');
  await expect(page.getByText('The leaderboard is frozen')).toBeHidden();
  await expect(screen.page.getByText('Rival b').first()).toBeVisible();
});
