import { expect, test } from 'vitest';
import { differences } from './differences';

const shown = { verdict: 'correct', clue: 'a', points: 10, ranked: true, hunt_version: 1, at: '2003' };
const accepted = (result = {}) => ({ status: 'accepted', result: { ...shown, ...result } });
const rejected = (code: string) => ({ status: 'rejected', problem: { code } });
const event = (type: string, clue?: string, at = '2002') => ({ timeline: [{ type, clue, at }] });

test.each<[string, object, object?]>([
  ['', accepted({ hunt_version: 2 })],
  ['', { status: 'queued', problem: { code: 'hunt_paused' } }],
  ['', accepted(), event('rejudged', 'b', '2000')],
  ['', accepted(), event('rejudged', 'b', '2004')],
  ['rejudge', accepted(), event('rejudged', 'b')],
  ['rejudge', accepted({ verdict: 'already_solved' }), event('rejudged', 'a')],
  ['teammate', accepted({ verdict: 'already_solved', hunt_version: 2 })],
  ['teammate', accepted({ verdict: 'already_solved' }), event('rejudged', 'a', '2004')],
  ['edit', accepted({ verdict: 'incorrect', hunt_version: 2 })],
  ['edit', rejected('not_found')],
  ['points', accepted({ points: 8 })],
  ['reset', rejected('conflict'), event('reset')],
  ['locked', rejected('clue_locked'), event('reset', undefined, '2000')],
  ['finished', rejected('hunt_over'), { team: { finished_at: '2002' } }],
  ['late', rejected('hunt_over')],
  ['late', accepted({ ranked: false, points: 0 })],
])('the reason is "%s" for %j with %j', (reason, outcome, state) => {
  const entry = { guess: {}, provisional: { result: shown }, origin: { since: Date.parse('2001') }, ...outcome };
  const found = differences([entry as never], { hunt: { version: 1 }, clues: [], timeline: [], ...state } as never);
  expect(found.map(({ reason }) => reason).join()).toBe(reason);
});
