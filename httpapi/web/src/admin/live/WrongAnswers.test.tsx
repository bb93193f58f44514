import { expect, test } from 'vitest';
import { example, expectAccessible, screen, server } from '../../testing';
import { allowLivePage, items, oldTown, openConsole, press, shown } from '../../testing/console';

const WRONG = 'GET /v1/hunts/{hunt}/wrong_answers';
const REJUDGE = 'POST /v1/hunts/{hunt}/rejudge';

test('a missed answer is accepted after a preview that changes nothing', async () => {
  const gain = { team: 'foxes', name: 'Foxes', clue: 'tree', before: 'unsolved', after: 'solved', points: 8 } as const;
  server.on(WRONG, example(WRONG, { wrong_answers: [{ clue: 'tree', answer: 'Linden', count: 1, teams: 1 }] }));
  server.on(REJUDGE, ({ body }) => {
    if (!body.dry_run) server.on(WRONG, example(WRONG, { wrong_answers: [] }));
    return example(REJUDGE, { changes: [gain], done: true });
  });
  server.on('GET /v1/hunts/{hunt}/submissions', { submissions: [] });
  server.allow('POST /v1/hunts/{hunt}/results/preview');
  allowLivePage();
  await openConsole('h/old-town/live/guesses', { hunt: oldTown({}, { clues: [{ id: 'tree', answers: ['Lime'] }] }) });

  await press('Accept “Linden”');
  expect(items('What would change')).toEqual(['Foxes +8 Solved']);
  expect(server.bodies(REJUDGE)).toEqual([{ clue: 'tree', accept: 'Linden', revoke: false, dry_run: true }]);
  await expectAccessible();

  await press('Accept and rejudge');
  expect(server.last(REJUDGE).body).toEqual({ clue: 'tree', accept: 'Linden', revoke: false, dry_run: false });
  expect(shown()).toContain('No wrong answers');
});

test('a wrong choice is accepted by its text, and gets no nudge', async () => {
  server.on(WRONG, { wrong_answers: [{ clue: 'fruit', answer: 'b', answer_text: 'Tomato', count: 1, teams: 1 }] });
  server.on(REJUDGE, example(REJUDGE, { changes: [], done: true }));
  server.on('GET /v1/hunts/{hunt}/submissions', { submissions: [] });
  allowLivePage();
  const choices = [
    { id: 'a', text: 'Apple' },
    { id: 'b', text: 'Tomato' },
  ];
  const hunt = oldTown({}, { clues: [{ id: 'fruit', choices, answers: [{ kind: 'choice', value: 'a' }] }] });
  await openConsole('h/old-town/live/guesses', { hunt });
  expect(screen.queryByRole('button', { name: /nudge/ })).toBeNull();

  await press('Accept “Tomato”');
  expect(server.bodies(REJUDGE)).toMatchObject([{ clue: 'fruit', accept: 'b' }]);
});
