import { expect, test } from 'vitest';
import { example, fill, screen, server, user, within } from '../../../testing';
import { field, press } from '../../../testing/console';
import { expectGoldenVersions, openEditor, openSection, save, stored, type, upload } from '../../../testing/editor';

async function openAdvancedSection(title: string) {
  await openEditor({ id: 'relay', clues: [{ id: 'gate', answers: [{ kind: 'code' }] }] });
  await user.click(screen.getByRole('switch', { name: 'Advanced' }));
  await openSection(title);
}

test('the id of a new division follows its name', async () => {
  await openAdvancedSection('Divisions');

  await press('Add a division');
  await type('Name of the division', 'Under 14');
  await save();

  expect(stored().divisions).toEqual([{ id: 'under-14', title: 'Under 14' }]);
  await expectGoldenVersions('division');
});

test('after a change of the start, one button moves the other times', async () => {
  const times = { starts_at: '2030-05-01T10:00:00Z', ends_at: '2030-05-01T12:00:00Z' };
  server.on('POST /v1/hunts:reschedule', ({ body: { document, starts_at } }) => ({
    document: { ...(document as { id: string }), starts_at, ends_at: '2030-05-08T12:00:00Z' },
    other_times: 1,
  }));
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 0 });
  await openEditor({ id: 'relay', time_zone: 'UTC', ...times, clues: [{ id: 'gate', answers: ['iron'] }] });
  await openSection('Schedule');

  await fill(field(/^Start/), '2030-05-08T10:00');
  expect(await screen.findByText(/^Only the start has changed/)).toBeVisible();
  await press(/^Move all other times .* later/);

  expect(server.last('POST /v1/hunts:reschedule').body.document).toMatchObject(times);
  expect(screen.queryByText(/^Only the start has changed/)).toBeNull();
  await save();
  expect(stored()).toMatchObject({ starts_at: '2030-05-08T10:00:00.000Z', ends_at: '2030-05-08T12:00:00Z' });
});

test('a brand has a color that is typed without its #, and pictures that lose their metadata', async () => {
  server.on('POST /v1/hunts/{hunt}/media', ({ text }) => example('POST /v1/hunts/{hunt}/media', { id: text }));
  await openAdvancedSection('Logo and color');

  await type('Color', '0057b8');
  expect(screen.getByLabelText('Choose a color')).toHaveValue('#0057b8');

  for (const [name, content] of [['Logo', 'a1'] as const, ['Cover picture', 'b2'] as const]) {
    const group = within(screen.getByText(name, { selector: 'legend' }).parentElement!);
    await upload(group.getByRole('button'), new File([content], 'picture.png', { type: 'image/png' }));
    expect(server.last('POST /v1/hunts/{hunt}/media').query.picture).toBe('true');
    expect(group.getByRole('img', { name }).getAttribute('src')).toContain(`/v1/hunts/relay/media/${content}`);
  }

  await save();
  expect(stored().brand).toEqual({ color: '#0057b8', logo: 'a1', cover: 'b2' });
});

test('a ranking by the time from unlock to solve can leave out some of each clue’s time', async () => {
  await openEditor({ id: 'advent', ranking: ['points', 'release_time'], clues: [{ id: 'door', answers: ['star'] }] });
  await openSection('Ranking');

  await type('Free time for each clue', '90');
  await save();

  expect(stored().release_grace).toBe('90m');
});

test('an ordered hunt can let teams skip a clue after five minutes', async () => {
  await openEditor({ id: 'quiz', order: 'fixed', clues: [{ id: 'peru', answers: ['Lima'] }] });
  await openSection('Skipping');

  await user.click(screen.getByLabelText('Teams may give up any clue but the last'));
  await save();

  expect(stored().skip).toEqual({ after: '5m' });
});
