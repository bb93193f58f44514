import { expect, test } from 'vitest';
import { advance, at, expectAccessible, MINUTE, screen } from '../../testing';
import {
  answer,
  backend,
  clue,
  conflict,
  follow,
  items,
  openApp,
  openTab,
  phone,
  press,
  screenText,
  sendCode,
  station,
} from '../../testing/player';

const SENT = 'Saved guesses that were sent';

test('guesses that were made offline get their verdicts in order, and a wrong code is not sent again', async () => {
  await openApp('clues/gate', { clues: [clue('gate'), station('shed')] });
  await phone.setOnline(false);
  await answer('freind');
  expect(items('Your team’s guesses')).toEqual([expect.stringMatching(/freind.*Saved, not sent yet/)]);
  await openTab('Clues');
  await sendCode('well-code'); // the well is still locked
  await sendCode('shed-code');
  expect(screen.getByRole('button', { name: 'Offline, 3 to send' })).toBeVisible();

  backend.willJudge('incorrect');
  backend.willJudge('incorrect');
  backend.willJudge('correct', { clue: 'shed' });
  await phone.setOnline(true);

  expect(items(SENT)).toEqual([
    expect.stringMatching(/freind The gate .* Not right/),
    expect.stringMatching(/well-code .* Not right/),
    expect.stringMatching(/Station code The shed .* Correct!/),
  ]);
  await expectAccessible();
  await press('Got it');
  expect(screen.queryByRole('list', { name: SENT })).toBeNull();

  // The well's code would be correct now, but the player has not been there since the well was unlocked.
  backend.willJudge('correct', { unlocked: ['well'] }, () => ({ clues: [...backend.clues, station('well')] }));
  await follow(/^The gate/);
  await answer('friend');
  await openTab('Clues');
  await advance(MINUTE);
  expect(screen.getByRole('link', { name: /^The well/ })).toBeVisible();
  expect(backend.guesses.map(({ answer }) => answer)).toEqual(['freind', 'well-code', 'shed-code', 'friend']);
});

test('a team is warned of an unsent guess before the end, and later sees that it did not count', async () => {
  await openApp('clues/gate', {
    hunt: { clock: { start: 'team', limit: '14m', grace: '5m' } },
    team: { clock: { state: 'running', deadline: at(14 * MINUTE) } },
    clues: [clue('gate')],
  });
  await phone.setOnline(false);
  await answer('friend');
  expect(screenText()).toContain('1 guess has not been sent');
  await expectAccessible();

  backend.set({ hunt: { state: 'closed' }, team: { clock: { state: 'over' } } });
  backend.willReject('hunt_not_open', { late: true });
  await phone.setOnline(true);
  await follow('See your results');

  expect(screenText()).toMatch(/Guesses that did not count friend .* Sent late .*The organizers have it/);
  await expectAccessible();
});

test('a guess no longer counts as sent late once the organizers accept it', async () => {
  await openApp('clues/gate', { clues: [clue('gate')] });
  await phone.setOnline(false);
  await answer('friend');
  backend.set({ hunt: { state: 'closed' }, team: { clock: { state: 'over' } } });
  backend.willReject('hunt_not_open', { late: true });
  await phone.setOnline(true);
  await follow('See your results');
  expect(screenText()).toContain('Sent late');

  await backend.change({ timeline: backend.timelineWith({ type: 'late_accepted' }) });

  expect(screenText()).toContain('The organizers accepted your late play');
  expect(screenText()).not.toContain('Sent late');
});

test('a scanned clue shows neither its code nor a list of guesses', async () => {
  const code = 'V9RJR-NA2J1';
  await openApp('clues/shed', { clues: [station('shed')] });

  const solved = { state: 'solved' as const, accepted: [{ answer: code }] };
  backend.willJudge('correct', { clue: 'shed' }, () => ({ clues: backend.cluesWith('shed', solved) }));
  await sendCode(code);

  expect(screenText()).toContain('Correct!');
  expect(screenText()).not.toMatch(/V9RJR|guesses/);
});

test('a hunt without stations offers neither a scanner nor a field for codes', async () => {
  await openApp('', { clues: [clue('gate'), clue('pose', { kinds: ['photo'] }), clue('pond', { kinds: ['geo'] })] });

  expect(screen.queryByRole('button', { name: 'Scan a code' })).toBeNull();
  expect(screen.queryByLabelText('Station code')).toBeNull();
});

test('without a signal, a clue takes no more guesses than it has attempts', async () => {
  await openApp('clues/organ', { clues: [clue('organ', { attempts_left: 2 })] });
  await phone.setOnline(false);

  await answer('liver');
  expect(screenText()).toContain('1 attempt left');
  await answer('heart');

  expect(screen.queryByLabelText('Your answer')).toBeNull();
  expect(screenText()).toContain('Your last attempt is waiting to be sent.');
  await expectAccessible();
});

test('without a signal, one attempt is enough to send every missing part', async () => {
  await openApp('clues/pair', { clues: [clue('pair', { attempts_left: 1, parts: { found: 0, needed: 2 } })] });
  await phone.setOnline(false);

  await answer('salt');
  await answer('pepper');

  expect(screen.getByRole('button', { name: 'Offline, 2 to send' })).toBeVisible();
  expect(screen.queryByLabelText('Your answer')).toBeNull();
});

test('a guess cannot be sent again when no attempt is left', async () => {
  await openApp('clues/organ', { clues: [clue('organ', { attempts_left: 1 })] });
  await phone.setOnline(false);
  await answer('heart');

  backend.set({ clues: backend.cluesWith('organ', { attempts: 1, attempts_left: 0 }) }); // by a teammate
  backend.willReject('attempts_exhausted');
  await phone.setOnline(true);

  expect(items('Your team’s guesses')).toEqual([expect.stringMatching(/heart .* Not counted Remove$/)]);
});

test('a guess that could not be read is not offered again, and is gone once the clue is solved', async () => {
  await openApp('clues/dozen', { clues: [clue('dozen', { kinds: ['number'] }), clue('gate')] });
  backend.willReject('invalid', { status: 400 });
  await answer('twelve');
  expect(screen.queryByRole('button', { name: 'Send again' })).toBeNull();

  backend.willJudge('correct');
  await answer('12');
  await openTab('Clues');

  expect(screenText()).not.toContain('twelve');
});

test('the first verdict after an outage brings the new state, without waiting for a backoff', async () => {
  await openApp('clues/gate', { clues: [clue('gate')] });
  backend.rejection = conflict('unavailable', { status: 503, retry_after_ms: 10 * MINUTE });
  backend.closeSockets();
  await advance(MINUTE);

  backend.rejection = undefined;
  backend.willJudge('correct');
  await answer('friend');

  expect(screen.getByText('Score').parentElement).toHaveTextContent('10 pts');
  expect(screen.queryByLabelText('Your answer')).toBeNull();
});
