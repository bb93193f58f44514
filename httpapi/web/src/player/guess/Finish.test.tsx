import { expect, test } from 'vitest';
import { at, expectAccessible, screen, textOf } from '../../testing';
import { backend, follow, openApp, openTab, phone, press, sendCode, station } from '../../testing/player';

const finish = station('home', { finish: true });

test('a code that was queued offline does not finish without a question', async () => {
  const clues = [station('gate'), station('well'), finish];
  await openApp('', { hunt: { clock: { start: 'team' } }, team: { clock: { state: 'running' } }, clues });
  await phone.setOnline(false);
  await sendCode('home-code');
  await sendCode('gate-code');
  expect(screen.getByLabelText('Station code')).toHaveValue('');

  backend.willReject('would_finish');
  await phone.setOnline(true);

  const question = textOf(screen.getByRole('dialog', { name: 'Finish the hunt?' }));
  expect(question).toContain('a teammate’s phone has not sent yet');
  expect(question).toContain('2 other clues are still open');
  expect(question).toContain('what you entered after it does not count: 1 guess');
  expect(backend.guesses).toMatchObject([{ answer: 'home-code', no_finish: true }]);
  await expectAccessible();

  // Declining releases the guess that waited behind the finish.
  backend.willJudge('correct', { clue: 'gate' });
  await press('Cancel');
  expect(screen.queryByRole('dialog')).toBeNull();
  expect(backend.guesses.slice(1)).toMatchObject([{ answer: 'gate-code' }]);

  // The declined code can be sent again, and the player is asked again.
  backend.willReject('would_finish');
  backend.willJudge('correct', { clue: 'home' }, () => ({ team: { clock: { state: 'finished' } } }));
  await press('Send again');
  await press('Finish');
  expect(backend.guesses.slice(2).map(({ answer, no_finish }) => ({ answer, no_finish }))).toEqual([
    { answer: 'home-code', no_finish: true },
    { answer: 'home-code', no_finish: undefined },
  ]);
  expect(screen.getByRole('heading', { name: 'You made it!' })).toBeVisible();
});

test('in a hunt without a clock, a team that has finished may solve its other clues', async () => {
  await openApp('', { clues: [finish, station('shed')] });

  backend.willJudge('correct', { clue: 'home' }, () => ({ team: { finished_at: at(0) } }));
  await sendCode('home-code');
  await follow('See your results');
  expect(screen.getByRole('heading', { name: 'You made it!' })).toBeVisible();

  await openTab('Clues');
  backend.willJudge('correct', { clue: 'shed' });
  await sendCode('shed-code');
  expect(screen.getByRole('heading', { level: 1 })).toHaveTextContent('You made it!');
});
