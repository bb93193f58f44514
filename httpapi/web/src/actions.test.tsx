/**
 * Takes every action that changes something through a rejection, a slow response with a double press, a lost response
 * and a success, which must take one request. A request that the sources can send needs a row in testing/actions, or a
 * reason in NOT_ACTIONS.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { advance, example, fireEvent, held, networkError, problem, SECOND, server, settle, textOf } from './testing';
import type { Action } from './testing/actions/action';
import { CONSOLE_ACTIONS } from './testing/actions/console';
import { PLAYER_ACTIONS } from './testing/actions/player';
import { button, front } from './testing/page';
import { takesKey, type Sent } from './testing/server';

// The player app loads all modules anew, after which the console's lazy pages would not match its frame.
const ACTIONS = [...CONSOLE_ACTIONS, ...PLAYER_ACTIONS];

/** The calls, as "file METHOD path", that need no row. */
const NOT_ACTIONS: [reason: string, calls: RegExp][] = [
  ['it stores nothing', /POST \/v1\/(hunts:\w+|team-imports|hunts\/\{hunt\}\/(runs:find|results\/preview))$/],
  ['it is a dry run', /^admin\/teams\/TeamPage POST .*\/rejudge$/],
  ['only a node of 2.1 gets it, which oldNode.test.ts tests', /^admin\/editor\/server POST .*\/teams$/],
  ['it only streams a file', /^admin\/cluster\/Backups /],
  ['it changes only this browser’s session', /^(admin|board|player\/data\/earlierRuns).* \/v1\/session/],
  ['no press starts it', /^(offline\/|admin\/editor\/trial |player\/firstRequests )|\/release$/],
  ['the script of an interactive clue starts it', /^player\/page\/CluePage /],
  ['the outbox sends it like a guess', /^data\/outbox .*\/(start|hints|skips|purchases|media)$/],
  ['the outbox repeats it by itself, which TakeBack.test.tsx tests', /^data\/outbox .*\/withdrawals$/],
];

