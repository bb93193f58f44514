import { beforeEach, expect, test } from 'vitest';
import type { Schemas } from '../../data/model';
import { at, expectAccessible, fill, MINUTE, problem, rows, screen, server, user } from '../../testing';
import { oldTown, openConsole, ORGANIZER, team } from '../../testing/console';

function record(action: string, fields: Partial<Schemas['AuditRecord']> = {}): Schemas['AuditRecord'] {
  const actor = { role: 'admin', token: 'tk-admin' } as const;
  return { id: action, at: at(-MINUTE), last_at: at(-MINUTE), count: 1, actor, action, hunt: 'old-town', ...fields };
}

beforeEach(() => {
  server.on('GET /v1/hunts', { hunts: [oldTown({ title: 'Old Town', run: undefined, run_name: undefined })] });
  server.on('GET /v1/hunts/{hunt}/teams/{team}', ({ params }) =>
    params.team === 'red' ? team('Red Foxes') : problem(404, 'not_found'),
  );
});

test('an admin reaches the log from the account, and pages through the records of one hunt', async () => {
  const adjustment = record('team.adjust', { target: 'team/red', detail: 'points +5' });
  server.on('GET /v1/audit', ({ query }) =>
    query.page_token ? { records: [record('hunt.create')] } : { records: [adjustment], next_page_token: 'older' },
  );
  await openConsole('nowhere');

  await user.click(screen.getByRole('button', { name: /account and settings/ }));
  await user.click(screen.getByRole('button', { name: 'Audit log' }));
  expect(rows()).toEqual([expect.stringContaining('Result adjusted Old Town Red Foxes points +5 Admin tk-admin')]);
  await expectAccessible();

  await user.selectOptions(screen.getByLabelText('Hunt'), 'old-town');
  await user.click(screen.getByRole('button', { name: 'Older records' }));
  expect(server.last('GET /v1/audit').query).toMatchObject({ hunt: 'old-town', page_size: '50', page_token: 'older' });
  expect(rows()).toEqual([expect.stringContaining('Hunt created')]);
  expect(screen.getByRole('button', { name: 'Older records' })).toBeDisabled();
});

test('an organizer filters the log by subject, and cannot choose another hunt', async () => {
  server.on('GET /v1/audit', ({ query }) => ({ records: [record(query.action ? 'hunt.create' : 'team.create')] }));
  await openConsole('audit', { staff: ORGANIZER });
  expect(screen.queryByLabelText('Hunt')).toBeNull();
  await expectAccessible();

  await user.selectOptions(screen.getByLabelText('Subject'), 'Hunts');

  expect(server.last('GET /v1/audit').query.action).toBe('hunt');
  expect(rows()).toEqual([expect.stringContaining('Hunt created Old Town')]);
});

test('a hunt that is too old for the list of choices is found by a search', async () => {
  const newest = Array.from({ length: 50 }, (_, i) => oldTown({ id: `new-${i}` }));
  const ancient = oldTown({ id: 'ancient', title: 'Ancient Forest' });
  server.on('GET /v1/hunts', ({ query }) => ({ hunts: query.search === 'FOREST' ? [ancient] : newest }));
  server.on('GET /v1/audit', ({ query }) => ({ records: [record('hunt.create', { hunt: query.hunt })] }));
  await openConsole('audit');

  await fill(screen.getByLabelText('Search hunts'), 'FOREST');
  await user.selectOptions(screen.getByLabelText('Hunt'), 'Ancient Forest (ancient)');

  expect(rows()).toEqual([expect.stringContaining('Hunt created ancient')]);
});

test('a record links to its team and names its class, and keeps the ids of what was deleted', async () => {
  const classes = ['7a', '7b'].map((name) => oldTown({ id: `geo-${name}`, title: 'Geo quiz', run_name: name }));
  server.on('GET /v1/hunts', { hunts: classes });
  const records = [
    record('team.update', { hunt: 'geo-7b', target: 'team/red' }),
    record('team.delete', { hunt: 'gone', target: 'team/blue' }),
    record('node.drain', { hunt: undefined, target: 'node/n2' }),
  ];
  server.on('GET /v1/audit', { records });

  await openConsole('audit');

  expect(rows()).toEqual([
    expect.stringContaining('Team edited Geo quiz · 7b Red Foxes'),
    expect.stringContaining('Team deleted gone team/blue'),
    expect.stringContaining('node.drain node/n2'),
  ]);
  expect(screen.getByRole('link', { name: 'Red Foxes' })).toHaveAttribute('href', '/admin/h/geo-7b/teams/red');
  expect(screen.getByRole('option', { name: 'Geo quiz · 7a (geo-7a)' })).toBeInTheDocument();
});
