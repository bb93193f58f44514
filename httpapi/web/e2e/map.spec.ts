import type { Page } from '@playwright/test';
import type { Cluster } from './cluster';
import { expect, test } from './fixtures';
import { button, createHunt, join, picture } from './player';

const place = { lat: 47.2, lon: 8.5 };
const clues = [{ id: 'pier', title: 'The pier', location: { ...place, show: 'exact' }, answers: ['kelp'] }];

const MAX_ZOOM = 14;
const tileTypes = { mvt: 1, png: 2 };

function varint(n: number): number[] {
  return n < 128 ? [n] : [(n % 128) | 128, ...varint(Math.floor(n / 128))];
}

/** Returns a PMTiles version 3 archive, without compression, that has the same tile everywhere. */
function archive(type: keyof typeof tileTypes, tile: Buffer): Buffer {
  const tiles = (4 ** (MAX_ZOOM + 1) - 1) / 3;
  const directory = Buffer.from([1, 0, tiles, tile.length, 1].flatMap(varint));
  const sections = [directory, Buffer.from('{}'), Buffer.alloc(0), tile];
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

test('the map works without a background and with every source of tiles', async ({ cluster, device }) => {
  const code = await createHunt(cluster, { id: 'maps', clues });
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

  const tiles = `http://localhost:${new URL(cluster.url).port}/tiles`;
  await page.route(`${tiles}/**`, (route) => route.fulfill({ body: png, contentType: 'image/png' }));
  await setMap(cluster, { tiles: `${tiles}/{z}/{x}/{y}.png`, attribution: 'Survey' });
  await expect(loaded(tiles)).toBeVisible();
});
