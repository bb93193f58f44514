import { beforeEach, expect, test, vi } from 'vitest';
import type { Schemas, Team } from '../../data/model';
import {
  advance,
  at,
  example,
  expectAccessible,
  fill,
  MINUTE,
  networkError,
  rows,
  screen,
  SECOND,
  server,
  user,
} from '../../testing';
import { button, changed, choose, field, front, oldTown, openConsole, press, shown, team } from '../../testing/console';

const CHANGE = 'POST /v1/hunts/{hunt}/changes';

/** The teams that the server has, by id. */
let teams: Map<string, Team>;

function register(...added: Team[]) {
  for (const each of added) teams.set(each.id, each);
}

function rowOf(line: number, name: string, division?: string): Schemas['TeamImportRow'] {
  return { line, cells: [], team: { id: name.toLowerCase().replace(' ', '-'), name, division } };
}

beforeEach(() => {
  teams = new Map();
  server.on('GET /v1/hunts/{hunt}/teams', ({ query: { search = '', page_token = 0, page_size } }) => {
    const found = [...teams.values()].filter(({ id }) => id.includes(search)).sort((a, b) => a.id.localeCompare(b.id));
    const end = Number(page_token) + Number(page_size);
    return { teams: found.slice(Number(page_token), end), next_page_token: end < found.length ? `${end}` : undefined };
  });

  // This stand-in for the server's reader takes each line for a name.
  server.on('POST /v1/team-imports', ({ text }) => {
    const names = text.split('\n');
    const read = names.map((name, i) => ({
      ...rowOf(i + 1, name),
      problem: names.indexOf(name) < i ? 'Repeats an earlier line' : undefined,
    }));
    return { format: 'csv', header: false, columns: [], rows: read, notes: [] };
  });

  server.on(CHANGE, ({ body: { add_teams = [], update_teams = [] } }) => {
    for (const { team, patch } of update_teams) Object.assign(teams.get(team)!, patch);
    const added = add_teams.filter(({ id }) => !teams.has(id!));
    register(...added.map(({ id, name, division }) => team(name!, { id, division })));
    return changed(oldTown(), { added_teams: added.length });
  });
});

async function pasteList(list: string) {
  await press('Paste a list');
  await fill(field('One team on each line'), list);
}

test('a pasted list adds each team once, and a repeated line must be corrected', async () => {
  const list = 'Night Owls\nRed Foxes';
  await openConsole('h/old-town/teams');

  await pasteList(`${list}\nNight Owls`);
  expect(shown()).toContain('Repeats an earlier line');
  expect(button('Add 3 teams')).toBeDisabled();

  await fill(field('One team on each line'), list);
  await press('Add 2 teams');
  expect(shown()).toContain('Added 2 teams.');
  expect([...teams.keys()]).toEqual(['night-owls', 'red-foxes']);

  await pasteList(list);
  await press('Add 2 teams');
  expect(shown()).toContain('Added 0 teams. 2 teams existed already.');
});

test('a file shows what each row became, and its columns can be changed', async () => {
  server.on('POST /v1/team-imports', ({ query }) => {
    const hasClass = query.columns === 'C=division';
    const columns = [
      { letter: 'A', header: 'First name', example: 'Ada', meaning: 'given_name' },
      { letter: 'B', header: 'Last name', example: 'Stone', meaning: 'family_name' },
      { letter: 'C', example: 'W21', meaning: hasClass ? 'division' : 'ignore', unsure: !hasClass },
    ];
    const [stone, reed] = ['Ada Stone', 'Ada Reed'].map((name, i) => rowOf(i + 2, name, hasClass ? 'W21' : undefined));
    const table = { ask: hasClass ? [] : ['columns'], header_row: 0, lines: [2], cells: [['Ada', 'Stone', 'W21']] };
    return {
      format: 'csv',
      header: true,
      columns,
      table,
      rows: [stone!, { ...reed!, unsure: 'Is this a name?' }],
      notes: [],
    };
  });
  await openConsole('h/old-town/teams');
  await press('Paste a list');

  await user.upload(button('Choose a file').nextElementSibling as HTMLElement, new File(['the cells'], 'entries.csv'));
  expect(server.last('POST /v1/team-imports')).toMatchObject({ query: { hunt: 'old-town' }, text: 'the cells' });
  await expectAccessible();

  await user.selectOptions(field('What column C becomes'), 'Division');
  expect(rows(front()).slice(-2)).toEqual(['3 Ada Reed Is this a name? W21', '2 Ada Stone W21']);

  await press('Add 2 teams');
  expect([...teams.values()]).toMatchObject([
    { name: 'Ada Stone', division: 'W21' },
    { name: 'Ada Reed', division: 'W21' },
  ]);
});

