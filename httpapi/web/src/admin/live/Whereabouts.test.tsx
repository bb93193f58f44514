import { expect, test } from 'vitest';
import { advance, at, example, MINUTE, SECOND, server, textOf } from '../../testing';
import { allowLivePage, oldTown, openConsole } from '../../testing/console';
import type { TeamProgress } from './cells';

const PROGRESS = 'GET /v1/hunts/{hunt}/progress';

function playing(name: string, fields: Partial<TeamProgress> = {}): TeamProgress {
  const state = { kind: 'normal', status: 'active', clock: { state: 'running' }, not_back: false } as const;
  return { team: name.toLowerCase(), name, clues: [], ...state, ...fields };
}

test('without a finish, the map lists the proved places, and the teams that have not joined come last', async () => {
  const place = { lat: 47.2, lon: 8.5 };
  const clues = [{ id: 'pier', title: 'The pier', location: place, answers: [{ kind: 'geo' as const, ...place }] }];
  const check_in = { at: at(-MINUTE), source: 'position', clue: 'pier', ...place } as const;
  const progress = [playing('Deer', { absent: true }), playing('Crows'), playing('Bees', { check_in })];
  server.on(PROGRESS, example(PROGRESS, { progress }));
  allowLivePage();

  await openConsole('h/old-town/live/map', { hunt: oldTown({ finish_clue: undefined }, { clues }) });
  await advance(SECOND);

  expect([...document.querySelectorAll('.live-list > li')].map(textOf)).toEqual([
    'Crows No check-in',
    'Bees Checked in for “The pier”, 1 min ago',
    'Deer Not joined No check-in',
  ]);
});
