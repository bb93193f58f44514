/** The map of the player app, the editor and the live page. Only modules that load on demand may import it. */

import L from 'leaflet';
import 'leaflet/dist/leaflet.css';
import { Maximize, Minus, Plus } from 'lucide-preact';
import { useEffect, useRef, type ReactNode } from 'preact/compat';
import { t } from '../i18n';
import { IconButton } from '../ui/Button';
import { MAX_ZOOM } from './background';
import './map.css';

/** The closest view that is chosen automatically: a few hundred meters across. */
export const PLACE_ZOOM = 17;

/** Fills an element of the class "map". `onCreate` is called once, and must set the view. */
export function MapCanvas({ label, onCreate }: { label: string; onCreate: (map: L.Map) => void }) {
  const container = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const options = { zoomControl: false, attributionControl: false, maxZoom: MAX_ZOOM, zoomSnap: 0.25 };
    const map = L.map(container.current!, options);
    onCreate(map);
    L.control.scale({ imperial: false }).addTo(map);
    const resize = new ResizeObserver(() => map.invalidateSize());
    resize.observe(map.getContainer());
    return () => {
      resize.disconnect();
      map.remove();
    };
  }, []);
  return <div ref={container} className="map-canvas" role="group" aria-label={label} />;
}

interface ControlsProps {
  map: L.Map;
  fitLabel?: string;
  onFit: () => void;
  /** Further buttons, which come first. */
  children?: ReactNode;
}

export function MapControls({ map, fitLabel = t.map.fit, onFit, children }: ControlsProps) {
  return (
    <div className="map-controls row">
      {children}
      <IconButton icon={Maximize} label={fitLabel} onClick={onFit} />
      <IconButton icon={Plus} label={t.picture.zoomIn} onClick={() => map.zoomIn()} />
      <IconButton icon={Minus} label={t.picture.zoomOut} onClick={() => map.zoomOut()} />
    </div>
  );
}

/** Shows an area. The padding, in pixels, leaves room for the controls, and for markers and their labels. */
export function showBounds(map: L.Map, bounds: L.LatLngBounds, padding: { top: number; side: number; bottom: number }) {
  map.fitBounds(bounds, {
    animate: false,
    maxZoom: PLACE_ZOOM,
    paddingTopLeft: [padding.side, padding.top],
    paddingBottomRight: [padding.side, padding.bottom],
  });
}
