import { readFile } from 'node:fs/promises';
import { expect, test } from './fixtures';
import { button } from './player';

test('an organizer assigns categories, and shows and exports their ranks', async ({ cluster, device, organizer }) => {
  await cluster.api('POST', '/hunts', {
    id: 'rogaine',
    public: true,
    ranking: ['points'],
    categories: [
      { id: 'vet', title: 'Veterans' },
      { id: 'mixed', title: 'Mixed' },
    ],
    clues: [{ id: 'word', answers: ['kelp'] }],
  });
  const teams = [
    { id: 'owls', name: 'Owls', division: 'Long' },
    { id: 'otters', name: 'Otters', division: 'Long' },
    { id: 'elks', name: 'Élans', division: 'Short', categories: ['vet', 'mixed'] },
  ];
  for (const [i, team] of teams.entries()) {
    await cluster.api('POST', '/hunts/rogaine/teams', team);
    const bonus = { kind: 'points', value: 30 - 10 * i, reason: 'Costumes' };
    await cluster.api('POST', `/hunts/rogaine/teams/${team.id}/adjustments`, bonus);
  }

  const { page } = await organizer('/h/rogaine/teams/otters');
  await button(page, 'Edit').click();
  await page.getByRole('checkbox', { name: 'Veterans' }).check();
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click();
  await expect(page.getByRole('dialog')).toBeHidden();
  await expect(page.getByRole('main')).toContainText('Veterans');

  await page.getByRole('link', { name: 'Results', exact: true }).click();
  await page.getByRole('combobox', { name: 'Category' }).selectOption('Veterans');
  await expect(page.locator('.standings tbody tr')).toHaveText([/1.*Otters/, /2.*Élans/]);
  const download = page.waitForEvent('download');
  await page.getByRole('link', { name: /^Results as CSV/ }).click();
  const csv = await readFile(await (await download).path(), 'utf8');
  expect(csv).toMatch(/^\ufeffrank,.*\r\n1,otters,.*\r\n2,elks,Élans,.*,mixed vet\r\n$/);

  const screen = await device('screen', { viewport: { width: 1280, height: 720 } });
  await screen.open('/h/rogaine/board?category=vet');
  await expect(screen.page.locator('.ranks li')).toHaveText([/^1.*Otters/, /^2.*Élans/]);
  await screen.page.getByRole('radio', { name: 'Mixed' }).check();
  await expect(screen.page.locator('.ranks li')).toHaveText([/^1.*Élans/]);
});
