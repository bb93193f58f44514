import { expect, test } from 'vitest';
import { at, DAY, expectAccessible, problem, screen, server, textOf } from '../../testing';
import { allowHuntsPage, choose, oldTown, openConsole, press } from '../../testing/console';
import { openEditor, prepareEditor, store } from '../../testing/editor';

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

const park = { id: 'park', clues: [{ id: 'gate', title: 'The gate', answers: ['iron'] }] };

function moveToTrash() {
  server.on('GET /v1/hunts/{hunt}', problem(404, 'not_found', { reason: 'in_trash' }));
  server.on('POST /v1/hunts/{hunt}/untrash', () => store(park));
}

test('an open page says that its hunt is in the trash, and stays', async () => {
  await openEditor(park, 'clue=gate');
  moveToTrash();
  await server.emit('hunt');

  expect(textOf(screen.getByRole('alert'))).toContain('This hunt is in the trash.');
  expect(screen.getByDisplayValue('The gate')).toBeVisible();
});

test('the address of a hunt in the trash offers to restore it', async () => {
  prepareEditor();
  moveToTrash();
  await openConsole('h/park/build?clue=gate');
  expect(screen.queryByText('There is no such page')).toBeNull();

  await press('Restore');
  expect(screen.queryByText(/in the trash/)).toBeNull();
  expect(screen.getByDisplayValue('The gate')).toBeVisible();
});
