import { beforeEach, expect, test, vi } from 'vitest';
import type { Schemas } from '../../data/model';
import {
  advance,
  at,
  example,
  expectAccessible,
  fill,
  rows,
  screen,
  SECOND,
  server,
  textOf,
  user,
} from '../../testing';
import { choose, field, oldTown, openConsole, press, shown, team } from '../../testing/console';

type Winner = Schemas['Winner'];

const PRIZE = '/v1/hunts/{hunt}/prizes/{prize}';
const REDEEM = 'POST /v1/hunts/{hunt}/prizes:redeem';

/** The hunt's only prize. */
let prize: Schemas['Prize'];

const candidate = (team_name: string) => ({ team: team_name.toLowerCase(), team_name });

function winner(name: string, fields: Partial<Winner> = {}): Winner {
  return { number: (prize.winners?.length ?? 0) + 1, ...candidate(name), at: at(0), ...fields };
}

function win(name: string, fields: Partial<Winner> = {}): Winner {
  const won = winner(name, fields);
  prize.winners = [...(prize.winners ?? []), won];
  return won;
}

beforeEach(() => {
  prize = { id: 'mug', title: 'A mug', clue: 'gate', count: 9, left: 8 };
  server.on('GET /v1/hunts/{hunt}/prizes', () => ({ prizes: [prize] }));
  server.on(`POST ${PRIZE}/winners/{team}/revoke`, ({ params }) =>
    Object.assign(
      prize.winners!.find(({ team }) => team === params.team)!,
      { revoked: true },
    ),
  );

  // The desk has no camera.
  vi.stubGlobal('isSecureContext', false);
});

async function scan(ticket: string) {
  await fill(field('Scan the QR code into this field'), ticket);
  await press('Mark as collected');
}

async function openScanner() {
  await openConsole('h/old-town/prizes');
  await press('Scan a winner’s phone');
  await press('Handheld scanner');
}

test('a ticket is handed over once', async () => {
  const otters = win('Otters');
  server.on(REDEEM, () => {
    const already_collected = !!otters.collected_at;
    otters.collected_at = at(0);
    return { prize: 'mug', title: 'A mug', winner: otters, already_collected };
  });
  await openScanner();

  await scan('ticket');
  expect(textOf(screen.getByRole('alert'))).toBe('Hand it over A mug Otters');

  await press('Next winner');
  await scan('ticket');
  expect(screen.getByRole('alert')).toHaveTextContent('Already collected');

  // With the first scan's key, the server would take the second scan for a retry.
  const keys = server.requests(REDEEM).map(({ headers }) => headers.get('Idempotency-Key'));
  expect(new Set(keys).size).toBe(2);
});

test('the scan of a disqualified team warns, and is undone', async () => {
  const ada = win('Ada', { warnings: ['disqualified'] });
  server.on(REDEEM, () => ({ prize: 'mug', title: 'A mug', winner: Object.assign(ada, { collected_at: at(0) }) }));
  server.on('POST /v1/hunts/{hunt}/prizes:unredeem', () => Object.assign(ada, { collected_at: undefined }));
  await openScanner();

  await scan('ticket');
  expect(shown()).toMatch(/Check first .*The team is disqualified/);
  await expectAccessible();

  await press('Undo the collection');
  expect(server.bodies('POST /v1/hunts/{hunt}/prizes:unredeem')).toEqual([{ ticket: 'ticket' }]);
  expect(rows()).toEqual([expect.stringMatching(/^1 Ada .* Not yet$/)]);
});

test('wins from the same address are approved together', async () => {
  prize.per_address = 1;
  server.on(`GET ${PRIZE}/held`, { teams: 2, addresses: [{ teams: 2, first: candidate('Bo') }] });
  server.on(`POST ${PRIZE}/approve`, () => {
    for (const name of ['Bo', 'Cy']) win(name);
    return { won: 2, missed: 0 };
  });
  await openConsole('h/old-town/prizes');
  expect(shown()).toContain('Bo and 1 other team');
  await expectAccessible();

  await press('Approve');

  expect(server.bodies(`POST ${PRIZE}/approve`)).toEqual([{ team: 'bo' }]);
  expect(screen.getByRole('link', { name: 'Cy' })).toBeVisible();
});

