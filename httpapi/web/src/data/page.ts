/** What the server wrote into the page, and the URLs that follow from it. */

function meta(name: string): string {
  return globalThis.document?.querySelector<HTMLMetaElement>(`meta[name="cairn-${name}"]`)?.content ?? '';
}

/** The external path prefix of the node, without a trailing slash: "" or "/games". */
export const prefix = meta('prefix');

/** The id of the page's hunt, or "" on the home page. */
export const huntId = meta('hunt');

/** The origin of map tiles that the page's Content-Security-Policy allows, or "". */
export const tileOrigin = meta('tiles');

/** The files of the player app, including those that it loads on demand. */
export const assets = meta('assets').split(' ');

/** The further files that only a hunt with offline play needs. */
export const offlineAssets = meta('offline-assets').split(' ');

/** The languages into which the page is translated. */
export const pageLanguages = meta('languages').split(' ');

/** The languages from which the server chose the page's, best first. Requests send them, so a hunt's texts agree. */
export const preferredLanguages = meta('preference').split(' ');

/** Returns the path of a hunt's player app. The server answers every path below it with the same page. */
export function huntPath(hunt = huntId): string {
  return `${prefix}/h/${hunt}`;
}

/** The object URLs of photos that wait on this phone, by the ids that offline play has given them. */
export const localMedia = new Map<string, string>();

/** Returns the id of an entry's photo in the provisional state. A key has half as many hex digits as a hash. */
export function localMediaId(key: string): string {
  return key + key;
}

/** Returns the URL of an uploaded file. The service worker keeps the files of unlocked clues for offline use. */
export function mediaUrl(id: string, hunt = huntId): string {
  return localMedia.get(id) ?? `${prefix}/v1/hunts/${hunt}/media/${encodeURIComponent(id)}`;
}

/** Returns the URL of a photo or video of the slideshow, the feed or the album. */
export function sharedPhotoUrl(id: string): string {
  return `${prefix}/v1/hunts/${huntId}/photos/${id}`;
}

/** Returns the absolute URL of the player app, for QR codes and links that are shared. */
export function shareUrl(hunt: { id: string; url?: string }): string {
  return hunt.url ?? location.origin + huntPath(hunt.id);
}

/**
 * Reports whether the page's policy allows a URL template of tiles. The policy is fixed when the page loads, so it
 * lacks the origin after a team joins a private hunt, and after an organizer changes it. The page is then reloaded if
 * it may be, once for each origin.
 */
export function allowTiles(tiles: string | undefined, mayReload: boolean): boolean {
  if (!tiles) return true;
  const { origin } = new URL(tiles);
  if (tileOrigin && origin === new URL(tileOrigin).origin) return true;
  if (mayReload) reloadOnce(`${huntPath()} ${origin}`);
  return false;
}

/** Reloads the page, unless this tab has done so for the same reason. */
export function reloadOnce(reason: string): void {
  try {
    const key = `cairn reloaded ${reason}`;
    if (sessionStorage.getItem(key)) return;
    sessionStorage.setItem(key, 'true');
    location.reload();
  } catch {
    // Without storage, a reload could repeat for ever.
  }
}

/** Returns the link with which players register. The code is in the fragment, which browsers do not send. */
export function invitationUrl(hunt: Parameters<typeof shareUrl>[0], registrationCode?: string): string {
  return shareUrl(hunt) + (registrationCode ? `#register=${encodeURIComponent(registrationCode)}` : '');
}

/** Returns the address at which players type a code. The home page is shorter, but takes only generated codes. */
export function typedAddress(hunt: { id: string; url?: string; registration: string }, code = ''): string {
  const isGenerated = hunt.registration === 'closed' || /^\w{4}-\w{4}-\w{4}$/.test(code); // as a card's code is
  return isGenerated ? shareUrl(hunt).replace(/\/h\/[^/]+$/, '') : shareUrl(hunt);
}
