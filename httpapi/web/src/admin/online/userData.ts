/** Fills in docs/deploy/user-data.sh, the text that installs Cairn on a rented server. */

const TOKEN_KEY = 'cairn rented server token';

/** The link goes between single quotes in a script that runs as root, so it may contain none, and no line break. */
export function isArchiveLink(link: string): boolean {
  return /^https:\/\/[\w.~:/?@$&()+,;=%-]+$/.test(link) && /\.(zip|tar\.gz)(\?|$)/.test(link);
}

/** Returns the script with its settings, or undefined if the link is not that of an archive. */
export function fillUserData(script: string, archive: string, token: string): string | undefined {
  if (!isArchiveLink(archive)) return undefined;
  // A function, because "$" has a meaning in a replacement text.
  return script
    .replace(/^archive=''/m, () => `archive='${archive}'`)
    .replace(/^admin_token=''/m, () => `admin_token='${token}'`)
    .replaceAll('\r\n', '\n'); // a clone on Windows may have changed the line ends
}

/** Returns the link that signs in to the new server, or undefined unless the text is an IPv4 address. */
export function signInLink(address: string, token: string): string | undefined {
  const isAddress = /^\d{1,3}(\.\d{1,3}){3}$/.test(address) && address.split('.').every((n) => Number(n) < 256);
  return isAddress ? `https://${address}/admin#token=${token}` : undefined;
}

/** Returns the admin token for the new server. It stays the same in this tab, because renting one takes a while. */
export function newServerToken(): string {
  const random = crypto.getRandomValues(new Uint8Array(32));
  let token = `cairn_a_${Array.from(random, (byte) => byte.toString(16).padStart(2, '0')).join('')}`;
  try {
    token = sessionStorage.getItem(TOKEN_KEY) ?? token;
    sessionStorage.setItem(TOKEN_KEY, token);
  } catch {
    // The token then lasts as long as the page.
  }
  return token;
}
