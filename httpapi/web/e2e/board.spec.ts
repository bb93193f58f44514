import type { Cluster } from './cluster';
import { expect, test } from './fixtures';

const projector = { viewport: { width: 1920, height: 1080 }, hasTouch: false };
const minutes = (n: number) => new Date(Date.now() + n * 60_000).toISOString();

const names = (
  'Compass Roses,The Lost Causes,Map Folders,Wrong Turn Society,Night Owls,X Marks the Spot,Puffin Patrol,' +
  'The Extraordinarily Long-Winded Wanderers of Class 7b,Trailblazers,Die Spürnasen,Sea Dogs,Slow and Steady,Latecomers'
).split(',');

/** Creates a hunt in which each team has solved fewer clues than the team before it, and the last team no clue. */
async function playedHunt(cluster: Cluster, id: string): Promise<void> {
  const clues = Array.from({ length: 13 }, (_, i) => ({ id: `c${i}`, points: 10 + 10 * (i % 4), answers: ['yes'] }));
  clues.push({ id: 'jackpot', points: 1000, answers: ['yes'] });
  const description = 'Thirteen stations between the **harbor** and the castle. Bring good shoes.';
  const schedule = { starts_at: minutes(-80), ends_at: minutes(42) };
  await cluster.api('POST', '/hunts', {
    public: true,
    id,
    title: 'The Old Town Trail',
    description,
    registration: 'open',
    ...schedule,
    clues,
  });

  for (const [i, name] of names.entries()) {
    await cluster.addTeam(id, { id: `t${i}`, name, division: i % 3 ? 'Juniors' : 'Seniors' });
  }
  const lines = names.flatMap((_, i) =>
    Array.from({ length: 12 - i }, (_, n) => {
      const at = minutes(-78 + ((n + 0.1 + ((i * 7 + n * 3) % 9) / 11) * 76) / (12 - i));
      return JSON.stringify({ key: `k${n}`, team: `t${i}`, clue: `c${n}`, answer: 'yes', at });
    }),
  );
  const headers = { Authorization: `Bearer ${cluster.adminToken}` };
  const url = `${cluster.proxy.upstreams.at(-1)}/v1/hunts/${id}/submissions:batch`;
  expect(await (await fetch(url, { method: 'POST', headers, body: lines.join('\n') })).text()).not.toContain('"error"');
}

test('the big screen draws its graph, moves its rows, and fits on a phone', async ({ cluster, device }) => {
  await playedHunt(cluster, 'old-town');
  const screen = await device('projector', projector);
  const { page } = screen;
  const rows = page.getByRole('listitem');

  await screen.open('/');
  await expect(rows).toContainText(['The Old Town Trail']);
  await screen.audit('home');

  await screen.open('/h/old-town/board');
  await page.getByRole('button', { name: 'Stop turning pages' }).click();
  await expect(rows).toHaveCount(10);
  await expect(rows.first()).toContainText('Compass Roses');
  await expect(page.getByRole('timer')).toContainText(/Time left[34]\d:\d\d/);
  await expect(page.getByRole('img', { name: /^Scores over time.*Compass Roses/ })).toBeVisible();
  await expect(page.getByRole('link')).toHaveAttribute('href', `${cluster.url}/h/old-town`);
  await screen.audit('board');

  await test.step('the last team takes the lead, and the leader slides down', async () => {
    await page.emulateMedia({ reducedMotion: 'no-preference' });
    await rows.first().evaluate((row) => {
      const animate = row.animate.bind(row);
      row.animate = (frames, timing) => {
        row.dataset.moved = JSON.stringify(frames);
        return animate(frames, timing);
      };
    });
    await cluster.api('POST', '/hunts/old-town/teams/t12/submissions', { clue: 'jackpot', answer: 'yes' });
    await expect(rows.first()).toContainText('Latecomers');
    await expect(rows.nth(1)).toHaveAttribute('data-moved', /"translate":\["0 -\d+px","0 0"\]/);
    await page.emulateMedia({ reducedMotion: 'reduce' });
  });

  await page.setViewportSize({ width: 390, height: 844 });
  await screen.open('/h/old-town/board');
  await expect(rows).toHaveCount(10);
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
  await screen.audit('board-phone');
});
