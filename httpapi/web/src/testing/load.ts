/** Loads a page of the site as a browser does: with new instances of its modules, from its real entry point. */

import * as fakeIndexedDb from 'fake-indexeddb';
import { render } from 'preact';
import { afterEach, beforeEach, vi } from 'vitest';
import { advance, SECOND, settle } from './clock';

let current: { root: HTMLElement; lifetime: AbortController } | undefined;

/** Closes the current page, and loads another at a URL. Web Storage and IndexedDB keep what earlier pages stored. */
export async function loadPage(url: string, importEntryPoint: () => Promise<unknown>): Promise<void> {
  await closePage();
  history.replaceState(null, '', url);
  const root = document.body.appendChild(Object.assign(document.createElement('div'), { id: 'root' }));
  current = { root, lifetime: new AbortController() };

  // A page never ends its sockets and timers itself, because a browser does that when the page is closed.
  vi.resetModules();
  vi.spyOn(await import('../data/live'), 'pageLifetime', 'get').mockReturnValue(current.lifetime.signal);

  await importEntryPoint();
  await advance(SECOND);
}

async function closePage(): Promise<void> {
  if (!current) return;
  render(null, current.root);
  current.root.remove();
  current.lifetime.abort();
  current = undefined;
  await settle();
}

beforeEach(() => {
  for (const [name, value] of Object.entries(fakeIndexedDb)) if (name.startsWith('IDB')) vi.stubGlobal(name, value);
  vi.stubGlobal('indexedDB', new fakeIndexedDb.IDBFactory());
});

afterEach(closePage);
