import { expect, test } from 'vitest';
import { at, expectAccessible, fill, problem, screen, server, textOf, user, within } from '../../testing';
import { changed, field, JUDGE, oldTown, openConsole, press, shown } from '../../testing/console';
import type { Item } from './items';

const ITEM = '/v1/hunts/{hunt}/inbox/{item}';
const DECIDE = 'POST /v1/hunts/{hunt}/inbox:decide';
const PHOTO = { media: 'ab'.repeat(32), album: true, shared: true };

function item(id: string, team: string, clue: string, fields: Partial<Item> = PHOTO): Item {
  return { id, kind: 'photo', state: 'open', team, team_name: team, clue, clue_title: clue, at: at(0), ...fields };
}

const openGallery = () => openConsole('h/old-town/gallery', { staff: JUDGE, hunt: oldTown({ document: undefined }) });

test('a judge accepts all that waits at once, and then rejects one photo', async () => {
  const gallery = [
    item('research.1', 'Research', 'The cover'),
    item('research.2', 'Research', 'The deal'),
    item('sales.1', 'Sales', 'The slogan', { form: 'text', text: 'Open daily. No parking.' }),
  ];
  server.on('GET /v1/hunts/{hunt}/gallery', () => ({ gallery }));
  server.on(DECIDE, ({ body }) => {
    for (const { item, accept } of body.decisions) {
      const decision = { judge: 'Ada', at: at(0), mine: true };
      Object.assign(
        gallery.find(({ id }) => id === item)!,
        { state: accept ? 'accepted' : 'rejected', decision },
      );
    }
    return undefined;
  });
  const tiles = (team: string) =>
    within(screen.getByRole('region', { name: team }))
      .getAllByRole('listitem')
      .map(textOf);
  await openGallery();

  await user.click(field('By team'));
  await press('Select 3 waiting');
  await expectAccessible();
  await press('Accept');
  expect(tiles('Sales')).toEqual(['Open daily. No parking. The slogan Accepted']);

  await user.click(screen.getByRole('checkbox', { name: /The deal/ }));
  await press('Reject');
  expect(tiles('Research')).toEqual(['The cover Accepted', 'The deal Rejected']);
  expect(server.bodies(DECIDE).map(({ decisions }) => decisions.length)).toEqual([3, 1]);
  expect(server.last(DECIDE).body.decisions).toEqual([{ item: 'research.2', reject: { replaces: at(0) } }]);
});

async function selectAccepted() {
  const decision = { judge: 'Ada', at: at(0), mine: true };
  const gallery = [item('owls.1', 'Owls', 'The cover', { ...PHOTO, state: 'accepted', decision })];
  server.on('GET /v1/hunts/{hunt}/gallery', { gallery });
  await openGallery();
  await user.click(screen.getByRole('checkbox', { name: /The cover/ }));
}

test.each(['2.5', '-2', '2+'])('the bonus %s is an error, and no request is sent', async (bonus) => {
  await selectAccepted();

  await fill(field(/^Bonus/), bonus);
  await press('Accept');

  expect(screen.getByRole('alert')).toHaveTextContent('Enter a whole number of at least 0.');
  expect(server.requests(DECIDE)).toEqual([]);
});

test('a bonus that the server rejects was the only request, and its error is beside the button', async () => {
  server.on(DECIDE, problem(422, 'invalid', { detail: 'a judge can give at most 10 points' }));
  await selectAccepted();

  await fill(field(/^Bonus/), '50');
  await press('Accept');

  expect(server.bodies(DECIDE)).toEqual([{ decisions: [{ item: 'owls.1', accept: { bonus: 50, replaces: at(0) } }] }]);
  expect(screen.getByRole('alert')).toHaveTextContent('A judge can give at most 10 points.');
  expect(field(/^Bonus/)).toHaveValue('50');
});

test('an empty gallery says what will appear in it', async () => {
  server.on('GET /v1/hunts/{hunt}/gallery', { gallery: [] });

  await openGallery();

  expect(shown()).toContain('Nothing here yet');
});

test('a judge hides a photo, and shows it again', async () => {
  const photo = item('sales.1', 'Sales', 'The cover');
  server.on('GET /v1/hunts/{hunt}/gallery', () => ({ gallery: [photo] }));
  server.on(`POST ${ITEM}/hide`, () => Object.assign(photo, { hidden: true }));
  server.on(`POST ${ITEM}/unhide`, () => Object.assign(photo, { hidden: false }));
  await openGallery();
  expect(screen.queryByRole('checkbox', { name: /^Slideshow/ })).toBeNull();

  await user.click(screen.getByRole('button', { name: /^Hide/, pressed: false }));
  expect(shown()).toContain('Hidden from other teams');

  await user.click(screen.getByRole('button', { name: /^Hide/, pressed: true }));
  expect(shown()).not.toContain('Hidden from other teams');
});

