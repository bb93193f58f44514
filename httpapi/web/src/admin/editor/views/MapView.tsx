import L from 'leaflet';
import 'leaflet/dist/leaflet.css';
import { Crosshair, LocateFixed, MapPin, MapPinPlus, Maximize, Minus, Move, Pencil, Plus, Search } from 'lucide-preact';
import { use, useCallback, useEffect, useRef, useState } from 'preact/compat';
import { t } from '../../../i18n';
import { b } from '../../../i18n/admin/editor';
import { backgroundLayer, boundsOf, MAX_ZOOM, type Background } from '../../../player/map/background';
import '../../../player/map/map.css';
import { Button, IconButton } from '../../../ui/Button';
import { Alert } from '../../../ui/Callout';
import { Field } from '../../../ui/Field';
import { Form } from '../../../ui/Form';
import { MediaUrl } from '../../../ui/MediaUrl';
import { allowTiles, defaultMap } from '../../data';
import { Menu, Select } from '../../ui';
import { useLocate } from '../forms/place';
import { asList, asNumber, asObject, asText, type JsonObject } from '../json';
import { groups, idOf, insert, itemsOf, mapItems, newId, titleOf } from '../items';
import * as places from '../places';
import type { ViewProps } from '../Workspace';
import { Station, toPoint } from './layers';

/** The zoom at which a place is shown: a few hundred meters across. */
const PLACE_ZOOM = 17;
/** Below this zoom a tap is too coarse for a station, and zooms in instead. */
const MIN_TAP_ZOOM = 13;
/** With more pins than this, their titles would cover each other. */
const MAX_LABELS = 12;
/** Any fix will do to find the right town, in meters. */
const ANY_ACCURACY_M = 50_000;

type StationKind = keyof typeof places.stationKinds;

/** The last view of each hunt, which outlasts a visit to another tab. */
const views = new Map<string, { center: L.LatLng; zoom: number }>();

function placesOf(clue: JsonObject): places.Point[] {
  return [...places.pointsOf(clue), ...places.polygonsOf(clue).flatMap(({ corners }) => corners)];
}

function extentOf(document: JsonObject): L.LatLngBounds | undefined {
  const points = itemsOf(document, 'clues').flatMap(placesOf);
  return points.length > 0 ? L.latLngBounds(points.map(({ lat, lon }) => [lat, lon])) : undefined;
}

function backgroundOf(document: JsonObject): Background {
  const { tiles, pmtiles, image, bounds, attribution } = asObject(document.map);
  const edges = asList(bounds).flatMap((edge) => asNumber(edge) ?? []);
  const [url, archive, picture, credit] = [tiles, pmtiles, image, attribution].map(asText);
  return { tiles: url, pmtiles: archive, image: picture, attribution: credit, bounds: edges };
}

function fit(map: L.Map, document: JsonObject) {
  const bounds = extentOf(document) ?? boundsOf(backgroundOf(document));
  if (bounds)
    map.fitBounds(bounds, {
      animate: false,
      maxZoom: PLACE_ZOOM,
      paddingTopLeft: [50, 110],
      paddingBottomRight: [50, 60],
    });
  else map.setView([25, 0], 1);
}

/** Creates the map. `close` is whether a tap is precise enough for a station. */
function useMap(hunt: string, document: JsonObject) {
  const container = useRef<HTMLDivElement>(null);
  const [map, setMap] = useState<L.Map>();
  const [close, setClose] = useState(true);
  useEffect(() => {
    // A double tap would add stations while it zooms.
    const options = { zoomControl: false, attributionControl: false, doubleClickZoom: false, zoomSnap: 0.25 };
    const map = L.map(container.current!, { ...options, maxZoom: MAX_ZOOM });
    const last = views.get(hunt);
    map.on('moveend', () => {
      views.set(hunt, { center: map.getCenter(), zoom: map.getZoom() });
      setClose(map.getZoom() >= MIN_TAP_ZOOM);
    });
    if (last) map.setView(last.center, last.zoom);
    else fit(map, document);
    L.control.scale({ imperial: false }).addTo(map);
    const resize = new ResizeObserver(() => map.invalidateSize());
    resize.observe(map.getContainer());
    setMap(map);
    return () => {
      resize.disconnect();
      map.remove();
    };
  }, []);
  return { container, map, close };
}

