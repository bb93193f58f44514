import { expect, test } from 'vitest';
import { at, DAY, expectAccessible, screen, server, textOf } from '../../testing';
import { allowHuntsPage, choose, oldTown, openConsole, press } from '../../testing/console';

test('a hunt is moved to the trash, and restored from there', async () => {
  const hunt = oldTown();
  const entry = { id: hunt.id, title: hunt.title, trashed_at: at(0), delete_at: at(7 * DAY) };
  let trashed = false;
  server.on('GET /v1/hunts', () => ({ hunts: trashed ? [] : [hunt] }));
  server.on('GET /v1/trash', () => ({ hunts: trashed ? [entry] : [] }));
  server.on('POST /v1/hunts/{hunt}/trash', () => {
    trashed = true;
    return entry;
  });
  server.on('POST /v1/hunts/{hunt}/untrash', () => {
    trashed = false;
    return hunt;
  });
  allowHuntsPage();
  await openConsole('');

  await choose('Actions for The Old Town Trail', 'Delete hunt');
  await expectAccessible();
  await press('Move to trash');
  expect(textOf(screen.getByRole('region', { name: 'Trash' }))).toContain('The Old Town Trail');
  await expectAccessible();

  await press('Restore');
  expect(screen.queryByRole('region', { name: 'Trash' })).toBeNull();
  expect(screen.getByRole('link', { name: 'The Old Town Trail' })).toBeVisible();
});
