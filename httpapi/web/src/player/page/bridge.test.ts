import { expect, test, vi } from 'vitest';
import { failure, handle, PageState, type Host, type Versioned } from './bridge';

const empty = { state: null, version: 0 };

function newServer() {
  let stored: Versioned = empty;
  return {
    read: vi.fn(async () => stored),
    write: vi.fn(async ({ state, version }: Versioned) => {
      if (version !== stored.version) throw failure('conflict');
      return (stored = { state, version: version + 10 });
    }),
  };
}

test('the loser of a race gets the state of the winner, and neither reads it again', async () => {
  const server = newServer();
  const [ann, bob] = [new PageState(empty, server), new PageState(empty, server)];
  await ann.replace({ state: 'a', version: 0 });
  await expect(bob.replace({ state: 'b', version: 0 })).rejects.toMatchObject({ code: 'conflict' });
  expect(bob.get()).toEqual({ state: 'a', version: 10 });
  await Promise.all([ann.follow(10), bob.follow(10)]);
  expect(server.read).toHaveBeenCalledTimes(1);
});

test('the state stays in memory after the end, but not during a pause', async () => {
  const server = newServer();
  server.write.mockRejectedValueOnce(failure('hunt_paused')).mockRejectedValue(failure('hunt_over'));
  const copy = new PageState(empty, server);
  await expect(copy.replace({ state: 1, version: 0 })).rejects.toMatchObject({ code: 'hunt_paused' });
  expect(await copy.replace({ state: 2, version: 0 })).toEqual({ state: 2, version: 1 });
});

test.each([
  [{ type: 'cairn:guess', answer: { clue: 'other' } }, 'invalid'],
  [{ type: 'cairn:setState', state: 1 }, 'invalid'],
  [{ type: 'cairn:setState', state: 1n, version: 0 }, 'invalid'],
  [{ type: 'cairn:setState', state: 'é'.repeat(8192), version: 0 }, 'too_large'],
  [{ type: 'cairn:takeHint' }, 'invalid'],
])('bad request %# is rejected', async (request, code) => {
  await expect(handle({} as Host, request)).rejects.toMatchObject({ code });
});
