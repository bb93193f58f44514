import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { luminance, palette } from './palette';

const css = readFileSync('src/ui/tokens.css', 'utf8');

function contrast(a: string, b: string): number {
  const ratio = (luminance(a) + 0.05) / (luminance(b) + 0.05);
  return Math.max(ratio, 1 / ratio);
}

/** The backgrounds on which each token is the color of text. */
const backgrounds = {
  '--accent': ['--bg', '--surface', '--sunken', '--accent-tint'],
  '--text': ['--accent-tint'],
  '--muted': ['--accent-tint'],
  '--on-accent': ['--accent-fill'],
  '--on-brand': ['--brand', '--brand-pin'],
  '--on-brand-muted': ['--brand'],
  '--blaze': ['--brand'],
};

test('contrast is that of WCAG', () => {
  expect(contrast('#000000', '#ffffff')).toBeCloseTo(21);
  expect(contrast('#767676', '#ffffff')).toBeCloseTo(4.54);
  expect(contrast('#0000ff', '#ffffff')).toBeCloseTo(8.59);
});

test('text has the contrast of AA in both themes, throughout the color cube', { timeout: 60_000 }, () => {
  const levels = ['00', '1c', '39', '55', '71', '8e', 'aa', 'c6', 'e3', 'ff'];
  const colors = levels.flatMap((r) => levels.flatMap((g) => levels.map((b) => `#${r}${g}${b}`)));
  const failures: string[] = [];
  for (const color of colors) {
    const tokens = palette(color);
    for (const theme of [0, 1]) {
      function value(name: string): string {
        const themes = (tokens[name] ?? css.match(new RegExp(`${name}: .*`, 'g'))!.join()).match(/#\w{6}/g)!;
        return themes[theme] ?? themes[0];
      }
      for (const [text, list] of Object.entries(backgrounds)) {
        const low = list.filter((background) => !(contrast(value(text), value(background)) >= 4.5));
        failures.push(...low.map((background) => `${color} in theme ${theme}: ${text} on ${background}`));
      }
    }
  }
  expect(failures).toEqual([]);
});
