import { expect, test } from 'vitest';
import type { Entry, TeamEvent } from '../data';
import { isRecordedBy } from './entries';

test('only a later event with the same answer records a guess in flight', () => {
  const entry: Entry = { key: 'k', guess: { answer: 'oak' }, claimedAt: '2030-01-01T10:00:00Z', status: 'queued' };
  const event = { type: 'submission', answer: 'oak', at: '2030-01-01T10:00:01Z' } as TeamEvent;
  expect(isRecordedBy(entry, event)).toBe(true);
  expect(isRecordedBy(entry, { ...event, answer: 'elm' })).toBe(false);
  expect(isRecordedBy(entry, { ...event, at: '2030-01-01T09:59:50Z' })).toBe(false);
  expect(isRecordedBy({ ...entry, status: 'rejected' }, event)).toBe(false);
  const missed = { ...entry, status: 'rejected', problem: { code: 'not_there' } } as Entry;
  expect(isRecordedBy(missed, { ...event, verdict: 'not_there' })).toBe(true);
  expect(isRecordedBy(missed, { ...event, verdict: 'not_there', at: '2030-01-01T09:59:30Z' })).toBe(true);
  expect(isRecordedBy(missed, { ...event, verdict: 'correct' })).toBe(false);
});
