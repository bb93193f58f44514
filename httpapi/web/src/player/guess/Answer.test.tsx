import { describe, expect, test } from 'vitest';
import { advance, expectAccessible, screen, SECOND, textOf, user } from '../../testing';
import {
  answer,
  backend,
  clue,
  follow,
  items,
  openApp,
  openTab,
  PHOTO,
  phone,
  press,
  screenText,
  sendCode,
  sendPhoto,
  station,
} from '../../testing/player';

const place = { lat: 47.2, lon: 8.5 };
const pier = clue('pier', { kinds: ['geo'], location: { ...place, show: 'exact' } });
const sign = clue('sign', { location: { show: 'none', required_within_m: 50 } });
const pose = clue('pose', { kinds: ['photo'] });

describe('a position', () => {
  test.each([
    [3000, 'Precise Location'],
    [120, 'not accurate enough'],
  ])('that is accurate to %i m is not sent', async (accuracy, advice) => {
    await openApp('clues/pier', { clues: [pier] });
    await phone.moveTo(place.lat, place.lon, accuracy);

    await press('I am here');
    expect(screenText()).toContain('Waiting for a better position');
    await advance(15 * SECOND);

    expect(screen.getByRole('alert')).toHaveTextContent(advice);
    expect(backend.guesses).toEqual([]);
  });

  test('is sent as soon as it is accurate', async () => {
    await openApp('clues/pier', { clues: [pier, sign] });
    await phone.moveTo(place.lat, place.lon, 120);
    await press('I am here');

    backend.willJudge('correct');
    await phone.moveTo(place.lat, place.lon, 8);

    expect(backend.guesses).toMatchObject([{ clue: 'pier', position: { ...place, accuracy_m: 8 } }]);
    expect(screenText()).toContain('Correct!');
  });

  test('that misses a pin gets its distance', async () => {
    await openApp('clues/pier', { clues: [pier] });
    await phone.moveTo(place.lat + 0.001, place.lon);

    backend.willReject('not_there');
    await press('I am here');

    expect(screenText()).toMatch(/You are about 11\d\sm from the place/);
  });

  test('that is too far away loses no answer', async () => {
    await openApp('clues/sign', { clues: [sign, pier] });
    await phone.moveTo(47.21, place.lon);

    backend.willReject('not_there');
    await answer('oak');
    expect(screenText()).toContain('You have to be at the place');
    expect(items('Your team’s guesses')).toEqual([expect.stringMatching(/oak.*Not at the place.*Send again/)]);
    await expectAccessible();

    backend.willJudge('correct');
    await phone.moveTo(place.lat, place.lon);
    await press('Send again');
    expect(backend.guesses).toMatchObject([{ position: { lat: 47.21 } }, { answer: 'oak', position: place }]);
    expect(items('Your team’s guesses')).toEqual([
      expect.stringMatching(/oak.*Correct/),
      expect.stringMatching(/oak.*Not at the place/),
    ]);
  });
});

describe('without HTTPS', () => {
  const arrival = clue('pond', { kinds: ['geo'], arrive: { by: 'position', within_m: 30 } });

  test.each([pier, sign, arrival])('$title says that it needs the location, and shows no error', async (needy) => {
    phone.withoutHttps();
    await openApp(`clues/${needy.id}`, { clues: [needy] });

    expect(screenText()).toContain('This clue needs your location');
    expect(document.querySelector('main .tone-bad, .answer button')).toBeNull();
    await expectAccessible();
  });

  test('a clue that also takes a word offers only the word', async () => {
    phone.withoutHttps();
    await openApp('clues/gate', { clues: [clue('gate', { kinds: ['geo', 'text'] })] });

    expect([...document.querySelectorAll('.answer button')].map(textOf)).toEqual(['Submit']);
  });
});

test('a wrong answer shows its price before and after it is given', async () => {
  await openApp('clues/tree', { clues: [clue('tree', { wrong_answer: { cost: 5, penalty: '2m0s' } })] });
  expect(screenText()).toContain('Each wrong answer costs 5 points and 2 min of penalty time.');

  backend.willJudge('incorrect');
  await answer('elm');

  expect(screenText()).toContain('That cost your team 5 points');
});

describe('a photo', () => {
  /** An organizer decides on the team's photo. */
  function review(kind: 'solve' | 'unsolve', reason: string, state: 'solved' | 'open') {
    const timeline = backend.timelineWith({ type: 'adjustment', adjustment: kind, kind, clue: 'pose', reason });
    return backend.change({ timeline, clues: backend.cluesWith('pose', { state }) });
  }

  test('that is declined can be replaced, and an accepted photo leads to the ending', async () => {
    await openApp('clues/pose', { clues: [pose] });
    backend.willJudge('pending');
    await sendPhoto();
    expect(backend.guesses).toMatchObject([{ clue: 'pose', media: PHOTO }]);
    expect(screenText()).toContain('Being judged');
    expect(screenText()).not.toContain('guesses');

    await openTab('Clues');
    expect(screen.getByRole('link', { name: /^The pose/ })).toHaveTextContent('Being judged');
    expect(screenText()).toContain('There is nothing else to answer for now.');
    await expectAccessible();

    await review('unsolve', 'Somebody is missing', 'open');
    await follow('Your photo for “The pose” was not accepted');
    expect(screenText()).toContain('Somebody is missing');
    await expectAccessible();

    backend.willJudge('pending');
    await sendPhoto();
    expect(screenText()).not.toContain('Somebody is missing');

    await review('solve', 'Well done', 'solved');
    expect(screenText()).toContain('Solved');
    expect(screen.getAllByRole('button', { name: 'Enlarge picture: Photo' })).toHaveLength(1);
    await backend.change({ ending: 'Dig under the oak.' });
    await openTab('Results');
    expect(screenText()).toContain('Dig under the oak.');
  });

  test('that waits for a judge leads on to the next clue of a route', async () => {
    await openApp('clues/pose', { clues: [pose] });

    backend.willJudge('pending', {}, () => ({
      clues: [...backend.clues, station('bridge', { unlocked_at: backend.timeline.at(-1)!.at })],
    }));
    await sendPhoto();
    await follow(/^The bridge/);
    backend.willJudge('correct', { clue: 'bridge' });
    await sendCode('bridge-code');

    expect(screenText()).toContain('Correct!');
  });
});

test('a solved choice shows its solution', async () => {
  const choices = [
    { id: 'egg', text: 'Egg yolk' },
    { id: 'milk', text: 'Milk' },
  ];
  await openApp('clues/kitchen', { clues: [clue('kitchen', { kinds: ['choice'], choices })] });

  backend.willJudge('correct', {}, () => ({ clues: backend.cluesWith('kitchen', { solution: 'It is tempera.' }) }));
  await user.click(screen.getByRole('radio', { name: 'Egg yolk' }));
  await press('Submit choice');

  expect(backend.guesses).toMatchObject([{ clue: 'kitchen', answer: 'egg' }]);
  expect(screenText()).toContain('Solution It is tempera.');
});

test.each([
  ['typo', 'Almost: check the spelling'],
  ['extra_words', 'Almost: give only the answer'],
])('a nudge with %s is in the words of the app, and not in those of the server', async (flag, title) => {
  await openApp('clues/gate', { clues: [clue('gate')] });
  backend.willJudge('nudge', { [flag]: true, reply: 'The reply of the server' });

  await answer('freind');

  expect(screenText()).toContain(title);
  expect(screenText()).toContain('No attempt was used.');
  expect(screenText()).not.toContain('The reply of the server');
});
