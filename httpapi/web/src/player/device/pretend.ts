import type { Receiver } from './locator';

const REPORT_MS = 500;

/** Returns a receiver that reports where an organizer pretends to stand: the editor's frame has it as data-position. */
export function pretendedReceiver(frame: HTMLElement): Receiver {
  return {
    watchPosition(report) {
      return window.setInterval(() => {
        if (!frame.dataset.position) return;
        const [latitude, longitude] = frame.dataset.position.split(',').map(Number);
        report({ coords: { latitude, longitude, accuracy: 5 } } as GeolocationPosition);
      }, REPORT_MS);
    },
    clearWatch: (id) => clearInterval(id),
  };
}
