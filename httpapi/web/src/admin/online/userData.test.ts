import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { BUCKET_FIELDS, fillUserData, newServerKeys, signInLink } from './userData';

const script = readFileSync(new URL('../../../../../docs/deploy/user-data.sh', import.meta.url), 'utf8');
const keys = await newServerKeys();
const bucket = { endpoint: 's3.example.com', name: 'party', accessKey: 'id', secretKey: 'a/b+$&', region: '' };

test('the script gets the link, the token and the bucket', () => {
  const [link, token] = ['https://example.org/$&/cairn_1.0.0_windows_amd64.zip', keys.adminToken];
  const filled = fillUserData(script, link, keys, bucket)!;
  expect(token).toMatch(/^cairn_a_[\da-f]{64}$/);
  expect(filled).toContain(`\narchive='${link}'\n`);
  expect(filled).toContain(`\nadmin_token='${token}'\n`);
  expect(filled).toMatch(/^backup_to='s3:\/\/party\/cairn-\w{8}'$/m);
  expect(filled).toContain(`\nbackup_endpoint='https://s3.example.com'\n`);
  expect(filled).toContain(`\nbackup_secret_key='a/b+$&'\n`);
  expect(filled).toMatch(/^backup_recipient='age1pq1\w+'\nbackup_identity='AGE-SECRET-KEY-PQ-1\w+'$/m);
  expect(filled.length, 'Amazon accepts 16 KB').toBeLessThan(16_000);
});

test.each([
  'http://a.example/c.zip',
  "https://a.example/';reboot;'.zip",
  'https://a.example/\nc.zip',
  'https://a.example/',
])('%j is rejected', (link) => expect(fillUserData(script, link, keys, 'none')).toBeUndefined());

test.each(BUCKET_FIELDS)('the %s of a bucket cannot add a command or a setting', (field) => {
  for (const added of ["';reboot;'", '\nreboot', '"']) {
    const changed = { ...bucket, [field]: bucket[field] + added };
    expect(fillUserData(script, 'https://a.example/c.zip', keys, changed)).toBeUndefined();
  }
});

test('the token goes only to an IP address, over HTTPS', () => {
  expect(signInLink('203.0.113.7', 't')).toBe('https://203.0.113.7/admin#token=t');
  for (const other of ['203.0.113', '203.0.113.700', 'example.org']) expect(signInLink(other, 't')).toBeUndefined();
});