test('a voucher is taken back, and the winners are offered as a workbook first', async () => {
  prize.has_codes = true;
  win('Otters', { code: 'COFFEE-100000' });
  server.on(`GET ${PRIZE}/candidates`, { candidates: [] });
  server.on(`GET ${PRIZE}/winners`, () => ({ winners: prize.winners! }));
  await openConsole('h/old-town/prizes');

  await choose('Actions for Otters', 'Take back');
  await press('Take back');
  expect(shown()).toContain('No team to propose.');
  await press('Cancel');

  const links = screen.getAllByRole<HTMLAnchorElement>('link', { name: /^Winners/ });
  expect(links.map(({ download }) => download.split('.')[1])).toEqual(['xlsx', 'csv']);
  expect(links[0]!.href).toContain('/winners:export?type=xlsx');
  await expectAccessible();
});

test('a giveaway without a clue lists the leaders that lack it, and staff choose among them', async () => {
  prize = { ...prize, clue: undefined, by_staff: true };
  win('Otters');
  const board = example('GET /v1/hunts/{hunt}/leaderboard');
  const row = (name: string, i: number) => ({ ...board.leaderboard[0]!, team: name.toLowerCase(), name, rank: i + 1 });
  server.on('GET /v1/hunts/{hunt}/leaderboard', { ...board, leaderboard: ['Otters', 'Owls', 'Dogs'].map(row) });
  server.on(`POST ${PRIZE}/awards`, () => win('Owls'));
  await openConsole('h/old-town/prizes');
  expect(shown()).not.toContain('ignores ranks');

  await press('Give to a team');
  expect(shown()).toContain('Top of the results Owls Place 2 · juniors Dogs Place 3 · juniors');
  expect(shown()).not.toContain('frozen');
  expect(field(/^Owls/)).not.toBeChecked();

  await user.click(field(/^Owls/));
  await press('Give it');
  expect(server.bodies(`POST ${PRIZE}/awards`)).toEqual([{ team: 'owls' }]);
});

test('teams of the same name are told apart by their divisions', async () => {
  prize = { ...prize, clue: undefined, by_staff: true };
  const teams = ['Junior', 'Senior'].map((division) => team('Owls', { id: division.toLowerCase(), division }));
  const board = example('GET /v1/hunts/{hunt}/leaderboard');
  const leaderboard = teams.map(({ id, name, division }, i) => ({
    ...board.leaderboard[0]!,
    team: id,
    name,
    division,
    rank: i + 1,
  }));
  server.on('GET /v1/hunts/{hunt}/leaderboard', { ...board, leaderboard });
  server.on('GET /v1/hunts/{hunt}/teams', { teams });
  await openConsole('h/old-town/prizes');

  await press('Give to a team');
  expect(shown()).toContain('Owls Place 1 · Junior Owls Place 2 · Senior');

  await fill(screen.getByRole('searchbox'), 'Owls');
  await advance(SECOND);
  expect(shown()).toContain('Owls Junior Owls Senior');
});

test('during a freeze, staff are warned that a giveaway reveals the winner', async () => {
  prize = { ...prize, clue: undefined, by_staff: true };
  server.allow('GET /v1/hunts/{hunt}/leaderboard');
  await openConsole('h/old-town/prizes', { hunt: oldTown({ frozen: true, freeze_at: at(0) }) });

  await press('Give to a team');

  expect(shown()).toContain('The leaderboard is frozen, but these are the real places.');
});

test('a giveaway on the finish warns that it ignores ranks', async () => {
  await openConsole('h/old-town/prizes', { hunt: oldTown({}, { finish_clue: 'gate' }) });
  expect(shown()).toContain('ignores ranks');
});

test('the giveaway of a team that is disqualified later goes to the next in line', async () => {
  win('Otters', { warnings: ['disqualified'] });
  server.on(`GET ${PRIZE}/candidates`, { candidates: [candidate('Owls'), candidate('Dogs')] });
  server.on(`POST ${PRIZE}/awards`, () => win('Owls'));
  await openConsole('h/old-town/prizes');
  expect(rows()).toEqual([expect.stringContaining('Otters The team is disqualified.')]);

  await choose('Actions for Otters', 'Take back');
  await press('Take back');
  expect(field(/^Owls/)).toBeChecked();
  await expectAccessible();

  await press('Give it');
  await advance(SECOND);
  expect(server.last(`POST ${PRIZE}/awards`).body.team).toBe('owls');
  expect(screen.getByRole('link', { name: 'Owls' })).toBeVisible();
});
