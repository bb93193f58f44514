/** What a simulated phone runs: the player app without its screens. */

export { Game } from '../src/player/data/game';
export { awaitsConfirmation } from '../src/data/outbox';
export { needsOf } from '../src/player/guess/needs';
