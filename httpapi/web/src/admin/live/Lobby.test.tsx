import { expect, test } from 'vitest';
import type { Schemas } from '../../data/model';
import { advance, at, example, expectAccessible, HOUR, screen, SECOND, server, textOf } from '../../testing';
import { allowLivePage, oldTown, openConsole, press, serveHunt, shown } from '../../testing/console';
import type { TeamProgress } from './cells';

const NOBODY = { teams: 0, waiting: 0, playing: 0, late: 0, finished: 0, over: 0, not_back: 0 };

/** Reports on three teams. The Gulls and the Seals never join, and the Otters have joined unless they are `absent`. */
function report(
  state: 'waiting' | 'playing',
  otters: Partial<TeamProgress>,
  fields: Partial<Schemas['Progress']> = {},
) {
  const clock = { state: state === 'playing' ? 'running' : state } as const;
  const team = (name: string): TeamProgress => {
    return { team: name, name, kind: 'normal', status: 'active', clock, not_back: true, clues: [] };
  };
  const progress = [
    { ...team('Otters'), ...otters },
    ...['Gulls', 'Seals'].map((name) => ({ ...team(name), absent: true })),
  ];
  const absent = progress.filter(({ absent }) => absent).length;

  server.on(
    'GET /v1/hunts/{hunt}/progress',
    example('GET /v1/hunts/{hunt}/progress', {
      progress,
      totals: { ...NOBODY, teams: 3, [state]: 3 },
      absent: { ...NOBODY, teams: absent, [state]: absent },
      ...fields,
    }),
  );
}

test('a quiz is followed from its lobby until the only team that came is done', async () => {
  const quiz = oldTown({ state: 'draft' }, { clues: [{ id: 'spider', title: 'The spider', answers: ['8'] }] });
  const counts = () => textOf(screen.getByRole('region', { name: 'State of the hunt' }));
  report('waiting', { absent: true });
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 0 });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.allow('POST /v1/hunts:rehearse');
  allowLivePage();
  await openConsole('h/old-town/live', { hunt: quiz });
  expect(shown()).toContain('0 of 3 teams have joined');

  report('waiting', { joined_at: at(0) });
  await server.emit('progress', { team: 'Otters' });
  await advance(2 * SECOND);
  expect(shown()).toContain('1 of 3 teams have joined');
  await expectAccessible();

  server.on('POST /v1/hunts/{hunt}/state', () => {
    report('playing', {});
    server.on('GET /v1/hunts/{hunt}/screen', { notices: [], solves: [], photos: [], deadline: at(HOUR) });
    return serveHunt({ ...quiz, state: 'open', version: quiz.version + 1 });
  });
  await press('Start now');
  await press('Start now');
  await advance(2 * SECOND);
  expect(server.bodies('POST /v1/hunts/{hunt}/state')).toEqual([{ state: 'open' }]);
  expect(counts()).toContain('playing 1 not joined 2');
  expect(screen.getByRole('timer')).toHaveTextContent(/^59:\d\d$/);

  const wrong = { clue: 'spider', state: 'open', spent: true, attempts: 1, unlocked_at: at(0) } as const;
  report('playing', { done: true, clues: [wrong] }, { done: 1 });
  await server.emit('progress', { team: 'Otters' });
  expect(counts()).toContain('finished 1 not joined 2');
  expect(screen.getByRole('button', { name: /^The spider: Wrong/ })).toBeVisible();
  await expectAccessible();
});
