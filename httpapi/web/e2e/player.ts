import type { Locator, Page } from '@playwright/test';
import type { Cluster } from './cluster';
import type { Device } from './device';
import { expect } from './fixtures';

export const button = (scope: Page | Locator, name: string) => scope.getByRole('button', { name, exact: true });

/** Creates a hunt with the team "otters", and returns the team's join code. */
export async function createHunt(cluster: Cluster, hunt: { id: string } & Record<string, unknown>): Promise<string> {
  await cluster.api('POST', '/hunts', { title: 'Harbor Walk', public: true, ...hunt });
  return (await cluster.addTeam(hunt.id, { id: 'otters', name: 'Otters' })).join_code;
}

/** Joins by the link of a team card. */
export async function join(phone: Device, hunt: string, code: string): Promise<void> {
  await phone.open(`/h/${hunt}/join#${code}`);
  await button(phone.page, 'Join team').click();
  await expect(button(phone.page, 'Live')).toBeVisible();
}

/** Returns the verdicts that the server has recorded for the team "otters", oldest first. */
export async function verdicts(cluster: Cluster, hunt: string): Promise<string[]> {
  const path = `/hunts/${hunt}/teams/otters/submissions`;
  const { submissions } = await cluster.api<{ submissions: { verdict: string }[] }>('GET', path);
  return submissions.map(({ verdict }) => verdict).reverse();
}

/** Taps a button that asks for a file, and provides the file. */
export async function chooseFile(
  page: Page,
  name: string,
  file: Buffer | string,
  mimeType = 'image/jpeg',
): Promise<void> {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button(page, name).click()]);
  await chooser.setFiles(typeof file === 'string' ? file : { name: 'picture', mimeType, buffer: file });
}

/** Returns a picture of one color. */
export async function picture(page: Page, type: string, width: number, height: number): Promise<Buffer> {
  const url = await page.evaluate(
    ({ type, ...size }) => {
      const canvas = Object.assign(document.createElement('canvas'), size);
      const context = canvas.getContext('2d')!;
      context.fillStyle = '#9c9';
      context.fillRect(0, 0, size.width, size.height);
      return canvas.toDataURL(type);
    },
    { type, width, height },
  );
  return Buffer.from(url.split(',')[1]!, 'base64');
}

/** Returns a JPEG of 12 megapixels that is all coarse noise, which compresses worse than any photograph. */
export async function noise(page: Page): Promise<Buffer> {
  const url = await page.evaluate(() => {
    const canvas = (width: number, height: number) =>
      Object.assign(document.createElement('canvas'), { width, height }).getContext('2d')!;
    const [tile, photo] = [canvas(250, 250), canvas(4032, 3024)];
    const pixels = new Uint8ClampedArray(250 * 250 * 4).map((_, i) => (i % 4 === 3 ? 255 : Math.random() * 256));
    tile.putImageData(new ImageData(pixels, 250), 0, 0);
    photo.scale(2, 2);
    photo.fillStyle = photo.createPattern(tile.canvas, 'repeat')!;
    photo.fillRect(0, 0, 2016, 1512);
    return photo.canvas.toDataURL('image/jpeg', 0.5);
  });
  return Buffer.from(url.split(',')[1]!, 'base64');
}

/** One second of silence: a WAV header for 8-bit mono at 8 kHz, and the samples. */
export const recording = Buffer.concat([
  Buffer.from('52494646641f000057415645666d74201000000001000100401f0000401f00000100080064617461401f0000', 'hex'),
  Buffer.alloc(8000, 128),
]);

/** Turns on the editor's switch Advanced. */
export const showAdvanced = (page: Page) => page.getByRole('switch', { name: 'Advanced' }).check();

/** Pastes into the field that has the focus. Plain HTTP has no clipboard API. */
export async function paste(page: Page, text: string) {
  await page.evaluate((text) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', text);
    document.activeElement!.dispatchEvent(new ClipboardEvent('paste', { clipboardData, cancelable: true }));
  }, text);
}

/** Answers the question of a new hunt with photos or names. */
export const choosePeriod = (page: Page) => page.getByLabel('Keep names and photos').selectOption('90d');
