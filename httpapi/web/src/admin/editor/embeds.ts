/** The uploads in a Markdown text, and the markers that stand for them in a form. */

/** An image or a link whose destination is an upload. */
export interface Embed {
  source: string;
  description: string;
}

const EMBED = /!?\[((?:\\.|[^\\[\]])*)\]\(<?media:[0-9a-f]{64}[^)\n]*\)/g;
const MARKER = /\[▣(\d+)\]/g;

export const marker = (index: number) => `[▣${index + 1}]`;

/** Returns the distinct embeds of a text, in order. */
export function embedsOf(text: string): Embed[] {
  const found = new Map([...text.matchAll(EMBED)].map(([source, description]) => [source, description!]));
  return [...found].map(([source, description]) => ({ source, description: description.replace(/\\(.)/g, '$1') }));
}

export function withMarkers(text: string, embeds: Embed[]): string {
  return text.replace(EMBED, (source) => {
    const index = embeds.findIndex((embed) => embed.source === source);
    return index < 0 ? source : marker(index);
  });
}

/** The inverse of withMarkers. A marker without an embed stays as it is. */
export function withEmbeds(text: string, embeds: Embed[]): string {
  return text.replace(MARKER, (typed, number) => embeds[number - 1]?.source ?? typed);
}

/** Returns the source of an embed with another description. */
export function described({ source }: Embed, description: string): string {
  return source.replace(/\[.*\](?=\(<?media:)/s, () => `[${description.replace(/[\\[\]]/g, '\\$&')}]`);
}

const uploadOf = (source: string) => /media:([0-9a-f]{64})/.exec(source)![1]!;

/** Returns the embeds of a translation, numbered as in its original, followed by those that only it has. */
export function embedsOfTranslation(original: string, translation: string): Embed[] {
  const own = embedsOf(translation);
  const same = (embed: Embed) => own.find(({ source }) => uploadOf(source) === uploadOf(embed.source)) ?? embed;
  return [...new Set([...embedsOf(original).map(same), ...own])];
}

/** A hunt file may also show a picture with an element, which has no marker. */
const UPLOAD = new RegExp(String.raw`${EMBED.source}|<[iI][mM][gG]\s[^<>]*media:[0-9a-f]{64}[^<>]*>`, 'g');

function kindOf(source: string): string {
  if (/media:[0-9a-f]{64}#(audio|video)/.test(source)) return 'recording';
  return source.startsWith('[') ? 'download' : 'picture';
}

/** Returns a translation as players get it, with the uploads of its original. The rule is the server's: embeds.go. */
export function withUploadsOf(original: string, translation: string): string {
  const originals = [...original.matchAll(UPLOAD)];
  const own = translation.match(UPLOAD) ?? [];
  const inOriginal = new Set(originals.map(([source]) => uploadOf(source)));
  const replaced = new Set(own.filter((source) => !inOriginal.has(uploadOf(source))).map(kindOf));
  const present = new Set(own.map(uploadOf));

  const parts = { before: [] as string[], after: [] as string[] };
  for (const { 0: source, index } of originals) {
    const followsWords = original.slice(0, index).replace(UPLOAD, '').trim() !== '';
    const isMissing = !present.has(uploadOf(source)) && !replaced.has(kindOf(source));
    if (isMissing) parts[followsWords ? 'after' : 'before'].push(source);
    present.add(uploadOf(source));
  }
  return [...parts.before, translation, ...parts.after].join('\n\n');
}

/** Removes an upload from a text, whatever its description. */
export function withoutUpload(text: string, { source }: Embed): string {
  return text.replace(EMBED, (found) => (uploadOf(found) === uploadOf(source) ? '' : found)).trimEnd();
}
