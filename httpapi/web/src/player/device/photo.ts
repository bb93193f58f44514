import { t } from '../../i18n';
import { UserError } from '../errors';

/** Decoding a larger file can make a phone's browser discard the page. */
const MAX_FILE_BYTES = 40 << 20;
const MAX_SIDE = 1600;
const QUALITY = 0.8;

/**
 * Re-encodes a picture as a JPEG of a few hundred kilobytes. The browser applies the EXIF orientation when it decodes,
 * and the result has no metadata, so it does not reveal where it was taken. It rejects with a UserError.
 */
export async function shrinkPhoto(file: Blob): Promise<Blob> {
  if (file.size > MAX_FILE_BYTES) throw new UserError(t.photo.tooLarge);
  const image = new Image();
  image.src = URL.createObjectURL(file);
  try {
    await image.decode();
    const scale = Math.min(1, MAX_SIDE / Math.max(image.naturalWidth, image.naturalHeight));
    const canvas = document.createElement('canvas');
    canvas.width = Math.ceil(image.naturalWidth * scale);
    canvas.height = Math.ceil(image.naturalHeight * scale);
    const context = canvas.getContext('2d')!;
    context.fillStyle = '#fff'; // JPEG has no transparency
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.imageSmoothingQuality = 'high';
    context.drawImage(image, 0, 0, canvas.width, canvas.height);
    return await new Promise((resolve, reject) =>
      canvas.toBlob((blob) => (blob ? resolve(blob) : reject()), 'image/jpeg', QUALITY),
    );
  } catch {
    throw new UserError(t.photo.notPicture);
  } finally {
    URL.revokeObjectURL(image.src);
  }
}
