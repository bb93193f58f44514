import { expect, test } from 'vitest';
import { winnersCsv } from './csv';

test.each([
  ['Otters', 'Otters'],
  ['Salt, "Pepper"', '"Salt, ""Pepper"""'],
  ['\u200b=CMD()', "'\u200b=CMD()"],
  ['a;=1', '"a;=1"'],
])('the name %s is the cell %s', (team_name, expected) => {
  const [, row] = winnersCsv([{ number: 1, team: 'a', team_name, at: 'T', revoked: true }]).split('\r\n');
  expect(row).toBe(`1,a,${expected},T,,,true`);
});
