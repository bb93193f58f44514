import { beforeEach, expect, test } from 'vitest';
import type { Schemas } from '../../data/model';
import { at, example, expectAccessible, fill, rows, screen, server, user } from '../../testing';
import { button, field, oldTown, openConsole, press, shown } from '../../testing/console';

type Owner = Schemas['OwnerDetails'];

let ada: Owner;
let ben: Owner;

beforeEach(() => {
  ada = example('GET /v1/owners/{owner}', { id: 'ow-ada', name: 'Ada', hunts: ['old-town', 'sums'], trash: ['sums'] });
  ben = example('GET /v1/owners/{owner}', { id: 'ow-ben', name: 'Ben' });
  server.on('GET /v1/owners', () => ({ owners: [ada, ben] }));
  server.on('GET /v1/owners/{owner}', () => ada);
  server.on('GET /v1/hunts', { hunts: [oldTown()] });
});

test('the list shows storage and the last activity', async () => {
  ada = { ...ada, use: { ...ada.use, file_bytes: 300 << 20 }, last_active_at: '2020-03-15T12:00:00Z' };
  ben = { ...ben, last_active_at: undefined };

  await openConsole('owners');

  expect(screen.getByRole('row', { name: /Ada/ })).toHaveTextContent(/300 of .*Mar 1\d, 2020/);
  expect(screen.getByRole('row', { name: /Ben/ })).toHaveTextContent('Not yet');
});

test('an admin invites an organizer by a link', async () => {
  const url = 'https://hunt.example/admin#invitation=cairn_i_cy';
  server.on('POST /v1/owners:invite', example('POST /v1/owners:invite', { url }));
  await openConsole('owners');
  await expectAccessible();

  await press('Invite an organizer');
  await fill(field('Name'), 'Cy');
  await press('Create link');

  expect(server.bodies('POST /v1/owners:invite')).toEqual([{ name: 'Cy' }]);
  expect(field('Link')).toHaveValue(url);
  await expectAccessible();

  await press('Done');
  expect(screen.queryByRole('dialog')).toBeNull();
});

test('only the limits that were edited are saved', async () => {
  server.on('PATCH /v1/owners/{owner}', () => (ada = { ...ada, quota: { ...ada.quota, hunts: 2, rate: 900 } }));
  await openConsole('owners');
  await user.click(screen.getByRole('link', { name: 'Ada' }));

  await press('Change limits');
  await fill(field('Hunts'), '2');
  await fill(field('Requests per second'), '900');
  await expectAccessible();
  await press('Save');

  expect(server.bodies('PATCH /v1/owners/{owner}')).toEqual([{ quota: { hunts: 2, rate: 900 } }]);
  expect(shown()).toMatch(/Hunts 1 of 2 .* Requests per second 900 /);
});

test('an organizer’s page has the hunts and the trash, and a transfer needs a choice', async () => {
  server.on('POST /v1/hunts/{hunt}/transfer', oldTown({ owner: ben.id }));
  await openConsole('owners/ow-ada');
  expect(server.last('GET /v1/hunts').query.owner).toBe('ow-ada');
  expect(rows(screen.getByRole('table', { name: 'Hunts' }))).toEqual([expect.stringContaining('The Old Town Trail')]);
  expect(rows(screen.getByRole('table', { name: 'Trash' }))).toEqual(['sums Restore']);

  await press('Transfer The Old Town Trail');
  await press('Transfer');
  expect(field('New organizer')).toHaveValue('');
  expect(server.requests('POST /v1/hunts/{hunt}/transfer')).toEqual([]);

  await user.selectOptions(field('New organizer'), 'Ben');
  await press('Transfer');
  expect(server.bodies('POST /v1/hunts/{hunt}/transfer')).toEqual([{ owner: 'ow-ben' }]);
});

test('an organizer is suspended', async () => {
  server.on('PATCH /v1/owners/{owner}', () => (ada = { ...ada, suspended_at: at(0) }));
  await openConsole('owners/ow-ada');

  await press('Suspend');
  await press('Suspend');

  expect(server.bodies('PATCH /v1/owners/{owner}')).toEqual([{ suspended: true }]);
  expect(button('Lift suspension')).toBeVisible();
  await expectAccessible();
});

test('an organizer is deleted after the name is typed', async () => {
  server.on('DELETE /v1/owners/{owner}', () => void server.on('GET /v1/owners', { owners: [ben] }));
  await openConsole('owners/ow-ada');

  await press('Delete organizer');
  expect(button('Delete organizer')).toBeDisabled();
  await fill(field('Type Ada to confirm'), 'Ada');
  await press('Delete organizer');

  expect(server.last('DELETE /v1/owners/{owner}').params).toEqual({ owner: 'ow-ada' });
  expect(rows()).toEqual([expect.stringMatching(/^Ben /)]);
});
