import { beforeEach, expect, test } from 'vitest';
import type { Hunt, Row, Schemas } from '../../data/model';
import {
  advance,
  at,
  dialog,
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
import {
  allowResultsPage,
  button,
  field,
  items,
  oldTown,
  openConsole,
  press,
  shown,
  team,
} from '../../testing/console';

const BOARD = 'GET /v1/hunts/{hunt}/leaderboard';

function row(name: string, fields: Partial<Row>): Row {
  return { team: name.toLowerCase(), name, score: 100, solves: 1, ...fields };
}

beforeEach(allowResultsPage);

const openResults = (hunt: Partial<Hunt> = {}) =>
  openConsole('h/old-town/results', { hunt: oldTown({ state: 'closed', ...hunt }) });

test('the standings say why a team has no place, and why one team is above the next', async () => {
  const leaderboard = [
    row('Ants', { rank: 1, solves: 2, elapsed: '55m0s' }),
    row('Bees', { rank: 2, solves: 2, elapsed: '58m0s' }),
    row('Cats', { status: 'not_finished' }),
    row('Eels', { status: 'guest' }),
  ];
  server.on(BOARD, { frozen: false, leaderboard });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [team('Dogs', { status: 'disqualified' })] });

  await openResults();
  expect(rows()).toEqual([
    '1 Ants 2 55:00 100',
    '2 Bees 2 58:00 100',
    '– Cats Did not finish 1 – 100',
    '– Eels Guest 1 – 100',
    '– Dogs Disqualified 0 – 0',
  ]);

  await press(/^Rank 1:/);
  expect(shown()).toContain(
    'Ants is above Bees: they are equal in points, and it finished in less time, 55:00 against 58:00.',
  );
  await expectAccessible();
});

test('a category has its own ranks, on the page and in the export', async () => {
  const everyone = [row('Owls', { rank: 1 }), row('Otters', { rank: 2 }), row('Élans', { rank: 3 })];
  const veterans = [row('Otters', { rank: 1 }), row('Élans', { rank: 2 })];
  server.on(BOARD, ({ query }) => ({ frozen: false, leaderboard: query.category === 'vet' ? veterans : everyone }));
  await openResults({ ranking: ['points'], categories: [{ id: 'vet', title: 'Veterans' }] });

  await user.selectOptions(field('Category'), 'Veterans');

  expect(rows()).toEqual(['1 Otters 1 100', '2 Élans 1 100']);
  const { pathname, searchParams } = new URL(
    screen.getByRole<HTMLAnchorElement>('link', { name: 'Results (CSV)' }).href,
  );
  expect(pathname).toBe('/v1/hunts/old-town/results');
  expect(Object.fromEntries(searchParams)).toMatchObject({ format: 'csv', bom: 'true', category: 'vet' });
});

test('all teams are rejudged after a preview', async () => {
  const REJUDGE = 'POST /v1/hunts/{hunt}/rejudge';
  const change = { team: 'kim', name: 'Kim', clue: 'tower', before: 'unsolved', after: 'solved' } as const;
  server.on(REJUDGE, example(REJUDGE, { changes: [change], done: true }));
  server.allow('POST /v1/hunts/{hunt}/results/preview');
  await openResults();

  await press('Rejudge');
  expect(items('What would change')).toEqual(['Kim The Tower Solved']);
  await press('Rejudge');

  expect(server.bodies(REJUDGE)).toEqual([
    { revoke: false, dry_run: true },
    { revoke: true, dry_run: true },
    { revoke: false, dry_run: false },
  ]);
  expect(shown()).toContain('Rejudged: 1 change.');
});

test('personal data is erased only after the hunt’s id is typed', async () => {
  server.on('POST /v1/hunts/{hunt}/erase', { teams: 1, photos: 0, submissions: 1, done: true });
  await openResults();

  await press('Erase…');
  expect(button('Erase permanently')).toBeDisabled();
  await fill(field('Type old-town to confirm'), 'old-town');
  expect(server.requests('POST /v1/hunts/{hunt}/erase')).toEqual([]);
  await expectAccessible();

  await press('Erase permanently');
  const everything = { photos: true, positions: true, nicknames: true, questions: true };
  expect(server.bodies('POST /v1/hunts/{hunt}/erase')).toEqual([everything]);
  expect(shown()).toContain('Erased 0 photos, and the personal data in 1 record.');
});

