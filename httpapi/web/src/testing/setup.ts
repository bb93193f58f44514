/**
 * Runs before each file of component tests. Starting jsdom takes seconds, so all files share one window. Each test gets
 * a new clock, a new server and empty storage.
 */

import '@testing-library/jest-dom/vitest';
import { cleanup, configure } from '@testing-library/preact/pure';
import { options } from 'preact';
import { afterAll, afterEach, beforeEach, expect, vi } from 'vitest';
import { stubBrowser } from './browser';
import { advance, SECOND, settle, START } from './clock';
import { textOf } from './page'; // the user there adds listeners to the document, which must outlast this file
import { server } from './server';

// What the server writes into a page. Modules read it when they are loaded.
document.documentElement.lang = 'en';
document.head.innerHTML = `
  <meta name="cairn-hunt" content="old-town" />
  <meta name="cairn-languages" content="en de es" />
  <meta name="cairn-preference" content="en" />`;

// Effects would wait for the next frame, which the fake clock holds back.
options.requestAnimationFrame = setImmediate;

configure({
  // The default prints the whole DOM, in which the icons bury the text.
  getElementError(message, container) {
    const [reason] = (message ?? '').split('\n');
    return new Error(`${reason}\n\nShown: ${textOf(container).slice(0, 3000)}`);
  },
  async asyncWrapper(action) {
    // jsdom puts every control in the same place. As after typing, this press is not taken for a repetition.
    dispatchEvent(new Event('beforeinput'));
    const result = await action();
    await advance(SECOND);
    return result;
  },
});

/** Removes the listeners that this file's modules add to the window and the document, such as the router's. */
const removals: (() => void)[] = [];
for (const target of [window, document] as EventTarget[]) {
  const add = target.addEventListener;
  removals.push(() => (target.addEventListener = add));
  target.addEventListener = (type, listener, options) => {
    removals.push(() => target.removeEventListener(type, listener, options));
    add.call(target, type, listener, options);
  };
}

/** The errors that components have thrown, and that the page has caught to show a notice instead. */
let reported: unknown[] = [];

beforeEach(() => {
  vi.useFakeTimers({
    now: START,
    toFake: [
      'Date',
      'performance',
      'setTimeout',
      'clearTimeout',
      'setInterval',
      'clearInterval',
      'requestAnimationFrame',
      'cancelAnimationFrame',
    ],
  });
  // The waits between retries have a random part, with which a test could pass in one run and fail in the next.
  vi.spyOn(Math, 'random').mockReturnValue(0.5);

  stubBrowser();
  vi.stubGlobal('fetch', server.fetch);
  reported = [];
  vi.stubGlobal('reportError', (error: unknown) => reported.push(error));
});

afterEach(async () => {
  cleanup();
  await settle();
  const failures = server.reset();
  await settle();
  server.reset();

  document.body.replaceChildren();
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
  expect([...failures, ...reported]).toEqual([]);
});

afterAll(() => {
  for (const remove of removals) remove();
});
