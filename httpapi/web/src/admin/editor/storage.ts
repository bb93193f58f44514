import { prefix } from '../../data/page';
import type { Draft, DraftStorage } from './editor';

const KEY_PREFIX = `cairn.draft ${prefix} `;

/**
 * Keeps a hunt's draft twice. sessionStorage gives each tab its own draft back after a reload, and localStorage has
 * the latest of all tabs for when the browser was closed.
 */
export function draftStorage(hunt: string): DraftStorage {
  const key = KEY_PREFIX + hunt;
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

/** Returns the ids of the hunts whose drafts this tab can read. */
export function huntsWithDrafts(): string[] {
  try {
    const keys = new Set([...Object.keys(sessionStorage), ...Object.keys(localStorage)]);
    return [...keys].filter((key) => key.startsWith(KEY_PREFIX)).map((key) => key.slice(KEY_PREFIX.length));
  } catch {
    return [];
  }
}

/** Removes the drafts of all hunts, which contain answers that the next user of the browser must not read. */
export function forgetAllDrafts(): void {
  for (const hunt of huntsWithDrafts()) {
    sessionStorage.removeItem(KEY_PREFIX + hunt);
    localStorage.removeItem(KEY_PREFIX + hunt);
  }
}
