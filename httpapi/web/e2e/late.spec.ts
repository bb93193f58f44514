import { expect, test } from './fixtures';
import { button, createHunt, join } from './player';

const clues = [
  { id: 'door', title: 'The door', points: 10, answers: ['oak'] },
  { id: 'barrel', title: 'The barrel', points: 20, unlock: 'door', answers: ['wine'] },
];

test('a phone returns after the end, and the organizer accepts its play', async ({ cluster, device, organizer }) => {
  const phone = await device('latecomer');
  const main = phone.page.getByRole('main');
  await join(phone, 'vault', await createHunt(cluster, { id: 'vault', title: 'The Vault', offline: 'all', clues }));
  await expect(main).toContainText('Ready for offline play');
  await expect.poll(() => cluster.api('GET', '/hunts/vault/late_play')).toMatchObject({ phones: 1, silent: 0 });
  await cluster.addTeam('vault', { id: 'moles', name: 'Moles' });
  await cluster.api('POST', '/hunts/vault/teams/moles/submissions', { clue: 'door', answer: 'oak' });

  await phone.setOnline(false);
  for (const { title, answers } of clues) {
    await phone.page.getByRole('link', { name: /^Clues/ }).click();
    await phone.page.getByRole('link', { name: title }).first().click();
    await phone.page.getByRole('textbox').fill(answers[0]!);
    await phone.page.keyboard.press('Enter');
    await expect(main).toContainText('Saved on this phone');
  }

  const desk = await organizer('/h/vault/live');
  const { page } = desk;
  const dialog = page.getByRole('dialog');
  await button(page, 'End').click();
  await expect(dialog).toContainText('The one phone in play has reported in the last two minutes');
  await button(dialog, 'End the hunt').click();
  await page.getByRole('main').getByRole('link', { name: 'Results' }).click();
  await expect(page.getByText('1 phone has not reported')).toBeVisible();
  await desk.audit('results-silent');

  await phone.setOnline(true);
  await phone.page.getByRole('link', { name: /^(Clues|Results)/ }).click();
  await expect(main).toContainText('The barrel · wine · Sent late');
  await phone.audit('late-play');

  await expect(page.getByText('Play of 1 team awaits your decision')).toBeVisible({ timeout: 15_000 });
  await expect(page.getByText('has not reported')).toBeHidden({ timeout: 15_000 });
  await button(page, 'Review').click();
  const places = [/Team/, /Otters.*1.*0.*30/, /Moles.*1.*2.*10/];
  await expect(dialog).toContainText('Nothing is selected. If you accepted everything:');
  await expect(dialog.getByRole('row')).toHaveText(places);
  await expect(button(dialog, 'Accept')).toBeDisabled();
  await expect(button(dialog, 'Dismiss all')).toHaveClass(/secondary/);
  await button(dialog, 'Dismiss all').click();
  await expect(page.getByText('You have dismissed late play of 1 team.')).toBeVisible();

  await button(page, 'Review').click();
  await dialog.getByRole('checkbox', { name: 'Otters' }).check();
  await dialog.getByText('2 actions').click();
  await expect(dialog.getByRole('row')).toHaveText(places);
  await desk.audit('late-play-review');
  await button(dialog, 'Accept').click();

  await expect(page.getByRole('row', { name: 'Otters' }).first()).toContainText('30');
  await expect(main).toContainText('The organizers accepted your late play');
  await expect(main).not.toContainText('Sent late');
});
