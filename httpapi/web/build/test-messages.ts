/** Gives tests the English messages, as the server gives a page those of its language. */

import { compile, read } from './messages.ts';

// Files of tests share a process, which compiles the messages once.
if (!('cairnMessages' in globalThis)) {
  const [player, console] = [compile(read('player', 'en')), compile(read('console', 'en'))];
  Object.assign(globalThis, { cairnMessages: { player, console } });
}
