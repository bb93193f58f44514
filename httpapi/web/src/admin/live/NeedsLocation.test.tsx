import { expect, test } from 'vitest';
import type { Hunt } from '../../data/model';
import { dialog, example, expectAccessible, server, textOf } from '../../testing';
import { allowLivePage, button, oldTown, openConsole, press, serveHunt, shown } from '../../testing/console';

const REHEARSE = 'POST /v1/hunts:rehearse';
const SAVE = 'PUT /v1/hunts/{hunt}';

const place = { lat: 47.2, lon: 8.5 };
const shed = { id: 'shed', title: 'The shed', location: { show: 'exact' as const } };
const pond = { id: 'pond', title: 'The pond', location: place, answers: ['frog'] };
const tree = { id: 'tree', title: 'The tree', location: place, answers: ['oak'] };
const gate = { id: 'gate', title: 'The gate', answers: [{ kind: 'geo' as const, ...place }, 'green'] };

test('on plain HTTP, Start names the clues that need a location, and one press changes them', async () => {
  const clues = [
    { ...shed, answers: [{ kind: 'geo' as const, ...place }] },
    { ...pond, arrive: { within_m: 30 } },
    { ...tree, location: { ...place, required_within_m: 50 } },
    gate,
  ];
  const hunt = oldTown({ state: 'draft' }, { clues, stations: undefined });
  const finding = (clue: string) => ({ code: 'needs_https', clue, path: 'clues', text: 'needs HTTPS' }) as const;
  server.on(REHEARSE, example(REHEARSE, { checked: [], findings: ['shed', 'pond', 'tree'].map(finding) }));
  server.on(SAVE, ({ body }) => {
    server.on(REHEARSE, example(REHEARSE, { findings: [] }));
    return serveHunt({ ...hunt, version: hunt.version + 1, document: body as Hunt['document'] });
  });
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 0 });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  allowLivePage();
  await openConsole('h/old-town/live', { hunt });

  await press('Start now');
  expect(shown()).toContain('3 clues cannot be played at this address');
  expect(dialog().getAllByRole('listitem').map(textOf)).toEqual([
    expect.stringMatching(/The shed.*code/),
    expect.stringMatching(/The pond.*code/),
    expect.stringMatching(/The tree.*anywhere/),
  ]);
  await expectAccessible();

  await press('Use printed codes instead');
  expect(server.last(SAVE).body).toEqual({
    ...hunt.document,
    stations: [{ id: 'pond', title: 'The pond' }],
    clues: [
      { ...shed, location: { show: 'exact', ...place }, answers: [{ kind: 'code' }] },
      { ...pond, arrive: { station: 'pond' } },
      tree,
      gate,
    ],
  });
  expect(shown()).toContain('Print the new codes before you start.');
  expect(button('Station sheets')).toBeVisible();
  expect(shown()).toContain('Play the hunt yourself once');
  expect(shown()).not.toMatch(/cannot be played|The rehearsal found/);
  await expectAccessible();
});
