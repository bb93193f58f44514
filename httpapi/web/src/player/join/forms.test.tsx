import { expect, test } from 'vitest';
import { example, fill, screen, server } from '../../testing';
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
