import { expect, test } from 'vitest';
import type { Hunt, Team } from '../data';
import { nextClockChange } from './shared';

const time = (ms: number) => new Date(ms).toISOString();

test('a page knows when each kind of clock changes without an event', () => {
  const hunt = { state: 'open', ends_at: time(3) } as Hunt;
  const next = (state: string) =>
    nextClockChange(hunt, [{ clock: { state, starts_at: time(1), deadline: time(2) } } as Team]);

  expect(['waiting', 'running', 'ready', 'late', 'over'].map(next)).toEqual([1, 2, 3, 3, Infinity]);

  hunt.document = { after_end: 'unranked' } as Hunt['document'];
  expect(next('ready')).toBe(Infinity);
});
