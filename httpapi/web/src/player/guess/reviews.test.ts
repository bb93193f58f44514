import { expect, test } from 'vitest';
import type { TeamEvent } from '../data';
import { declinedBy, reviews } from './reviews';

type Step = Partial<TeamEvent>;
const photo = (verdict = 'pending', clue = 'pose'): Step => ({ type: 'submission', clue, verdict, media: 'id' });
const adjust = (kind: string, adjustment = '1'): Step => ({ type: 'adjustment', clue: 'pose', kind, adjustment });
const undo: Step = { type: 'undo', adjustment: '1' };
const judge = (outcome: 'accepted' | 'rejected' | 'reopened', item = '0'): Step => ({
  type: `photo_${outcome}`,
  clue: 'pose',
  media: 'id',
  item,
});
const timeline = (steps: Step[]) => steps.map((step, seq) => ({ item: String(seq), ...step, seq }) as TeamEvent);

test.each<[string, Step[], Record<number, string>]>([
  ['waiting', [photo()], {}],
  ['accepted', [photo(), adjust('solve')], { 0: 'accepted' }],
  ['another clue', [photo('pending', 'song'), adjust('solve')], {}],
  ['second try', [photo(), adjust('unsolve'), photo(), adjust('solve', '2')], { 0: 'declined', 2: 'accepted' }],
  ['replaced', [photo(), photo(), adjust('unsolve')], { 0: 'replaced', 1: 'declined' }],
  ['revoked', [photo('correct'), adjust('unsolve')], { 0: 'declined' }],
  ['accepted, then revoked', [photo(), adjust('solve'), adjust('unsolve', '2')], { 0: 'declined' }],
  ['judged', [photo(), judge('rejected'), photo(), judge('accepted', '2')], { 0: 'declined', 2: 'accepted' }],
  ['reopened', [photo(), judge('rejected'), judge('reopened')], {}],
  ['reopened, then replaced', [photo(), judge('rejected'), judge('reopened'), photo()], { 0: 'replaced' }],
  ['judged, then revoked', [photo(), judge('accepted'), adjust('unsolve')], { 0: 'declined' }],
  ['undone', [photo(), adjust('unsolve'), undo], {}],
])('%s', (_, steps, want) => {
  const outcomes = [...reviews(timeline(steps))].map(([seq, { outcome }]) => [seq, outcome]);
  expect(Object.fromEntries(outcomes)).toEqual(want);
});

test('a clue is declined until the team sends a new photo', () => {
  const steps = [photo(), adjust('unsolve'), photo('duplicate')];
  expect(declinedBy(timeline(steps), 'pose')?.seq).toBe(1);
  expect(declinedBy(timeline([...steps, photo()]), 'pose')).toBeUndefined();
  expect(declinedBy(timeline([photo(), judge('rejected')]), 'pose')?.seq).toBe(1);
});
