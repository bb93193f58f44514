import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { exchange, prefetch } from './prefetch';

const post = (body: string) => new Request('http://localhost/join', { method: 'POST', body });
const read = async (body: string) => (await exchange(post(body), new AbortController().signal)).response.text();

// Each response is the number of its request, and the request's body.
beforeEach(() => {
  let count = 0;
  vi.spyOn(globalThis, 'fetch').mockImplementation(
    async (request) => new Response(`${++count} ${await (request as Request).text()}`),
  );
});
afterEach(() => vi.mocked(fetch).mockRestore());

test('a prefetched response is used once', async () => {
  prefetch(post('a'));
  prefetch(post('b'));
  expect([await read('a'), await read('b'), await read('b')]).toEqual(['1 a', '2 b', '3 b']);
});

test('another request discards all prefetched responses', async () => {
  prefetch(post('a'));
  prefetch(post('b'));
  expect([await read('c'), await read('b')]).toEqual(['3 c', '4 b']);
});

test('a prefetch that has failed is sent again', async () => {
  vi.mocked(fetch).mockRejectedValueOnce(new TypeError('no connection'));
  prefetch(post('a'));
  expect(await read('a')).toBe('1 a');
});
