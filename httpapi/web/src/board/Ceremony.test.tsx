import { beforeEach, expect, test } from 'vitest';
import { advance, at, dialog, example, expectAccessible, screen, SECOND, server, textOf, user } from '../testing';
import { loadPage } from '../testing/load';
import type { Award } from './awards';

let awards: Award[];

function award(title: string, rank: number, team_name: string): Award {
  return { prize: title, title, rank, ranks: { first: 1, last: 3 }, team: team_name, team_name, at: at(0) };
}

beforeEach(() => {
  awards = [
    award('A medal', 1, 'Otters'),
    award('A medal', 2, 'Night Owls'),
    award('A medal', 3, 'Sea Dogs'),
    award('Dinner for the team', 1, 'Otters'),
  ];
  server.on('GET /v1/hunts/{hunt}', example('GET /v1/hunts/{hunt}', { state: 'closed' }));
  server.on('GET /v1/hunts/{hunt}/events', server.eventStream);
  server.on('GET /v1/hunts/{hunt}/screen', () => ({ notices: [], solves: [], photos: [], awards }));
  server.allow('GET /v1/hunts/{hunt}/leaderboard', 'GET /v1/hunts/{hunt}/leaderboard/history');
});

const openScreen = () => loadPage('/h/old-town/board', () => import('./main'));
const press = (name: string) => user.click(dialog('Prizes').getByRole('button', { name }));
const stage = () => textOf(dialog('Prizes').getByRole('status'));

test('the ceremony begins by itself when prizes are awarded', async () => {
  const awarded = awards.splice(0);
  await openScreen();
  expect(screen.queryByRole('dialog')).toBeNull();

  awards = awarded;
  await server.emit('hunt');
  expect(stage()).toBe('And the prizes go to…');

  await advance(6 * SECOND);
  expect(stage()).toBe('3 3rd place Sea Dogs A medal');
});

test('a screen that is opened soon after the award announces each place before its team', async () => {
  await openScreen();
  await press('Pause');

  for (const [place, team] of [
    ['3rd place', 'Sea Dogs'],
    ['2nd place', 'Night Owls'],
    ['1st place', 'Otters'],
  ] as const) {
    await press('Next');
    expect(stage()).toContain(place);
    expect(stage()).not.toContain(team);
    await press('Next');
    expect(stage()).toContain(team);
  }
  expect(stage()).toContain('A medal + Dinner for the team');
  await expectAccessible();

  await press('Next');
  expect(dialog().getAllByRole('listitem').map(textOf)).toEqual([
    '1 Otters A medal + Dinner for the team',
    '2 Night Owls A medal',
    '3 Sea Dogs A medal',
  ]);
  await expectAccessible();
});

test('a winner who is added while the list of winners is shown is announced too', async () => {
  awards = [award('A medal', 3, 'Sea Dogs')];
  await openScreen();
  await advance(15 * SECOND);
  await press('Pause');
  expect(stage()).toContain('Congratulations!');

  awards = [award('A medal', 3, 'The Larks')];
  await server.emit('hunt');
  expect(stage()).toBe('3 3rd place A medal');

  await press('Next');
  expect(dialog().getByRole('heading', { name: 'The Larks' })).toBeVisible();
  await press('Close');
  expect(screen.queryByRole('dialog')).toBeNull();
});
