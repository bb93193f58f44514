import { prefix } from '../../data/page';
import type { Draft, DraftStorage } from './editor';

/**
 * Keeps a hunt's draft twice. sessionStorage gives each tab its own draft back after a reload, and localStorage has
 * the latest of all tabs for when the browser was closed.
 */
export function draftStorage(hunt: string): DraftStorage {
  const key = `cairn.draft ${prefix} ${hunt}`;
  let own: string | null = null;
  return {
    load() {
      try {
        own = sessionStorage.getItem(key) ?? localStorage.getItem(key);
        return own ? (JSON.parse(own) as Draft) : undefined;
      } catch {
        return undefined;
      }
    },
    store(draft) {
      try {
        // Removed first, so that a failure below does not leave an outdated draft. Another tab's draft stays.
        sessionStorage.removeItem(key);
        if (localStorage.getItem(key) === own) localStorage.removeItem(key);
        if (!draft) return true;
        own = JSON.stringify(draft);
        sessionStorage.setItem(key, own);
        localStorage.setItem(key, own);
        return true;
      } catch {
        return !draft;
      }
    },
  };
}

export function forgetDraft(hunt: string): void {
  const storage = draftStorage(hunt);
  storage.load();
  storage.store(undefined);
}
