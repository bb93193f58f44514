/** Recording a clip. It has no metadata, because it never was a file of the phone's camera app. */

import { t } from '../../i18n';
import { UserError } from '../errors';

export const MAX_SECONDS = 30;
/** The server's limit. */
const MAX_BYTES = 10 << 20;
/** A full clip has about 6 MB. */
const RATES = { videoBitsPerSecond: 1_500_000, audioBitsPerSecond: 96_000 };
/** H.264 plays on every judge's device and in presentation software. Firefox records only WebM. */
const TYPES = ['video/mp4;codecs=avc1,mp4a.40.2', 'video/webm', 'video/mp4'];

/** Opens a camera, with the microphone if that is allowed. It rejects with a UserError. */
export async function openRecordingCamera(front: boolean): Promise<MediaStream> {
  if (!navigator.mediaDevices || !globalThis.MediaRecorder) throw new UserError(t.video.unsupported);
  const video = { facingMode: front ? 'user' : 'environment', width: { ideal: 1280 }, height: { ideal: 720 } };
  const open = (audio: boolean) => navigator.mediaDevices.getUserMedia({ video, audio });
  return open(true)
    .catch(() => open(false))
    .catch(() => Promise.reject(new UserError(t.video.denied)));
}

/** Records until stop is called, the stream ends or MAX_SECONDS have passed. The clip rejects with a UserError. */
export function record(stream: MediaStream): { stop: () => void; clip: Promise<Blob> } {
  const mimeType = TYPES.find((type) => MediaRecorder.isTypeSupported(type));
  const recorder = new MediaRecorder(stream, { mimeType, ...RATES });
  const stop = () => void (recorder.state !== 'inactive' && recorder.stop());
  const timer = setTimeout(stop, MAX_SECONDS * 1000);
  const parts: Blob[] = [];
  recorder.ondataavailable = ({ data }) => parts.push(data);
  const clip = new Promise<Blob>((resolve, reject) => {
    recorder.onstop = () => {
      clearTimeout(timer);
      const whole = new Blob(parts, { type: mimeType?.split(';')[0] });
      if (whole.size > 0 && whole.size <= MAX_BYTES) resolve(whole);
      else reject(new UserError(t.video.failed));
    };
  });
  recorder.start(); // with a time slice, a WebM file would have no duration
  return { stop, clip };
}
