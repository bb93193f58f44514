/** This phone's settings for the way to a place. */

import { stored } from '../storage';

export const signalArrival = stored('signalArrival', true);
export const keepAwake = stored('keepAwake', true);
