import { useEffect, useState } from 'preact/compat';
import { prefix } from '../../data/page';
import type { Draft, DraftStorage } from './editor';

const KEY_PREFIX = `cairn.draft ${prefix} `;
const FORM_PREFIX = `cairn.form ${prefix} `;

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
  forgetFormDrafts('');
  for (const hunt of huntsWithDrafts()) {
    sessionStorage.removeItem(KEY_PREFIX + hunt);
    localStorage.removeItem(KEY_PREFIX + hunt);
  }
}

/**
 * State of a form for a new hunt, which this tab gets back after a reload or a visit to another page. `toStore` leaves
 * out what JSON cannot hold.
 */
export function useFormDraft<T>(name: string, initial: T, toStore = (value: T) => value) {
  const [{ key, first }] = useState(() => {
    const key = `${FORM_PREFIX}${location.pathname} ${name}`;
    try {
      return { key, first: (JSON.parse(sessionStorage.getItem(key) ?? 'null') as T | null) ?? initial };
    } catch {
      return { key, first: initial };
    }
  });
  const [value, setValue] = useState(first);

  useEffect(() => {
    try {
      // Removed first, so that a full storage does not leave an outdated value.
      sessionStorage.removeItem(key);
      if (value !== initial) sessionStorage.setItem(key, JSON.stringify(toStore(value)));
    } catch {
      // The form still works, until a reload.
    }
  }, [value]);
  return [value, setValue] as const;
}

/** Removes the state of the form at a path, or of all forms if the path is empty. */
export function forgetFormDrafts(path: string): void {
  try {
    const keys = Object.keys(sessionStorage).filter((key) => key.startsWith(FORM_PREFIX + (path && `${path} `)));
    for (const key of keys) sessionStorage.removeItem(key);
  } catch {
    // Without storage, there is none.
  }
}
