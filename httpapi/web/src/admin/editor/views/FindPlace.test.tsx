import { expect, test } from 'vitest';
import { example, expectAccessible, server } from '../../../testing';
import { field, press, shown } from '../../../testing/console';
import { openEditor } from '../../../testing/editor';

test('an admin learns who receives the searches, and turns address search on with one press', async () => {
  let enabled = false;
  server.on('GET /v1/addresses', () => ({ enabled, service: 'nominatim.openstreetmap.org', addresses: [] }));
  server.on('PATCH /v1/cluster/site', ({ body }) => {
    enabled = !!body.address_search;
    return example('PATCH /v1/cluster/site');
  });
  await openEditor({ id: 'rally', map: { tiles: 'https://tile.openstreetmap.org/{z}/{x}/{y}.png' } });
  expect(shown()).toContain('(nominatim.openstreetmap.org) then receives');
  await expectAccessible();

  await press('Turn on address search');

  expect(field(/^Or enter an address/)).toBeVisible();
});