test.each([
  ['Same team', 'Apply the list', 1],
  ['Another team', 'Add 1 team', 2],
])('a runner in another class needs an answer: %s', async (answer, action, count) => {
  const registered = { id: 'm21-cy-moor', name: 'Cy Moor', division: 'M21' };
  register(team('Cy Moor', registered));
  const existing = { team: registered, certain: false, update: { division: 'M35' } };
  const read = [{ ...rowOf(1, 'Cy Moor', 'M35'), existing }];
  server.on('POST /v1/team-imports', { format: 'csv', header: false, columns: [], rows: read, notes: [] });
  await openConsole('h/old-town/teams');

  await pasteList('Cy Moor,M35');
  expect(button('Add 1 team')).toBeDisabled();
  await user.click(screen.getByRole('radio', { name: answer }));
  await press(action);

  expect([...teams.values()].map(({ division }) => division)).toEqual(['M21', 'M35'].slice(-count));
});

test('the teams of an earlier text are not added if the present one could not be read', async () => {
  await openConsole('h/old-town/teams');
  await pasteList('Owls');

  server.on('POST /v1/team-imports', networkError);
  await user.paste('\nFoxes');

  expect(field('One team on each line')).toHaveValue('Owls\nFoxes');
  expect(button('Add 1 team')).toBeDisabled();
  expect(button('Read it again')).toBeVisible();
});

test('the warnings of a class list speak of pupils', async () => {
  const unsure = 'Line 1 has the same name. Check that these are two teams.';
  server.on('POST /v1/team-imports', example('POST /v1/team-imports', { rows: [{ ...rowOf(2, 'Ada'), unsure }] }));
  await openConsole('h/old-town/teams', { hunt: oldTown({ occasion: 'lesson' }) });

  await press('Paste a class list');
  await fill(field('One pupil on each line'), 'Ada\nAda');

  expect(shown()).toContain('Check that these are two pupils.');
});

test('a long list has pages', async () => {
  register(...Array.from({ length: 60 }, (_, i) => team(`Team ${10 + i}`)));
  await openConsole('h/old-town/teams');

  await user.click(screen.getByLabelText('Next page'));

  expect(shown()).toContain('51–60');
  expect(rows()[0]).toMatch(/^Team 60 /);
});

test('teams are found, and the cards of only those are printed', async () => {
  const open = vi.fn();
  vi.stubGlobal('open', open);
  register(team('Night Owls'), team('Red Foxes'));
  await openConsole('h/old-town/teams', { staff: { role: 'organizer', proof: 'from-console' } });

  await fill(field('Search by name or division'), 'owl');
  await advance(SECOND);
  expect(rows()).toEqual([expect.stringMatching(/^Night Owls /)]);
  await expectAccessible();

  await choose('Print', 'Cards of the teams found');
  const { pathname, searchParams } = new URL(open.mock.lastCall![0]);
  expect(pathname).toBe('/v1/hunts/old-town/sheets/cards');
  expect(Object.fromEntries(searchParams)).toMatchObject({ search: 'owl', proof: 'from-console' });
});

test('starts are planned in the hunt’s time zone', async () => {
  register(...['Ants', 'Bees', 'Cats', 'Dogs'].map((name) => team(name)), team('Eels', { kind: 'guest' }));
  await openConsole('h/old-town/teams', { hunt: oldTown({ state: 'draft', time_zone: 'Asia/Tokyo' }) });

  // It is 3:05 in the browser, and 12:05 in Tokyo.
  await choose('Starts', 'Plan the starts');
  await fill(field('Teams at a time'), '2');
  await fill(field('First start (Tokyo time)'), '2026-01-02T13:05');
  expect(rows(front())).toEqual([
    expect.stringMatching(/^1:05 PM.*Tokyo.* Ants, Bees$/),
    expect.stringMatching(/^1:10 PM.* Cats, Dogs$/),
    expect.stringMatching(/^1:15 PM.* Eels$/),
  ]);
  await press('Set 5 starts');

  expect(Object.fromEntries([...teams.values()].map(({ id, starts_at }) => [id, starts_at]))).toEqual({
    ants: at(60 * MINUTE),
    bees: at(60 * MINUTE),
    cats: at(65 * MINUTE),
    dogs: at(65 * MINUTE),
    eels: at(70 * MINUTE),
  });
});

test('starts follow the order of a pasted list', async () => {
  await openConsole('h/old-town/teams');
  await pasteList('Wrens\nAnts\nMoles');
  await press('Add 3 teams');

  await choose('Starts', 'Plan the starts');

  expect(rows(front()).map((row) => row.split(' ').at(-1))).toEqual(['Wrens', 'Ants', 'Moles']);
});

test('the team of "Play it yourself" is not counted as a team', async () => {
  register(team('Me', { id: 'play-it-yourself', kind: 'test' }));

  await openConsole('h/old-town/teams');

  expect(shown()).toContain('0 teams, and 1 for testing');
});
