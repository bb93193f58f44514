/** Recording a clip in the page, and fitting one from the phone's camera app into the server's limits. */

import { t } from '../../i18n';
import { UserError } from '../errors';
import { hasLiveCamera } from './camera';

export const MAX_SECONDS = 30;
/** The server's limit. */
const MAX_BYTES = 10 << 20;
/** A full clip has about 6 MB. */
const RATES = { videoBitsPerSecond: 1_500_000, audioBitsPerSecond: 96_000 };
/** H.264 plays on every judge's device and in presentation software. Firefox records only WebM. */
const TYPES = ['video/mp4;codecs=avc1,mp4a.40.2', 'video/webm', 'video/mp4'];

/** Whether the page can record by itself. If not, the phone's camera app does. */
export const canRecord = hasLiveCamera && !!globalThis.MediaRecorder;

/** Opens a camera, with the microphone if that is allowed. It rejects with a UserError. */
export async function openRecordingCamera(front: boolean): Promise<MediaStream> {
  const video = { facingMode: front ? 'user' : 'environment', width: { ideal: 1280 }, height: { ideal: 720 } };
  const open = (audio: boolean) => navigator.mediaDevices.getUserMedia({ video, audio });
  return open(true)
    .catch(() => open(false))
    .catch(() => Promise.reject(new UserError(t.video.denied)));
}

/** Records until stop is called, the stream ends or the seconds have passed. The clip rejects with a UserError. */
export function record(stream: MediaStream, seconds = MAX_SECONDS): { stop: () => void; clip: Promise<Blob> } {
  // For sound alone, the browser chooses the format.
  const types = stream.getVideoTracks().length > 0 ? TYPES : [];
  const mimeType = types.find((type) => MediaRecorder.isTypeSupported(type));
  const recorder = new MediaRecorder(stream, { mimeType, ...RATES });
  const stop = () => void (recorder.state !== 'inactive' && recorder.stop());
  const timer = setTimeout(stop, seconds * 1000);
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

/** The longer side of a clip that is recorded again, in pixels. */
const MAX_SIDE = 1280;
const FRAME_RATE = 30;
/** A player who stops a camera app at 0:30 gets a clip that is a little longer. */
const TOLERANCE_S = 1;
/** A browser that cannot read a clip may never say so. */
const METADATA_TIMEOUT_MS = 5000;

/**
 * Returns a clip of the phone's camera app in a size that the server accepts. The server removes its position.
 * onProgress gets the fraction that is done, if that takes time. It rejects with a UserError.
 */
export async function fitClip(file: Blob, onProgress: (done: number) => void): Promise<Blob> {
  const video = document.createElement('video');
  video.playsInline = true;
  video.preload = 'metadata';
  video.src = URL.createObjectURL(file);
  try {
    await new Promise((resolve) => {
      video.onloadedmetadata = video.onerror = resolve;
      setTimeout(resolve, METADATA_TIMEOUT_MS);
    });

    // A clip that this browser cannot play, such as HEVC, has no duration here. The server then checks it.
    const { duration, videoWidth } = video;
    if (!videoWidth && !file.type.startsWith('video/')) throw new UserError(t.video.notVideo);
    if (Number.isFinite(duration) && duration > MAX_SECONDS + TOLERANCE_S) {
      throw new UserError(t.video.tooLong({ seconds: Math.round(duration), limit: MAX_SECONDS }));
    }
    if (file.size <= MAX_BYTES) return file.slice(0, file.size, file.type || 'video/mp4');

    return await recordAgain(video, onProgress).catch(() => {
      const megabytes = (bytes: number) => Math.ceil(bytes / (1 << 20));
      throw new UserError(t.video.tooLarge({ size: megabytes(file.size), limit: megabytes(MAX_BYTES) }));
    });
  } finally {
    video.pause();
    URL.revokeObjectURL(video.src);
  }
}

/**
 * Plays a clip unseen and unheard, and records that at a lower rate, which takes as long as the clip. An Android
 * phone's camera app reaches the limit of size in about five seconds, and a page cannot ask it for less. WebCodecs
 * would be faster, but browsers offer it only over HTTPS.
 */
async function recordAgain(video: HTMLVideoElement, onProgress: (done: number) => void): Promise<Blob> {
  if (!video.videoWidth) throw new Error('the browser cannot decode the picture');
  const scale = Math.min(1, MAX_SIDE / Math.max(video.videoWidth, video.videoHeight));
  const even = (side: number) => 2 * Math.round((side * scale) / 2); // as H.264 requires
  const canvas = document.createElement('canvas');
  canvas.width = even(video.videoWidth);
  canvas.height = even(video.videoHeight);
  const context = canvas.getContext('2d')!;
  const stream = canvas.captureStream(FRAME_RATE);

  // The sound goes to the recording instead of the speaker.
  const audio = new AudioContext();
  const sound = audio.createMediaStreamDestination();
  audio.createMediaElementSource(video).connect(sound);
  stream.addTrack(sound.stream.getAudioTracks()[0]!);

  const frames = setInterval(() => {
    context.drawImage(video, 0, 0, canvas.width, canvas.height);
    onProgress(video.currentTime / video.duration);
  }, 1000 / FRAME_RATE);
  try {
    await video.play();
    const { stop, clip } = record(stream);
    video.onended = video.onerror = stop;
    const recorded = await clip;

    // A phone pauses the clip when its screen is locked, and the recording then lacks the rest.
    const reachedEnd = video.ended || video.currentTime >= MAX_SECONDS - TOLERANCE_S;
    if (!reachedEnd) throw new Error('the clip stopped early');
    return recorded;
  } finally {
    clearInterval(frames);
    void audio.close();
  }
}
