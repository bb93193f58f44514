/** What a scanned or pasted text is to this hunt. */
export type Scanned = { type: 'station' | 'join'; code: string } | { type: 'hunt' | 'otherHunt' | 'foreign' };

/** Classifies the content of a QR code. The bases are the URLs of this hunt's player app. */
export function parseLink(text: string, bases: string[]): Scanned {
  const url = parseUrl(text);
  const match = url && /^(.*\/h\/[a-z0-9][a-z0-9._-]*)(?:\/([^/]*))?\/?$/.exec(url.pathname);
  if (!match) return { type: 'foreign' };
  const [, path, page] = match;
  // Whatever takes a team's code also takes the registration code of a poster.
  const invited = page ? '' : registrationCodeIn(url.hash);
  const type = page === 'c' ? 'station' : page === 'join' || invited ? 'join' : undefined;
  const code = invited || fragmentCode(url.hash);
  // A team card of another hunt on this server may be that of another run, which only the server can tell.
  const scope = (app = '') => (type === 'join' && code ? app.replace(/[^/]+$/, '') : app);
  if (!bases.some((base) => scope(parseUrl(base)?.href) === scope(url.origin + path))) {
    return { type: type && code ? 'otherHunt' : 'foreign' };
  }
  return type && code ? { type, code } : { type: 'hunt' };
}

/** Classifies the content of a field that asks for a code of the given type. A pasted link is read like a scan. */
export function parseTyped(text: string, type: 'station' | 'join', bases: string[]): Scanned {
  return parseUrl(text) ? parseLink(text, bases) : { type, code: text.trim() };
}

/** Returns the code in a URL's fragment, such as "#AB%20C". */
export function fragmentCode(hash: string): string {
  try {
    return decodeURIComponent(hash.slice(1)).trim();
  } catch {
    return hash.slice(1); // a bare percent sign
  }
}

/** Returns the code in the fragment of an invitation, such as "#register=AB", or the empty string. */
export function registrationCodeIn(hash: string): string {
  return new URLSearchParams(hash.slice(1)).get('register') ?? '';
}

function parseUrl(text: string): URL | undefined {
  try {
    return /^https?:\/\//i.test(text.trim()) ? new URL(text.trim()) : undefined;
  } catch {
    return undefined;
  }
}
