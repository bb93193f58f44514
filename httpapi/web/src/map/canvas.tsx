/** The map of the player app, the editor and the live page. Only modules that load on demand may import it. */

import L from 'leaflet';
import 'leaflet/dist/leaflet.css';
import { Maximize, Minus, Plus } from 'lucide-preact';
import { useEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { t } from '../i18n';
import { IconButton } from '../ui/Button';
import { MAX_ZOOM } from './background';
import './map.css';
import { aspectOf } from './picture';

/** The closest view that is chosen automatically: a few hundred meters across. */
export const PLACE_ZOOM = 17;

/** Makes the longer side of a plan about 1,300 pixels at PLACE_ZOOM. */
const PLAN_SCALE = 0.01;

function planOptions(aspect: number): L.MapOptions {
  const height = PLAN_SCALE / Math.max(1, aspect);
  const crs = { ...L.CRS.Simple, transformation: new L.Transformation(height * aspect, 0, -height, 0) };
  return { crs, minZoom: PLACE_ZOOM - 3, zoomSnap: 0.05 };
}

interface CanvasProps {
  label: string;
  /** The URL of a plan, whose coordinates the map then uses; see onPlan. Another plan needs another key. */
  plan?: string;
  /** It is called once, and must set the view. */
  onCreate: (map: L.Map) => void;
}

/** Fills an element of the class "map". */
export function MapCanvas({ label, plan, onCreate }: CanvasProps) {
  const container = useRef<HTMLDivElement>(null);
  const [aspect, setAspect] = useState<number>();
  useEffect(() => {
    if (plan && !aspect) return void aspectOf(plan).then(setAspect);
    const options = { zoomControl: false, attributionControl: false, maxZoom: MAX_ZOOM, zoomSnap: 0.25 };
    const map = L.map(container.current!, { ...options, ...(aspect && planOptions(aspect)) });
    onCreate(map);
    if (!plan) L.control.scale({ imperial: false }).addTo(map);
    const resize = new ResizeObserver(() => map.invalidateSize());
    resize.observe(map.getContainer());
    return () => {
      resize.disconnect();
      map.remove();
    };
  }, [aspect]);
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
