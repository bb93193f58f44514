import { expect, test } from 'vitest';
import { example, expectAccessible, fill, screen, server } from '../../testing';
import { backend, clue, openApp, press, screenText } from '../../testing/player';

const REGISTER = 'POST /v1/hunts/{hunt}/teams';

test('the organizer’s invitation opens the form for a new team, and supplies the registration code', async () => {
  backend.signedIn = false;
  server.on(REGISTER, ({ body }) => {
    backend.set({ team: { id: 'sales', name: body.name } });
    return example(REGISTER, { team: backend.team });
  });
  await openApp('#register=pub%207', { hunt: { registration: 'code' }, clues: [clue('gate')] });

  await fill(screen.getByLabelText('Team name'), 'Sales');
  await press('Create team');

  expect(server.last(REGISTER).body).toMatchObject({ name: 'Sales', registration_code: 'pub 7' });
  expect(screenText()).toMatch(/Your team’s code.*The gate/);
});

test('the field for a code takes the registration code, and a player who plays alone gives only a name', async () => {
  backend.signedIn = false;
  server.on('POST /v1/hunts/{hunt}/join', ({ body }) => {
    backend.signedIn = !body.dry_run;
    return { title: 'Harbor Walk', team: body.code === 'pub 7' ? undefined : backend.team };
  });
  server.on(REGISTER, () => example(REGISTER, { team: backend.team }));
  await openApp('', { hunt: { registration: 'code', solo: true }, clues: [clue('gate')] });

  await fill(screen.getByRole('textbox'), 'pub 7');
  await press('Continue');
  await fill(screen.getByRole('textbox'), 'Ada');
  await expectAccessible();
  await press('Join');

  expect(server.last(REGISTER).body).toMatchObject({ name: 'Ada', registration_code: 'pub 7' });
  expect(screenText()).toContain('The gate');
});

test.each([{ state: 'closed' as const }, { registration_ends_at: '2020-01-01T00:00:00Z' }])(
  'a latecomer to a hunt with %j is told so before any form',
  async (end) => {
    backend.signedIn = false;

    await openApp('#register=pub', { hunt: { registration: 'code', privacy: { album: true }, ...end } });

    expect(screenText()).toMatch(/This game has ended.*ask the organizers for the album/);
    expect(screenText()).not.toContain('Create');
  },
);
