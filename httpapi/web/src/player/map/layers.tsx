/** Components for Leaflet's layers. */

import L from 'leaflet';
import { createPortal, useEffect, useState, type ReactNode } from 'preact/compat';
import { useConnection, useGame } from '../../data';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import type { Point } from '../geometry';
import { backgroundLayer, type Background } from './background';

interface LayerProps extends Point {
  map: L.Map;
}

/** Renders its children at a position. A higher layer covers a lower one. */
export function Marker({ map, lat, lon, layer = 0, children }: LayerProps & { layer?: number; children: ReactNode }) {
  const [html] = useState(() => document.createElement('div'));
  const [marker] = useState(() =>
    L.marker([lat, lon], { icon: L.divIcon({ html, className: '', iconSize: [0, 0] }), keyboard: false }),
  );
  useEffect(() => {
    marker.addTo(map);
    return () => void marker.remove();
  }, [map, marker]);
  useEffect(() => void marker.setLatLng([lat, lon]).setZIndexOffset(layer * 1000), [marker, lat, lon, layer]);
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

/**
 * The hunt's tiles or picture. After a failure it loads again on a tap, or when the connection returns. Another source
 * needs another key.
 */
export function BackgroundLayer({ map, source }: { map: L.Map; source: Background }) {
  const game = useGame();
  const online = useConnection() !== 'offline';
  const [failed, setFailed] = useState(false);
  const [attempt, setAttempt] = useState(0);
  function retry() {
    setFailed(false);
    setAttempt(attempt + 1);
  }
  useEffect(() => void (online && failed && retry()), [online]);

  useEffect(() => {
    if (source.tiles && !game.allowTiles()) return setFailed(true);
    let removed = false;
    const loading = backgroundLayer(source).then(
      (layer) => (removed ? undefined : layer?.on('error tileerror', () => setFailed(true)).addTo(map)),
      () => setFailed(true),
    );
    return () => {
      removed = true;
      void loading.then((layer) => layer?.remove());
    };
  }, [map, game, attempt]);

  return (
    <>
      {source.attribution && <p className="map-attribution">{source.attribution}</p>}
      {failed && (
        <div className="map-error row small" role="status">
          <span className="grow">{t.map.noBackground}</span>
          <Button onClick={retry}>{t.common.retry}</Button>
        </div>
      )}
    </>
  );
}
