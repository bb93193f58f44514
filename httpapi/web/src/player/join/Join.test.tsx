import { describe, expect, test } from 'vitest';
import { advance, example, expectAccessible, fill, problem, screen, SECOND, server, textOf, user } from '../../testing';
import {
  answer,
  backend,
  clue,
  follow,
  JOIN_CODE,
  joinWith,
  openApp,
  openTab,
  phone,
  press,
  reloadApp,
  screenText,
} from '../../testing/player';

const JOIN = 'POST /v1/hunts/{hunt}/join';
const REGISTER = 'POST /v1/hunts/{hunt}/teams';

/** Lets the app register any team but the Otters. */
function openRegistration(): void {
  backend.signedIn = false;
  backend.set({ hunt: { registration: 'open' }, clues: [clue('gate')] });
  server.on(REGISTER, ({ body: { name = '', division } }) => {
    if (name.toLowerCase() === 'otters') return problem(409, 'name_taken');
    backend.set({ team: { id: name.toLowerCase(), name, division } });
    return example(REGISTER, { team: backend.team });
  });
}

async function createTeam(name: string): Promise<void> {
  await fill(screen.getByLabelText('Team name'), name);
  await press('Create team');
}

test('a player whose team exists already is led to its code, or to another name', async () => {
  openRegistration();
  await openApp('');

  await press('Create a team');
  await createTeam('otters');
  expect(server.last(REGISTER).body).toEqual({ name: 'otters', check_name: true });
  expect(screen.getByRole('heading', { name: 'Is “otters” your team?' })).toHaveFocus();
  await expectAccessible();

  await press('Yes, join with its code');
  expect(screen.getByLabelText('Your code')).toBeVisible();

  await press('Create a team');
  await createTeam('Otters');
  await press('No, choose another name');
  await createTeam('Foxes');
  expect(screenText()).toContain('Foxes Harbor Walk');
});

test('a new team sees its code until it dismisses the code, and can join with it after signing out', async () => {
  openRegistration();
  await openApp('');

  await press('Create a team');
  await createTeam('Foxes');
  expect(screenText()).toContain(JOIN_CODE);
  await expectAccessible();
  await press('Got it');
  expect(screenText()).not.toContain(JOIN_CODE);

  await openTab('Team');
  await press('Sign out');
  await press('Sign out');
  expect(screen.getByRole('button', { name: 'Create a team' })).toBeVisible();

  await openApp(`join#${JOIN_CODE}`);
  expect(screen.getByRole('heading', { name: 'You are joining Foxes' })).toBeVisible();
});

test('a new team chooses its division', async () => {
  openRegistration();
  await openApp('', { hunt: { divisions: [{ id: 'u14', title: 'Under 14' }] } });

  await press('Create a team');
  expect(screen.getByLabelText('Team name')).toHaveFocus();
  await user.selectOptions(screen.getByLabelText('Division'), 'Under 14');
  await expectAccessible();
  await createTeam('Foxes');

  expect(server.last(REGISTER).body).toMatchObject({ name: 'Foxes', division: 'u14' });
});

test('an expired session keeps the queued guess and the draft', async () => {
  await openApp('clues/word', { clues: [clue('word')] });
  await phone.setOnline(false);
  await answer('weed');
  expect(screen.getByRole('button', { name: 'Offline, 1 to send' })).toBeVisible();
  await fill(screen.getByLabelText('Your answer'), 'kel');

  backend.endSession();
  await phone.setOnline(true);
  expect(screenText()).toContain('1 saved guess will be sent');

  await reloadApp();
  await fill(screen.getByLabelText('Your code'), 'no such code');
  await press('Continue');
  expect(screen.getByRole('alert')).toHaveTextContent('That code does not work here');
  await expectAccessible();

  backend.willJudge('incorrect');
  await joinWith(JOIN_CODE);
  expect(screen.getByLabelText('Your answer')).toHaveValue('kel');
  expect(backend.guesses).toMatchObject([{ clue: 'word', answer: 'weed' }]);
});

test('after the cookies are cleared, the link of the team’s card joins without a question', async () => {
  await openApp('', { clues: [clue('word')] });

  backend.endSession();
  // The stored state is shown before the server says that the session has ended.
  server.on('GET /v1/whoami', async () => {
    await new Promise((respond) => setTimeout(respond, 100));
    return backend.signedIn ? example('GET /v1/whoami', { team: 'otters' }) : problem(401, 'unauthenticated');
  });
  await openApp(`join#${JOIN_CODE}`);
  await advance(5 * SECOND);

  expect(server.last(JOIN).body).toEqual({ code: JOIN_CODE });
  await follow(/^The word/);
  backend.willJudge('correct');
  await answer('kelp');
  expect(screenText()).toContain('Correct!');
});

test('a browser that does not keep the cookie of its join is told so', async () => {
  backend.signedIn = false;
  await openApp(`join#${JOIN_CODE}`, { clues: [clue('word')] });
  server.on(JOIN, () => ({ team: backend.team, title: backend.hunt.title, state: backend.changes() }));

  await press('Join team');
  await advance(5 * SECOND);

  expect(screen.getByRole('alert')).toHaveTextContent(/cookies/);
  expect(screenText()).not.toContain('The word');
});

test('if the response to a join lacks the state, the socket brings it', async () => {
  backend.signedIn = false;
  await openApp(`join#${JOIN_CODE}`, { clues: [clue('word')] });
  server.on(JOIN, () => ((backend.signedIn = true), { team: backend.team, title: backend.hunt.title }));

  await press('Join team');

  expect(screenText()).toContain('The word');
});

describe('the privacy notice', () => {
  const notice = () => textOf(screen.getByRole('region', { name: 'Privacy' }));

  test('of the organizers is shown before a team is created', async () => {
    openRegistration();
    await openApp('', { hunt: { privacy: { notice: 'Ask **Ms. Okafor** about your data.' } } });

    await press('Create a team');

    expect(notice()).toContain('Ask Ms. Okafor about your data.');
  });

  test('and the title of a private hunt come with the team’s code, before the player joins', async () => {
    backend.signedIn = false;
    server.on('GET /v1/hunts/{hunt}', problem(404, 'not_found'));

    await openApp(`join#${JOIN_CODE}`, { hunt: { public: false, privacy: { retain: '7d' } } });

    expect(notice()).toContain('erased 7 days after');
    expect(screen.getByRole('heading', { level: 1 })).toHaveTextContent('Harbor Walk');
    expect(server.bodies(JOIN)).toEqual([{ code: JOIN_CODE, dry_run: true }]);
    await expectAccessible();
  });
});
