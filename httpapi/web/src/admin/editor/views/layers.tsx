/** The layers of the editor's map. */

import L from 'leaflet';
import { QrCode } from 'lucide-preact';
import { memo, useEffect, type KeyboardEvent } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { Marker } from '../../../map/layers';
import { asObject, getIn, setIn, type JsonObject } from '../json';
import { idOf, titleOf } from '../items';
import * as places from '../places';
import { hasGuessedPin } from '../review';

const toLatLng = ({ lat, lon }: places.Point) => L.latLng(lat, lon);

export function toPoint(position: L.LatLng): places.Point {
  const { lat, lng } = position.wrap();
  return places.rounded({ lat, lon: lng });
}

/** The arrow keys move a focused pin by this many pixels. */
const STEP = 8;
const arrows: Record<string, L.PointTuple | undefined> = {
  ArrowLeft: [-STEP, 0],
  ArrowRight: [STEP, 0],
  ArrowUp: [0, -STEP],
  ArrowDown: [0, STEP],
};

export function moveByKey(event: KeyboardEvent, map: L.Map, from: places.Point, move: (to: L.LatLng) => void) {
  const step = arrows[event.key];
  if (!step) return;
  event.preventDefault();
  event.stopPropagation();
  move(map.unproject(map.project(toLatLng(from)).add(step)));
}

/** A polygon with more corners is edited as text. */
const MAX_HANDLES = 60;

interface Props {
  map: L.Map;
  clue: JsonObject;
  title: string;
  /** Absent if the clues have no order. */
  number?: number;
  selected: boolean;
  labeled: boolean;
  /** Both functions must be stable across renders. */
  onSelect: (id: string) => void;
  onChange: (id: string, change: (clue: JsonObject) => JsonObject, source?: string) => void;
}

interface PinProps extends Omit<Props, 'onChange'> {
  at: places.Point;
  onMove: (to: L.LatLng, source: string) => void;
}

export function Pin({ map, clue, title, number, selected, labeled, at, onSelect, onMove }: PinProps) {
  const isGuessed = hasGuessedPin(clue);
  return (
    <Marker map={map} {...at} layer={Number(selected)} onDrag={onMove}>
      <button
        type="button"
        className="pin"
        data-guessed={isGuessed}
        aria-label={(isGuessed ? editorText.review.pin : editorText.map.pin)({ title })}
        aria-pressed={selected}
        onClick={() => onSelect(idOf(clue))}
        onKeyDown={(event) => moveByKey(event, map, at, (to) => onMove(to, `keys ${idOf(clue)}`))}
      >
        <span className="pin-head">
          <span>{isGuessed ? '?' : number}</span>
        </span>
        {(labeled || selected) && <span className="pin-label">{title}</span>}
      </button>
    </Marker>
  );
}

/** Calls onTap for a single tap beside the markers. */
export function useTap(map: L.Map | undefined, onTap: (at: L.LatLng) => void) {
  useEffect(() => {
    function onClick({ latlng, originalEvent: { target, detail } }: L.LeafletMouseEvent) {
      if (detail <= 1 && !(target as Element).closest('.leaflet-marker-icon')) onTap(latlng);
    }
    map?.doubleClickZoom.disable(); // a double tap would add stations while it zooms
    map?.on('click', onClick);
    return () => void map?.off('click', onClick);
  });
}

/** With more pins than this, their titles would cover each other. */
export const MAX_LABELS = 12;

