/** A row of the table in src/actions.test.tsx. */

import type { Route, Sent } from '../server';

export interface Action {
  name: string;
  /** The files below src, without their extensions, in which this action calls `route`. */
  files: string[];
  /** The request that the test rejects, delays and loses. Its dry runs, and all other requests, succeed. */
  route: Route;
  /** The body or Response with which it succeeds. The default is the example in the OpenAPI document. */
  reply?: (request: Sent) => unknown;
  /** Opens the page, and fills in what the action needs. */
  open: () => Promise<unknown>;
  /** Precedes each attempt, as opening a menu or a confirmation that closes with the press does. */
  approach?: () => Promise<unknown>;
  /** The name of the button that starts the action, or a function that finds another kind of control. */
  control: string | RegExp | (() => HTMLElement);
  /** Makes the press with a file instead of a click. */
  file?: () => File;
  /** The outbox has it, so it is safe during a reload, and is sent again without a press. */
  isQueued?: boolean;
  /** A repetition is harmless, and an old key could hide that the same action is wanted again. */
  takesNewKey?: boolean;
  /** What the page says after a lost response, if not that the change may have been saved. */
  unknown?: string;
}
