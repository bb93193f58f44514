import type { Background } from './background';

const OSM_CREDIT = '© OpenStreetMap contributors';
const OSM_TILES = /^https?:\/\/([\w-]+\.)*(openstreetmap\.(org|de|fr)|osm\.org)[:/]/i;

/**
 * A background's attribution. OpenStreetMap demands a credit that links to its license, so its tiles always get one.
 * So does a PMTiles archive without an attribution, because Protomaps builds its archives from OpenStreetMap.
 */
export function Credit({ source: { attribution = '', tiles = '', pmtiles } }: { source: Background }) {
  const needsOsm = OSM_TILES.test(tiles) || (!!pmtiles && !attribution);
  const text = needsOsm && !attribution.includes('OpenStreetMap') ? `${attribution} ${OSM_CREDIT}`.trim() : attribution;
  if (!text) return null;

  const [before, ...after] = text.split('OpenStreetMap');
  return (
    <p className="map-attribution">
      {before}
      {after.length > 0 && (
        <a href="https://www.openstreetmap.org/copyright" target="_blank" rel="noreferrer">
          OpenStreetMap
        </a>
      )}
      {after.join('OpenStreetMap')}
    </p>
  );
}
