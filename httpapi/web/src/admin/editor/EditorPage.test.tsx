import { describe, expect, test, vi } from 'vitest';
import { dialog, example, expectAccessible, problem, screen, server, textOf, user } from '../../testing';
import { changesResults, choose, field, openConsole, press } from '../../testing/console';
import {
  expectGoldenVersions,
  onCheck,
  openEditor,
  pick,
  save,
  store,
  stored,
  type,
  type HuntDocument,
} from '../../testing/editor';

const GATE = { id: 'gate', title: 'The gate', points: 10, answers: ['friend'] };
const WELL = { id: 'well', title: 'The well', points: 10, answers: ['water'] };

function park(gate: object = {}): HuntDocument {
  return { id: 'park', clues: [{ ...GATE, ...gate }, WELL] };
}

test('on a phone, the error of a rejected save leads to its field', async () => {
  const errors = [{ path: 'clues[0].answers[0].value', detail: 'is empty' }];
  onCheck(() => ({ errors }));
  server.on('PUT /v1/hunts/{hunt}', problem(400, 'invalid', { errors }));
  await openEditor(park(), 'clue=gate&view=edit', { onPhone: true });
  await type('Text', '');
  await press('Back to all clues');

  await press('Save');
  await user.click(dialog('Problems').getByRole('button', { name: /The gate › Answers/ }));

  expect(field('Text')).toHaveFocus();
  expect(field('Text')).toHaveAttribute('aria-invalid', 'true');
  await expectAccessible();
});

test('the hunt is not called ready until each marked clue is confirmed or corrected', async () => {
  onCheck(({ clues = [] }) => ({
    warnings: clues.flatMap(({ review }, i) =>
      review ? { path: `clues[${i}].review`, detail: `It is ${review}.` } : [],
    ),
  }));
  await openEditor(
    {
      id: 'park',
      clues: [
        { ...GATE, review: 'unclear' },
        { ...WELL, review: 'guessed_answer' },
      ],
    },
    'ready',
  );
  expect(screen.getByText('2 clues need a look before teams play.')).toBeVisible();
  expect(screen.getByRole('button', { name: /^The well\s*Check$/ })).toBeVisible();

  await press('Check now');
  expect(screen.getByText('It is unclear.')).toBeVisible();
  await expectAccessible();
  await press('It is right');
  expect(screen.getByText('It is unclear.')).not.toBeVisible();
  await press('Check the next clue');

  // The doubt is about the answer, so other changes leave the mark.
  await type('Points', '20');
  expect(screen.queryByText(/Your hunt is ready/)).toBeNull();
  await type('Text', 'rain');
  expect(screen.getByText(/Your hunt is ready/)).toBeVisible();

  await save();
  expect(stored().clues).toEqual([GATE, { ...WELL, points: 20, answers: ['rain'] }]);
});

test('the empty fields of a new choice are not counted as errors, and the hunt is not called ready', async () => {
  const blank = ['choices[0].text', 'choices[1].text', 'answers[0].value'];
  onCheck(({ clues }) => ({
    errors: [...(clues![0]!.choices ? blank : []), ...(clues![0]!.points! < 0 ? ['points'] : [])].map((path) => ({
      path: `clues[0].${path}`,
      detail: 'is not valid',
    })),
  }));
  await openEditor(park({ answers: [{ kind: 'code' }] }), 'clue=gate&ready');

  await pick('Kind of answer', 'Multiple choice');
  expect(screen.getByRole('button', { name: 'Not finished' })).toBeVisible();
  expect(screen.queryByText(/Your hunt is ready/)).toBeNull();

  await type('Points', '-1');
  expect(screen.getByRole('button', { name: '1 error' })).toBeVisible();
});

