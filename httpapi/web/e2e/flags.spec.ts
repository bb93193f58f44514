import { expect, test } from './fixtures';
import { button, createHunt, join, showAdvanced } from './player';

test('a team gets its own flag beside a formula, and a shared flag is reported', async ({
  cluster,
  device,
  organizer,
}) => {
  const prompt = [
    'Keys cost $5 and $10. Let $n = p \\cdot q$ and $\\pmb{e} = 2^{16} + 1$.',
    '$$\\sum_{k=1}^{n} \\frac{1}{k^2} < \\sqrt{e}$$',
    '`{{answer}}`',
  ].join('\n\n');
  const code = await createHunt(cluster, {
    id: 'flags',
    clues: [{ id: 'rsa', title: 'Small primes', prompt, answers: ['x'] }],
  });
  const staff = (await organizer('/h/flags/build?clue=rsa')).page;
  await showAdvanced(staff);
  await staff.getByLabel('Kind of answer').selectOption('A different answer for each team');
  await button(staff, 'Save').click();
  await expect(staff.getByRole('textbox', { name: 'Secret' })).toHaveValue(/^[0-9a-f]{32}$/);
  await expect(staff.getByRole('button', { name: /warning/ })).toHaveCount(0);

  const phone = await device('flags');
  await join(phone, 'flags', code);
  await phone.page.getByRole('link', { name: /^Small primes/ }).click();
  const main = phone.page.getByRole('main');
  await expect(main).toContainText('Keys cost $5 and $10.');
  await expect(main.locator('math')).toHaveCount(3);
  await expect(main.locator('math [style*=bold]')).toHaveCSS('font-weight', '700');

  const answer = await main.locator('code').textContent();
  await cluster.api('POST', '/hunts/flags/teams', { id: 'magpies', name: 'Magpies' });
  await cluster.api('POST', '/hunts/flags/teams/magpies/submissions', { clue: 'rsa', answer });
  await staff.goto(staff.url().replace(/build.*/, 'live/guesses'));
  await expect(staff.getByRole('list', { name: 'Shared answers' })).toContainText(/Sent by\s*Magpies\s*Answer of\s*\w/);
});
