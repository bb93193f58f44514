import { render } from 'preact';
import { expect, test } from 'vitest';
import { Credit } from './Credit';

const osm = 'https://tile.openstreetmap.org/{z}/{x}/{y}.png';
const other = 'https://tiles.example.org/{z}/{x}/{y}.png';

test.each([
  [{ tiles: osm }, '© OpenStreetMap contributors', true],
  [{ tiles: osm, attribution: 'Class 5b' }, 'Class 5b © OpenStreetMap contributors', true],
  [{ tiles: osm, attribution: '© OpenStreetMap-Mitwirkende' }, '© OpenStreetMap-Mitwirkende', true],
  [{ pmtiles: 'id' }, '© OpenStreetMap contributors', true],
  [{ pmtiles: 'id', attribution: '<b>Survey</b>' }, '<b>Survey</b>', false],
  [{ tiles: other }, '', false],
  [{ image: 'id' }, '', false],
])('the credit of %j', (source, text, linked) => {
  const root = document.createElement('div');
  render(<Credit source={source} />, root);

  expect(root.textContent).toBe(text);
  expect(!!root.querySelector('a[href="https://www.openstreetmap.org/copyright"]')).toBe(linked);
});
