import { expect, test } from 'vitest';
import type { Hunt, Row } from '../data/model';
import { example, screen, server, textOf } from '../testing';
import { loadPage } from '../testing/load';

const FOXES: Row = { team: 'foxes', name: 'Foxes', rank: 1, score: 9, solves: 2, time_to_last_score: '5m0s' };
const OWLS: Row = { team: 'owls', name: 'Owls', rank: 2, score: 6, solves: 2, time_to_last_score: '4m0s' };

function serve(state: Hunt['state'], frozen: boolean, leaderboard: Row[]): void {
  const ranking: Hunt['ranking'] = ['points', 'last_score'];
  server.on('GET /v1/hunts/{hunt}', example('GET /v1/hunts/{hunt}', { state, frozen, ranking }));
  server.on('GET /v1/hunts/{hunt}/leaderboard', { frozen, leaderboard });
}

test('frozen ranks are withheld from the end of the hunt until the reveal', async () => {
  const ranks = () => [...document.querySelectorAll('.ranks > li')].map(textOf);
  serve('open', true, [FOXES, OWLS]);
  server.on('GET /v1/hunts/{hunt}/events', server.eventStream);
  server.allow('GET /v1/hunts/{hunt}/screen', 'GET /v1/hunts/{hunt}/leaderboard/history');
  await loadPage('/h/old-town/board', () => import('./main'));
  expect(ranks()).toEqual([expect.stringMatching(/Foxes.*scored in 5:00.*9 points/), expect.stringMatching(/Owls/)]);

  serve('closed', true, [FOXES, OWLS]);
  await server.emit('hunt');
  expect(textOf(screen.getByRole('main'))).toMatch(/^The results will be revealed\D*$/);

  serve('closed', false, [
    { ...OWLS, rank: 1, score: 22 },
    { ...FOXES, rank: 2 },
  ]);
  await server.emit('hunt');
  await server.emit('leaderboard');
  expect(ranks()).toEqual([expect.stringMatching(/Owls.*22 points/), expect.stringMatching(/Foxes.*9 points/)]);
});
