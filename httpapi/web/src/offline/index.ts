/** Offline play. The server lists what only this module imports separately, so that other hunts never fetch it. */

export { OfflinePlay } from './play';