test('the sheets are printed once the changes are saved', async () => {
  const open = vi.spyOn(window, 'open').mockReturnValue(null);
  await openEditor(park({ answers: [{ kind: 'code' }] }), 'clue=gate');

  await type('Title', 'The old gate');
  await choose('More actions', 'Print station sheets');
  expect(screen.getByText(/^Save first/)).toBeVisible();
  expect(open).not.toHaveBeenCalled();

  await save();
  await choose('More actions', 'Print station sheets');
  expect(open.mock.lastCall![0]).toContain('/v1/hunts/park/sheets/stations?');
});

describe('unsaved changes', () => {
  test('get a warning before the page is left, and are restored afterward', async () => {
    const page = await openEditor(park(), 'clue=gate');
    await type('Text', 'mellon');

    const leaving = new Event('beforeunload', { cancelable: true });
    dispatchEvent(leaving);
    expect(leaving.defaultPrevented).toBe(true);

    page.unmount();
    await openConsole('h/park/build?clue=gate');
    expect(field('Text')).toHaveValue('mellon');
    expect(screen.getByText('Your unsaved changes were restored.')).toBeVisible();
  });

  test('are removed from the browser by signing out', async () => {
    const storage = () => JSON.stringify([localStorage, sessionStorage]);
    server.allow('DELETE /v1/session');
    server.on('GET /v1/session/oidc', {});
    await openEditor(park(), 'clue=gate');
    await type('Text', 'mellon');
    expect(storage()).toContain('mellon');

    await press(/account and settings/);
    expect(dialog().getByText('Signing out discards your unsaved changes to park.')).toBeVisible();
    await press('Sign out');

    expect(screen.getByLabelText('Token or sign-in link')).toBeVisible();
    expect(storage()).not.toMatch(/mellon|friend/);
  });
});

describe('when another editor saves', () => {
  test('a form without changes shows the new version', async () => {
    await openEditor(park(), 'clue=gate');

    store(park({ points: 25 }));
    await server.emit('hunt');

    expect(field('Points')).toHaveValue('25');
  });

  test('changes of different fields are merged', async () => {
    await openEditor(park(), 'clue=gate');
    await type('Points', '25');

    // A change of the hunt's state makes a new version too.
    store(park({ prompt: 'By Ann' }));
    store({ ...stored(), state: 'paused' });
    await save();

    expect(field('Task')).toHaveValue('By Ann');
    expect(stored()).toEqual({ ...park({ prompt: 'By Ann', points: 25 }), state: 'paused' });
  });

  test('nothing is saved until each conflict has been decided', async () => {
    await openEditor(park(), 'clue=gate');
    await type('Title', 'Bea’s gate');
    await type('Points', '40');
    await type('Text', 'portal');

    const theirs = park({ title: 'Ann’s gate', points: 30 });
    store(theirs);
    await press('Save');
    await user.click(dialog().getByRole('radio', { name: /Theirs.*Ann’s gate/ }));
    expect(dialog().getByRole('button', { name: 'Merge and save' })).toBeDisabled();
    expect(stored()).toBe(theirs);

    await user.click(dialog().getByRole('radio', { name: /Yours.*40/ }));
    await expectAccessible();
    await press('Merge and save');
    expect(screen.getByText('Saved')).toBeVisible();
    expect(stored()).toEqual(park({ title: 'Ann’s gate', points: 40, answers: ['portal'] }));
  });
});

