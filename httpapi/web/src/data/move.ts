/** Decides when a socket follows the advice that another node leads its team; see httpapi/affinity.go. */

import { preferNode } from './api';
import { sleep } from './browser';

/** All phones of a partition get the same advice, so their handshakes are spread over this many milliseconds. */
export const MOVE_SPREAD = 30_000;
/**
 * How often a socket moves for the same advice. A load balancer may ignore the cookie, or there may be none. But one
 * miss does not show that: in a rolling restart, the leader may have stopped since the advice.
 */
export const MAX_MOVES = 2;
/** How many handshakes the same advice may cost, including those that fail or are abandoned. */
export const MAX_MOVE_ATTEMPTS = 5;

/** A node repeats its advice while that holds, so an attempt that fails needs no retry of its own. */
export class Mover {
  private leader?: string;
  private attempts = 0;
  private moves = 0;
  private pending = false;

  /**
   * Calls `move` after a random delay, unless the socket has ended by then or the advice has proved useless. `move`
   * reports whether it has replaced the socket.
   */
  async advise(leader: string, ended: AbortSignal, move: () => Promise<boolean>): Promise<void> {
    // Even if this socket stays, the next one then goes to the leader.
    preferNode(leader);
    if (leader !== this.leader) this.attempts = this.moves = 0;
    this.leader = leader;
    if (this.pending || this.moves >= MAX_MOVES || this.attempts >= MAX_MOVE_ATTEMPTS) return;

    this.pending = true;
    await sleep(Math.random() * MOVE_SPREAD, ended);
    if (!ended.aborted) {
      this.attempts++;
      if (await move()) this.moves++;
    }
    this.pending = false;
  }

  /** Call it when a socket was lost. Its node may have restarted, and will then become the leader once more. */
  reset(): void {
    this.leader = undefined;
  }
}
