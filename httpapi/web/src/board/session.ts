import { api, asApiError, newKey } from '../data/api';
import { sleep } from '../data/browser';
import { ensureSessionKey } from '../data/credentials';
import { pageLifetime } from '../data/live';
import { backoff } from '../data/task';

/** Returns the display token in a link. It has a cookie of its own, so it replaces no staff or team session. */
export function displayTokenIn(link: string): string | undefined {
  return /#token=(cairn_d_[\w-]+)/.exec(link)?.[1];
}

export async function signIn(token: string): Promise<void> {
  ensureSessionKey(newKey());
  await api.POST('/v1/session', { body: { token } });
}

/** Takes any token out of the address, and signs in with a display token. It waits for a server that is unavailable. */
export async function followLink(): Promise<void> {
  const token = displayTokenIn(location.hash);
  history.replaceState(null, '', location.pathname + location.search);
  if (!token) return;

  for (let attempt = 0; ; attempt++) {
    try {
      return await signIn(token);
    } catch (error) {
      if (!asApiError(error).transient) return;
      await sleep(backoff(attempt), pageLifetime);
    }
  }
}
