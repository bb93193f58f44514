/** Fills in docs/deploy/user-data.sh, the text that installs Cairn on a rented server. */

import { hex } from '@scure/base';
import { generateHybridIdentity, identityToRecipient } from 'age-encryption';

const STORAGE_KEY = 'cairn rented server keys';

/** The link goes between single quotes in a script that runs as root, so it may contain none, and no line break. */
export function isArchiveLink(link: string): boolean {
  return /^https:\/\/[\w.~:/?@$&()+,;=%-]+$/.test(link) && /\.(zip|tar\.gz)(\?|$)/.test(link);
}

/** A bucket of an S3-compatible store, as the organizer has typed it. */
export type Bucket = Record<keyof typeof BUCKET_FORMS, string>;

/** The valid values. Like the link, none may contain a quote or a line break. */
const BUCKET_FORMS = {
  endpoint: /^(https:\/\/)?(\{bucket\}\.)?[\w-]+(\.[\w-]+)+(:\d+)?\/?$/,
  name: /^[a-z\d][a-z\d.-]{1,61}[a-z\d]$/,
  accessKey: /^[!#-&(-~]+$/,
  secretKey: /^[!#-&(-~]+$/,
  region: /^[\w-]*$/,
};

export const BUCKET_FIELDS = Object.keys(BUCKET_FORMS) as (keyof Bucket)[];

export const isValid = (bucket: Bucket, field: keyof Bucket) => BUCKET_FORMS[field].test(bucket[field]);

/** What the browser generates for a new server. */
export interface ServerKeys {
  adminToken: string;
  /** The public key that encrypts the backups, and the private key that restores them. */
  recipient: string;
  identity: string;
}

function backupSettings(bucket: Bucket, { recipient, identity }: ServerKeys) {
  return {
    // Each key gets its own prefix, so next year's server can use the bucket without finding backups that it cannot read.
    backup_to: `s3://${bucket.name}/cairn-${recipient.slice(-8)}`,
    backup_endpoint: bucket.endpoint.replace(/^(https:\/\/)?/, 'https://'),
    backup_region: bucket.region,
    backup_access_key: bucket.accessKey,
    backup_secret_key: bucket.secretKey,
    backup_recipient: recipient,
    backup_identity: identity,
  };
}

/** Returns the script with its settings, or undefined if the link or the bucket is not valid. */
export function fillUserData(
  script: string,
  archive: string,
  keys: ServerKeys,
  bucket: Bucket | 'none',
): string | undefined {
  if (!isArchiveLink(archive)) return undefined;
  if (bucket !== 'none' && !BUCKET_FIELDS.every((field) => isValid(bucket, field))) return undefined;

  const backups = bucket === 'none' ? { backup_to: 'none' } : backupSettings(bucket, keys);
  const settings: Record<string, string> = { archive, admin_token: keys.adminToken, ...backups };
  return script
    .replace(/^(\w+)=''/gm, (_, name: string) => `${name}='${settings[name] ?? ''}'`)
    .replaceAll('\r\n', '\n'); // a clone on Windows may have changed the line ends
}

/** Returns the link that signs in to the new server, or undefined unless the text is an IPv4 address. */
export function signInLink(address: string, token: string): string | undefined {
  const isAddress = /^\d{1,3}(\.\d{1,3}){3}$/.test(address) && address.split('.').every((n) => Number(n) < 256);
  return isAddress ? `https://${address}/admin#token=${token}` : undefined;
}

let serverKeys: Promise<ServerKeys> | undefined;

/** Returns the keys for the new server. They stay the same in this tab, because renting a server takes a while. */
export const newServerKeys = () => (serverKeys ??= generateKeys());

async function generateKeys(): Promise<ServerKeys> {
  const identity = await generateHybridIdentity();
  let keys = {
    adminToken: `cairn_a_${hex.encode(crypto.getRandomValues(new Uint8Array(32)))}`,
    recipient: await identityToRecipient(identity),
    identity,
  };

  try {
    keys = JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? 'null') ?? keys;
    sessionStorage.setItem(STORAGE_KEY, JSON.stringify(keys));
  } catch {
    // The keys then last as long as the page.
  }
  return keys;
}
