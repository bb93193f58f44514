/**
 * Converts speech to a file that every phone plays. Chrome and Firefox record Opus, which older iPhones cannot play,
 * and not every browser has an encoder for AAC or MP3. WAV needs no codec, and takes 32 kB a second at this rate.
 */

import { editor as editorText } from '../../i18n/console';
import { UserError } from '../data/errors';

export const MAX_VOICE_SECONDS = 60;
/** A recording that is stopped at the limit is a little longer. */
const TOLERANCE_S = 2;
/** A file is decoded in memory before its length is known. A minute of stereo WAV at 48 kHz has 11 MiB. */
const MAX_FILE_BYTES = 12 << 20;
/** Samples a second, as in wideband telephony. */
const RATE = 16_000;
/** A recording whose peak is below this share of the full scale comes from a muted microphone. */
const SILENCE = 0.002;

/** Converts any sound that this browser can decode. The result has no metadata. It rejects with a UserError. */
export async function convertVoice(recording: Blob): Promise<Blob> {
  const tooLong = new UserError(editorText.voice.tooLong({ seconds: MAX_VOICE_SECONDS }));
  if (recording.size > MAX_FILE_BYTES) throw tooLong;

  // Decoding resamples to the rate of the context.
  const sound = await new OfflineAudioContext(1, 1, RATE)
    .decodeAudioData(await recording.arrayBuffer())
    .catch(() => Promise.reject(new UserError(editorText.voice.unreadable)));
  if (sound.duration > MAX_VOICE_SECONDS + TOLERANCE_S) throw tooLong;

  const channels = Array.from({ length: sound.numberOfChannels }, (_, i) => sound.getChannelData(i));
  const mono = channels[0]!.map((_, i) => channels.reduce((sum, channel) => sum + channel[i]!, 0));

  // A group listens to one phone outdoors, so the voice gets the full volume.
  const peak = mono.reduce((max, sample) => Math.max(max, Math.abs(sample)), 0);
  if (peak < SILENCE) throw new UserError(editorText.voice.silent);
  return new Blob([encodeWav(mono.map((sample) => sample / peak))], { type: 'audio/wav' });
}

/** Encodes samples from -1 to 1 as 16-bit mono PCM (Multimedia Programming Interface and Data Specifications 1.0). */
function encodeWav(samples: Float32Array): ArrayBuffer {
  const headerBytes = 44;
  const file = new DataView(new ArrayBuffer(headerBytes + 2 * samples.length));
  const setText = (offset: number, text: string) =>
    new Uint8Array(file.buffer).set(new TextEncoder().encode(text), offset);

  setText(0, 'RIFF');
  file.setUint32(4, file.byteLength - 8, true);
  setText(8, 'WAVE');

  setText(12, 'fmt ');
  file.setUint32(16, 16, true); // the size of this chunk
  file.setUint16(20, 1, true); // PCM
  file.setUint16(22, 1, true); // channels
  file.setUint32(24, RATE, true);
  file.setUint32(28, 2 * RATE, true); // bytes a second
  file.setUint16(32, 2, true); // bytes a sample
  file.setUint16(34, 16, true); // bits a sample

  setText(36, 'data');
  file.setUint32(40, 2 * samples.length, true);
  samples.forEach((sample, i) => file.setInt16(headerBytes + 2 * i, Math.round(sample * 0x7fff), true));
  return file.buffer;
}
