/** Finds a QR code in a photo. */

import QrScanner from 'qr-scanner';
import { draw, withPicture, type Region } from './photo';

const WHOLE = { x: 0, y: 0, size: 1 };

/** The offsets of three regions of half the size, which overlap so that no small code is cut in all of them. */
const OFFSETS = [0.25, 0, 0.5];

/**
 * The decoder needs about two pixels for each square of a code, and its time grows with the picture. It therefore
 * gets a small copy first, which is enough for a code that is close. For one that is far, it gets the parts of the
 * photo in more detail, starting at the center.
 */
const ATTEMPTS: { region: Region; side: number }[] = [
  { region: WHOLE, side: 1000 },
  { region: WHOLE, side: 1600 },
  ...OFFSETS.flatMap((y) => OFFSETS.map((x) => ({ region: { x, y, size: 0.5 }, side: 1400 }))),
];

/** Resolves with the text of a QR code in the picture, or undefined if it finds none. It rejects with a UserError. */
export function findCode(file: Blob, stopped: AbortSignal): Promise<string | undefined> {
  return withPicture(file, async (image) => {
    // Safari limits the memory of all canvases, and frees it late, so the attempts share two.
    const [part, canvas] = [document.createElement('canvas'), document.createElement('canvas')];
    const qrEngine = await QrScanner.createQrEngine();
    try {
      for (const { region, side } of ATTEMPTS) {
        if (stopped.aborted) break;
        const scan = QrScanner.scanImage(draw(image, region, side, part), { qrEngine, canvas });
        const found = await scan.catch(() => undefined);
        if (found?.data) return found.data;
      }
      return undefined;
    } finally {
      if (qrEngine instanceof Worker) qrEngine.terminate();
    }
  });
}
