/** The sound and the vibration of an arrival. */

const NOTES_HZ = [659, 784, 1047];
const NOTE_S = 0.14;
const FADE_S = 0.5;

let audio: AudioContext | undefined;

/** Browsers play sound only through a context that a tap has started. It is suspended again to save the battery. */
export function prepareChime(): void {
  if (audio || !window.AudioContext) return;
  const context = new AudioContext();
  audio = context;
  context
    .resume()
    .then(() => context.suspend())
    .catch(() => {});
}

export function chime(): void {
  navigator.vibrate?.([150, 80, 150]); // Safari has none
  const context = audio;
  if (!context) return;
  context.resume().catch(() => {});
  NOTES_HZ.forEach((frequency, i) => {
    const start = context.currentTime + i * NOTE_S;
    const note = new OscillatorNode(context, { frequency, type: 'triangle' });
    const volume = new GainNode(context);
    volume.gain.setValueAtTime(0.4, start).exponentialRampToValueAtTime(0.001, start + FADE_S);
    note.connect(volume).connect(context.destination);
    note.start(start);
    note.stop(start + FADE_S);
    if (i === NOTES_HZ.length - 1) note.onended = () => context.suspend().catch(() => {});
  });
}
