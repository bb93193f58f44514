/** The switch Advanced, which applies to all hunts in this browser. */

import { Cell } from '../../data/observable';

const KEY = 'cairn.advanced';

/** Without storage, the choice lasts until the page is left. */
const inMemory = new Cell({ on: false });

export const advancedChoice = {
  subscribe: inMemory.subscribe,

  get(): boolean {
    try {
      return localStorage.getItem(KEY) === 'true';
    } catch {
      return inMemory.get().on;
    }
  },

  set(on: boolean) {
    try {
      localStorage.setItem(KEY, String(on));
    } catch {
      // See inMemory.
    }
    inMemory.set({ on });
  },
};
