import { beforeEach, expect, test } from 'vitest';
import type { Hunt } from '../../data/model';
import {
  advance,
  at,
  example,
  expectAccessible,
  fill,
  HOUR,
  MINUTE,
  networkError,
  screen,
  server,
  user,
} from '../../testing';
import {
  allowLivePage,
  allowResultsPage,
  button,
  changed,
  field,
  NO_LATE_PLAY,
  oldTown,
  openConsole,
  press,
  serveHunt,
  shown,
} from '../../testing/console';

const CHANGE = 'POST /v1/hunts/{hunt}/changes';
const REHEARSE = 'POST /v1/hunts:rehearse';
const RESCHEDULE = 'POST /v1/hunts:reschedule';
const STATE = 'POST /v1/hunts/{hunt}/state';

let hunt: Hunt;

function change(fields: Partial<Hunt>): Hunt {
  return (hunt = serveHunt({ ...hunt, ...fields, version: hunt.version + 1 }));
}

beforeEach(() => {
  server.on(STATE, ({ body }) => change(body));
  server.on(CHANGE, ({ body: { state = hunt.state, start, freeze } }) =>
    changed(
      change({ state, starts_at: start?.at ?? hunt.starts_at, ...(freeze && { frozen: true, freeze_at: at(0) }) }),
    ),
  );
  server.on('PUT /v1/hunts/{hunt}', ({ body }) => {
    const document = body as NonNullable<Hunt['document']>;
    return change({ document, starts_at: document.starts_at, ends_at: document.ends_at });
  });

  // The dialogs that start a hunt read its teams, and rehearse it.
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 0 });
  server.on('GET /v1/hunts/{hunt}/teams', { teams: [] });
  server.allow(REHEARSE);
  serveRescheduling();
});

/** Opens a hunt without a time limit. */
async function openLive(fields: Partial<Hunt> = {}) {
  const { starts_at, ends_at } = fields;
  hunt = oldTown({ clock: undefined, ...fields }, { clock: undefined, starts_at, ends_at });
  allowLivePage();
  await openConsole('h/old-town/live', { hunt });
}

/** Serves the operation that moves a document's times, for the times that these tests have. */
function serveRescheduling() {
  server.on(RESCHEDULE, ({ body }) => {
    const document = body.document as NonNullable<Hunt['document']>;
    const by = Date.parse(body.starts_at) - Date.parse(document.starts_at ?? body.assumed_start!);
    let times = 0;
    const moved = JSON.stringify({ ...document, starts_at: undefined }).replace(/\d{4}-[\d-]+T[\d:.]+Z/g, (time) => {
      times++;
      return new Date(Date.parse(time) + by).toISOString();
    });
    return { document: { ...JSON.parse(moved), starts_at: body.starts_at }, other_times: times };
  });
}

test('Start now moves all times of an old hunt, and rehearses what it saves', async () => {
  const day = 24 * HOUR;
  const times = { starts_at: at(-30 * day), ends_at: at(-30 * day + 6 * HOUR) };
  const clues = [{ id: 'gate', answers: ['iron'], closes_at: at(-30 * day + HOUR) }];
  hunt = oldTown({ state: 'draft', ...times }, { ...times, clues });
  allowLivePage();
  await openConsole('h/old-town/live', { hunt });

  await press('Start now');
  expect(field(/^Move all other times 30 d.* later/)).toBeChecked();
  const rehearsed = server.last(REHEARSE).body.document as NonNullable<Hunt['document']>;
  await press('Start now');

  const start = Date.parse(rehearsed.starts_at!);
  expect(Math.abs(start - Date.now())).toBeLessThan(MINUTE);
  expect(Date.parse(rehearsed.clues![0]!.closes_at!) - start).toBe(HOUR);
  expect(Date.parse(rehearsed.ends_at!) - start).toBe(6 * HOUR);
  expect(Math.abs(Date.parse(hunt.starts_at!) - start)).toBeLessThan(MINUTE);
  expect(server.bodies(CHANGE)).toMatchObject([{ start: { move_times: true, assumed_start: times.starts_at } }]);
  expect(hunt.state).toBe('open');
});

test('a draft that was planned for later is started now, and keeps its end', async () => {
  await openLive({ state: 'draft', starts_at: at(HOUR), ends_at: at(2 * HOUR) });

  await press('Start now');
  await user.click(field(/^Move all other times 1 h.* earlier/));
  await advance(0);
  expect(server.last(REHEARSE).body.document).toMatchObject({ ends_at: at(2 * HOUR) });
  await press('Start now');

  expect(server.bodies(CHANGE)).toEqual([{ state: 'open', start: { at: hunt.starts_at } }]);
  expect(Date.parse(hunt.starts_at!)).toBeLessThanOrEqual(Date.now());
  expect(button('Pause')).toBeVisible();
});