/** Returns the calls in a source file that are no GET. A part of a path that the code computes becomes "*". */
function callsIn(source: string): string[] {
  const typed = source.matchAll(/\.(POST|PUT|PATCH|DELETE)\(\s*(?:['`]([^'`]+))?/g);
  const untyped = source.matchAll(/(?:['`](\/v1\/[^'`]+)['`], \{\s*)?method: '(POST|PUT|PATCH|DELETE)'/g);
  const calls = [
    ...[...typed].map(([, method, path = '*']) => `${method} ${path}`),
    ...[...untyped].map(([, path = '*', method]) => `${method} ${path}`),
    ...(/\b(editHunt|setJoining)\(/.test(source) ? ['PUT /v1/hunts/{hunt}'] : []),
    ...(/\bchange(Hunt|State)\(/.test(source) ? ['POST /v1/hunts/{hunt}/changes'] : []),
    ...(source.includes('new XMLHttpRequest') ? ['POST *'] : []),
  ];
  return calls.map((call) => call.replace(/\$\{.*/, '*'));
}

test('the table has every request by which a page changes something', () => {
  const files = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' }).filter(
    (name) => /\.tsx?$/.test(name) && !/\.(test|d)\.|^testing/.test(name),
  );
  const calls = files.flatMap((name) =>
    callsIn(readFileSync(join(import.meta.dirname, name), 'utf8')).map(
      (call) => `${name.replace(/\.tsx?$/, '')} ${call}`,
    ),
  );
  const listed = ACTIONS.flatMap(({ files, route }) => files.map((file) => `${file} ${route}`));
  const matches = (call: string, row: string) =>
    call.endsWith('*') ? row.startsWith(call.slice(0, -1)) : row === call;
  const isKnown = (call: string) =>
    listed.some((row) => matches(call, row)) || NOT_ACTIONS.some(([, pattern]) => pattern.test(call));

  expect(
    calls.filter((call) => !isKnown(call)),
    'calls without a row',
  ).toEqual([]);
  expect(
    listed.filter((row) => !calls.some((call) => matches(call, row))),
    'rows without a call',
  ).toEqual([]);
  expect(
    NOT_ACTIONS.filter(([, pattern]) => !calls.some((call) => pattern.test(call))),
    'unused reasons',
  ).toEqual([]);
});

/** The requests that do not count as changes: reads, previews, signing in, a judge's claims, and uploads of files. */
const NO_CHANGE =
  /^GET |\/v1\/(hunts:\w+|imports|team-imports|session)$|\/(preview|runs:find|claim|release|join|media)$/;

/** Returns the routes of the changes that the page has sent. */
const changesSent = () =>
  server.sent().flatMap(({ route, sent }) => (NO_CHANGE.test(route) || isDryRun(sent) ? [] : route));
const isDryRun = ({ body }: Sent) => !!(body as { dry_run?: boolean } | undefined)?.dry_run;

const errors = () => [...document.querySelectorAll('[role=alert], .tone-bad')].map(textOf);
const confirmations = () => [...document.querySelectorAll('.snackbar.tone-good')].map(textOf);
const typedTexts = () =>
  [...front().querySelectorAll<HTMLInputElement>('input:not([type=checkbox], [type=radio]), textarea')].flatMap(
    ({ value }) => value || [],
  );
const leavingAsks = () => !dispatchEvent(new Event('beforeunload', { cancelable: true }));

/** Makes the server respond to the action's requests with `respond`, and records their idempotency keys. */
function intercept({ route, reply = () => example(route, { next_page_token: undefined } as never) }: Action) {
  const requests = { keys: [] as (string | null)[], respond: reply };
  const usual = server.handlerOf(route);
  server.on(route, (sent) => {
    if (isDryRun(sent as Sent)) return usual!(sent) as never;
    requests.keys.push(sent.headers.get('Idempotency-Key'));
    return requests.respond(sent as Sent) as never;
  });
  return Object.assign(requests, { succeed: reply });
}

/** Returns a function that presses the action's control. If that has gone, it presses the button in its place. */
async function aim({ approach, control, file }: Action) {
  await approach?.();
  dispatchEvent(new Event('beforeinput')); // this press repeats no earlier press
  const find = () => (typeof control === 'function' ? control() : button(control));
  const aimedAt = find();

  return function pressAgain() {
    if (file) return fireEvent.change(aimedAt.nextElementSibling!, { target: { files: [file()] } });
    const name = textOf(aimedAt);
    const successor = [...front().querySelectorAll('button')].find((other) => textOf(other) === name);
    return fireEvent.click(aimedAt.isConnected ? aimedAt : (successor ?? document.body), { detail: 1 });
  };
}

test.each(ACTIONS)('$name', async (action) => {
  expect(leavingAsks(), 'an earlier test is still saving').toBe(false);
  await action.open();
  const requests = intercept(action);
  const before = { errors: errors(), confirmations: confirmations() };
  const newErrors = () => errors().filter((error) => !before.errors.includes(error));
  const newConfirmations = () => confirmations().filter((text) => !before.confirmations.includes(text));

  // A rejection is shown, and what was typed stays.
  requests.respond = () => problem(400, 'invalid', { detail: 'that is not possible' });
  let press = await aim(action);
  const typed = action.approach ? [] : typedTexts(); // a guess and a ticket leave their fields when they are sent
  press();
  await advance(SECOND);
  expect(requests.keys, 'requests until the rejection').toHaveLength(1);
  expect(newErrors(), 'errors after the rejection').not.toEqual([]);
  expect(newConfirmations()).toEqual([]);
  expect(typedTexts()).toEqual(expect.arrayContaining(typed));

  // During a slow response, neither a double press nor an impatient third press sends it again.
  const slow = held();
  requests.keys = [];
  requests.respond = () => slow.promise.then(networkError);
  press = await aim(action);
  for (const wait of [250, SECOND, SECOND]) {
    press();
    await advance(wait);
  }
  expect(requests.keys, 'requests during a slow response').toHaveLength(1);
  expect(newConfirmations()).toEqual([]);
  expect(leavingAsks(), 'leaving asks').toBe(!action.isQueued);
  const isInConsole = !!document.querySelector('.snackbars'); // other pages have only their busy button
  const progress = [...document.querySelectorAll('.working')].map(textOf).join();
  expect(progress, 'the progress').toMatch(isInConsole ? /^Working… 0:0[12]$/ : /^$/);

  // A lost response is no failure and no success. The player app first tries again by itself.
  slow.resolve();
  await advance(PLAYER_ACTIONS.includes(action) ? 5 * SECOND : SECOND);
  expect(textOf(document.body)).toContain(action.unknown);
  expect(newConfirmations()).toEqual([]);

  // The next attempt succeeds at once, so the second half of its double press finds the control ready again.
  const lost = requests.keys.length;
  const earlierChanges = changesSent().length;
  requests.respond = requests.succeed;
  if (action.isQueued) {
    await advance(20 * SECOND);
  } else {
    press = await aim(action);
    press();
    await advance(250);
    if (!action.file) press();
    await settle();
  }
  expect(requests.keys.slice(lost), 'requests of the last attempt').toHaveLength(1);
  expect(
    changesSent()
      .slice(earlierChanges)
      .filter((route) => route !== action.route),
    'further changes',
  ).toEqual([]);
  expect(new Set(requests.keys).size, 'different idempotency keys').toBe(action.takesNewKey ? 2 : 1);

  expect(takesKey(action.route) && !requests.keys[0], 'it lacks a key').toBe(false);
});
