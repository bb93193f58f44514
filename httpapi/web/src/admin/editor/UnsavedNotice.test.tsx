import { expect, test } from 'vitest';
import { screen, server } from '../../testing';
import { allowHuntsPage, choose, oldTown, openConsole } from '../../testing/console';
import { draftStorage } from './storage';

test.each([
  ['Duplicate', true],
  ['Duplicate', false],
  ['Run again', true],
])('%s says whether it leaves out unsaved changes: %s', async (action, hasDraft) => {
  const hunt = oldTown();
  if (hasDraft) draftStorage(hunt.id).store({ base: { document: {}, etag: '1' }, document: { title: 'New' } });
  server.on('GET /v1/hunts', { hunts: [hunt] });
  server.on('GET /v1/hunts/{hunt}', hunt);
  allowHuntsPage();
  await openConsole('');

  await choose('Actions for The Old Town Trail', action);
  expect(!!screen.queryByText(/not saved, so they are left out/)).toBe(hasDraft);
});
