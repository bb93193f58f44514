import { beforeEach, expect, test } from 'vitest';
import type { Schemas } from '../../data/model';
import {
  advance,
  at,
  browser,
  expectAccessible,
  fill,
  fireEvent,
  MINUTE,
  problem,
  screen,
  server,
  settle,
  textOf,
  user,
  within,
} from '../../testing';
import { button, field, JUDGE, oldTown, openConsole, press, shown } from '../../testing/console';
import { overrule, type Detail, type Item } from './items';

const LIST = 'GET /v1/hunts/{hunt}/inbox';
const ITEM = '/v1/hunts/{hunt}/inbox/{item}';

/** The items that the server has, oldest first. */
let inbox: Detail[];

function send(kind: Item['kind'], fields: Partial<Detail>): Detail {
  const id = `otters.${inbox.length + 1}`;
  inbox.push({ id, kind, state: 'open', team: 'otters', team_name: 'Otters', at: at(0), guesses: [], ...fields });
  return inbox.at(-1)!;
}

const ask = (text: string, fields: Partial<Detail> = {}) => send('question', { text, ...fields });
const sendPhoto = (fields: Partial<Detail> = {}) =>
  send('photo', { clue: 'statue', media: 'ab'.repeat(32), ...fields });

const find = (id?: string) => inbox.find((item) => item.id === id);

function decide(id: string | undefined, state: Item['state'], judge = 'Organizer'): Item {
  const decision = state === 'open' ? undefined : { judge, at: at(0), mine: judge === 'Organizer' };
  return Object.assign(find(id)!, { state, decision, claim: undefined });
}

beforeEach(() => {
  inbox = [];
  server.on(LIST, ({ query }) => {
    const open = inbox.filter(({ state }) => state === 'open');
    const closed = inbox.filter(({ state }) => state !== 'open').reverse();
    return { inbox: query.state === 'closed' ? closed : open, open: open.length };
  });
  server.on(`GET ${ITEM}`, ({ params }) => find(params.item) ?? problem(404, 'not_found'));
  server.on(`POST ${ITEM}/claim`, ({ params }) =>
    find(params.item)!.claim ? problem(409, 'conflict') : find(params.item)!,
  );
  server.allow(`POST ${ITEM}/release`);

  server.on(`POST ${ITEM}/answer`, ({ params }) => decide(params.item, 'answered'));
  server.on(`POST ${ITEM}/accept`, ({ params }) => decide(params.item, 'accepted'));
  server.on(`POST ${ITEM}/reopen`, ({ params }) => decide(params.item, 'open'));
  server.on(`POST ${ITEM}/reject`, ({ params }) =>
    decide(params.item, find(params.item)!.kind === 'question' ? 'dismissed' : 'rejected'),
  );
});

const announce = () => server.emit('inbox', { team: 'otters' });
const queue = () => within(screen.getByRole('region', { name: /, (oldest|latest) first/ })).getAllByRole('listitem');
const question = () => screen.getByRole('blockquote').textContent;

/** jsdom loads no pictures. */
async function showPhoto() {
  fireEvent.load(screen.getByRole('button', { name: /^Enlarge.*Photo from Otters/ }).querySelector('img')!);
  await settle();
}

const reference = (fields: Partial<Schemas['InboxReference']>) => ({
  title: 'A clue',
  points: 5,
  hints: [],
  ...fields,
});

test('a question arrives with its clue and the team’s guesses, and Ctrl+Enter sends the answer', async () => {
  await openConsole('h/old-town/inbox');
  expect(shown()).toContain('The inbox is empty');

  const choice = { answer: 'x3f9a2', answer_text: 'Red coral' };
  const guesses = [{ seq: 2, type: 'submission' as const, at: at(-MINUTE), ...choice, points: 0, score: 0 }];
  ask('Is it a plant?', { clue: 'word', guesses, reference: reference({ prompt: 'It grows in the sea.' }) });
  await announce();
  expect(shown()).toMatch(/It grows in the sea\..*Is it a plant\?.*Red coral/);

  await fill(field('Your answer'), 'Almost: an alga.');
  await expectAccessible();
  await user.keyboard('{Control>}{Enter}{/Control}');
  expect(server.bodies(`POST ${ITEM}/answer`)).toEqual([{ text: 'Almost: an alga.' }]);
});

