import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from '@playwright/test';

const FRAME = { width: 640, height: 480 };

/**
 * Chromium's fake camera, which plays a file. Chromium reads the file each time that a page opens the camera. All
 * devices of a test therefore share the camera, and each device sees what was last shown before it opened the camera.
 */
export class Camera {
  private readonly dir = mkdtempSync(join(tmpdir(), 'cairn-camera-'));
  private readonly file = join(this.dir, 'camera.y4m');
  readonly flags = ['--use-fake-device-for-media-stream', `--use-file-for-fake-video-capture=${this.file}`];

  showNothing(): void {
    this.write(Buffer.alloc(FRAME.width * FRAME.height, 128));
  }

  /** Shows a PNG, slightly turned, on a gray background. The picture is drawn in `page`, which must be blank. */
  async show(png: Buffer, page: Page): Promise<void> {
    const gray = await page.evaluate(
      async ({ base64, width, height }) => {
        const picture = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))]));
        const canvas = new OffscreenCanvas(width, height).getContext('2d')!;
        canvas.fillStyle = '#999';
        canvas.fillRect(0, 0, width, height);
        canvas.translate(width / 2, height / 2);
        canvas.rotate(0.1);
        canvas.drawImage(picture, -130, -130, 260, 260);

        const red = canvas.getImageData(0, 0, width, height).data.filter((_, i) => i % 4 === 0);
        return btoa(Array.from(red, (value) => String.fromCharCode(value)).join(''));
      },
      { base64: png.toString('base64'), ...FRAME },
    );
    this.write(Buffer.from(gray, 'base64'));
  }

  remove(): void {
    rmSync(this.dir, { recursive: true, force: true });
  }

  /** Writes a frame without color as a YUV4MPEG2 file, which Chromium plays in a loop. */
  private write(luma: Buffer): void {
    const header = `YUV4MPEG2 W${FRAME.width} H${FRAME.height} F10:1 Ip A1:1 C420jpeg\nFRAME\n`;
    writeFileSync(`${this.file}.new`, Buffer.concat([Buffer.from(header), luma, Buffer.alloc(luma.length / 2, 128)]));
    renameSync(`${this.file}.new`, this.file);
  }
}
