import { expect, test } from 'vitest';
import { parseDuration, ServerClock } from './time';

/** Observes responses from a server whose clock is ahead by an offset, with round trips of 100 ms. */
function observe(clock: ServerClock, offset: number, count: number): void {
  for (let i = 0, sent = 1e12; i < count; i++, sent += 1370) {
    clock.observe(new Date(sent + 50 + offset).toUTCString(), sent, sent + 100);
  }
}

test('a correct clock is not adjusted', () => {
  const clock = new ServerClock();
  observe(clock, 0, 20);
  expect(clock.offset).toBe(0);
});

test('a wrong clock is corrected more finely than the header, also after it is set', () => {
  const clock = new ServerClock();
  for (const offset of [3_600_250, -7400]) {
    observe(clock, offset, 20);
    expect(Math.abs(clock.offset - offset)).toBeLessThan(100);
    expect(clock.earliest()).toBeLessThanOrEqual(Date.now() + offset);
  }
});

test('a stored offset is used only before the first response', () => {
  const clock = new ServerClock();
  clock.observe(null, 0, 1);
  clock.restore(5000);
  expect(clock.offset).toBe(5000);
  observe(clock, 0, 1);
  clock.restore(5000);
  expect(clock.offset).toBe(0);
});

test.each([
  [undefined, 0],
  ['1h2m3.5s', 3_723_500],
  ['-5m0s', -300_000],
  ['250ms', 250],
  ['500µs', 0.5],
])('the Go duration %s is %d ms', (text, ms) => expect(parseDuration(text)).toBe(ms));