test('once a photo is shown, single keys accept it, undo that, and reject it with a reason', async () => {
  sendPhoto({ reference: reference({ solution: 'Everybody jumps.' }) });
  await openConsole('h/old-town/inbox');
  expect(shown()).toContain('Everybody jumps.');
  expect(button('Accept')).toBeDisabled();
  await showPhoto();
  await expectAccessible();

  await user.keyboard('a');
  expect(shown()).toContain('Accepted the photo of Otters');

  await user.keyboard('u');
  await showPhoto();
  await user.keyboard('1');
  expect(server.bodies(`POST ${ITEM}/reject`)).toEqual([{ reason: 'The photo is too blurry or dark.' }]);
});

test('Done lists the decided items', async () => {
  decide(ask('Is it a plant?').id, 'answered');
  decide(sendPhoto().id, 'rejected');
  await openConsole('h/old-town/inbox');

  await user.click(field('Done'));

  expect(queue().map(textOf)).toEqual([expect.stringMatching(/Rejected$/), expect.stringMatching(/Answered$/)]);
});

test('a judge claims the next photo, and accepts it with a bonus', async () => {
  const { id } = sendPhoto();
  await openConsole('h/old-town/inbox', { staff: JUDGE, hunt: oldTown({ document: undefined }) });
  await showPhoto();
  expect(server.last(`POST ${ITEM}/claim`).params.item).toBe(id);
  expect(screen.queryByRole('link', { name: /^(Teams|Otters)$/ })).toBeNull();
  await expectAccessible();

  await fill(field('Bonus points'), '2');
  await press('Accept');

  expect(server.bodies(`POST ${ITEM}/accept`)).toEqual([{ bonus: 2 }]);
});

test.each([2, 0])('a judge gives %i of the points', async (given) => {
  sendPhoto({ reference: { points: 5, hints: [] } });
  await openConsole('h/old-town/inbox');
  await showPhoto();
  const points = screen.getByLabelText(/^Points, of/);

  await fill(points, '0.5');
  expect(textOf(document.body)).toContain('Enter a whole number from 0 to 5.');
  await fill(points, String(given));
  await press('Accept');

  expect(server.bodies(`POST ${ITEM}/accept`)).toEqual([{ points: given }]);
});

const writeAnswer = (team: string) =>
  send('photo', { form: 'text', text: `By ${team}`, team_name: team, reference: reference({ points: 4 }) });

test.each(['2+', '2,5', 'two', '5', '-1'])('the points %s are an error, and never all points', async (typed) => {
  writeAnswer('Cleo');
  await openConsole('h/old-town/inbox');

  await fill(field('Points, of 4'), typed);
  await press('Accept');
  await user.click(screen.getByRole('blockquote'));
  await user.keyboard('a');

  expect(screen.getByRole('alert')).toHaveTextContent('Enter a whole number from 0 to 4.');
  expect(server.requests(`POST ${ITEM}/accept`)).toEqual([]);
});

test.each([
  ['click', () => fireEvent.click(button('Accept'), { detail: 1 })],
  ['key', () => fireEvent.keyDown(document.body, { key: 'a' })],
])('a double %s decides one answer, and not the answer that takes its place', async (_, pressOnce) => {
  for (const team of ['Cleo', 'Dev']) writeAnswer(team);
  await openConsole('h/old-town/inbox');
  await fill(field('Points, of 4'), '0');

  pressOnce();
  await advance(250);
  expect(question()).toBe('By Dev');
  pressOnce();
  await advance(1000);
  expect(server.bodies(`POST ${ITEM}/accept`)).toEqual([{ points: 0 }]);

  pressOnce();
  await settle();
  expect(server.bodies(`POST ${ITEM}/accept`)).toEqual([{ points: 0 }, {}]);
});

