import L from 'leaflet';
import { afterAll, beforeEach, describe, expect, test, vi } from 'vitest';
import type { Point } from '../../../map/geometry';
import { onGround } from '../../../map/picture';
import { example, fireEvent, screen, server, settle, user } from '../../../testing';
import { choose, field, press } from '../../../testing/console';
import {
  expectGoldenVersions,
  openEditor,
  openNewHunt,
  pick,
  save,
  select,
  serveDefaults,
  stored,
  type,
} from '../../../testing/editor';

// Later files of tests get the same instance of Leaflet.
const { svg } = L.Browser;
afterAll(() => void Object.assign(L.Browser, { svg }));

// The map is 800 pixels wide and high. Leaflet does not recognize jsdom's SVG, in which it draws circles.
beforeEach(() => {
  vi.spyOn(Element.prototype, 'clientWidth', 'get').mockReturnValue(800);
  vi.spyOn(Element.prototype, 'clientHeight', 'get').mockReturnValue(800);
  Object.assign(L.Browser, { svg: true });
  server.on('GET /v1/addresses', example('GET /v1/addresses', { enabled: false, addresses: [] }));
});

/** Adds a station at a number of pixels east of the map's center. */
async function addStation(kind: string, east: number) {
  await pick('Kind of new stations', kind);
  fireEvent.click(screen.getByLabelText('Map of the stations'), { clientX: 400 + east, clientY: 400 });
  await settle();
}

test('an outdoor hunt gets five stations of four kinds', async () => {
  serveDefaults({ order: 'fixed' });
  await openNewHunt({ form: 'walk' });
  await user.click(screen.getByLabelText('Any order'));
  await type('Name of the hunt', 'School Trail');
  await type('Teams', '');
  await press('Make my hunt');

  await user.type(screen.getByPlaceholderText(/^47\./), '47.2, 8.5{Enter}');
  expect(screen.getByText(/^Tap to add a station/)).toBeVisible();

  const stations = [
    { kind: 'Check-in or QR code', title: 'The gate', points: '1' },
    { kind: 'QR code', title: 'The pond', points: '2' },
    { kind: 'Photo', title: 'The statue', points: '4' },
    { kind: 'QR code', title: 'The tower', points: '16' },
    { kind: 'Question', title: 'The old tree', points: '8' },
  ];
  for (const [i, { kind, title, points }] of stations.entries()) {
    await addStation(kind, 50 * i);
    expect(field('Title')).toHaveValue('');
    await type('Title', title);
    await type('Points', points);
    expect(screen.getByLabelText(`Pin of ${title}`)).toHaveAttribute('aria-pressed', 'true');
  }
  await type('Text', 'Lime');
  await save();

  expect(stored().order).toBe('any');
  const center = { lat: expect.closeTo(47.2, 4), lon: expect.closeTo(8.5, 4) };
  expect(stored().clues![0]).toMatchObject({
    location: center,
    answers: [{ kind: 'geo', ...center }, { kind: 'code' }],
  });
  expect(screen.getByRole('link', { name: 'Add teams' })).toBeVisible();
  await expectGoldenVersions('school-trail');
});

test('a guessed pin is marked until it is moved or confirmed', async () => {
  const guessed = (id: string, lat: number) => ({
    id,
    title: id,
    review: 'guessed_place' as const,
    answers: [{ kind: 'geo' as const, lat, lon: 8.5 }],
  });
  await openEditor({ id: 'walk', clues: [guessed('hall', 47.2), guessed('well', 47.201)] }, 'clue=hall');

  await type('Task', 'A new task does not say where the place is.');
  screen.getByLabelText('Guessed pin of hall').focus();
  await user.keyboard('{ArrowLeft}');
  expect(screen.getByLabelText('Pin of hall')).toBeInTheDocument();

  await select('well');
  await press('The pin is right');
  await save();
  expect(JSON.stringify(stored())).not.toContain('review');
});

test('a tap places the selected clue that has no place, unless a station is added instead', async () => {
  const gate = { id: 'gate', answers: [{ kind: 'geo' as const, lat: 47.2, lon: 8.5 }] };
  const well = { id: 'well', title: 'well', review: 'no_place' as const, answers: [{ kind: 'code' as const }] };
  const riddle = { id: 'riddle', title: 'riddle', answers: ['echo'] };
  await openEditor({ id: 'walk', occasion: 'walk', clues: [gate, well, riddle] });

  await press('Check now');
  await addStation('Check-in', 100);
  await select('riddle');
  await press('Add a station instead');
  await addStation('Check-in', 200);
  await save();

  const checkIn = { answers: [{ kind: 'geo' }] };
  expect(stored().clues).toMatchObject([gate, { id: 'well', ...checkIn }, riddle, checkIn]);
  expect(stored().clues![1]).not.toHaveProperty('review');
  expect(stored().clues![2]).not.toHaveProperty('location');
});

