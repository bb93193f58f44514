import { expect, test } from 'vitest';
import { MAX_CHANGES, runSteps, type Change } from './rejudge';

const change = (before: Change['before'], after: Change['after']) => ({
  team: 't',
  name: '',
  clue: 'c',
  before,
  after,
});
const pages = [
  Array.from({ length: MAX_CHANGES }, () => change('unsolved', 'solved')),
  [change('solved', 'partial'), change('solved', 'solved')],
  [change('unsolved', 'partial'), change('partial', 'solved')],
];

async function step(token = '0') {
  const next = Number(token) + 1;
  const done = next === pages.length;
  const progress = { teams: next, total: pages.length };
  return { changes: pages[next - 1]!, done, progress, hunt_version: 1, next_page_token: done ? undefined : `${next}` };
}

test('all changes are counted, and the first ones are kept', async () => {
  const reported: unknown[] = [];
  const outcome = await runSteps(step, ({ progress }) => reported.push(progress?.teams), new AbortController().signal);
  expect(reported).toEqual([1, 2, 3]);
  expect(outcome).toMatchObject({ done: true, total: 204, counts: { gain: 201, loss: 1, moved: 1, parts: 1 } });
  expect(outcome.changes).toHaveLength(MAX_CHANGES);
});

test('an abort stops after the current step', async () => {
  const stop = new AbortController();
  expect(await runSteps(step, () => stop.abort(), stop.signal)).toMatchObject({ done: false, token: '1' });
});
