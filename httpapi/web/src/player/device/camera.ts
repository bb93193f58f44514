import { t } from '../../i18n';
import { UserError } from '../errors';

/**
 * Browsers show the camera within a page only over HTTPS. Any page can ask for a file, though, and a phone then opens
 * its camera app. Codes and videos take that way over plain HTTP.
 */
export const hasLiveCamera = !!navigator.mediaDevices;

/** Opens the rear camera. It rejects with a UserError. */
export async function openCamera(): Promise<MediaStream> {
  try {
    return await navigator.mediaDevices.getUserMedia({ video: { facingMode: 'environment', width: { ideal: 1280 } } });
  } catch (error) {
    throw new UserError((error as Error).name === 'NotAllowedError' ? t.camera.denied : t.camera.unavailable);
  }
}

export function closeCamera(stream: MediaStream): void {
  for (const track of stream.getTracks()) track.stop();
}
