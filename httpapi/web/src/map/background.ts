import L from 'leaflet';
import type { Hunt } from '../data/model';
import { onGround, planOf } from './picture';

export type Background = NonNullable<Hunt['map']>;

export const MAX_ZOOM = 20;
/** Most tile servers end here. Deeper levels magnify these tiles. */
const MAX_TILE_ZOOM = 19;

const planBounds = () => L.latLngBounds([-1, 0], [0, 1]);

/** Shows all of a plan, below the controls. */
export function showPlan(map: L.Map) {
  map.fitBounds(planBounds(), { animate: false, paddingTopLeft: [4, 64], paddingBottomRight: [4, 16] });
}

export function boundsOf(map: Background = {}): L.LatLngBounds | undefined {
  const { bounds = [], corners } = map;
  if (planOf(map)) return planBounds();
  if (corners) return L.latLngBounds([...corners, onGround(corners, { x: 1, y: 1 })].map(({ lat, lon }) => [lat, lon]));
  const [west = 0, south = 0, east = 0, north] = bounds;
  return north === undefined ? undefined : L.latLngBounds([south, west], [north, east]);
}

/** Returns the layer of a hunt's background, if it has one. It rejects if a PMTiles archive cannot be read. */
export async function backgroundLayer(map: Background, urlOf: (id: string) => string): Promise<L.Layer | undefined> {
  const bounds = boundsOf(map);
  if (map.image && bounds) return L.imageOverlay(urlOf(map.image), bounds, { pane: 'tilePane' });
  // OpenStreetMap's servers reject requests without a referrer.
  if (map.tiles)
    return L.tileLayer(map.tiles, { maxZoom: MAX_ZOOM, maxNativeZoom: MAX_TILE_ZOOM, referrerPolicy: 'origin' });
  if (!map.pmtiles) return undefined;

  const { PMTiles, TileType, leafletRasterLayer } = await import('pmtiles');
  // A PMTiles object caches a failed request forever, so every attempt makes a new one.
  const archive = new PMTiles(urlOf(map.pmtiles));
  const { tileType, minZoom, maxZoom } = await archive.getHeader();
  let layer: L.Layer;
  // Neither library's layer reports a tile that failed. Both ignore one that was aborted.
  const getZxy = archive.getZxy.bind(archive);
  archive.getZxy = (...tile) =>
    getZxy(...tile).catch((error: Error) => {
      if (error.name !== 'AbortError') layer.fire('tileerror');
      throw new DOMException(error.message, 'AbortError');
    });
  if (tileType !== TileType.Mvt) {
    layer = leafletRasterLayer(archive, {
      maxZoom: MAX_ZOOM,
      minNativeZoom: minZoom,
      maxNativeZoom: maxZoom,
    }) as L.Layer;
    return layer;
  }
  const { leafletLayer } = await import('protomaps-leaflet');
  // The casts bridge the library's declarations, which name its own copies of pmtiles and Leaflet.
  const options = { url: archive as never, flavor: 'light', lang: document.documentElement.lang, maxDataZoom: maxZoom };
  layer = leafletLayer({ ...options, maxZoom: MAX_ZOOM }) as unknown as L.Layer;
  return layer;
}
