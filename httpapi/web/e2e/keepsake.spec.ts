import { expect, test } from './fixtures';
import { button, createHunt, join } from './player';

test('a certificate is printed on one sheet, and the story on another', async ({ cluster, device }) => {
  const clues = [{ id: 'pier', points: 10, after: 'A boat is waiting.', answers: ['kelp'] }];
  const code = await createHunt(cluster, { id: 'way', finish_clue: 'pier', ending: 'All is well.', clues });
  await cluster.api('POST', '/hunts/way/teams/otters/submissions', { clue: 'pier', answer: 'kelp' });
  await cluster.addTeam('way', { id: 'owls', name: 'Owls' }); // a team that plays alone gets no place
  await cluster.api('POST', '/hunts/way/teams/owls/submissions', { clue: 'pier', answer: 'kelp' });
  await cluster.api('POST', '/hunts/way/state?confirm=true', { state: 'closed' });
  const phone = await device('way');
  const { page } = phone;
  await page.addInitScript('window.print = () => {}');
  const sheets = async (format: string) => (await page.pdf({ format })).toString('latin1').match(/\/Type \/Page\b/g);

  await join(phone, 'way', code);
  await page.getByRole('link', { name: 'Open your keepsake' }).click();
  await expect(page.getByRole('region', { name: 'Certificate' })).toContainText('1st place');
  await phone.audit('keepsake');
  expect(await sheets('A4')).toHaveLength(2);

  await button(page, 'Print the certificate').click();
  expect(await sheets('Letter')).toHaveLength(1);
});
