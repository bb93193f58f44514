import { useEffect } from 'preact/compat';
import { useCell } from '../storage';
import { Locator, type LocatorState } from './locator';

export const locator = new Locator(isSecureContext ? navigator.geolocation : undefined);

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