test('an organizer turns on the slideshow, and is warned of an album for strangers', async () => {
  const clues = [{ id: 'cover', answers: [{ kind: 'photo' }] }];
  const document = { id: 'old-town', registration: 'open', photos: { album: true }, clues };
  const hunt = oldTown({ document: document as never, privacy: { album: true } });
  server.on('GET /v1/hunts/{hunt}/gallery', {
    gallery: [item('sales.1', 'Sales', 'The cover', { media: PHOTO.media })],
  });
  await openConsole('h/old-town/gallery', { hunt });
  server.on('PUT /v1/hunts/{hunt}', hunt);
  expect(shown()).toMatch(/Anyone can register.*Not sent for the album/);

  await user.click(screen.getByRole('checkbox', { name: /^Slideshow/ }));

  expect(server.bodies('PUT /v1/hunts/{hunt}')).toMatchObject([{ photos: { album: true, slideshow: true } }]);
  await expectAccessible();
});

test('a late photo waits in the gallery, and one press takes it in, even where photos need a judge', async () => {
  const action = { clue: 'gate', claimed_at: at(0), at: at(0), after_solutions: true };
  let actions = [
    { ...action, id: 3, type: 'skip' as const },
    { ...action, id: 4, type: 'guess' as const, media: PHOTO.media },
  ];
  const gallery = [item('ben.1', 'ben', 'The cake', { media: 'cd'.repeat(32) })];
  server.on('GET /v1/hunts/{hunt}/gallery', () => ({ gallery }));
  server.on('GET /v1/hunts/{hunt}/late_play', () => ({
    teams: [{ team: 'ben', name: 'Ben', undecided: actions.length, actions }],
    undecided: 1,
    phones: 0,
    silent: 0,
    silent_phones: [],
    implausible: [],
  }));
  server.on('POST /v1/hunts/{hunt}/changes', () => {
    actions = [];
    return changed();
  });
  await openConsole('h/old-town/gallery', { hunt: oldTown({ occasion: 'photos' }) });
  expect(screen.getByRole('region', { name: '1 photo arrived late' })).toHaveTextContent('not in the album or the zip');
  await expectAccessible();

  await press('Add to the album');

  expect(server.bodies('POST /v1/hunts/{hunt}/changes')).toEqual([
    { late_play: [{ team: 'ben', decision: 'accept', actions: [3, 4], accept_media: [PHOTO.media] }] },
  ]);
  expect(screen.queryByRole('region', { name: /arrived late/ })).toBeNull();
});

test('an answer that got a part of the points shows that part', async () => {
  const marked = (team: string, points?: number) => {
    const decision = { judge: 'Ada', at: at(0), mine: true, points, out_of: 10 };
    return item(`${team}.1`, team, 'The essay', { form: 'text', text: 'Text.', state: 'accepted', decision });
  };
  server.on('GET /v1/hunts/{hunt}/gallery', { gallery: [marked('Ann'), marked('Ben', 7), marked('Cem', 10)] });

  await openGallery();

  const tiles = within(screen.getByRole('region', { name: 'The essay' })).getAllByRole('listitem');
  expect(tiles.map(textOf)).toEqual(['Text. Ann Points: 0 of 10', 'Text. Ben Points: 7 of 10', 'Text. Cem Accepted']);
});

test('accepting a marked answer again says that its points stay, and sends only a note that is new', async () => {
  const decision = { judge: 'Ada', at: at(0), mine: true, out_of: 10, bonus: 2 };
  const zero = item('ann.1', 'Ann', 'The essay', { form: 'text', text: 'Text.', state: 'accepted', decision });
  server.on('GET /v1/hunts/{hunt}/gallery', { gallery: [zero] });
  server.allow(DECIDE);
  await openGallery();

  await user.click(screen.getByRole('checkbox', { name: /Ann/ }));
  await press('Accept');
  expect(shown()).toContain('Already decided, and left with the same points: 1');
  expect(shown()).not.toContain('Accepted: 1');
  expect(server.requests(DECIDE)).toEqual([]);

  await user.click(screen.getByRole('checkbox', { name: /Ann/ }));
  await user.type(screen.getByPlaceholderText(/optional/i), 'See me');
  await press('Accept');
  expect(server.last(DECIDE).body.decisions).toMatchObject([{ accept: { text: 'See me', points: 0, bonus: 2 } }]);
});
