import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { t } from '../../i18n';
import { ACQUIRE_TIMEOUT_MS, Locator, SETTLE_MS } from './locator';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const watches = new Map<number, { success: PositionCallback; failure?: PositionErrorCallback | null }>();
  let next = 0;
  const locator = new Locator({
    watchPosition(success, failure, options) {
      expect(options?.maximumAge).toBe(0);
      watches.set(++next, { success, failure });
      return next;
    },
    clearWatch: (id) => void watches.delete(id),
  });
  function report(latitude: number, accuracy: number) {
    const position = { coords: { latitude, longitude: 8, accuracy } } as GeolocationPosition;
    for (const { success } of [...watches.values()]) success(position);
  }
  function fail(code: number) {
    for (const { failure } of [...watches.values()])
      failure?.({ code, PERMISSION_DENIED: 1 } as GeolocationPositionError);
  }
  return { locator, watches, report, fail };
}

test('the receiver runs only while a visible screen watches', () => {
  const { locator, watches } = setUp();
  locator.allow();
  expect(watches.size).toBe(0);
  const [first, second] = [locator.watch(), locator.watch()];
  first();
  expect(watches.size).toBe(1);
  locator.setVisible(false);
  expect(watches.size).toBe(0);
  locator.setVisible(true);
  expect(watches.size).toBe(1);
  second();
  expect(watches.size).toBe(0);
});

test('a fix from before the tap is not sent', async () => {
  const { locator, report } = setUp();
  locator.watch();
  report(1, 5);
  const fix = locator.acquire();
  report(2, 10);
  expect(await fix).toEqual({ lat: 2, lon: 8, accuracy_m: 10 });
});

test('the best acceptable fix is sent after a short wait, and the receiver stops', async () => {
  const { locator, watches, report, fail } = setUp();
  const fix = locator.acquire(50);
  fail(2);
  report(1, 300);
  report(2, 45);
  report(3, 30);
  report(4, 40);
  vi.advanceTimersByTime(SETTLE_MS);
  expect((await fix).lat).toBe(3);
  expect(watches.size).toBe(0);
});

test('a fix is not sent if the page was hidden after it', async () => {
  const { locator, report } = setUp();
  const fix = locator.acquire(50);
  report(1, 45);
  locator.setVisible(false);
  vi.advanceTimersByTime(ACQUIRE_TIMEOUT_MS);
  await expect(fix).rejects.toThrow(t.position.errors.unavailable);
});

test.each([
  [undefined, 'unavailable'],
  [11, 'poor'],
  [3000, 'coarse'],
] as const)('an accuracy of %s m fails a limit of 10 m as %s', async (accuracy, reason) => {
  const { locator, report } = setUp();
  const fix = locator.acquire(10);
  if (accuracy) report(1, accuracy);
  vi.advanceTimersByTime(ACQUIRE_TIMEOUT_MS);
  await expect(fix).rejects.toThrow(t.position.errors[reason]);
});

test('a denied permission and a page without HTTPS fail at once', async () => {
  const { locator, fail } = setUp();
  const fix = locator.acquire();
  fail(1);
  await expect(fix).rejects.toThrow(t.position.errors.denied);
  await expect(new Locator().acquire()).rejects.toThrow(t.position.errors.insecure);
});
