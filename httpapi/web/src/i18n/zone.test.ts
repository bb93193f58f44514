import { expect, test } from 'vitest';
import { formats } from './format';
import { browserZone, fromLocalTime, toLocalTime } from './zone';

test.each([
  ['Europe/Berlin', '2030-07-01T14:00:00', '2030-07-01T12:00:00Z'],
  ['America/St_Johns', '2030-01-01T22:00:00', '2030-01-02T01:30:00Z'],
  ['UTC', '2030-01-01T00:00:05', '2030-01-01T00:00:05Z'],
  ['Europe/Berlin', '2030-03-31T03:00:00', '2030-03-31T01:00:00Z'],
  ['Europe/Berlin', '2030-10-27T02:30:00', '2030-10-27T00:30:00Z'],
  ['Europe/Berlin', '2030-10-27T03:00:00', '2030-10-27T02:00:00Z'],
])('in %s, %s is %s', (zone, local, utc) => {
  expect(fromLocalTime(local, zone)).toBe(Date.parse(utc));
  expect(toLocalTime(Date.parse(utc), zone)).toBe(local);
});

test('a skipped time moves forward, and anything but a time is NaN', () => {
  expect(fromLocalTime('2030-03-31T02:30', 'Europe/Berlin')).toBe(Date.parse('2030-03-31T01:30:00Z'));
  expect(['', '14:00', '2030-13-01T10:00'].map((text) => fromLocalTime(text, 'UTC'))).toEqual([NaN, NaN, NaN]);
});

test('times are shown in the chosen zone, which is named if it differs from the browser’s', () => {
  const format = formats('en-GB');
  const at = Date.parse('2030-07-01T12:00:00Z');
  const local = format.time(at, at);
  format.setZone('Pacific/Chatham');
  expect(format.time(at, at)).toBe('00:45 (Chatham)');
  expect(format.time(at, at - 3_600_000)).toMatch(/^2 Jul 2030.* 00:45 \(Chatham\)$/);
  expect(format.exactTime(at + 5000, at)).toBe('00:45:05 (Chatham)');
  for (const zone of [browserZone(), 'Mars/Olympus', undefined]) {
    format.setZone(zone);
    expect(format.time(at, at)).toBe(local);
  }
});
