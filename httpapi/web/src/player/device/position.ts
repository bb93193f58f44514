import { useEffect } from 'preact/compat';
import { useCell } from '../storage';
import { Locator, type LocatorState } from './locator';
import { pretendedReceiver } from './pretend';

// Only the editor can frame the app.
const frame = window.frameElement as HTMLElement | null;
const receiver = isSecureContext ? navigator.geolocation : undefined;

/**
 * Browsers give the position only to a page with HTTPS, but the editor can pretend one. Without a position, the
 * screens offer nothing that needs it.
 */
export const hasLocation = isSecureContext || !!frame;

export const locator = new Locator(frame ? pretendedReceiver(frame) : receiver);
if (frame) locator.allow();

document.addEventListener('visibilitychange', () => locator.setVisible(!document.hidden));

// Safari before 16 has no Permissions API. There, the first tap that needs the position allows it.
navigator.permissions?.query({ name: 'geolocation' }).then(
  (status) => (status.onchange = () => status.state === 'granted' && locator.allow())(),
  () => {},
);

/** Returns the position for display, and watches it while wanted and allowed. */
export function usePosition(wanted: boolean): LocatorState {
  const [state] = useCell(locator.state);
  useEffect(() => (wanted && state.allowed ? locator.watch() : undefined), [wanted, state.allowed]);
  return state;
}
