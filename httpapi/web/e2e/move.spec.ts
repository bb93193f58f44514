import type { WebSocketRoute } from '@playwright/test';
import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

// A node gives this advice only in a cluster, and after 20 s. TestProxiesWithPages waits for the real one.
test('a page follows the advice of its socket, also below a path prefix', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'move', clues: [{ id: 'gate', title: 'The gate', answers: ['iron'] }] });
  const phone = await device('move');
  const { page, context } = phone;
  const sockets: WebSocketRoute[] = [];
  await page.routeWebSocket(/\/socket/, (socket) => {
    sockets.push(socket);
    socket.connectToServer();
  });
  await join(phone, 'move', code);
  await page.getByRole('link', { name: 'The gate' }).click();
  await page.getByRole('textbox', { name: 'Your answer' }).fill('iron');

  // The page must replace the cookie that a node has set, and not add a second one.
  const path = `${new URL(cluster.url).pathname}/v1/hunts/move`;
  await context.addCookies([{ name: 'cairn_node', value: 'n1', domain: '127.0.0.1', path }]);
  await page.evaluate(() => void (Math.random = () => 0)); // no delay
  const replaced = new Promise((closed) => sockets[0]!.onClose(closed));
  sockets[0]!.send(JSON.stringify({ leader: 'n2' }));
  await replaced;

  expect(cluster.proxy.nodeCookies.get('move')).toEqual(['cairn_node=n2']);
  await button(page, 'Submit').click();
  await expect(page.getByRole('main')).toContainText('Correct!');
  expect([sockets.length, await verdicts(cluster, 'move')]).toEqual([2, ['correct']]);
});
