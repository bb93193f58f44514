/** The voucher codes of a draft's prizes. There may be 100,000, so they are neither rendered nor sent with each check. */

import { asList, asObject, isObject, type Json, type JsonObject } from './json';

/** The server's limits: the codes of all prizes together, and the characters of one. */
export const MAX_CODES = 100_000;
export const MAX_CODE_LENGTH = 128;

/** Longer lists are abridged. */
const MAX_LISTED = 100;

export type Parsed = { codes: string[]; repeated: number } | { badLine: number };

/** Reads a code from each line, and leaves out those that are taken. It rejects tables and files that are not text. */
export function parseCodes(text: string, taken: Json[]): Parsed {
  const seen = new Set(taken);
  const codes: string[] = [];
  let repeated = 0;
  for (const [i, line] of text.split(/\r\n?|\n/).entries()) {
    const code = line.trim();
    if (!code) continue;
    if (/[\p{Cc}\ufffd",;]/u.test(code) || code.length > MAX_CODE_LENGTH) return { badLine: i + 1 };
    if (seen.has(code)) repeated++;
    else codes.push(code);
    seen.add(code);
  }
  return { codes, repeated };
}

export const allCodes = (document: JsonObject) =>
  asList(document.prizes).flatMap((prize) => asList(asObject(prize).codes));

function mapCodes(document: JsonObject, change: (codes: Json[]) => Json[]): JsonObject {
  if (!Array.isArray(document.prizes)) return document;
  const changed = (prize: Json) =>
    isObject(prize) && Array.isArray(prize.codes) ? { ...prize, codes: change(prize.codes) } : prize;
  return { ...document, prizes: document.prizes.map(changed) };
}

/** A marker depends only on its list, so that YAML that was typed before a reload still refers to it. */
function markerOf(codes: Json[]): string {
  const text = codes.join('\n');
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) >>> 0;
  return `(${codes.length} codes ${hash.toString(36)})`;
}

/** Replaces long lists of codes with a marker each, and back. */
export class CodeLists {
  private readonly lists = new Map<Json, Json[]>();

  abridge(document: JsonObject): JsonObject {
    return mapCodes(document, (codes) => {
      if (codes.length <= MAX_LISTED) return codes;
      const marker = markerOf(codes);
      this.lists.set(marker, codes);
      return [marker];
    });
  }

  restore(document: JsonObject): JsonObject {
    return mapCodes(document, (codes) => codes.flatMap<Json>((code) => this.lists.get(code) ?? [code]));
  }
}
