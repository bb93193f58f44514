/**
 * What accompanies the cookie of a staff session. A browser sends a cookie to every port of its host, so the session is
 * bound to a key in local storage, which only this origin can read.
 */

const STORAGE_KEY = 'cairn session key';

/** A token that the console holds in memory while the cluster cannot store a session. */
export const fallback: { token?: string } = {};

/** Stores a random value as this browser's session key, unless it has one. */
export function ensureSessionKey(random: string): void {
  try {
    if (!localStorage.getItem(STORAGE_KEY)) localStorage.setItem(STORAGE_KEY, random);
  } catch {
    // The session will have no key, so it cannot create tokens.
  }
}

/** Returns the headers that every request to the API needs. A player's browser has none. */
export function credentials(): Record<string, string> {
  const headers: Record<string, string> = fallback.token ? { Authorization: `Bearer ${fallback.token}` } : {};
  try {
    const key = localStorage.getItem(STORAGE_KEY);
    return key ? { ...headers, 'Cairn-Session-Key': key } : headers;
  } catch {
    return headers;
  }
}

/** Adds the credentials to headers that do not have their own. */
export function addCredentials(headers: Headers): Headers {
  for (const [name, value] of Object.entries(credentials())) {
    if (!headers.has(name)) headers.set(name, value);
  }
  return headers;
}
