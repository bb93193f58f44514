import { join as joinPath } from 'node:path';
import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

test('the sheets of a deleted first run serve the next one', async ({ cluster, device }) => {
  const clue = (id: string, value: string) => ({ id, answers: [{ kind: 'code', value }] });
  const clues = [clue('oak', '7KQ4-M9XD'), clue('elm', '2222-M9XD')];
  const firstCard = await createHunt(cluster, { id: 'relay', title: 'Relay', public: false, clues });
  const sheets = joinPath(cluster.dir, 'relay.html');
  await cluster.cli('hunt', 'print', 'relay', '-f', sheets);
  const tablet = await device('tablet');
  const { page } = tablet;
  await join(tablet, 'relay', firstCard);

  await cluster.api('POST', '/hunts/relay/runs', {});
  await cluster.api('POST', '/hunts/relay-2/state', { state: 'open' });
  const team = await cluster.addTeam('relay-2', { id: 'otters', name: 'Otters' });

  // The tablet still shows the first run when the next class types its code.
  await cluster.api('DELETE', '/hunts/relay');
  await page.getByRole('textbox', { name: 'Your code' }).fill(team.join_code);
  await button(page, 'Continue').click();
  await button(page, 'Join team').click();
  await tablet.pointCameraAt(sheets, '.station[data-clue="oak"] svg.qr');
  await button(page, 'Scan a code').click();
  await expect.poll(() => verdicts(cluster, 'relay-2')).toEqual(['correct']);

  await expect
    .poll(() => tablet.cachedUrls())
    .toEqual(expect.arrayContaining([`${cluster.url}/h/relay`, `${cluster.url}/h/relay-2`]));
  await tablet.setOnline(false);
  await tablet.open('/h/relay/c#2222-M9XD');
  await button(page, 'Send code').click();
  await tablet.setOnline(true);
  await expect.poll(() => verdicts(cluster, 'relay-2')).toEqual(['correct', 'correct']);

  // A browser that has joined no run.
  const stranger = await device('stranger');
  await stranger.open('/h/relay/c#2222-M9XD');
  await expect(stranger.page).toHaveURL(/relay-2\/c#2222-M9XD/);
});
