import type { Page } from '@playwright/test';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Cluster } from './cluster';
import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture } from './player';

const place = { lat: 47.2, lon: 8.5 };
const clues = [{ id: 'pier', title: 'The pier', location: { ...place, show: 'exact' }, answers: ['kelp'] }];

const MAX_ZOOM = 14;
const tileTypes = { mvt: 1, png: 2, mlt: 6 };

function varint(n: number): number[] {
  return n < 128 ? [n] : [(n % 128) | 128, ...varint(Math.floor(n / 128))];
}

/** Returns a PMTiles version 3 archive, without compression, that has the same tile everywhere. */
function archive(type: keyof typeof tileTypes, tile: Buffer, layers = ['water', 'roads']): Buffer {
  const tiles = (4 ** (MAX_ZOOM + 1) - 1) / 3;
  const directory = Buffer.from([1, 0, tiles, tile.length, 1].flatMap(varint));
  const metadata = JSON.stringify({ vector_layers: layers.map((id) => ({ id })) });
  const sections = [directory, Buffer.from(metadata), Buffer.alloc(0), tile];
  const header = Buffer.alloc(127);
  header.write('PMTiles\x03');
  let offset = header.length;
  sections.forEach(({ length }, i) => {
    header.writeBigUInt64LE(BigInt(offset), 8 + 16 * i);
    header.writeBigUInt64LE(BigInt(length), 16 + 16 * i);
    offset += length;
  });
  header.set([1, 1, 1, tileTypes[type], 0, MAX_ZOOM], 96);
  [-180, -85, 180, 85].forEach((degrees, i) => header.writeInt32LE(degrees * 1e7, 102 + 4 * i));
  return Buffer.concat([header, ...sections]);
}

/** A Mapbox Vector Tile whose layer "water" has one square that fills it. */
function waterTile(): Buffer {
  const field = (number: number, bytes: number[]) => [(number << 3) | 2, bytes.length, ...bytes];
  const square = [9, 0, 0, 26, 8192, 0, 0, 8192, 8191, 0, 15].flatMap(varint);
  const feature = [0x18, 3, ...field(4, square)];
  return Buffer.from(field(3, [0x78, 2, ...field(1, [...Buffer.from('water')]), ...field(2, feature)]));
}

async function setMap(cluster: Cluster, map: object, file?: Buffer): Promise<void> {
  const url = `${cluster.url}/v1/hunts/maps`;
  const headers = { Authorization: `Bearer ${cluster.adminToken}` };
  const upload = file && (await fetch(`${url}/media`, { method: 'POST', headers, body: new Uint8Array(file) }));
  const pmtiles: string | undefined = upload && (await upload.json()).id;
  const body = JSON.stringify({ id: 'maps', title: 'Harbor Walk', clues, map: { pmtiles, ...map } });
  const version = (await fetch(url, { headers })).headers.get('ETag')!;
  const response = await fetch(url, { method: 'PUT', headers: { ...headers, 'If-Match': version }, body });
  expect(response.status, await response.text()).toBe(200);
}

/** Returns the red, green and blue of a pixel of the first vector tile. */
function vectorColor(page: Page): Promise<number[]> {
  const pixel = (canvas: HTMLCanvasElement) => [...canvas.getContext('2d')!.getImageData(99, 99, 1, 1).data];
  return page.locator('canvas.leaflet-tile-loaded').first().evaluate(pixel);
}

