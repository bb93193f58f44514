import { t } from '../../i18n';
import { UserError } from '../errors';

/** Decoding a larger file can make a phone's browser discard the page. */
const MAX_FILE_BYTES = 40 << 20;
const MAX_SIDE = 1600;
const QUALITY = 0.8;

/**
 * Re-encodes a picture as a JPEG of a few hundred kilobytes. The result has no metadata, so it does not reveal where it
 * was taken. It rejects with a UserError.
 */
export function shrinkPhoto(file: Blob): Promise<Blob> {
  return withPicture(file, (image) => {
    const canvas = draw(image, { x: 0, y: 0, size: 1 }, MAX_SIDE);
    return new Promise((resolve, reject) =>
      canvas.toBlob((blob) => (blob ? resolve(blob) : reject()), 'image/jpeg', QUALITY),
    );
  });
}

/** Decodes a picture for a function. The browser applies the EXIF orientation. It rejects with a UserError. */
export async function withPicture<T>(file: Blob, read: (image: HTMLImageElement) => Promise<T>): Promise<T> {
  if (file.size > MAX_FILE_BYTES) throw new UserError(t.photo.tooLarge);
  const image = new Image();
  image.src = URL.createObjectURL(file);
  try {
    await image.decode();
    return await read(image);
  } catch {
    throw new UserError(t.photo.notPicture);
  } finally {
    URL.revokeObjectURL(image.src);
  }
}

/** A part of a picture, in fractions of its width and height. */
export interface Region {
  x: number;
  y: number;
  size: number;
}

/** Draws a region of a picture with at most maxSide pixels a side. It replaces what the canvas had. */
export function draw(
  image: HTMLImageElement,
  { x, y, size }: Region,
  maxSide: number,
  canvas = document.createElement('canvas'),
): HTMLCanvasElement {
  const scale = Math.min(1, maxSide / (size * Math.max(image.naturalWidth, image.naturalHeight)));
  const [width, height] = [image.naturalWidth * scale, image.naturalHeight * scale];
  canvas.width = Math.ceil(width * size);
  canvas.height = Math.ceil(height * size);

  const context = canvas.getContext('2d')!;
  context.fillStyle = '#fff'; // JPEG has no transparency
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = 'high';
  context.drawImage(image, -x * width, -y * height, Math.ceil(width), Math.ceil(height));
  return canvas;
}
