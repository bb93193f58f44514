import { t } from '../../i18n';
import { UserError } from '../errors';

/** Opens the rear camera. It rejects with a UserError. */
export async function openCamera(): Promise<MediaStream> {
  if (!isSecureContext) throw new UserError(t.camera.insecure);
  try {
    return await navigator.mediaDevices.getUserMedia({ video: { facingMode: 'environment', width: { ideal: 1280 } } });
  } catch (error) {
    throw new UserError((error as Error).name === 'NotAllowedError' ? t.camera.denied : t.camera.unavailable);
  }
}

export function closeCamera(stream: MediaStream): void {
  for (const track of stream.getTracks()) track.stop();
}