/** Starts a tile server that has the zoom levels up to 16. Each deeper level fails in another way. */
async function startTileServer() {
  const served: string[] = [];
  const server = createServer((request, response) => {
    const [z, x, y] = request.url!.match(/\d+/g)!.map(Number) as [number, number, number];
    if (z === 17) return void response.writeHead(404).end();
    if (z === 18) return void response.writeHead(200, { 'Content-Type': 'text/html' }).end('No such zoom level');
    if (z > 18) return void request.socket.destroy();

    served.push(`${z}/${x}/${y}`);
    const shapes = '<rect width="256" height="256" fill="#dde5d4"/><circle cx="128" cy="128" r="120" fill="#acd"/>';
    response.writeHead(200, { 'Content-Type': 'image/svg+xml' });
    response.end(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 256 256">${shapes}</svg>`);
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return { origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, served };
}

test('the map works without a background and with every source of tiles', async ({ cluster, device, organizer }) => {
  const code = await createHunt(cluster, { id: 'maps', defaults: 1, clues }); // which may have a placeholder
  // Playwright cannot intercept the requests of a service worker.
  const phone = await device('maps', { serviceWorkers: 'block' });
  const { page } = phone;
  await phone.moveTo(place.lat - 0.0009, place.lon);
  await join(phone, 'maps', code);
  await page.getByRole('link', { name: 'Map' }).click();
  await expect(page.getByRole('img', { name: 'Your position' })).toBeVisible();
  await expect(page.getByRole('link', { name: 'The pier' })).toContainText('100 m north');
  await button(page, 'The pier').click();
  await expect(page.getByRole('link', { name: 'The pier' })).toHaveCount(2);
  await phone.audit('map-plot');

  const png = await picture(page, 'image/png', 256, 256);
  const loaded = (source: string) => page.locator(`img.leaflet-tile-loaded[src^="${source}"]`).first();
  await page.route('**/media/*', (route) => route.fulfill({ status: 503 }), { times: 1 });
  await setMap(cluster, { attribution: '<b>Survey</b>' }, archive('png', png));
  await button(page, 'Try again').click();
  await expect(loaded('blob:')).toBeVisible();
  await expect(page.getByText('<b>Survey</b>')).toBeVisible();

  // The archive's header is read from its start, and a tile from further on.
  const failTiles = () =>
    page.route('**/media/*', (route) =>
      route.request().headers().range?.startsWith('bytes=0-') ? route.continue() : route.fulfill({ status: 503 }),
    );
  async function tryAgain() {
    await expect(page.getByText('The map background did not load')).toBeVisible();
    await page.unroute('**/media/*');
    await button(page, 'Try again').click();
  }
  await failTiles();
  await page.reload();
  await tryAgain();
  await expect(loaded('blob:')).toBeVisible();

  await failTiles();
  await setMap(cluster, {}, archive('mvt', waterTile()));
  await tryAgain();
  await expect.poll(async () => (await vectorColor(page)).slice(0, 3)).toEqual([0x80, 0xde, 0xea]);

  const message = page.locator('.map-error');
  await expect(message).toBeHidden();

  // Neither the player nor the organizer is left to wonder about an archive that the app cannot draw.
  for (const file of [archive('mvt', waterTile(), ['water', 'transportation']), archive('mlt', waterTile())]) {
    await setMap(cluster, {}, file);
    await page.reload();
    await expect(message).toHaveText(/cannot draw all of this map/);
  }
  const desk = await organizer('/h/maps/build');
  await expect(desk.page.locator('.editor-map-status')).toContainText('Phones will show no streets');
  await desk.page.close();

  // The map opens at level 17. The pier is in tile 16/34315/22997, which is row 42538 from the south.
  const { origin, served } = await startTileServer();
  phone.allowTiles(origin);
  await setMap(cluster, { tiles: `${origin}/{z}/{x}/{-y}{r}.png`, attribution: 'Survey' });
  for (const width of [512, 1024, 2048]) {
    await expect(loaded(`${origin}/16/`)).toBeVisible();
    await expect(page.locator(`img.leaflet-tile-loaded[style*="width: ${width}px"]`).first()).toBeAttached();
    await expect(page.locator('.leaflet-zoom-anim')).toHaveCount(0);
    await page.waitForTimeout(1500);
    await button(page, 'Zoom in').click();
  }
  expect(served).toContain('16/34315/42538');
  await expect(message).toBeHidden();

  await setMap(cluster, { tiles: `${origin}/{z}/{x}/{y}.{ext}`, attribution: 'Survey' });
  await expect(message).toHaveText(/did not load/);
});

test("a private hunt's tiles are allowed after joining, also through the stored page", async ({ cluster, device }) => {
  // Another host on the proxy's port is another origin.
  const origin = new URL(cluster.url.replace('127.0.0.1', LAN_HOST)).origin;
  const map = { tiles: `${origin}/games/icons/64.png?{z}/{x}/{y}`, attribution: 'Test tiles' };
  const code = await createHunt(cluster, { id: 'secret', public: false, map, clues });
  const phone = await device('secret');
  const { page } = phone;

  await join(phone, 'secret', code);
  await expect(page.locator('meta[name="cairn-tiles"]')).toHaveAttribute('content', '');
  await expect.poll(() => phone.cachedUrls()).toContain(`${cluster.url}/h/secret`);

  const tile = page.waitForRequest((request) => request.url().startsWith(origin));
  await page.getByRole('link', { name: 'Map' }).click();
  await expect(page.locator('img.leaflet-tile').first()).toHaveJSProperty('naturalWidth', 64);
  expect(await (await tile).headerValue('Referer')).toBe(`${new URL(cluster.url).origin}/`);
});

test('a drawing becomes a plan, and then a turned map', async ({ cluster, organizer, device }) => {
  const code = await createHunt(cluster, {
    id: 'yard',
    map: {},
    clues: [{ id: 'oak', title: 'The oak', answers: ['acorn'] }],
  });
  const desk = await organizer('/h/yard/build', { serviceWorkers: 'block' });
  const { page } = desk;
  async function save() {
    await Promise.all([
      page.waitForResponse((response) => response.request().method() === 'PUT' && response.ok()),
      button(page, 'Save').click(),
    ]);
    return (await cluster.api<{ clues: { location: object }[] }>('GET', '/hunts/yard/teams/otters/clues')).clues[1]!
      .location;
  }

  await chooseFile(page, 'Use my own drawing', await picture(page, 'image/png', 600, 300), 'image/png');
  const plan = (await page.locator('.leaflet-image-layer').boundingBox())!;
  expect(plan.width / plan.height).toBeCloseTo(2, 1);
  await page.mouse.click(plan.x + plan.width / 2, plan.y + plan.height / 2);
  await button(page, 'Pin of Clue 2').waitFor();
  expect(await save()).toMatchObject({ x: expect.closeTo(0.5), y: expect.closeTo(0.5) });

  const player = await device('yard');
  const phone = player.page;
  await join(player, 'yard', code);
  await phone.getByRole('link', { name: 'Map', exact: true }).click();
  await expect(button(phone, 'Clue 2').locator('.pin-head')).toHaveText('1');

  const json = { enabled: true, addresses: [{ name: 'School, Oslo', lat: 60, lon: 10 }] };
  await page.route(/\/v1\/addresses.*q=school/, (route) => route.fulfill({ json }));
  await button(page, 'More map actions').click();
  await page.getByRole('menuitem', { name: 'Align the picture' }).click();
  await page.getByLabel('Or go to coordinates').fill('school');
  await button(page, 'Go').click();
  await button(page, 'School, Oslo').click();

  // The middle lies between the two other corners, so it stays where it is.
  await button(page, 'Top left').hover();
  const handle = (await button(page, 'Top left').boundingBox())!;
  const to = { x: handle.x + 60, y: handle.y - 40 };
  await page.mouse.down();
  await page.mouse.move(to.x, to.y, { steps: 3 });
  await page.mouse.up();
  const corner = await page
    .locator('.map-turned image')
    .evaluate((image: SVGImageElement) => new DOMPoint().matrixTransform(image.getScreenCTM()!).toJSON());
  expect(Math.hypot(corner.x - to.x, corner.y - to.y)).toBeLessThan(3);

  await button(page, 'Done').click();
  expect(await save()).toEqual({ show: 'exact', lat: expect.closeTo(60, 4), lon: expect.closeTo(10, 4) });
  await expect(phone.locator('.map-turned image')).toBeVisible();
});
