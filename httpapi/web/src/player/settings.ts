/** This phone's settings. */

import { stored } from '../data/stored';

/** Sound and vibration. Its name in storage is from when only arrivals had them. */
export const playsSound = stored('signalArrival', true);
export const keepAwake = stored('keepAwake', true);
