/** Makes a first visit on a slow link short, and never blank. */

import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { Plugin, Rolldown } from 'vite';

/**
 * Makes a page request all of its scripts at once. It also makes room for the line of text that the server writes,
 * which shows until those scripts have run.
 */
export function firstScreen(): Plugin {
  return {
    name: 'first-screen',
    transformIndexHtml: {
      order: 'post',
      handler(html, { chunk, path }) {
        if (path === '/docs.html') return html;

        // A browser would find the entry's imports only a round trip later. See vite.config.ts for why these elements
        // are scripts, and not preloads.
        const script = (name: string, attributes = '') =>
          `<script type="module"${attributes} crossorigin src="./${name}"></script>`;
        const first = chunk!.imports.find((name) => name.startsWith('assets/first-'))!;
        const others = chunk!.imports.filter((name) => name !== first).map((name) => script(name));

        // In the head, style sheets would keep the line from being painted. The page's script still waits for them.
        const sheet = / *<link rel="stylesheet".*\n/g;
        return html
          .replace(sheet, '')
          .replace('<script', [script(first, ' async fetchpriority="high"'), ...others, '<script'].join('\n    '))
          .replace('<div id="root"></div>', '<div id="root"><!--placeholder--></div>')
          .replace('  </body>', `${html.match(sheet)!.join('')}  </body>`);
      },
    },
  };
}

const ICON = /\/lucide-preact\/.*\/icons\/(?!index\.)/;

const sources = new Map<string, string>();
function sourceOf(id: string): string {
  if (!sources.has(id)) sources.set(id, readFileSync(id, 'utf8'));
  return sources.get(id)!;
}

/**
 * Returns the modules that import an icon by one of its names. All icons come from one index, so in the graph of
 * modules a screen with one icon depends on every icon, including those of the console.
 */
function importersOfIcon(id: string, context: Rolldown.ChunkingContext): string[] {
  const index = id.replace(/icons\/[^/]+$/, 'lucide-preact.mjs');
  const line = sourceOf(index)
    .split('\n')
    .find((line) => line.includes(`/icons/${basename(id)}`))!;
  const names = [...line.matchAll(/default as (\w+)/g)].map(([, name]) => name);

  const statement = new RegExp(`import {[^}]*\\b(${names.join('|')})\\b[^}]*} from 'lucide-preact'`);
  return context.getModuleInfo(index)!.importers.filter((module) => statement.test(sourceOf(module)));
}

/** Reports whether the player app loads a module at once. */
function startsPlayer(id: string, context: Rolldown.ChunkingContext): boolean {
  const importers = new Set(ICON.test(id) ? importersOfIcon(id, context) : [id]);
  for (const module of importers)
    for (const next of context.getModuleInfo(module)?.importers ?? []) importers.add(next);
  return [...importers].some((module) => module.endsWith('/player.html'));
}

/**
 * What the player app starts with, except its screens, is one bundle, which all pages share. By default, each
 * combination of pages that share a module gets a file, and the headers of a request outweigh an icon.
 */
export const groups: Rolldown.CodeSplittingGroup[] = [
  // This script is small, and runs without waiting for the others.
  { name: 'first', test: /\/src\/(ui\/reload|player\/firstRequests)\.ts$/ },
  {
    name: (id, context) => (startsPlayer(id, context) ? 'common' : null),
    test: /preload-helper|\/node_modules\/|\/src\/(data|i18n|map|offline|ui)\/|\/src\/player\/.*\.ts$/,
  },
  { name: 'icons', test: ICON }, // those that remain
];
