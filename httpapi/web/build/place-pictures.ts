/** Takes the pictures of the hiding places from OpenMoji, so that the build contains none of its other pictures. */

import { createRequire } from 'node:module';
import type { Plugin } from 'vite';
import { AREAS, CREDIT } from '../src/admin/hiding/places.ts';

const MODULE = /^virtual:place-pictures$/;

/** Returns the SVG elements of a picture, which is 72 units wide and high. */
function elementsOf(name: string): string {
  const { icons } = createRequire(import.meta.url)('@iconify-json/openmoji/icons.json');
  if (!icons[name]) throw new Error(`OpenMoji has no picture "${name}"`);
  return icons[name].body;
}

/** OpenMoji has no fridge, so its food and its snowflake are arranged in the outline of an open fridge. */
function fridge(): string {
  const item = (name: string, x: number, y: number) =>
    `<g transform="translate(${x} ${y}) scale(.21)">${elementsOf(name)}</g>`;
  return [
    '<g fill="#fff" stroke="#000" stroke-width="2" stroke-linecap="round" stroke-linejoin="round">',
    '<rect x="13" y="4" width="34" height="62" rx="3"/><path fill="#d5eefb" d="M13 24h34v42H13z"/>',
    '<path d="M47 24l15 3v42l-15-3zM18 12v7M13 43h34M13 61h34M17 66v2M43 66v2M47 43l15 3M47 57l15 3"/></g>',
    item('snowflake', 24, 6.5),
    item('cheese-wedge', 15, 30),
    item('glass-of-milk', 31, 28),
    item('carrot', 15, 45.5),
    item('broccoli', 30, 45.5),
    item('beverage-box', 47, 30),
  ].join('');
}

/** Returns an SVG file. It is copied into hunts and their exports, so it carries its own attribution. */
function fileOf(name: string): string {
  const isAdapted = name === 'fridge';
  const credit = `${isAdapted ? 'Adapted from' : 'From'} ${Object.values(CREDIT).join(', ')}`;
  const root = '<svg xmlns="http://www.w3.org/2000/svg" width="288" height="288" viewBox="0 0 72 72">';
  return `${root}<desc>${credit}</desc>${isAdapted ? fridge() : elementsOf(name)}</svg>`;
}

export function placePictures(): Plugin {
  function load() {
    const names: Record<string, string> = Object.assign({ treasure: 'treasure-chest' }, ...Object.values(AREAS));
    const files = Object.entries(names).map(([place, name]) => [place, fileOf(name)]);
    return `export default ${JSON.stringify(Object.fromEntries(files))};`;
  }
  return {
    name: 'place-pictures',
    resolveId: { filter: { id: MODULE }, handler: (id) => id },
    load: { filter: { id: MODULE }, handler: load },
  };
}