/** Shows the draft's background, and returns why it is missing. */
function useBackground(map: L.Map | undefined, background: Background, saved: boolean): string | undefined {
  const mediaUrl = use(MediaUrl);
  const [failed, setFailed] = useState(false);
  // The policy of the page can only name the tile server of the saved hunt.
  const allowed = allowTiles(background.tiles, saved);
  useEffect(() => {
    setFailed(false);
    if (!map || !allowed) return undefined;
    let removed = false;
    const fail = () => setFailed(true);
    const events = { error: fail, tileerror: fail, tileload: () => setFailed(false) };
    const loading = backgroundLayer(background, mediaUrl).then(
      (layer) => (removed ? undefined : layer?.on(events).addTo(map)),
      fail,
    );
    return () => {
      removed = true;
      void loading.then((layer) => layer?.remove());
    };
  }, [map, allowed, JSON.stringify(background)]);
  return !allowed ? b.map.saveForTiles : failed ? b.map.noBackground : undefined;
}

export default function MapView({ hunt, editor, document, saved, clue: selected, round, select }: ViewProps) {
  const { container, map, close } = useMap(hunt, document);
  const background = backgroundOf(document);
  const failed = useBackground(map, background, saved);
  const [kind, setKind] = useState<StationKind>('visit');
  const [placing, setPlacing] = useState<string>();
  const [searching, setSearching] = useState(false);
  const here = useLocate();

  const clues = groups(document).flatMap((group) => group.clues);
  const placed = clues.filter((clue) => placesOf(clue).length > 0).length;
  const unplaced = selected && placesOf(selected).length === 0 ? selected : undefined;
  const target = unplaced && placing === idOf(unplaced) ? unplaced : undefined;

  const onSelect = useCallback((id: string) => select({ list: 'clues', id }, { stay: true }), [select]);
  const onChange = useCallback(
    (id: string, change: (clue: JsonObject) => JsonObject, source?: string) =>
      editor.edit((latest) => mapItems(latest, 'clues', (clue) => (idOf(clue) === id ? change(clue) : clue)), source),
    [editor],
  );

  /** Adds a station, or places the selected clue. */
  function drop(point: places.Point) {
    setPlacing(undefined);
    if (target) return onChange(idOf(target), (clue) => places.placeClue(clue, point));
    const id = newId('station');
    const station = { id, round, title: b.map.station(clues.length + 1), points: 10, location: { ...point } };
    editor.edit((latest) => insert(latest, 'clues', { ...station, answers: places.stationKinds[kind](point) }));
    onSelect(id);
  }
  function show({ lat, lon }: places.Point) {
    map!.setView([lat, lon], Math.max(map!.getZoom(), PLACE_ZOOM), { animate: false });
    setSearching(false);
  }
  function moveAll() {
    const shift = places.translation(toPoint(extentOf(document)!.getCenter()), toPoint(map!.getCenter()));
    // An uploaded map shows the old place.
    const moved = (latest: JsonObject) => (background.tiles ? latest : { ...latest, map: defaultMap });
    editor.edit((latest) => mapItems(moved(latest), 'clues', (clue) => places.mapPoints(clue, shift)));
  }

  useEffect(() => {
    function onClick({ latlng, originalEvent: { target, detail } }: L.LeafletMouseEvent) {
      if (detail > 1 || (target as Element).closest('.leaflet-marker-icon')) return;
      if (close) drop(toPoint(latlng));
      else map!.setView(latlng, map!.getZoom() + 3);
    }
    map?.on('click', onClick);
    return () => void map?.off('click', onClick);
  });

  const pin = selected && placesOf(selected)[0];
  useEffect(() => {
    if (map && pin && !map.getBounds().contains([pin.lat, pin.lon])) map.panTo([pin.lat, pin.lon], { animate: false });
  }, [map, selected?.id, pin?.lat, pin?.lon]);

  const bare = !background.tiles && !background.image && !background.pmtiles;
  const options = Object.entries(b.map.kinds).map(([value, label]) => ({ value: value as StationKind, label }));
  return (
    <div className="build-map-view">
      <div className="build-toolbar row">
        <div className="grow build-map-kind">
          <Select compact label={b.map.kind} options={options} value={kind} onChange={setKind} />
        </div>
        <Button icon={MapPinPlus} busy={here.busy} onClick={() => here.locate((point) => (show(point), drop(point)))}>
          {b.map.addHere}
        </Button>
        <Menu
          label={b.map.more}
          items={[
            { label: b.map.find, icon: Search, onSelect: () => setSearching(true) },
            close && { label: b.map.addAtCenter, icon: Crosshair, onSelect: () => drop(toPoint(map!.getCenter())) },
            close && placed > 0 && { label: b.map.moveAll, icon: Move, onSelect: moveAll },
          ]}
        />
      </div>
      <Alert>{here.error}</Alert>
      <div className="map build-map" data-adding={close}>
        <div ref={container} className="map-canvas" role="group" aria-label={b.map.title} />
        {map &&
          clues.map((clue, i) => (
            <Station
              key={idOf(clue)}
              {...{ map, clue, onSelect, onChange }}
              number={i + 1}
              selected={clue === selected}
              labeled={placed <= MAX_LABELS}
            />
          ))}
        <div className="map-controls row">
          <IconButton icon={Maximize} label={t.map.fit} onClick={() => fit(map!, document)} />
          <IconButton icon={Plus} label={t.picture.zoomIn} onClick={() => map!.zoomIn()} />
          <IconButton icon={Minus} label={t.picture.zoomOut} onClick={() => map!.zoomOut()} />
        </div>
        {background.attribution && <p className="map-attribution">{background.attribution}</p>}
        {(searching || (!close && placed === 0 && (map?.getZoom() ?? 0) < 2)) && (
          <FindPlace onFound={show} onClose={searching ? () => setSearching(false) : undefined} />
        )}
      </div>
      <div className="build-map-status row wrap small" role="status">
        <span className="grow muted">
          {failed ?? (!close ? b.map.zoomIn : target ? b.map.tapToPlace(titleOf(target)) : b.map.tap)}
        </span>
        {bare && (
          <Button onClick={() => editor.edit((latest) => ({ ...latest, map: defaultMap }))}>{b.map.useStreets}</Button>
        )}
        {selected && !unplaced && (
          <Button
            className="build-narrow"
            icon={Pencil}
            aria-label={b.map.editLabel(titleOf(selected))}
            onClick={() => select({ list: 'clues', id: idOf(selected) })}
          >
            {b.map.edit}
          </Button>
        )}
        {unplaced && close && (
          <Button icon={MapPin} onClick={() => setPlacing(target ? undefined : idOf(unplaced))}>
            {target ? t.common.cancel : b.map.place}
          </Button>
        )}
      </div>
    </div>
  );
}

/** Takes the map to the device's position, or to typed coordinates. */
function FindPlace({ onFound, onClose }: { onFound: (point: places.Point) => void; onClose?: () => void }) {
  const { busy, error, locate } = useLocate(ANY_ACCURACY_M);
  const [text, setText] = useState('');
  const [unreadable, setUnreadable] = useState(false);
  function go() {
    const point = places.parsePoint(text);
    setUnreadable(!point);
    if (point) onFound(point);
  }
  return (
    <div className="card build-find">
      <Form onSubmit={go}>
        <h2>{b.map.where}</h2>
        <Button variant="primary" icon={LocateFixed} busy={busy} onClick={() => locate(onFound)}>
          {b.place.useMine}
        </Button>
        <Field verbatim label={b.map.goTo} placeholder={b.place.example} value={text} onChange={setText}>
          <Button type="submit">{b.map.go}</Button>
        </Field>
        <Alert>{unreadable ? b.place.unreadable : error}</Alert>
        {onClose && <Button onClick={onClose}>{t.common.cancel}</Button>}
      </Form>
    </div>
  );
}
