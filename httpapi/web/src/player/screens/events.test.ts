import { expect, test } from 'vitest';
import type { TeamEvent } from '../data';
import { describeEvent } from './events';

const update = (fields: Partial<TeamEvent>) =>
  describeEvent({ seq: 2, at: '2030-01-01T10:00:00Z', type: 'updated', points: 0, score: 0, ...fields }, '');

test('a team reads of its disqualification, and of any change that has a reason', () => {
  expect(update({ status: 'disqualified' })).toBe('The organizers disqualified your team');
  expect(update({ status: 'active' })).toBe('The organizers let your team take part');
  expect(update({ status: 'hidden', reason: 'You asked for it' })).toBe('The organizers changed your team’s details');
  expect(update({})).toBeUndefined();
});
