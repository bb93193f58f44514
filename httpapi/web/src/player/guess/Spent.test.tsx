import { expect, test } from 'vitest';
import { expectAccessible, screen, user } from '../../testing';
import { backend, clue, follow, openApp, press, screenText } from '../../testing/player';

function question(id: string) {
  const choices = ['Six', 'Eight'].map((text) => ({ id: text.toLowerCase(), text }));
  return clue(id, { kinds: ['choice'], choices, attempts_left: 1 });
}

async function submit(choice: string) {
  await user.click(screen.getByRole('radio', { name: choice }));
  await press('Submit choice');
}

test('a wrong choice in a quiz leads on, and the last question leads to the results', async () => {
  await openApp('clues/spider', { hunt: { ends_with_clues: true }, clues: [question('spider')] });

  const spent = { spent: true, attempts: 1, attempts_left: 0, solution: 'Count them.' } as const;
  backend.willJudge('incorrect', { unlocked: ['octopus'] }, () => ({
    clues: [...backend.cluesWith('spider', spent), question('octopus')],
  }));
  await submit('Six');
  expect(screenText()).toMatch(/Not right.*Count them\..*Next clue/);
  expect(screen.queryByRole('button', { name: 'Submit choice' }), 'a second attempt').toBeNull();
  await expectAccessible();

  await follow('Next clue');
  backend.willJudge('correct', {}, () => ({ team: { complete: true } }));
  await submit('Eight');
  expect(backend.guesses).toMatchObject([{ answer: 'six' }, { clue: 'octopus', answer: 'eight' }]);
  expect(screenText()).toContain('Correct!');
  expect(screen.getAllByRole('link', { name: /results/i })[0]).toBeVisible();
  await expectAccessible();
});

test('after the end, only a solved question has points, and an open question was not answered', async () => {
  const wrong = { spent: true, attempts: 1, attempts_left: 0 } as const;
  const clues = [clue('ant', { state: 'solved' }), clue('bee', wrong), clue('cat'), clue('dog', { attempts: 1 })];
  await openApp('', { hunt: { state: 'closed' }, team: { clock: { state: 'over' } }, clues });

  expect(screenText()).toMatch(/The ant Solved 10 pts The bee Not right The cat Not answered The dog Not solved/);
  await follow(/^The cat/);
  expect(screenText()).toContain('Not answered');
  expect(screenText()).not.toContain('10 points');
});

test('a skipped clue leads on', async () => {
  await openApp('clues/spider', { clues: [clue('spider', { state: 'skipped' }), clue('octopus')] });

  await follow('Next clue');

  expect(location.pathname).toMatch(/clues\/octopus$/);
});

test('after a corrected key, the list of guesses shows which one counts now', async () => {
  await openApp('clues/spider', {
    clues: [{ ...question('spider'), state: 'solved', accepted: [{ answer: 'eight' }] }],
  });
  const guess = { type: 'submission', clue: 'spider' } as const;
  backend.set({ timeline: backend.timelineWith({ ...guess, answer: 'eight', verdict: 'incorrect' }) });
  backend.set({ timeline: backend.timelineWith({ ...guess, answer: 'six', verdict: 'correct' }) });
  backend.set({
    timeline: backend.timelineWith({ type: 'rejudged', clue: 'spider', before: 'solved', after: 'solved' }),
  });

  await screen.findByText('No longer counts');
  expect(screenText()).toMatch(/Six.*No longer counts.*Eight.*Correct!/);
});

test('after the end, an answer that was rejected does not read as unanswered', async () => {
  const answer = { clue: 'ant', item: 'otters.2', form: 'text' } as const;
  backend.set({ timeline: backend.timelineWith({ ...answer, type: 'submission', verdict: 'pending' }) });
  backend.set({ timeline: backend.timelineWith({ ...answer, type: 'photo_rejected' }) });
  const clues = [clue('ant', { kinds: ['open'] })];
  await openApp('', { hunt: { state: 'closed' }, team: { clock: { state: 'over' } }, clues });

  expect(screen.getByRole('link', { name: /^The ant/ })).toHaveTextContent(/Not accepted$/);
  await follow(/^The ant/);
  expect(screenText()).toContain('Not accepted');
  expect(screenText()).not.toContain('Not answered');
});

test('the results do not count a mark of 0 as solved', async () => {
  const marked = (id: string, value: number) => clue(id, { kinds: ['open'], state: 'solved', points: 3, value });
  await openApp('', {
    hunt: { state: 'closed', ranking: ['points'] },
    team: { clock: { state: 'over' }, solves: 2, score: 1 },
    clues: [marked('ant', 0), marked('bee', 1)],
  });

  expect(screen.getByText('Solved', { selector: 'dt' }).parentElement).toHaveTextContent(/^Solved\s*1$/);
});
