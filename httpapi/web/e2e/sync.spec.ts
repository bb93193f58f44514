import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

const clues = [
  { id: 'gate', title: 'The gate', points: 10, answers: ['friend'] },
  { id: 'hall', title: 'The hall', points: 10, answers: ['echo'], unlock: 'gate' },
];

test('the app works behind a proxy that blocks WebSockets', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'blocked', clues });
  await cluster.addTeam('blocked', { id: 'herons', name: 'Herons' });
  cluster.proxy.withoutSockets.add('blocked');
  const { page } = await device('blocked');
  await page.goto(`${cluster.url}/h/blocked/join#${code}`);
  await button(page, 'Join team').click();
  await page.getByRole('link', { name: 'The gate' }).click();
  await page.getByRole('textbox', { name: 'Your answer' }).fill('friend');
  await button(page, 'Submit').click();
  await expect(page.getByRole('main')).toContainText('Correct!');
  await cluster.api('POST', '/hunts/blocked/notices', { text: 'Mind the step.', clue: 'hall' });
  await page.getByRole('link', { name: 'Messages 1 unread' }).click();
  await expect(page.getByText('Mind the step.').first()).toBeVisible();

  await page.getByRole('link', { name: 'Ranks' }).click();
  const rows = page.getByRole('main').getByRole('listitem');
  await expect(rows.first()).toContainText('Otters');
  await cluster.api('POST', '/hunts/blocked/teams/herons/adjustments', { kind: 'points', value: 50, reason: 'Luck' });
  await expect(rows.first()).toContainText('Herons');
  expect(await verdicts(cluster, 'blocked')).toEqual(['correct']);

  cluster.proxy.withoutSockets.delete('blocked');
  await page.reload();
  await expect(button(page, 'Live')).toBeVisible();
});

test('a solve among 200 open clues sends only what has changed', async ({ cluster, device }) => {
  const prompt = 'Walk along the harbor until the way bends, and count the lamps on your left. '.repeat(5);
  const many = Array.from({ length: 200 }, (_, i) => ({
    id: `c${i}`,
    title: `c${i}`,
    prompt,
    points: 7,
    answers: ['x'],
  }));
  const code = await createHunt(cluster, { id: 'many', clues: many });
  const phone = await device('many');
  const received: number[] = [];
  phone.page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => received.push(payload.length)));

  // The state must come on the socket, and not with the join.
  await phone.page.route('**/v1/hunts/*/join', (route) =>
    route.continue({ headers: { ...route.request().headers(), 'cairn-state': 'false' } }),
  );
  await join(phone, 'many', code);
  await expect(phone.page.getByRole('main').getByRole('listitem')).toHaveCount(200);
  expect(Math.max(...received.splice(0))).toBeLessThan(40_000);
  expect(cluster.proxy.received('many'), 'bytes on the wire, compressed').toBeLessThan(20_000);
  await cluster.api('POST', '/hunts/many/teams/otters/submissions', { clue: 'c0', answer: 'x' });
  await expect(phone.page.getByRole('banner')).toContainText('7');
  expect(received.reduce((a, b) => a + b)).toBeLessThan(2000);
});