test('Enter in the points accepts a valid mark, once', async () => {
  for (const team of ['Cleo', 'Dev']) writeAnswer(team);
  await openConsole('h/old-town/inbox');

  await user.type(field('Points, of 4'), '5{Enter}');
  expect(server.requests(`POST ${ITEM}/accept`)).toEqual([]);

  await user.keyboard('{Backspace}3{Enter}{Enter}');
  await advance(1000);
  fireEvent.keyDown(field('Points, of 4'), { key: 'Enter', repeat: true });
  await settle();
  expect(server.bodies(`POST ${ITEM}/accept`)).toEqual([{ points: 3 }]);
});

test.each([
  ['a test', 'after_end', /Reject gives 0 points/],
  ['practice', undefined, /Reject lets the pupil answer again/],
] as const)('in %s, Marking says what Reject does', async (_, verdicts, expected) => {
  writeAnswer('Cleo');
  await openConsole('h/old-town/inbox', { hunt: oldTown({ occasion: 'lesson', verdicts }) });

  expect(screen.getByText(/Reject (gives|lets)/)).toHaveTextContent(expected);
});

test('a reply that is typed is not left without a question: by Skip, a link, Back or a reload', async () => {
  for (const text of ['First?', 'Second?']) ask(text);
  await openConsole('h/old-town/inbox');
  await fill(field('Your answer'), 'Look up.');
  browser.confirms = false;

  await press('Skip');
  await user.click(screen.getByRole('link', { name: 'Otters' }));
  history.replaceState(null, '', '/admin/h/old-town/live');
  dispatchEvent(new Event('popstate'));
  await settle();

  expect(browser.questions).toHaveLength(3);
  expect(location.pathname).toBe('/admin/h/old-town/inbox');
  expect(field('Your answer')).toHaveValue('Look up.');
  expect(dispatchEvent(new Event('beforeunload', { cancelable: true }))).toBe(false);

  browser.confirms = true;
  await press('Skip');
  expect(question()).toBe('Second?');
});

test.each([
  { current: 30, points: 10 },
  { current: 1, points: 1 },
  { current: 0, points: undefined },
])('a new bonus keeps a third of the points after the clue was edited to $current', async ({ current, points }) => {
  const decision = { judge: 'Ada', at: at(0), mine: false, points: 1, out_of: 3 };
  const item = sendPhoto({ state: 'accepted', decision, reference: { points: current, hints: [] } });
  await openConsole('h/old-town/inbox');

  const DECIDE = 'POST /v1/hunts/{hunt}/inbox:decide';
  server.allow(DECIDE);
  await Promise.all([overrule('old-town', [item], { action: 'accept', bonus: 5 }, 'key'), settle()]);
  expect(server.last(DECIDE).body.decisions).toEqual([
    { item: item.id, accept: { points, bonus: 5, replaces: at(0) } },
  ]);
});

test('an item that another judge has claimed cannot be decided, and follows what happens to it', async () => {
  const { id } = sendPhoto({ claim: { judge: 'Ada', mine: false, expires_at: at(2 * MINUTE) } });
  await openConsole('h/old-town/inbox');

  await user.click(within(queue()[0]!).getByText('Ada'));
  await showPhoto();
  expect(shown()).toContain('Ada is looking at this');
  expect(button('Accept')).toBeDisabled();
  await expectAccessible();

  decide(id, 'accepted', 'Ada');
  await announce();
  expect(shown()).toContain('Accepted by Ada');

  inbox = []; // the team is reset
  await announce();
  expect(shown()).toContain('This item no longer exists');
});

test('a photo that was erased while it waited can still be decided', async () => {
  sendPhoto({ media: undefined });
  await openConsole('h/old-town/inbox');
  expect(shown()).toContain('The photo has been erased.');

  await press('Reject');

  expect(shown()).toContain('The inbox is empty');
});

test('a decided item is not shown again by a list that was read before the decision', async () => {
  for (const text of ['First?', 'Second?', 'Third?']) ask(text);
  await openConsole('h/old-town/inbox');
  expect(question()).toBe('First?');

  // From here on, the list is the one that was read now.
  server.on(LIST, { inbox: structuredClone(inbox), open: 100 });
  await press('Close without an answer');
  expect(question()).toBe('Second?');

  await announce();
  expect(shown()).toContain('100 waiting');
  await press('Close without an answer');
  expect(question()).toBe('Third?');
});