test('a draft whose start has come, as that of the next class has, says how to start it', async () => {
  await openLive({ state: 'draft', starts_at: at(-MINUTE) });

  expect(shown()).toMatch(/This draft is planned for .*\. Press Start now when you are ready\./);
});

test('a pause announces its reason, and play is resumed', async () => {
  await openLive();

  await press('Pause');
  await fill(field('Reason'), 'Thunder *now*');
  await press('Pause');
  expect(server.bodies(CHANGE)).toEqual([{ state: 'paused', reason: 'Thunder *now*', notice: 'Thunder \\*now\\*' }]);

  await press('Resume');
  expect(server.bodies(STATE)).toEqual([{ state: 'open' }]);
  expect(button('Pause')).toBeVisible();
});

test('Extend adds a quarter of an hour', async () => {
  await openLive({ ends_at: at(HOUR) });

  await press('Extend');
  await press('Extend');

  expect(hunt.ends_at).toBe(at(HOUR + 15 * MINUTE));
});

test('a start that is scheduled after the first team’s moves the teams’ starts along', async () => {
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 5, first: at(60 * MINUTE), last: at(70 * MINUTE) });
  server.on('GET /v1/hunts/{hunt}/teams', {
    teams: [example('GET /v1/hunts/{hunt}/teams/{team}', { starts_at: at(HOUR) })],
  });
  await openLive({ state: 'draft', time_zone: 'Asia/Tokyo' });

  // It is 12:05 in Tokyo.
  await press('Schedule');
  await fill(field('Start (Tokyo time)'), '2026-01-02T13:35');
  expect(field(/^Move the starts of 5 teams 30 min later/)).toBeChecked();
  expect(server.last(REHEARSE).body).toMatchObject({
    document: { starts_at: at(90 * MINUTE) },
    teams: [{ starts_at: at(90 * MINUTE) }],
  });
  await press('Schedule');

  expect(hunt).toMatchObject({ state: 'open', starts_at: at(90 * MINUTE) });
  expect(server.bodies(CHANGE)).toMatchObject([{ shift: '1800s' }]);
  expect(shown()).toContain('until the start');
});

test('after a lost response, the dialog only repeats the request that may have moved the starts', async () => {
  server.on('GET /v1/hunts/{hunt}/starts', { teams: 5, first: at(-HOUR), last: at(-HOUR) });
  server.on(CHANGE, networkError);
  await openLive({ state: 'draft' });
  await press('Start now');
  await press('Start now');
  expect(field(/^Move the starts of 5 teams/)).toBeDisabled();

  await advance(MINUTE);
  await press('Start now');

  const [first, second] = server.requests(CHANGE).map(({ body, headers }) => [body, headers.get('Idempotency-Key')]);
  expect(second).toEqual(first);
});

test('a hunt ends with its results held, until they are published', async () => {
  server.on('POST /v1/hunts/{hunt}/reveal', () => change({ frozen: false }));
  await openLive({ place_requires: 'finish' });

  await press('End');
  expect(shown()).toContain('2 teams have not finished');
  await user.click(field(/^Hold the results/));
  await press('End the hunt');
  expect(server.bodies(CHANGE)).toEqual([{ state: 'closed', freeze: true, reveal: 'manual' }]);

  allowResultsPage();
  await user.click(screen.getByRole('link', { name: 'Reveal' }));
  await press('Publish the results');
  await press('Publish the results');
  expect(hunt.frozen).toBe(false);
  expect(shown()).toContain('The real standings are public.');
});

test('before the end of a hunt with offline play, the dialog says that the phones have reported', async () => {
  server.on('GET /v1/hunts/{hunt}/late_play', { ...NO_LATE_PLAY, phones: 1 });
  await openLive({ offline: 'all' });

  await press('End');

  expect(shown()).toContain('The one phone in play has reported in the last two minutes');
});

test('Reopen counts the time since End as a pause', async () => {
  await openLive({ state: 'closed', stopped_at: at(-HOUR), pauses: [] });

  await press('Reopen');
  expect(field(/as a pause/)).toBeChecked();
  await expectAccessible();
  await press('Reopen');

  const pause = { from: at(-HOUR), until: expect.stringContaining('2026-01-02T03:0') };
  expect(server.bodies(CHANGE)).toEqual([{ state: 'open', pause }]);
});

test('End offers the photos, and says when they are erased', async () => {
  const photos = { id: 'old-town', clues: [{ id: 'cake', answers: [{ kind: 'photo' }] }] } as Hunt['document'];
  await openLive({ document: photos, privacy: { retain: '30d' } });

  await press('End');

  expect(shown()).toContain('are erased 30 days after the end');
  expect(document.querySelector('dialog a[download]')).toHaveAttribute('href', expect.stringContaining('/photos.zip'));
});