/** A clue's pin and shapes. While it is selected, its radii, corners and further points have handles. */
export const Station = memo(function Station({
  map,
  clue,
  title,
  number,
  selected,
  labeled,
  onSelect,
  onChange,
}: Props) {
  const id = idOf(clue);
  const [points, circles, polygons] = [places.pointsOf(clue), places.circlesOf(clue), places.polygonsOf(clue)];
  const pin = places.pinOf(clue);
  useEffect(() => {
    const style = (kind: string) => ({ className: `editor-shape ${kind}`, interactive: false });
    const shapes = L.layerGroup([
      ...circles.map((circle) => L.circle(toLatLng(circle), { radius: circle.radius, ...style(circle.kind) })),
      ...polygons.map(({ corners }) => L.polygon(corners.map(toLatLng), style('answer'))),
    ]).addTo(map);
    return () => void shapes.remove();
  }, [map, JSON.stringify([circles, polygons])]);
  if (!pin) return null;

  /** Moves a point of the latest version of the clue. A clue that has only a polygon is moved as a whole. */
  const movePoint = (i: number) => (position: L.LatLng, source: string) =>
    onChange(
      id,
      (latest) => {
        const to = toPoint(position);
        const from = places.pointsOf(latest)[i];
        if (from) return places.movePoint(latest, from, to);
        return places.mapPoints(latest, places.translation(places.pinOf(latest) ?? to, to));
      },
      source,
    );
  return (
    <>
      <Pin {...{ map, clue, title, number, selected, labeled, onSelect }} at={pin} onMove={movePoint(0)} />
      {selected &&
        points.slice(1).map((point, i) => (
          <Marker key={i} map={map} lat={point.lat} lon={point.lon} layer={1} onDrag={movePoint(i + 1)}>
            <span className="editor-handle point" title={editorText.map.point} />
          </Marker>
        ))}
      {selected &&
        circles.map((circle) => {
          const center = toLatLng(circle);
          const east = { lat: circle.lat, lon: center.toBounds(2 * circle.radius).getEast() };
          const resize = (position: L.LatLng, source: string) => {
            const radius = Math.max(1, Math.round(center.distanceTo(toLatLng(toPoint(position)))));
            onChange(id, (latest) => places.withRadius(latest, circle, radius), source);
          };
          return (
            <Marker key={circle.path.join()} map={map} lat={east.lat} lon={east.lon} layer={1} onDrag={resize}>
              <span
                className="editor-handle"
                title={editorText.map.radius}
                data-label={editorText.map.meters({ n: circle.radius })}
              />
            </Marker>
          );
        })}
      {selected &&
        polygons.flatMap(({ corners, path }) =>
          (corners.length > MAX_HANDLES ? [] : corners).map((corner, i) => {
            const reshape = (position: L.LatLng, source: string) => {
              const changed = corners.map((old, j) => (j === i ? toPoint(position) : old));
              onChange(
                id,
                (latest) => asObject(setIn(latest, path, places.withCorners(getIn(latest, path), changed))),
                source,
              );
            };
            return (
              <Marker key={`${path} ${i}`} map={map} lat={corner.lat} lon={corner.lon} layer={1} onDrag={reshape}>
                <span className="editor-handle" title={editorText.map.corner} />
              </Marker>
            );
          }),
        )}
    </>
  );
});

/** A dotted line from each point to the next. */
export function RouteLine({ map, points }: { map: L.Map; points: places.Point[] }) {
  useEffect(() => {
    const line = L.polyline(points.map(toLatLng), { className: 'editor-route', interactive: false }).addTo(map);
    return () => void line.remove();
  }, [map, JSON.stringify(points)]);
  return null;
}

interface SharedProps {
  map: L.Map;
  station: JsonObject;
  selected: boolean;
  labeled: boolean;
  onSelect: (id: string) => void;
  onMove: (id: string, to: places.Point, source: string) => void;
}

/** A station that clues share. It is selected while one of them is. */
export function SharedStation({ map, station, selected, labeled, onSelect, onMove }: SharedProps) {
  const id = idOf(station);
  const point = places.pointOf(station);
  if (!point) return null;
  const move = (position: L.LatLng, source: string) => onMove(id, toPoint(position), source);
  return (
    <Marker map={map} {...point} layer={Number(selected)} onDrag={move}>
      <button
        type="button"
        className="editor-station"
        aria-label={editorText.map.shared({ title: titleOf(station) })}
        aria-pressed={selected}
        onClick={() => onSelect(id)}
        onKeyDown={(event) => moveByKey(event, map, point, (to) => move(to, `keys station ${id}`))}
      >
        <QrCode />
        {(labeled || selected) && <span className="pin-label">{titleOf(station)}</span>}
      </button>
    </Marker>
  );
}
