import { expect, test } from 'vitest';
import { at, dialog, screen, server, textOf } from '../../testing';
import { allowLivePage, changed, oldTown, openConsole, press, serveHunt, shown } from '../../testing/console';

test.each([
  { clock: undefined, warns: true },
  { clock: { offline_times: 'claimed' } as const, warns: false },
])('the start of an offline hunt with the clock $clock says that arrival decides: $warns', async ({ clock, warns }) => {
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 0 });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.allow('POST /v1/hunts:rehearse');
  allowLivePage();
  const hunt = oldTown({ state: 'draft', offline: 'all' }, { offline: 'all', clock });
  await openConsole('h/old-town/live', { hunt });

  await press('Start now');

  expect(shown()).toContain('A fast team needs about');
  expect(shown().includes('the first team to get a signal wins')).toBe(warns);
});

test.each([
  { occasion: 'walk', kind: 'code', says: /Put each sheet at its place before the start. Station sheets/ },
  { occasion: 'party', kind: 'code', says: /Print the slips under Hide/ },
  { occasion: 'walk', kind: 'photo', says: /^(?!.*sheet)/ },
] as const)('the start of a $occasion with a $kind says what to put out', async ({ occasion, kind, says }) => {
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 0 });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.allow('POST /v1/hunts:rehearse');
  allowLivePage();
  const hunt = oldTown({ state: 'draft', occasion }, { stations: [], clues: [{ id: 'gate', answers: [{ kind }] }] });
  await openConsole('h/old-town/live', { hunt });

  await press('Start now');

  expect(textOf(screen.getByRole('dialog'))).toMatch(says);
});

test.each([
  { mark: { review: 'guessed_answer', unconfirmed: true }, starts: false },
  { mark: { review: 'guessed_answer' }, starts: true }, // as version 2.1 has stored it
  { mark: {}, starts: true },
] as const)('a hunt with the mark $mark starts: $starts', async ({ mark, starts }) => {
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 0 });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.allow('POST /v1/hunts:rehearse');
  allowLivePage();
  const clues = [{ id: 'fish', answers: ['cod'], ...mark }];
  await openConsole('h/old-town/live', { hunt: oldTown({ state: 'draft' }, { clues }) });

  for (const action of [/^Start now/, /^Schedule/]) {
    await press(action);
    expect(dialog().getByRole<HTMLButtonElement>('button', { name: action }).disabled).toBe(!starts);
    expect(!!dialog().queryByText(/^1 clue needs a look/)).toBe(!starts);
    await press('Cancel');
  }
});

test('a freeze outlasts the end of the hunt', async () => {
  const frozen = oldTown({ frozen: true, freeze_at: at(0) });
  server.on('POST /v1/hunts/{hunt}/changes', () => changed(serveHunt(frozen)));
  server.on('POST /v1/hunts/{hunt}/state', ({ body }) => serveHunt({ ...frozen, ...body }));
  allowLivePage();
  await openConsole('h/old-town/live');

  await press('Freeze');
  await press('Freeze now');
  expect(server.bodies('POST /v1/hunts/{hunt}/changes')).toEqual([{ freeze: true, reveal: 'manual' }]);
  expect(shown()).toContain('Leaderboard frozen since');

  await press('End');
  await press('End the hunt');
  expect(server.bodies('POST /v1/hunts/{hunt}/state')).toEqual([{ state: 'closed' }]);
  expect(screen.getByRole('link', { name: 'Reveal' })).toHaveAttribute('href', '/admin/h/old-town/results');
});

test.each([
  { kind: 'photo', text: '1 photo is not judged' },
  { kind: 'open', text: '1 answer is not judged' },
] as const)('the end of a hunt with the kind $kind says: $text', async ({ kind, text }) => {
  allowLivePage();
  server.on('GET /v1/hunts/{hunt}/inbox', ({ query }) => ({ inbox: [], open: query.kind === 'photo' ? 1 : 0 }));
  await openConsole('h/old-town/live', { hunt: oldTown({}, { clues: [{ id: 'why', answers: [{ kind }] }] }) });

  await press('End');

  expect(shown()).toContain(text);
});
