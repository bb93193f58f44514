import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fillUserData, newServerToken, signInLink } from './userData';

const script = readFileSync(new URL('../../../../../docs/deploy/user-data.sh', import.meta.url), 'utf8');

test('the script gets the link and the token', () => {
  const [link, token] = ['https://example.org/$&/cairn_1.0.0_windows_amd64.zip', newServerToken()];
  const filled = fillUserData(script, link, token)!;
  expect(token).toMatch(/^cairn_a_[\da-f]{64}$/);
  expect(filled).toContain(`\narchive='${link}'\n`);
  expect(filled).toContain(`\nadmin_token='${token}'\n`);
  expect(filled.length, 'Amazon accepts 16 KB').toBeLessThan(16_000);
});

test.each([
  'http://a.example/c.zip',
  "https://a.example/';reboot;'.zip",
  'https://a.example/\nc.zip',
  'https://a.example/',
])('%j is rejected', (link) => expect(fillUserData(script, link, 'token')).toBeUndefined());

test('the token goes only to an IP address, over HTTPS', () => {
  expect(signInLink('203.0.113.7', 't')).toBe('https://203.0.113.7/admin#token=t');
  for (const other of ['203.0.113', '203.0.113.700', 'example.org']) expect(signInLink(other, 't')).toBeUndefined();
});
