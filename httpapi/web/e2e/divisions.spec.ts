import { expect, test } from './fixtures';
import { button } from './player';

test('a team chooses a division, and sees its rank in it below the listed rows', async ({ cluster, device }) => {
  const clues = [{ id: 'word', answers: ['kelp'] }];
  const divisions = [
    { id: 'adults', title: 'Adults' },
    { id: 'youth', title: 'Youth' },
  ];
  const settings = { public: true, registration: 'open', ranking: ['points'] };
  await cluster.api('POST', '/hunts', { id: 'ages', ...settings, divisions, clues });
  const award = (team: string, value: number) =>
    cluster.api('POST', `/hunts/ages/teams/${team}/adjustments`, { kind: 'points', value, reason: 'bonus' });
  for (let i = 0; i < 28; i++) {
    await cluster.api('POST', '/hunts/ages/teams', {
      id: `t${i}`,
      name: `Team ${i}`,
      division: i < 2 ? 'adults' : 'youth',
    });
    await award(`t${i}`, 10);
  }
  const phone = await device('ages');
  const { page } = phone;
  await phone.open('/h/ages');
  await button(page, 'Create a team').click();
  await expect(page.getByRole('textbox', { name: 'Team name' })).toBeFocused();
  await page.keyboard.type('Otters');
  await page.getByRole('combobox', { name: 'Division' }).selectOption('Youth');
  await phone.audit('register');
  await button(page, 'Create team').click();
  await expect(button(page, 'Live')).toBeVisible();

  const { teams } = await cluster.api<{ teams: { id: string; name: string }[] }>('GET', '/hunts/ages/teams');
  await award(teams.find(({ name }) => name === 'Otters')!.id, 1);
  await page.getByRole('link', { name: 'Ranks' }).click();
  const own = page.getByRole('listitem').filter({ hasText: 'Otters' });
  await expect(own).toContainText('Rank 29');
  await page.getByRole('radio', { name: 'Youth' }).check();
  await expect(own).toContainText('Rank 27');
});
