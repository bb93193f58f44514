import { expect, test } from 'vitest';
import { advance, at, expectAccessible, fill, screen, server, textOf, user, within } from '../../testing';
import { backend, clue, openApp, press, screenText } from '../../testing/player';

const ASK = 'POST /v1/hunts/{hunt}/teams/{team}/requests';

test('a question about a clue gets its answer there, and as a new message', async () => {
  server.on(ASK, ({ body: { text, clue } }) => {
    backend.set({ timeline: backend.timelineWith({ type: 'question', item: 'otters.2', clue, text }) });
    return { id: 'otters.2', state: 'open', at: at(0), clue, text };
  });
  await openApp('clues/word', { clues: [clue('word')] });

  await press('Ask the organizers');
  await fill(screen.getByLabelText('Your question about “The word”'), 'Is it a plant?');
  await expectAccessible();
  await press('Send question');
  expect(server.bodies(ASK)).toMatchObject([{ clue: 'word', text: 'Is it a plant?' }]);
  expect(screenText()).toContain('Is it a plant? Waiting for an answer');

  const answered = { type: 'question_answered', item: 'otters.2', text: 'Almost: an alga.' } as const;
  await backend.change({ timeline: backend.timelineWith(answered) });
  expect(screenText()).toContain('The organizers answered Almost: an alga.');
  await expectAccessible();

  await user.click(screen.getByRole('link', { name: /Messages.*1/ }));
  expect(textOf(within(screen.getByRole('main')).getByRole('listitem'))).toMatch(/^New .*Almost: an alga\./);
  await expectAccessible();
});

test('a judge’s decisions on photos reach the clue', async () => {
  const sent = { type: 'submission', clue: 'pose', verdict: 'pending', media: 'ab'.repeat(32) } as const;
  backend.set({ timeline: backend.timelineWith({ ...sent, item: 'otters.2' }) });
  await openApp('clues/pose', { clues: [clue('pose', { kinds: ['photo'] })] });

  const reason = 'The photo is too blurry or dark.';
  await backend.change({
    timeline: backend.timelineWith({ type: 'photo_rejected', clue: 'pose', item: 'otters.2', reason }),
  });
  expect(screenText()).toContain(reason);

  backend.set({ timeline: backend.timelineWith({ ...sent, item: 'otters.4' }) });
  await backend.change({
    timeline: backend.timelineWith({ type: 'photo_accepted', clue: 'pose', item: 'otters.4' }),
    clues: backend.cluesWith('pose', { state: 'solved' }),
  });
  expect(screenText()).toContain('Solved');
  expect(screenText()).not.toContain(reason);
});

test('a mark of 0 is not celebrated, and offers no further attempt', async () => {
  const answer = { clue: 'word', item: 'otters.2', form: 'text' } as const;
  backend.set({ timeline: backend.timelineWith({ ...answer, type: 'submission', verdict: 'pending' }) });
  await openApp('clues/word', { clues: [clue('word', { kinds: ['open'], points: 2, value: 2, state: 'pending' })] });

  await backend.change({
    timeline: backend.timelineWith({ ...answer, type: 'photo_accepted' }),
    clues: backend.cluesWith('word', { state: 'solved', value: 0 }),
  });
  expect(screenText()).toContain('0 points');
  expect(screenText()).not.toMatch(/Solved|Accepted|part of/);
  expect(screen.queryByRole('textbox')).toBeNull();

  await user.click(screen.getByRole('link', { name: /Messages/ }));
  expect(screenText()).toContain('“The word” got 0 points');
});

test('a rejection that arrived while the app was closed is an unread message, until it is reversed', async () => {
  const photo = { clue: 'pose', item: 'otters.2', media: 'ab'.repeat(32) };
  const messages = () => within(screen.getByRole('main')).getAllByRole('listitem').map(textOf);
  backend.set({ timeline: backend.timelineWith({ ...photo, type: 'submission', verdict: 'pending' }) });
  backend.set({ timeline: backend.timelineWith({ ...photo, type: 'photo_rejected', reason: 'Too dark.' }) });
  await openApp('', { clues: [clue('pose', { kinds: ['photo'] })] });

  await user.click(screen.getByRole('link', { name: /Messages.*1 unread/ }));
  expect(messages()).toEqual([expect.stringMatching(/^New .*was not accepted Too dark\./)]);
  expect(screen.queryByRole('link', { name: /unread/ })).toBeNull();
  await expectAccessible();

  backend.set({ timeline: backend.timelineWith({ ...photo, type: 'photo_reopened' }) });
  await backend.change({ timeline: backend.timelineWith({ ...photo, type: 'photo_accepted', points: 10 }) });
  expect(messages()).toEqual([expect.stringMatching(/was accepted 10 points$/)]);
});

test('a rejudge is an unread message if it gives or takes a solve', async () => {
  const rejudged = { type: 'rejudged', clue: 'word' } as const;
  backend.set({ timeline: backend.timelineWith({ ...rejudged, before: 'unsolved', after: 'solved', points: 10 }) });
  backend.set({ timeline: backend.timelineWith({ ...rejudged, before: 'solved', after: 'solved' }) });
  backend.set({ timeline: backend.timelineWith({ ...rejudged, before: 'solved', after: 'unsolved', points: -10 }) });
  await openApp('', { clues: [clue('word')] });

  await user.click(screen.getByRole('link', { name: /Messages.*2 unread/ }));
  expect(within(screen.getByRole('main')).getAllByRole('listitem').map(textOf)).toEqual([
    expect.stringMatching(/^New .*no longer solves “The word”/),
    expect.stringMatching(/^New .*now solves “The word” 10 points$/),
  ]);
});

test('the toast about a bonus has all the points of the photo', async () => {
  const photo = { clue: 'pose', item: 'otters.2', media: 'ab'.repeat(32) };
  backend.set({ timeline: backend.timelineWith({ ...photo, type: 'submission', verdict: 'correct', points: 10 }) });
  await openApp('', { clues: [clue('pose', { kinds: ['photo'], state: 'solved', value: 10 }), clue('oak')] });

  backend.set({ timeline: backend.timelineWith({ ...photo, type: 'photo_accepted', points: 5, bonus: 5 }) });
  await advance(1000);

  expect(screenText()).toMatch(/was accepted ?\+15/);
});

test('a photo that counted at once is accepted with all of its points, and not only its bonus', async () => {
  const photo = { clue: 'pose', item: 'otters.2', media: 'ab'.repeat(32) };
  backend.set({ timeline: backend.timelineWith({ ...photo, type: 'submission', verdict: 'correct', points: 10 }) });
  backend.set({ timeline: backend.timelineWith({ ...photo, type: 'photo_accepted', points: 5, bonus: 5 }) });
  await openApp('messages', { clues: [clue('pose', { kinds: ['photo'], state: 'solved' })] });

  expect(screenText()).toContain('was accepted 15 points Includes a bonus of 5 points');
});
