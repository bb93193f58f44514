/** The direction that the phone faces. It is magnetic, which is within a few degrees of true north in most places. */

import { useEffect, useState } from 'preact/compat';

type Orientation = Pick<DeviceOrientationEvent, 'absolute' | 'alpha' | 'beta' | 'gamma'> & {
  webkitCompassHeading?: number;
  /** Negative while the compass is not calibrated. */
  webkitCompassAccuracy?: number;
};

const RAD = Math.PI / 180;
/** A smaller change, in degrees, is not drawn. */
const STEP = 2;

/**
 * Returns degrees clockwise from north, or undefined without a compass. `screenAngle` is the rotation of the screen's
 * content. It follows the screen's left-to-right axis through the Z-X'-Y'' rotation of W3C Device Orientation, because
 * that axis stays level whether the phone is held flat or upright.
 */
export function headingOf(event: Orientation, screenAngle: number): number | undefined {
  if (event.webkitCompassAccuracy! >= 0) return (event.webkitCompassHeading! + screenAngle + 360) % 360;
  if (!event.absolute || event.alpha === null) return undefined;
  const beta = event.beta! * RAD;
  const gamma = event.gamma! * RAD;
  const x = Math.cos(screenAngle * RAD);
  const y = -Math.sin(screenAngle * RAD);
  const turn = Math.atan2(y * Math.cos(beta) + x * Math.sin(gamma) * Math.sin(beta), x * Math.cos(gamma)) / RAD;
  return (720 - event.alpha - turn) % 360;
}

/** Runs the compass while the component is mounted. A new `permission` starts it again. */
export function useHeading(permission?: string): number | undefined {
  const [heading, setHeading] = useState<number>();
  useEffect(() => {
    // On Android, the plain event is relative to an arbitrary direction.
    const type = 'ondeviceorientationabsolute' in window ? 'deviceorientationabsolute' : 'deviceorientation';
    function update(event: DeviceOrientationEvent) {
      // On an iPad, only window.orientation is relative to the axes of the sensors.
      const degrees = headingOf(event, window.orientation ?? screen.orientation.angle);
      setHeading(degrees && Math.round(degrees / STEP) * STEP);
    }
    addEventListener(type, update);
    return () => removeEventListener(type, update);
  }, [permission]);
  return heading;
}

/** iOS has this method, and sends no orientation until a tap has called it. */
export const compassAccess = globalThis.DeviceOrientationEvent as { requestPermission?(): Promise<string> } | undefined;
