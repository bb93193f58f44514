import L from 'leaflet';
import { Crosshair, ImageUp, MapPin, MapPinPlus, Move, Pencil, Scaling, Search } from 'lucide-preact';
import { use, useCallback, useEffect, useState } from 'preact/compat';
import { format } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { boundsOf } from '../../../map/background';
import { MapCanvas, MapControls, PLACE_ZOOM, showBounds } from '../../../map/canvas';
import { BackgroundLayer } from '../../../map/layers';
import { planOf } from '../../../map/picture';
import { Button } from '../../../ui/Button';
import { Alert } from '../../../ui/Callout';
import { MediaUrl } from '../../../ui/MediaUrl';
import { allowTiles, defaultMap } from '../../data';
import { useArchiveWarning } from '../archive';
import { usesSheets } from '../../data/uses';
import { Menu, Select } from '../../ui';
import { withChanged } from '../changes';
import { UploadButton } from '../forms/media';
import { useLocate } from '../forms/place';
import type { JsonObject } from '../json';
import { clueNumbers, groups, idOf, itemsOf, newId, titleOf } from '../items';
import * as places from '../places';
import { addStop, placeStop, stopKinds, type StopKind } from '../placing';
import { hasGuessedPin } from '../review';
import { routeOf } from '../route';
import { cluesAt, moveAllPlaces, moveStation, namesStation, placedStation, stationsOf } from '../stations';
import type { ViewProps } from '../view';
import { AlignView } from './AlignView';
import { FindPlace } from './FindPlace';
import { MAX_LABELS, RouteLine, SharedStation, Station, toPoint, useTap } from './layers';
import { PlanView } from './PlanView';

/** Below this zoom a tap is too coarse for a station, and zooms in instead. */
const MIN_TAP_ZOOM = 13;

/**
 * A code that is never printed would still give players a scanner and a field for it. A new place therefore gets a code
 * only if the hunt already has sheets, or if phones cannot check in because the server has no HTTPS. A walk
 * needs HTTPS in any case, and its organizer may go online later.
 */
function firstKind(document: JsonObject): StopKind {
  if (document.occasion === 'walk') return 'checkIn';
  return usesSheets(document) || location.protocol !== 'https:' ? 'visit' : 'checkIn';
}

/** The last view of each hunt, which outlasts a visit to another tab. */
const views = new Map<string, { center: L.LatLng; zoom: number }>();

function placesOf(clue: JsonObject): places.Point[] {
  return [...places.pointsOf(clue), ...places.polygonsOf(clue).flatMap(({ corners }) => corners)];
}

function extentOf(document: JsonObject): L.LatLngBounds | undefined {
  const stations = stationsOf(document).flatMap((station) => places.pointOf(station) ?? []);
  const points = [...itemsOf(document, 'clues').flatMap(placesOf), ...stations];
  return points.length > 0 ? L.latLngBounds(points.map(({ lat, lon }) => [lat, lon])) : undefined;
}

function fit(map: L.Map, document: JsonObject) {
  const bounds = extentOf(document) ?? boundsOf(places.backgroundOf(document));
  if (bounds) showBounds(map, bounds, { top: 110, side: 50, bottom: 60 });
  else map.setView([25, 0], 1);
}

export default function MapView(props: ViewProps) {
  const { hunt, editor, document } = props;
  const [aligning, setAligning] = useState(false);
  const background = places.backgroundOf(document);
  const plan = planOf(background);
  function align() {
    views.delete(hunt); // the picture may end up elsewhere
    setAligning(true);
  }
  if (aligning && background.image) {
    return <AlignView {...{ editor, document }} stations={extentOf(document)} onClose={() => setAligning(false)} />;
  }
  return plan ? (
    <PlanView key={plan} {...props} plan={plan} onAlign={align} />
  ) : (
    <WorldView {...props} onAlign={align} />
  );
}

