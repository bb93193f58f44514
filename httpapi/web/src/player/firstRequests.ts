/**
 * On a first visit, the app asks for the session, the hunt and the team of a join link, in turn. On a weak signal each
 * request takes seconds, so this module sends all three while the app is still loading.
 */

import { assets, huntId, huntPath, prefix } from '../data/page';
import { prefetch } from '../data/prefetch';
import { fragmentCode } from './links';

// All pages share this script. A phone with a service worker has been here before, and starts from its stored state.
const isPlayerApp = assets[0] !== '';
if (isPlayerApp && !navigator.serviceWorker?.controller) {
  prefetch(new Request(`${prefix}/v1/whoami?hunt=${huntId}`));
  prefetch(new Request(`${prefix}/v1/hunts/${huntId}`));

  if (location.pathname === `${huntPath()}/join` && location.hash) {
    const body = JSON.stringify({ code: fragmentCode(location.hash), dry_run: true });
    const headers = { 'Content-Type': 'application/json' };
    prefetch(new Request(`${prefix}/v1/hunts/${huntId}/join`, { method: 'POST', headers, body }));
  }
}
