/** Components for Leaflet's layers. */

import L from 'leaflet';
import { createPortal, useEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { backgroundLayer, type Background } from './background';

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

interface BackgroundProps {
  map: L.Map;
  source: Background;
  /** Whether the page's Content-Security-Policy allows the source. If not, only its attribution is shown. */
  allowed: boolean;
  /** Returns the URL of an uploaded file. */
  urlOf: (id: string) => string;
  onError?: () => void;
  onTileLoad?: () => void;
}

/** A hunt's tiles or picture, with their attribution. */
export function BackgroundLayer({ map, source, allowed, urlOf, onError, onTileLoad }: BackgroundProps) {
  useEffect(() => {
    if (!allowed) return undefined;
    let removed = false;
    const fail = () => void onError?.();
    const events = { error: fail, tileerror: fail, tileload: () => onTileLoad?.() };
    const loading = backgroundLayer(source, urlOf).then(
      (layer) => (removed ? undefined : layer?.on(events).addTo(map)),
      fail,
    );
    return () => {
      removed = true;
      void loading.then((layer) => layer?.remove());
    };
  }, [map, allowed, JSON.stringify(source)]);
  return source.attribution ? <p className="map-attribution">{source.attribution}</p> : null;
}
