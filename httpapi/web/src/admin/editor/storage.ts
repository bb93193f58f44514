import { useEffect, useState } from 'preact/compat';
import { newKey } from '../../data/api';
import { prefix } from '../../data/page';
import type { Draft, DraftStorage } from './editor';

const KEY_PREFIX = `cairn.draft ${prefix} `;
const FORM_PREFIX = `cairn.form ${prefix} `;

/** Returns the keys of drafts, oldest first. Without a hunt, they are those of all hunts. */
function draftKeys(storage: Storage, hunt?: string): string[] {
  const isDraft = (key: string) => key.startsWith(KEY_PREFIX) && (!hunt || huntOf(key) === hunt);
  return Object.keys(storage).filter(isDraft).sort();
}

const huntOf = (key: string) => key.slice(KEY_PREFIX.length).split(' ')[0]!;

/**
 * Keeps a hunt's draft twice. sessionStorage gives each tab its own draft back after a reload. localStorage outlasts
 * the tab, and has an entry for each draft, so that two tabs never overwrite each other. A tab without a draft of its
 * own continues the newest entry, and a tab removes only the entry that it has continued.
 */
export function draftStorage(hunt: string): DraftStorage {
  const key = KEY_PREFIX + hunt;
  let own: string | null = null;
  return {
    load() {
      try {
        const newest = draftKeys(localStorage, hunt).at(-1);
        own = sessionStorage.getItem(key) ?? (newest ? localStorage.getItem(newest) : null);
        return own ? (JSON.parse(own) as Draft) : undefined;
      } catch {
        return undefined;
      }
    },
    store(draft) {
      try {
        // Removed first, so that a failure below does not leave an outdated draft.
        sessionStorage.removeItem(key);
        for (const entry of draftKeys(localStorage, hunt)) {
          if (localStorage.getItem(entry) === own) localStorage.removeItem(entry);
        }

        own = draft ? JSON.stringify(draft) : null;
        if (own) {
          sessionStorage.setItem(key, own);
          localStorage.setItem(`${key} ${Date.now()} ${newKey()}`, own);
        }
        return true;
      } catch {
        return !draft;
      }
    },
  };
}

/** Removes the drafts of a hunt, or else of all hunts. */
export function forgetDrafts(hunt?: string): void {
  try {
    for (const storage of [sessionStorage, localStorage]) {
      for (const key of draftKeys(storage, hunt)) storage.removeItem(key);
    }
  } catch {
    // Without storage, there is none.
  }
}

/** Returns the ids of the hunts whose drafts this tab can read. */
export function huntsWithDrafts(): string[] {
  try {
    return [...new Set([...draftKeys(sessionStorage), ...draftKeys(localStorage)].map(huntOf))];
  } catch {
    return [];
  }
}

/** Removes the drafts of all hunts and forms, which contain answers that the next user of the browser must not read. */
export function forgetAllDrafts(): void {
  forgetFormDrafts('');
  forgetDrafts();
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
