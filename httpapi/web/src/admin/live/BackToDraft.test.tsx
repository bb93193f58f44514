import { expect, test } from 'vitest';
import { example, expectAccessible, fill, server } from '../../testing';
import {
  allowLivePage,
  button,
  changed,
  field,
  oldTown,
  openConsole,
  press,
  serveHunt,
  shown,
} from '../../testing/console';

const CHANGE = 'POST /v1/hunts/{hunt}/changes';

test('a trial goes back to draft, which discards its guesses and its open question', async () => {
  const hunt = oldTown();
  const stats = example('GET /v1/hunts/{hunt}/stats', { submissions: { correct: 1, incorrect: 1 } });
  server.on('GET /v1/hunts/{hunt}/stats', stats);
  server.on(CHANGE, () => {
    server.on('GET /v1/hunts/{hunt}/inbox', { inbox: [], open: 0 });
    return changed(serveHunt({ ...hunt, state: 'draft' }));
  });
  allowLivePage();
  await openConsole('h/old-town/live', { hunt });

  server.on('GET /v1/hunts/{hunt}/inbox', { inbox: [], open: 1 });
  await server.emit('inbox');
  expect(document.title).toMatch(/^\(1\) /);

  await press('Back to draft');
  expect(shown()).toContain('teams have sent 2 guesses');
  expect(button('Back to draft')).toBeDisabled();
  await expectAccessible();

  await fill(field('Type old-town to confirm'), 'old-town');
  await press('Back to draft');
  expect(server.requests(CHANGE)).toMatchObject([
    { query: { confirm: 'true' }, body: { state: 'draft', reset: true } },
  ]);
  expect(shown()).toContain('All play was discarded.');
  expect(shown()).toMatch(/of 2 teams have joined/);
  expect(document.title).not.toMatch(/^\(/);
});
