import type { Page } from '@playwright/test';
import { encode } from 'uqr';

/** Where a code is in a photo. */
export interface Shot {
  /** Its width in pixels, of the photo's 4,032. */
  width: number;
  /** Its center, in fractions of the photo's sides. */
  x: number;
  y: number;
  /** In radians. */
  turn: number;
  /** How much shorter its far edge is than its near one, as a fraction. */
  tilt: number;
}

/** Returns a JPEG of 12 megapixels, as from a phone: a printed QR code in a cluttered scene, blurred and noisy. */
export async function photograph(page: Page, text: string, shot: Shot): Promise<Buffer> {
  const url = await page.evaluate(paint, { modules: encode(text, { ecc: 'M', border: 4 }).data, ...shot });
  return Buffer.from(url.split(',')[1]!, 'base64');
}

/** Runs in the page. */
function paint({ modules, width, x, y, turn, tilt }: Shot & { modules: boolean[][] }): string {
  let seed = width;
  const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  const canvas = (width: number, height: number) =>
    Object.assign(document.createElement('canvas'), { width, height }).getContext('2d')!;

  // The scene has half the resolution, and enlarging it blurs it as a lens does.
  const scene = canvas(2016, 1512);
  scene.fillStyle = '#554';
  scene.fillRect(0, 0, 2016, 1512);
  for (let leaf = 0; leaf < 4000; leaf++) {
    scene.fillStyle = `hsl(${60 + random() * 80} 40% ${10 + random() * 60}%)`;
    scene.beginPath();
    scene.ellipse(random() * 2016, random() * 1512, 5 + random() * 50, 3 + random() * 20, random() * 3, 0, 7);
    scene.fill();
  }

  // Adds a square of the sheet in perspective. The code reaches from -0.5 to 0.5.
  function square(left: number, top: number, side: number) {
    const corners = [0, 1, 3, 2].map((i) => [left + (i % 2) * side, top + (i >> 1) * side] as const);
    corners.forEach(([u, v], i) => {
      const scale = width / 2 / (1 + u * tilt);
      scene[i === 0 ? 'moveTo' : 'lineTo'](u * scale * (1 - tilt), v * scale);
    });
  }
  scene.translate(x * 2016, y * 1512);
  scene.rotate(turn);
  scene.beginPath();
  square(-0.7, -0.7, 1.4);
  scene.fillStyle = '#cbc5b5';
  scene.fill();
  scene.beginPath();
  const n = modules.length;
  modules.forEach((row, i) => row.forEach((dark, j) => dark && square(j / n - 0.5, i / n - 0.5, 1 / n)));
  scene.fillStyle = '#3a3835';
  scene.fill();

  const grain = canvas(128, 128);
  const pixels = new Uint8ClampedArray(128 * 128 * 4).map((_, i) => (i % 4 === 3 ? 25 : random() * 255));
  grain.putImageData(new ImageData(pixels, 128), 0, 0);
  const photo = canvas(4032, 3024);
  photo.drawImage(scene.canvas, 0, 0, 4032, 3024);
  photo.fillStyle = photo.createPattern(grain.canvas, 'repeat')!;
  photo.fillRect(0, 0, 4032, 3024);
  return photo.canvas.toDataURL('image/jpeg', 0.9);
}
