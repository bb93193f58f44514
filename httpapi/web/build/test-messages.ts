/** Gives unit tests the English messages, as the server gives a page those of its language. */

import { compile, read } from './messages.ts';

Object.assign(globalThis, {
  cairnMessages: {
    get player() {
      return compile(read('player', 'en'));
    },
    get console() {
      return compile(read('console', 'en'));
    },
  },
});
