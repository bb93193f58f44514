import { expect, test, vi } from 'vitest';
import { advance } from '../testing';
import { REQUEST_TIMEOUT, send } from './api';
import { huntId } from './page';

test('a timeout deletes the cookie that leads to the silent node', async () => {
  const setCookie = vi.spyOn(document, 'cookie', 'set');
  const silence = (_: unknown, { signal }: RequestInit) =>
    new Promise<Response>((_resolve, reject) => signal?.addEventListener('abort', reject));
  const fetch = vi.spyOn(globalThis, 'fetch').mockImplementation((input, init) => silence(input, init ?? {}));

  const sent = send(new Request('http://localhost/v1/whoami'), REQUEST_TIMEOUT).catch(() => 'failed');
  await advance(REQUEST_TIMEOUT - 1000);
  expect(setCookie).not.toHaveBeenCalled();
  await advance(1000);
  expect(await sent).toBe('failed');
  expect(setCookie.mock.calls).toEqual([[`cairn_node=; Path=/v1/hunts/${huntId}; Max-Age=0`]]);

  setCookie.mockRestore();
  fetch.mockRestore();
});
