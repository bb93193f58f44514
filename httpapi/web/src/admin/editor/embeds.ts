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