/** A map with coordinates. */
function WorldView(props: ViewProps & { onAlign: () => void }) {
  const { hunt, editor, document, saved, clue: selected, round, select, onAlign } = props;
  const [map, setMap] = useState<L.Map>();
  /** Whether a tap is precise enough for a station. */
  const [close, setClose] = useState(true);
  const [kind, setKind] = useState(() => firstKind(document));
  /** The selected clue that stays without a place, so that a tap adds a station. */
  const [skipped, setSkipped] = useState<string>();
  const [searching, setSearching] = useState(false);
  const here = useLocate();

  const mediaUrl = use(MediaUrl);
  const background = places.backgroundOf(document);
  // The policy of the page can only name the tile server of the saved hunt.
  const allowed = allowTiles(background.tiles, saved);
  const [failed, setFailed] = useState(false);
  useEffect(() => setFailed(false), [allowed, JSON.stringify(background)]);
  const archiveWarning = useArchiveWarning(background.pmtiles);
  // Saving does not help an admin, whose page never allows a creator's tile server.
  const whyMissing = allowed || saved ? editorText.map.noBackground : editorText.map.saveForTiles;
  const backgroundProblem = archiveWarning ?? (!allowed || failed ? whyMissing : undefined);

  const clues = groups(document).flatMap((group) => group.clues);
  const route = routeOf(document);
  const numbers = clueNumbers(document);
  const stations = stationsOf(document);
  const placed = clues.filter((clue) => placesOf(clue).length > 0).length + stations.filter(places.pointOf).length;
  const pin = selected && (placesOf(selected)[0] ?? places.pointOf(placedStation(document, selected)));
  const unplaced = pin ? undefined : selected;
  const isGuessed = !!pin && hasGuessedPin(selected);
  const target = unplaced && skipped !== idOf(unplaced) ? unplaced : undefined;

  const onSelect = useCallback((id: string) => select({ list: 'clues', id }, { stay: true }), [select]);
  const onChange = useCallback(
    (id: string, change: (clue: JsonObject) => JsonObject, source?: string) =>
      editor.edit((latest) => withChanged(latest, 'clues', id, change), source),
    [editor],
  );

  /** Each tap on a station selects the next of its clues. One without any opens in the settings. */
  function onSelectStation(id: string) {
    const served = cluesAt(document, id);
    const next = served[(served.indexOf(selected!) + 1) % served.length];
    if (next) onSelect(idOf(next));
    else select({ list: 'settings', id: '' }, { path: `stations[${stations.map(idOf).indexOf(id)}].title` });
  }

  function setUp(map: L.Map) {
    const last = views.get(hunt);
    map.on('moveend', () => {
      views.set(hunt, { center: map.getCenter(), zoom: map.getZoom() });
      setClose(map.getZoom() >= MIN_TAP_ZOOM);
    });
    map.on('unload', () => map.off('moveend')); // Leaflet reports a resize late, even after the map is removed
    if (last) map.setView(last.center, last.zoom);
    else fit(map, document);
    setMap(map);
  }

  /** Adds a station, or places the selected clue. */
  function drop(point: places.Point) {
    if (target) return editor.edit((latest) => placeStop(latest, idOf(target), point));

    const id = newId('clue');
    editor.edit((latest) => addStop(latest, { id, round }, kind, point));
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
    editor.edit((latest) => moveAllPlaces(moved(latest), shift));
  }

  useTap(map, (at) => (close ? drop(toPoint(at)) : map!.setView(at, map!.getZoom() + 3)));

  useEffect(() => {
    if (map && pin && !map.getBounds().contains([pin.lat, pin.lon])) map.panTo([pin.lat, pin.lon], { animate: false });
  }, [map, selected?.id, pin?.lat, pin?.lon]);

  const tapHint = target ? editorText.map.tapToPlace({ title: titleOf(target, document) }) : editorText.map.tap;
  const hint = close ? tapHint : editorText.map.zoomIn;
  const bare = !background.tiles && !background.image && !background.pmtiles;
  const options = stopKinds(document, false).map((value) => ({ value, label: editorText.map.kinds[value] }));
  return (
    <div className="editor-map-view">
      <div className="editor-toolbar row">
        <div className="grow editor-map-kind">
          <Select compact label={editorText.map.kind} options={options} value={kind} onChange={setKind} />
        </div>
        <Button icon={MapPinPlus} busy={here.busy} onClick={() => here.locate((point) => (show(point), drop(point)))}>
          {editorText.map.addHere}
        </Button>
        <Menu
          label={editorText.map.more}
          items={[
            { label: editorText.map.find, icon: Search, onSelect: () => setSearching(true) },
            close && {
              label: editorText.map.addAtCenter,
              icon: Crosshair,
              onSelect: () => drop(toPoint(map!.getCenter())),
            },
            close && placed > 0 && { label: editorText.map.moveAll, icon: Move, onSelect: moveAll },
            !!background.image && { label: editorText.map.align, icon: Scaling, onSelect: onAlign },
          ]}
        />
      </div>
      <Alert>{here.error}</Alert>
      <div className="map editor-map" data-adding={close}>
        <MapCanvas label={editorText.map.title} onCreate={setUp} />
        {map && route && <RouteLine map={map} points={route.points} />}
        {map &&
          clues.map((clue) => (
            <Station
              key={idOf(clue)}
              {...{ map, clue, onSelect, onChange }}
              title={titleOf(clue, document)}
              number={numbers.get(idOf(clue))}
              selected={clue === selected}
              labeled={placed <= MAX_LABELS}
            />
          ))}
        {map &&
          stations.map((station) => (
            <SharedStation
              key={idOf(station)}
              {...{ map, station }}
              selected={!!selected && namesStation(selected, idOf(station))}
              labeled={placed <= MAX_LABELS}
              onSelect={onSelectStation}
              onMove={(id, to, source) => editor.edit((latest) => moveStation(latest, id, to), source)}
            />
          ))}
        {map && <MapControls map={map} onFit={() => fit(map, document)} />}
        {map && (
          <BackgroundLayer
            map={map}
            source={background}
            allowed={allowed}
            urlOf={mediaUrl}
            onError={() => setFailed(true)}
            onTileLoad={() => setFailed(false)}
          />
        )}
        {(searching || (!close && placed === 0 && (map?.getZoom() ?? 0) < 2)) && (
          <FindPlace onFound={show} onClose={searching ? () => setSearching(false) : undefined} />
        )}
      </div>
      {route && (
        <p className="editor-route-length small">
          <strong>{editorText.map.route({ distance: format.distance(route.meters) })}</strong>{' '}
          <span className="muted">{editorText.map.routeHelp}</span>
        </p>
      )}
      <div className="editor-map-status row wrap small" role="status">
        <span className="grow muted">{backgroundProblem ?? (isGuessed ? editorText.review.dragPin : hint)}</span>
        {!background.image && placed === 0 && (
          <UploadButton
            picture
            icon={ImageUp}
            label={editorText.map.uploadPlan}
            onUploaded={(image) => editor.edit((latest) => ({ ...latest, map: { image } }))}
          />
        )}
        {bare && (
          <Button onClick={() => editor.edit((latest) => ({ ...latest, map: defaultMap }))}>
            {editorText.map.useStreets}
          </Button>
        )}
        {isGuessed && (
          <Button onClick={() => onChange(idOf(selected), (clue) => ({ ...clue, review: undefined }))}>
            {editorText.review.confirmPin}
          </Button>
        )}
        {selected && !unplaced && (
          <Button
            className="editor-narrow"
            icon={Pencil}
            aria-label={editorText.map.editLabel({ title: titleOf(selected, document) })}
            onClick={() => select({ list: 'clues', id: idOf(selected) })}
          >
            {editorText.map.edit}
          </Button>
        )}
        {unplaced && close && (
          <Button icon={MapPin} onClick={() => setSkipped(target && idOf(target))}>
            {target ? editorText.map.addInstead : editorText.map.place}
          </Button>
        )}
      </div>
    </div>
  );
}
