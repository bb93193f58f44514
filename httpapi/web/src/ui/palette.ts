/** The shades of a brand's color. Each has a range of luminance, which guarantees its contrast whatever the hue. */

const channels = (color: string) => [1, 3, 5].map((at) => parseInt(color.slice(at, at + 2), 16));

/** Returns the relative luminance of #rrggbb (https://www.w3.org/TR/WCAG22/#dfn-relative-luminance). */
export function luminance(color: string): number {
  const [r, g, b] = channels(color).map((c) => (c <= 10 ? c / 255 / 12.92 : ((c / 255 + 0.055) / 1.055) ** 2.4));
  return 0.2126 * r! + 0.7152 * g! + 0.0722 * b!;
}

/** Mixes a color with as little of a gray level as it takes for its luminance to fit. */
function mix(color: string, gray: number, fits: (luminance: number) => boolean): string {
  let mixed = color;
  for (let percent = 1; percent <= 100 && !fits(luminance(mixed)); percent++) {
    const parts = channels(color).map((c) => Math.round(c + ((gray - c) * percent) / 100));
    mixed = `#${parts.map((c) => c.toString(16).padStart(2, '0')).join('')}`;
  }
  return mixed;
}

/** See --light and --dark in tokens.css. */
const byTheme = (light: string, dark: string) => `var(--light,${light}) var(--dark,${dark})`;

/** Returns the tokens of tokens.css that a color replaces. There are none unless it has the form #rrggbb. */
export function palette(color = ''): Record<string, string> {
  if (!/^#[\da-f]{6}$/i.test(color)) return {};
  const atMost = (limit: number) => mix(color, 0, (value) => value <= limit);
  const atLeast = (limit: number) => mix(color, 255, (value) => value >= limit);
  // A darkened yellow is no longer yellow, so a bright color is used as it is, on nearly black.
  const bright = luminance(color) >= 0.3;
  const surface = atMost(bright ? 0.012 : 0.12);
  return {
    '--brand-color': color,
    '--brand': surface,
    '--on-brand': '#ffffff',
    '--on-brand-muted': atLeast(0.8),
    '--blaze': atLeast(Math.max(0.3, 4.8 * (luminance(surface) + 0.05) - 0.05)),
    '--brand-pin': atMost(0.17),
    '--accent': byTheme(atMost(0.08), atLeast(0.45)),
    '--accent-fill': byTheme(bright ? color : atMost(0.17), atLeast(0.3)),
    '--accent-edge': byTheme(atMost(Math.min(0.2, luminance(color) / 3)), atMost(0.12)),
    '--accent-tint': byTheme(atLeast(0.8), atMost(0.03)),
    '--on-accent': byTheme(bright ? '#111111' : '#ffffff', '#111111'),
  };
}