test('a teacher is told that an erasure takes the names from the grades, and is offered the grades first', async () => {
  server.allow('GET /v1/hunts/{hunt}/report');
  const hunt = oldTown({ state: 'closed', occasion: 'lesson', solo: true, privacy: { retain: '90d' } });
  await openConsole('h/old-town/results/standings', { hunt });
  expect(shown()).toContain('The results stay, without the names.');
  expect(shown()).toMatch(/Pupils’ names, photos, .* are erased 90\sdays after/);

  await press('Erase…');
  expect(dialog().getByRole('link', { name: 'Grades (CSV)' })).toHaveAttribute('download', 'old-town-report.csv');
  expect(shown()).toContain('The grades lose their names for good.');
  await expectAccessible();

  await user.click(dialog().getByRole('checkbox', { name: /^Pupils’ names/ }));
  expect(shown()).not.toContain('The grades lose their names');
});

test('an answer with 0 points is not counted as solved, and a team that has only lost points has no place', async () => {
  const leaderboard = [
    row('Ada', { rank: 1, score: 4, solves: 3, zero_marks: 1 }),
    row('Ben', { rank: 2, score: 0, solves: 0 }),
    row('Cem', { rank: 3, score: -5, solves: 0 }),
  ];
  server.on(BOARD, example(BOARD, { leaderboard, divisions: undefined, next_page_token: undefined }));

  await openResults({ ranking: ['points'], frozen: false });

  expect(rows()).toEqual(['1 Ada 2 4', '– Ben Nothing solved 0 0', '– Cem Nothing solved 0 −5']);
});

test('a webhook is added with its secret shown once, and deleted', async () => {
  const url = 'https://hooks.example/cairn';
  let webhooks: Schemas['Webhook'][] = [];
  server.on('GET /v1/hunts/{hunt}/webhooks', () => ({ webhooks }));
  server.on('POST /v1/hunts/{hunt}/webhooks', ({ body }) => {
    webhooks = [{ id: 'wh-1', url: body.url, events: body.events!, created_at: at(0), delivered: 0 }];
    return { ...webhooks[0]!, secret: 'whsec_new' };
  });
  server.on('DELETE /v1/hunts/{hunt}/webhooks/{webhook}', () => void (webhooks = []));
  await openResults();
  await user.click(screen.getByText('Other systems and storage'));

  await press('Add webhook');
  await fill(field('URL'), url);
  await user.click(field('Inbox items'));
  await press('Add webhook');
  expect(shown()).toContain('whsec_new');

  await press('Done');
  expect(textOf(screen.getByText(url).closest('li')!)).toBe(`${url} Solves · Finishes Nothing sent yet`);
  await expectAccessible();

  await press(`Delete the webhook ${url}`);
  await press('Delete');
  await advance(SECOND);
  expect(server.last('DELETE /v1/hunts/{hunt}/webhooks/{webhook}').params.webhook).toBe('wh-1');
  expect(shown()).not.toContain(url);
});

test('a webhook covers all runs, shows that it has stopped, and is resumed', async () => {
  const url = 'https://hooks.example/cairn';
  const added: Schemas['Webhook'] = {
    id: 'wh-1',
    url,
    events: ['team.changed'],
    all_runs: true,
    created_at: at(0),
    delivered: 0,
  };
  let webhooks: Schemas['Webhook'][] = [];
  server.on('GET /v1/hunts/{hunt}/webhooks', () => ({ webhooks }));
  server.on('POST /v1/hunts/{hunt}/webhooks', () => {
    webhooks = [{ ...added, stopped: true, failure: 'status 410', failing_since: at(0) }];
    return { ...added, secret: 'whsec_new' };
  });
  server.on('POST /v1/hunts/{hunt}/webhooks/{webhook}/takeover', () => (webhooks = [added])[0]!);
  await openResults();
  await user.click(screen.getByText('Other systems and storage'));
  const row = () => textOf(screen.getByText(url).closest('li')!);

  await press('Add webhook');
  await fill(field('URL'), url);
  await user.click(field('Changed results'));
  await user.click(field(/^All runs/));
  await press('Add webhook');
  await press('Done');
  expect(server.last('POST /v1/hunts/{hunt}/webhooks').body).toEqual({
    url,
    events: ['clue.solved', 'team.finished', 'inbox.created', 'team.changed'],
    all_runs: true,
  });
  expect(row()).toBe(`${url} All runs · Changed results Stopped: status 410`);

  await press(`Take over the webhook ${url}`);
  await press('Take over');
  await advance(SECOND);
  expect(row()).toBe(`${url} All runs · Changed results Nothing sent yet`);
});
