import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { ServerClock } from '../data/time';
import { ClockGuard } from './clock';

const START = 1e12;
const HOUR = 3_600_000;

beforeEach(() => void vi.useFakeTimers({ now: START }));
afterEach(() => void vi.useRealTimers());

test.each([
  ['a step back', [-HOUR], 0],
  ['sleep', [HOUR], HOUR],
  ['a step forward that is taken back', [HOUR, -HOUR], 0],
  ['a step back that is taken back', [-HOUR, HOUR], 0],
])('the time after %s, and after a restart', (_, steps, elapsed) => {
  const guard = new ClockGuard(new ServerClock());
  for (const step of steps) {
    vi.setSystemTime(Date.now() + step);
    guard.check();
  }
  const reading = guard.check();
  expect(reading.now).toBe(START + elapsed);
  vi.advanceTimersByTime(1000);
  expect(new ClockGuard(new ServerClock(), reading).check().now).toBe(reading.now + 1000);
  vi.setSystemTime(0);
  expect(new ClockGuard(new ServerClock(), reading).check().now).toBe(reading.now);
});

test('a step that a response has corrected is not corrected again', () => {
  const clock = new ServerClock();
  const guard = new ClockGuard(clock);
  vi.setSystemTime(START - HOUR);
  clock.observe(new Date(START).toUTCString(), Date.now(), Date.now());
  expect(guard.check().now).toBe(START + 500);
});
