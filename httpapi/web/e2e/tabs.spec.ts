import { expect, test } from './fixtures';
import { button, createHunt, join } from './player';

const clues = [{ id: 'gate', title: 'The gate', points: 10, answers: ['friend'] }];

test('the app is installable, and each of its tabs stays current', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'tabs', clues });
  const laptop = await device('tabs', { ownBrowser: true });
  await join(laptop, 'tabs', code);
  const devtools = await laptop.context.newCDPSession(laptop.page);
  expect(await devtools.send('Page.getInstallabilityErrors')).toEqual({ installabilityErrors: [] });

  const second = await laptop.context.newPage();
  await second.goto(`${cluster.url}/h/tabs/clues/gate`);
  await expect(button(second, 'Live')).toBeVisible();
  const guess = (answer: string) =>
    cluster.api('POST', '/hunts/tabs/teams/otters/submissions', { clue: 'gate', answer });
  await guess('foe');
  await expect(second.getByRole('main')).toContainText('foe');

  await laptop.page.close();
  laptop.page = second;
  await guess('stranger');
  await expect(second.getByRole('main')).toContainText('stranger');
});
