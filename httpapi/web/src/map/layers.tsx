/** Components for Leaflet's layers. */

import L from 'leaflet';
import { createPortal, useEffect, useLayoutEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { backgroundLayer, boundsOf, type Background } from './background';
import { Credit } from './Credit';
import type { Point } from './geometry';

interface LayerProps {
  map: L.Map;
  lat: number;
  lon: number;
}

interface MarkerProps extends LayerProps {
  /** A higher layer covers a lower one. */
  layer?: number;
  /** Makes the marker draggable. It is called during a drag, with a name that is the same for all of that drag. */
  onDrag?: (to: L.LatLng, drag: string) => void;
  children: ReactNode;
}

let drags = 0;

/** Renders its children at a position. */
export function Marker({ map, lat, lon, layer = 0, onDrag, children }: MarkerProps) {
  const [html] = useState(() => document.createElement('div'));
  const [marker] = useState(() => {
    const icon = L.divIcon({ html, className: '', iconSize: [0, 0] });
    return L.marker([lat, lon], { icon, draggable: !!onDrag, autoPan: true, keyboard: false });
  });
  const [dragging, setDragging] = useState(false);
  const latestOnDrag = useRef(onDrag);
  latestOnDrag.current = onDrag;
  useEffect(() => {
    marker.on('dragstart', () => {
      drags++;
      setDragging(true);
    });
    marker.on('drag', () => latestOnDrag.current?.(marker.getLatLng(), `drag ${drags}`));
    marker.on('dragend', () => setDragging(false));
    marker.addTo(map);
    return () => void marker.off('dragstart drag dragend').remove();
  }, [map, marker]);
  useEffect(() => {
    if (!dragging) marker.setLatLng([lat, lon]).setZIndexOffset(layer * 1000);
  }, [marker, lat, lon, layer, dragging]);
  return createPortal(children, html);
}

/** A circle with a radius in meters. */
export function Circle({ map, lat, lon, radius, className }: LayerProps & { radius: number; className: string }) {
  useEffect(() => {
    const circle = L.circle([lat, lon], { radius, className, interactive: false }).addTo(map);
    return () => void circle.remove();
  }, [map, lat, lon, radius, className]);
  return null;
}

/** The zoom level whose pixels are the units of a turned picture. */
const UNIT_ZOOM = 18;

/** A picture that is placed by three corners. The projection preserves angles, so it is turned without shearing. */
export function TurnedPicture(props: { map: L.Map; url: string; corners: Point[]; onError?: () => void }) {
  const { map, url, corners, onError } = props;
  const bounds = boundsOf({ corners })!;
  const origin = map.project(bounds.getNorthWest(), UNIT_ZOOM);
  const pixel = (at: L.LatLngExpression) => map.project(at, UNIT_ZOOM).subtract(origin);
  const [svg] = useState(() => L.SVG.create('svg'));
  const [layer] = useState(() => L.svgOverlay(svg, bounds, { pane: 'tilePane', zIndex: 2, className: 'map-turned' }));
  useEffect(() => {
    layer.addTo(map);
    return () => void layer.remove();
  }, [map, layer]);
  useLayoutEffect(() => {
    const size = pixel(bounds.getSouthEast());
    svg.setAttribute('viewBox', `0 0 ${size.x} ${size.y}`);
    layer.setBounds(bounds);
  }, [bounds.toBBoxString()]);

  const [start, right, bottom] = corners.map(({ lat, lon }) => pixel([lat, lon])) as [L.Point, L.Point, L.Point];
  const width = start.distanceTo(right) || 1;
  const height = start.distanceTo(bottom) || 1;
  const columns = [right.subtract(start).divideBy(width), bottom.subtract(start).divideBy(height), start];
  const transform = `matrix(${columns.flatMap(({ x, y }) => [x, y]).join(' ')})`;
  return createPortal(<image href={url} preserveAspectRatio="none" {...{ width, height, transform, onError }} />, svg);
}

interface BackgroundProps {
  map: L.Map;
  source: Background;
  /** Whether the page's Content-Security-Policy allows the source. If not, only its attribution is shown. */
  allowed: boolean;
  /** Returns the URL of an uploaded file. */
  urlOf: (id: string) => string;
  onError?: () => void;
  onTileLoad?: () => void;
  /** It is called if the source is an archive of a kind that cannot be drawn, so that loading it again will not help. */
  onUndrawable?: () => void;
}

/** A hunt's tiles or picture, with their attribution. */
export function BackgroundLayer({ map, source, allowed, urlOf, onError, onTileLoad, onUndrawable }: BackgroundProps) {
  useEffect(() => {
    if (!allowed || source.corners) return undefined;
    let removed = false;
    const fail = () => void onError?.();
    const events = { error: fail, tileerror: fail, tileload: () => onTileLoad?.() };
    const loading = backgroundLayer(source, urlOf, () => removed || onUndrawable?.()).then(
      (layer) => (removed ? undefined : layer?.on(events).addTo(map)),
      fail,
    );
    return () => {
      removed = true;
      void loading.then((layer) => layer?.remove());
    };
  }, [map, allowed, JSON.stringify(source)]);
  return (
    <>
      {source.image && source.corners && (
        <TurnedPicture map={map} url={urlOf(source.image)} corners={source.corners} onError={onError} />
      )}
      <Credit source={source} />
    </>
  );
}
