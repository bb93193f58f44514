import { expect, test, vi } from 'vitest';
import type { Hunt } from '../../data/model';
import { expectAccessible, rows, screen, server } from '../../testing';
import { oldTown, openConsole, press, serveHunt } from '../../testing/console';

const STATE = 'POST /v1/hunts/{hunt}/state';
const VISITS = 'GET /v1/hunts/{hunt}/visits';

function trail(state: Hunt['state']): Hunt {
  const clues = [{ id: 'red', title: 'The red jar', answers: ['5'] }];
  return oldTown({ state, registration: 'visitors', time_zone: 'Europe/Paris' }, { registration: 'visitors', clues });
}

test('a curator prints the poster and the sheets, and opens the trail', async () => {
  const openTab = vi.fn();
  vi.stubGlobal('open', openTab);
  server.on(VISITS, { visitors: 0, finished: 0, no_solve: 0, today: '2026-01-02', days: [], clues: [] });
  server.on(STATE, () => serveHunt({ ...trail('open'), version: 99 }));
  await openConsole('h/old-town/visits', { hunt: trail('draft') });

  await press('Print poster and sheets');
  expect(openTab.mock.calls).toEqual([[expect.stringContaining('/old-town/sheets/stations'), '_blank', 'noopener']]);

  await press('Open the trail');
  expect(server.bodies(STATE)).toEqual([{ state: 'open' }]);
  expect(screen.queryByRole('button', { name: 'Open the trail' })).toBeNull();
});

test('the page counts the visitors by day, and says where they stop', async () => {
  const counts = { visitors: 2, finished: 1 };
  const clues = [{ id: 'red', stopped: 1, solved: 2, attempts: 0 }];
  server.on(VISITS, { ...counts, no_solve: 0, today: '2026-01-02', days: [{ date: '2026-01-02', ...counts }], clues });

  await openConsole('h/old-town/visits', { hunt: trail('open') });

  expect(screen.getByRole('img', { name: /2 visitors, 1 finished/ })).toBeVisible();
  expect(screen.getByText('Time zone: Europe/Paris')).toBeVisible();
  expect(rows().at(-1)).toBe('The red jar 1 2 0');
  await expectAccessible();
});
