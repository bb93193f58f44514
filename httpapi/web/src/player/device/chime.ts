/** The sound and the vibration of an arrival, a solve and the finish. */

const [C5, E5, G5, C6, E6] = [523, 659, 784, 1047, 1319];

/** Notes in hertz, and the alternating milliseconds of vibration and rest. */
const SIGNALS = {
  arrival: { notes: [E5, G5, C6], vibration: [150, 80, 150] },
  solve: { notes: [G5, C6, E6], vibration: [30, 60, 60] },
  finish: { notes: [C5, E5, G5, C6, G5, C6, E6], vibration: [80, 60, 80, 60, 250] },
};
const NOTE_S = 0.14;
const FADE_S = 0.5;

let audio: AudioContext | undefined;
/** The last note of the latest tune. */
let lastNote: OscillatorNode | undefined;

/** Browsers play sound only through a context that a tap has started. It is suspended again to save the battery. */
export function prepareChime(): void {
  if (audio || !window.AudioContext) return;
  const context = new AudioContext();
  audio = context;

  // A station's link opens a new page, whose first tap sends the code. The verdict may come before the context runs.
  context
    .resume()
    .then(() => (lastNote ? undefined : context.suspend()))
    .catch(() => {});
}

export function chime(signal: keyof typeof SIGNALS): void {
  const { notes, vibration } = SIGNALS[signal];
  // Safari has no vibration, and Chrome logs an error for one before the first tap.
  if (navigator.userActivation?.hasBeenActive !== false) navigator.vibrate?.(vibration);

  const context = audio;
  if (!context) return;
  context.resume().catch(() => {});
  notes.forEach((frequency, i) => {
    const start = context.currentTime + i * NOTE_S;
    const note = new OscillatorNode(context, { frequency, type: 'triangle' });
    const volume = new GainNode(context);
    volume.gain.setValueAtTime(0.4, start).exponentialRampToValueAtTime(0.001, start + FADE_S);
    note.connect(volume).connect(context.destination);
    note.start(start);
    note.stop(start + FADE_S);

    // The tune of the finish may begin during that of the last solve, whose end must not cut it off.
    lastNote = note;
    note.onended = () => note === lastNote && context.suspend().catch(() => {});
  });
}
