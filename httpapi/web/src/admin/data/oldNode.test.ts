import { expect, test } from 'vitest';
import { json, problem, serve } from '../../data/testing';
import { createHunt } from '../editor/server';
import { apiUrl, fetchAny } from './api';
import { awaitsUpgrade } from './errors';

/** Acts like a node of version 2.1, which ignores unknown parameters. It returns the requests that it has applied. */
function serveOldNode(): string[] {
  const applied: string[] = [];
  serve(async (request) => {
    if (request.headers.get('Cairn-Timeout')?.includes(';')) {
      return problem(400, 'invalid', { errors: [{ path: 'Cairn-Timeout', detail: 'must be a duration like 3s' }] });
    }
    applied.push(`${new URL(request.url).pathname} ${await request.text()}`);
    return json({ id: 'h', defaults: {} });
  });
  return applied;
}

test('a hunt gets its teams from a node that is not upgraded', async () => {
  const applied = serveOldNode();

  await createHunt({ id: 'h', defaults: 1 }, 'Red, Blue');

  expect(applied).toEqual([
    '/v1/hunts {"id":"h","defaults":1}',
    '/v1/hunts/h/teams {"id":"team-1","name":"Red"}',
    '/v1/hunts/h/teams {"id":"team-2","name":"Blue"}',
  ]);
});

test.each([
  ['/v1/hunts/h/results', { type: 'xlsx' }],
  ['/v1/hunts/h/results', { format: 'csv', division: '5a' }],
  ['/v1/hunts/h/texts', { confirm: true, revoke: true }],
])('such a node rejects %s with %o', async (path, query) => {
  const applied = serveOldNode();

  const error = await fetchAny(apiUrl(path, query)).catch((cause) => cause);

  expect(awaitsUpgrade(error.problem)).toBe(true);
  expect(applied).toEqual([]);
});
