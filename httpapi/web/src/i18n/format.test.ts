import { expect, test } from 'vitest';
import { localeOf, t } from '.';
import { formats } from './format';

const en = formats('en-US');
const plain = (text: string) => text.replace(/\s/g, ' ');

test.each([
  [-1, '0:00'],
  [1, '0:01'],
  [59_001, '1:00'],
  [3_723_000, '1:02:03'],
  [93_600_000, '1 day 2 hr'],
])('a clock at %d ms shows %s', (ms, text) => expect(plain(en.clock(ms))).toBe(text));

test('a period has its days written out', () => {
  const de = formats('de');
  expect(plain(de.period(90 * 86_400_000))).toBe('90 Tage');
  expect(de.period(5_400_000)).toBe(de.duration(5_400_000));
});

test.each([
  [46_999, '0:46'],
  [93_600_000, '26:00:00'],
  [-300_500, '−5:00'],
  [-1, '0:00'],
])('a result of %d ms shows %s', (ms, text) => expect(en.elapsed(ms)).toBe(text));

test.each([
  [0, '0 sec'],
  [90_000, '1 min 30 sec'],
  [3_605_000, '1 hr'],
  [-300_000, '5 min'],
])('a duration of %d ms is %s', (ms, text) => expect(plain(en.duration(ms))).toBe(text));

test.each([
  [46.98, '47 m'],
  [208.4, '210 m'],
  [996, '1 km'],
  [1250, '1.3 km'],
  [123_456, '123 km'],
])('%d meters are %s', (meters, text) => expect(plain(en.distance(meters))).toBe(text));

test('numbers follow the locale and show their sign', () => {
  expect(formats('de').number(-12_450)).toBe('−12.450');
  expect([en.signed(5), en.signed(0), plain(en.signedDuration(-60_000))]).toEqual(['+5', '0', '−1 min']);
});

test('a time has its date unless it is today', () => {
  const noon = new Date(2030, 5, 15, 12).getTime();
  expect(formats('en-GB').time(noon, noon + 1000)).toBe('12:00');
  expect(formats('en-GB').time(noon, noon + 86_400_000)).toContain('15 Jun 2030');
});

test('plurals use the categories of their language', () => {
  expect([1, 12, 23].map((n) => t.results.rank({ n }))).toEqual(['1st place', '12th place', '23rd place']);
});

test.each([
  [['xx', 'en-GB'], 'en-GB'],
  [['xx'], 'en'],
  [['en-US@posix'], 'en'],
])('the languages %j select the locale %s', (languages, locale) => expect(localeOf('en', languages)).toBe(locale));
