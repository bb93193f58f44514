import { expect, test } from 'vitest';
import { parseLink, parseTyped } from './links';

const bases = ['http://localhost:8080/h/town', 'https://example.org/games/h/town'];

test.each([
  ['http://localhost:8080/h/town/c#AB-CD', { type: 'station', code: 'AB-CD' }],
  [' HTTPS://EXAMPLE.org:443/games/h/town/join/?ref=card#AB%20CD\n', { type: 'join', code: 'AB CD' }],
  ['https://example.org/games/h/town/c#100%', { type: 'station', code: '100%' }],
  ['https://example.org/games/h/town', { type: 'hunt' }],
  ['https://example.org/games/h/town#register=pub+7', { type: 'join', code: 'pub 7' }],
  ['https://example.org/games/h/town/c', { type: 'hunt' }],
  ['https://example.org/games/h/town/board#x', { type: 'hunt' }],
  ['https://example.org/games/h/town2/c#AB', { type: 'otherHunt' }],
  ['https://example.org/games/h/town-2/join#AB', { type: 'join', code: 'AB' }],
  ['https://example.org/h/town/c#AB', { type: 'otherHunt' }],
  ['https://example.org.evil.test/games/h/town/join#AB', { type: 'otherHunt' }],
  ['https://example.org/menu#AB', { type: 'foreign' }],
  ['https://shop.test/h/shoes', { type: 'foreign' }],
  ['WIFI:S:cafe;T:WPA;P:secret;;', { type: 'foreign' }],
  ['https://', { type: 'foreign' }],
  ['', { type: 'foreign' }],
])('the QR code %j is %j', (text, scanned) => expect(parseLink(text, bases)).toEqual(scanned));

test('typed text is a code, unless it is a link', () => {
  expect(parseTyped(' ab cd ', 'join', bases)).toEqual({ type: 'join', code: 'ab cd' });
  expect(parseTyped(`${bases[1]}/join#AB`, 'station', bases)).toEqual({ type: 'join', code: 'AB' });
  expect(parseTyped('https://example.org/', 'station', bases)).toEqual({ type: 'foreign' });
});