test('a shared station is placed on the map, and a second clue uses it', async () => {
  const again = { id: 'again', title: 'Once more', answers: [{ kind: 'code' as const }] };
  await openEditor({ id: 'relay', clues: [{ ...again, location: { lat: 47.2, lon: 8.5 } }] });

  await addStation('QR code for several clues', 100);
  expect(screen.getByLabelText('Shared station Station 2')).toBeVisible();
  await select('Once more');
  await pick('Station', 'Station 2');
  await save();

  const answers = [{ kind: 'code', station: stored().stations![0]!.id }];
  expect(stored().clues).toMatchObject([{ answers }, { answers }]);
  await expectGoldenVersions('shared-station');
});

test('the route follows the list through pins and shared stations, and a check-in adds no code', async () => {
  const stations = [{ id: 'well', lat: 47.21, lon: 8.5 }];
  const clues = [
    { id: 'gate', answers: [{ kind: 'geo' as const, lat: 47.2, lon: 8.5 }] },
    { id: 'riddle', answers: ['echo'] },
    { id: 'well', location: {}, answers: [{ kind: 'code' as const, station: 'well' }] },
  ];
  await openEditor({ id: 'tour', order: 'fixed', stations, clues });
  expect(screen.getByText(/^Route: 1\.1\skm/)).toBeVisible();
  expect(document.querySelector('path.editor-route')).toBeInTheDocument();

  await addStation('Check-in', 0); // about halfway back
  expect(screen.getByText(/^Route: 1\.[67]\skm/)).toBeVisible();
  await save();
  expect(stored().clues!.at(-1)!.answers).toMatchObject([{ kind: 'geo' }]);
});

describe('on a drawing', () => {
  const image = 'a'.repeat(64);
  const stop = (id: string) => ({ id, title: id, review: 'no_place' as const, answers: [{ kind: 'code' as const }] });

  // jsdom loads no pictures, so each has the default shape.
  beforeEach(() => {
    vi.spyOn(HTMLImageElement.prototype, 'src', 'set').mockImplementation(function (this: HTMLImageElement) {
      queueMicrotask(() => this.onerror?.(''));
    });
  });

  async function placeGate() {
    await openEditor({ id: 'walk', occasion: 'walk', map: { image }, clues: [stop('gate')] }, 'clue=gate');
    await choose('More map actions', 'Add a station at the center');
    expect(screen.getByLabelText('Pin of gate')).toBeInTheDocument();
    expect(screen.getByText('Phones can check in only once the picture is aligned.')).toBeVisible();
  }

  test('a stop becomes a check-in when the drawing is aligned, and moves with it', async () => {
    await placeGate();
    await press('Align the picture with a street map');
    await user.type(screen.getByPlaceholderText(/^47\./), '47.2, 8.5{Enter}');
    await press('Done');
    await save();

    const center = { lat: expect.closeTo(47.2, 3), lon: expect.closeTo(8.5, 4) };
    expect(stored().clues).toEqual([
      { id: 'gate', title: 'gate', location: center, answers: [{ kind: 'geo', ...center }] },
    ]);

    await choose('More map actions', 'Align the picture with a street map');
    expect(screen.getByRole('img', { name: 'Pin of gate' })).toBeInTheDocument();
    screen.getByRole('button', { name: 'Whole picture' }).focus();
    await user.keyboard('{ArrowRight>20/}');
    await press('Done');
    await save();

    const middle = onGround(stored().map!.corners as Point[], { x: 0.5, y: 0.5 });
    expect(middle.lon).toBeGreaterThan(8.5002);
    expect(stored().clues![0]!.answers).toMatchObject([{ lon: expect.closeTo(middle.lon, 5) }]);
  });

  test('a stop keeps its code if the organizer chooses that', async () => {
    await placeGate();
    await press('Use QR codes instead');
    await save();

    expect(stored().clues).toEqual([
      { ...stop('gate'), review: undefined, location: { x: 0.5, y: expect.any(Number) } },
    ]);
    expect(screen.getByRole('button', { name: 'Print station sheets' })).toBeVisible();
  });
});