describe('after teams have played', () => {
  const PUT = 'PUT /v1/hunts/{hunt}';

  test('an added answer leads to a preview of rejudging all clues', async () => {
    const rejudge = example('POST /v1/hunts/{hunt}/rejudge', { next_page_token: undefined });
    rejudge.changes = [
      { team: 'red', name: 'Red Foxes', clue: 'gate', before: 'unsolved', after: 'solved', points: 10 },
    ];
    server.on('POST /v1/hunts/{hunt}/rejudge', rejudge);
    server.allow('POST /v1/hunts/{hunt}/results/preview');
    await openEditor(park(), 'clue=gate');
    const offer = { applied: false, gains: 1, losses: 0, total: 1, changes: rejudge.changes };
    server.on(PUT, async ({ text }) => ({ ...(await store(JSON.parse(text)).json()), rejudge: offer }));

    await type('Text', 'portal');
    await save();
    await press('Preview rejudge');

    expect(dialog().getByLabelText('Clue')).toHaveValue('');
    expect(textOf(dialog().getByRole('list', { name: 'What would change' }))).toMatch(/^Red Foxes The gate \+10/);
    expect(server.bodies('POST /v1/hunts/{hunt}/rejudge')).toEqual([
      { dry_run: true, revoke: false },
      { dry_run: true, revoke: true },
    ]);
  });

  test.each([
    ['The key was wrong', { confirm: 'true', revoke: 'true' }],
    ['The key has changed', { confirm: 'true' }],
  ])('a corrected key shows who would lose, and asks what is meant: %s', async (choice, sent) => {
    const red = { team: 'red', name: 'Red Foxes' };
    const loss = { ...red, clue: 'gate', before: 'solved', after: 'unsolved', wrong_answer: 'door' } as const;
    const places = [{ ...red, before: { rank: 1, score: 10, solves: 1 }, after: { rank: 2, score: 0, solves: 0 } }];
    const rejudge = { applied: false, gains: 0, losses: 1, total: 1, changes: [loss] };
    await openEditor(park(), 'clue=gate');
    let interrupted = false;
    server.on(PUT, ({ query, text }) => {
      if (!query.confirm) return changesResults(places, { rejudge, warning: true });
      if (!query.revoke || interrupted) return store(JSON.parse(text));
      interrupted = true;
      return problem(504, 'outcome_unknown');
    });

    await type('Text', 'portal');
    await press('Save');
    expect(textOf(dialog().getByRole('list', { name: 'What would change' }))).toBe(
      'Red Foxes The gate door Taken away',
    );
    await expectAccessible();

    await press(choice);
    expect(server.last(PUT).query).toEqual({ session: 'staff', ...sent });
    expect(screen.getByText('Saved')).toBeVisible();
    expect(screen.queryByRole('button', { name: 'Preview rejudge' })).toBeNull();
  });

  test('deleting a clue that no team has solved offers a rejudge too, because later clues may count now', async () => {
    server.on('GET /v1/hunts/{hunt}/stats', example('GET /v1/hunts/{hunt}/stats', { clues: [] }));
    server.allow('GET /v1/hunts/{hunt}/submissions');
    await openEditor({ ...park(), order: 'fixed' }, 'clue=gate');

    await choose('Actions for this clue', 'Delete');
    await save();

    expect(screen.getByRole('button', { name: 'Preview rejudge' })).toBeVisible();
  });

  test('a solved clue is deleted with its points, and Undo brings both back', async () => {
    const stats = example('GET /v1/hunts/{hunt}/stats');
    server.on('GET /v1/hunts/{hunt}/stats', { ...stats, clues: [{ ...stats.clues[0]!, id: 'gate', solved: 1 }] });
    await openEditor(park(), 'clue=gate');

    await choose('Actions for this clue', 'Delete');
    expect(dialog().getByText('1 team has a result for this. Keep or remove its points?')).toBeVisible();
    await press('Delete and remove the points');
    await save();
    expect(stored()).toEqual({ id: 'park', clues: [WELL], revoked_clues: ['gate'] });

    await press('Undo');
    await save();
    expect(stored()).toEqual(park());
    await expectGoldenVersions('deleted-clue');
  });
});

test('a clue without an answer stays marked until it has one, or staff are to award it', async () => {
  const fish = { id: 'fish', prompt: 'Which is a fish?', answers: [{ kind: 'staff' as const }] };
  await openEditor({ id: 'quiz', clues: [{ ...fish, review: 'unclear' }] }, 'clue=fish');

  await type('Task', 'Which one is a fish?');
  expect(screen.queryByRole('button', { name: 'It is right' })).toBeNull();
  await press('Staff will award it');
  await save();

  expect(stored().clues![0]).not.toHaveProperty('review');
});
