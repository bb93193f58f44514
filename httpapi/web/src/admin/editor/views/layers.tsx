/** The layers of the editor's map. */

import L from 'leaflet';
import { createPortal, memo, useEffect, useRef, useState, type KeyboardEvent, type ReactNode } from 'preact/compat';
import { b } from '../../../i18n/admin/editor';
import { asObject, getIn, setIn, type JsonObject } from '../json';
import { idOf, titleOf } from '../items';
import * as places from '../places';

const toLatLng = ({ lat, lon }: places.Point) => L.latLng(lat, lon);

export function toPoint(position: L.LatLng): places.Point {
  const { lat, lng } = position.wrap();
  return places.rounded({ lat, lon: lng });
}

interface HandleProps {
  map: L.Map;
  point: places.Point;
  raised?: boolean;
  /** Called during a drag, with a name that is the same for all of that drag. */
  onMove: (to: places.Point, drag: string) => void;
  children: ReactNode;
}

let drags = 0;

/** A marker that can be dragged. */
function Handle({ map, point, raised, onMove, children }: HandleProps) {
  const [html] = useState(() => document.createElement('div'));
  const [marker] = useState(() => {
    const icon = L.divIcon({ html, className: '', iconSize: [0, 0] });
    return L.marker(toLatLng(point), { icon, draggable: true, autoPan: true, keyboard: false });
  });
  const [dragging, setDragging] = useState(false);
  const move = useRef(onMove);
  move.current = onMove;
  useEffect(() => {
    marker.on('dragstart', () => (drags++, setDragging(true))).on('dragend', () => setDragging(false));
    marker.on('drag', () => move.current(toPoint(marker.getLatLng()), `drag ${drags}`)).addTo(map);
    return () => void marker.off().remove();
  }, [map, marker]);
  useEffect(() => {
    if (!dragging) marker.setLatLng(toLatLng(point)).setZIndexOffset(raised ? 1000 : 0);
  }, [marker, point.lat, point.lon, raised, dragging]);
  return createPortal(children, html);
}

/** The arrow keys move a focused pin by this many pixels. */
const STEP = 8;
const arrows: Record<string, L.PointTuple | undefined> = {
  ArrowLeft: [-STEP, 0],
  ArrowRight: [STEP, 0],
  ArrowUp: [0, -STEP],
  ArrowDown: [0, STEP],
};

/** A polygon with more corners is edited as text. */
const MAX_HANDLES = 60;

interface Props {
  map: L.Map;
  clue: JsonObject;
  number: number;
  selected: boolean;
  labeled: boolean;
  /** Both functions must be stable across renders. */
  onSelect: (id: string) => void;
  onChange: (id: string, change: (clue: JsonObject) => JsonObject, source?: string) => void;
}

/** A clue's pin and shapes. While it is selected, its radii, corners and further points have handles. */
export const Station = memo(function Station({ map, clue, number, selected, labeled, onSelect, onChange }: Props) {
  const id = idOf(clue);
  const [points, circles, polygons] = [places.pointsOf(clue), places.circlesOf(clue), places.polygonsOf(clue)];
  const pin = places.pinOf(clue);
  useEffect(() => {
    const style = (kind: string) => ({ className: `build-shape ${kind}`, interactive: false });
    const shapes = L.layerGroup([
      ...circles.map((circle) => L.circle(toLatLng(circle), { radius: circle.radius, ...style(circle.kind) })),
      ...polygons.map(({ corners }) => L.polygon(corners.map(toLatLng), style('answer'))),
    ]).addTo(map);
    return () => void shapes.remove();
  }, [map, JSON.stringify([circles, polygons])]);
  if (!pin) return null;

  /** Moves a point of the latest version of the clue. A clue that has only a polygon is moved as a whole. */
  const movePoint = (i: number) => (to: places.Point, source: string) =>
    onChange(
      id,
      (latest) => {
        const from = places.pointsOf(latest)[i];
        if (from) return places.movePoint(latest, from, to);
        return places.mapPoints(latest, places.translation(places.pinOf(latest) ?? to, to));
      },
      source,
    );
  function onKeyDown(event: KeyboardEvent) {
    const step = arrows[event.key];
    if (!step) return;
    event.preventDefault();
    event.stopPropagation();
    movePoint(0)(toPoint(map.unproject(map.project(toLatLng(pin!)).add(step))), `keys ${id}`);
  }
  return (
    <>
      <Handle map={map} point={pin} raised={selected} onMove={movePoint(0)}>
        <button
          type="button"
          className="pin"
          aria-label={b.map.pin(titleOf(clue))}
          aria-pressed={selected}
          onClick={() => onSelect(id)}
          onKeyDown={onKeyDown}
        >
          <span className="pin-head">
            <span className="build-pin-number">{number}</span>
          </span>
          {(labeled || selected) && <span className="pin-label">{titleOf(clue)}</span>}
        </button>
      </Handle>
      {selected &&
        points.slice(1).map((point, i) => (
          <Handle key={i} map={map} point={point} raised onMove={movePoint(i + 1)}>
            <span className="build-handle point" title={b.map.point} />
          </Handle>
        ))}
      {selected &&
        circles.map((circle) => {
          const center = toLatLng(circle);
          const east = { lat: circle.lat, lon: center.toBounds(2 * circle.radius).getEast() };
          const resize = (to: places.Point, source: string) => {
            const radius = Math.max(1, Math.round(center.distanceTo(toLatLng(to))));
            onChange(id, (latest) => places.withRadius(latest, circle, radius), source);
          };
          return (
            <Handle key={circle.path.join()} map={map} point={east} raised onMove={resize}>
              <span className="build-handle" title={b.map.radius} data-label={b.map.meters(circle.radius)} />
            </Handle>
          );
        })}
      {selected &&
        polygons.flatMap(({ corners, path }) =>
          (corners.length > MAX_HANDLES ? [] : corners).map((corner, i) => {
            const reshape = (to: places.Point, source: string) => {
              const changed = corners.map((old, j) => (j === i ? to : old));
              onChange(
                id,
                (latest) => asObject(setIn(latest, path, places.withCorners(getIn(latest, path), changed))),
                source,
              );
            };
            return (
              <Handle key={`${path} ${i}`} map={map} point={corner} raised onMove={reshape}>
                <span className="build-handle" title={b.map.corner} />
              </Handle>
            );
          }),
        )}
    </>
  );
});
