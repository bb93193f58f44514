import L from 'leaflet';
import { Move, Search } from 'lucide-preact';
import { use, useState } from 'preact/compat';
import { t } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { boundsOf } from '../../../map/background';
import { MapCanvas, MapControls, PLACE_ZOOM, showBounds } from '../../../map/canvas';
import { BackgroundLayer, Marker, TurnedPicture } from '../../../map/layers';
import { aspectOf, isMirrored, onGround } from '../../../map/picture';
import { Button } from '../../../ui/Button';
import { MediaUrl } from '../../../ui/MediaUrl';
import { defaultMap } from '../../data';
import { Checkbox } from '../../ui';
import { clueNumbers, idOf, itemsOf, titleOf } from '../items';
import type { JsonObject } from '../json';
import { backgroundOf, pinOf, pointOf, translation, type Point } from '../places';
import { alignPicture, pictureCorners } from '../placing';
import { stationsOf } from '../stations';
import type { ViewProps } from '../view';
import { FindPlace } from './FindPlace';
import { MAX_LABELS, moveByKey, toPoint } from './layers';

const CORNERS = ['topLeft', 'topRight', 'bottomLeft'] as const;
const MIDDLE = { x: 0.5, y: 0.5 };
const PADDING = { top: 80, side: 60, bottom: 60 };
/** The part of the view that a picture covers at first. */
const INITIAL_SIZE = 0.6;

const cornersOf = (box: L.LatLngBounds) => [box.getNorthWest(), box.getNorthEast(), box.getSouthWest()].map(toPoint);

interface Props {
  editor: ViewProps['editor'];
  document: JsonObject;
  /** The extent of the stations that have coordinates. */
  stations?: L.LatLngBounds;
  onClose: () => void;
}

/** Lays the hunt's picture over a street map, with a handle at three corners. The result is one edit of the draft. */
export function AlignView({ editor, document, stations, onClose }: Props) {
  const mediaUrl = use(MediaUrl);
  const url = mediaUrl(backgroundOf(document).image!);
  const before = pictureCorners(document);
  const [map, setMap] = useState<L.Map>();
  const [corners, setCorners] = useState(before);
  const [movesPins, setMovesPins] = useState(true);
  const [searching, setSearching] = useState(!before && !stations);

  function fit(map: L.Map) {
    const bounds = boundsOf({ corners }) ?? stations;
    if (bounds) showBounds(map, bounds, PADDING);
    else map.fitWorld();
  }
  async function placeInView(map: L.Map) {
    const size = map.getSize();
    const zoom = map.getZoom();
    const center = map.project(map.getCenter());
    const aspect = await aspectOf(url);
    const half = L.point(aspect, 1).multiplyBy((INITIAL_SIZE * Math.min(size.y, size.x / aspect)) / 2);
    setCorners(
      cornersOf(L.latLngBounds(map.unproject(center.subtract(half), zoom), map.unproject(center.add(half), zoom))),
    );
  }
  function setUp(map: L.Map) {
    fit(map);
    if (!corners && stations) void placeInView(map);
    setMap(map);
  }
  function show({ lat, lon }: Point) {
    setSearching(false);
    void placeInView(map!.setView([lat, lon], PLACE_ZOOM, { animate: false }));
  }
  function apply(corners: Point[]) {
    editor.edit((latest) => alignPicture(latest, corners, movesPins));
    onClose();
  }

  return (
    <div className="editor-map-view">
      <div className="editor-toolbar row wrap">
        <Button icon={Search} onClick={() => setSearching(true)}>
          {editorText.map.find}
        </Button>
        <span className="grow" />
        <Button onClick={onClose}>{t.common.cancel}</Button>
        <Button variant="primary" disabled={!corners || isMirrored(corners)} onClick={() => apply(corners!)}>
          {editorText.map.aligned}
        </Button>
      </div>
      <div className="map editor-map editor-align">
        <MapCanvas label={editorText.map.align} onCreate={setUp} />
        {map && <BackgroundLayer allowed map={map} source={defaultMap} urlOf={mediaUrl} />}
        {map && <MapControls map={map} onFit={() => fit(map)} />}
        {map && corners && (
          <>
            <TurnedPicture {...{ map, url, corners }} />
            <Pins map={map} document={alignPicture(document, corners, movesPins)} />
            {CORNERS.map((name, i) => (
              <Handle
                key={name}
                map={map}
                at={corners[i]!}
                label={editorText.map.corners[name]}
                onMove={(to) => setCorners(corners.map((old, j) => (j === i ? to : old)))}
              />
            ))}
            <Handle
              map={map}
              at={onGround(corners, MIDDLE)}
              label={editorText.map.movePicture}
              onMove={(to) => setCorners(corners.map(translation(onGround(corners, MIDDLE), to)))}
            />
          </>
        )}
        {searching && <FindPlace onFound={show} onClose={corners && (() => setSearching(false))} />}
      </div>
      <div className="editor-map-status row wrap small">
        <p className="grow muted">{editorText.map.alignHelp}</p>
        {before && stations && <Checkbox label={editorText.map.movePins} value={movesPins} onChange={setMovesPins} />}
      </div>
    </div>
  );
}

/** Shows where the clues and shared stations of a draft are. They lie below the handles, and cannot be moved. */
function Pins({ map, document }: { map: L.Map; document: JsonObject }) {
  const numbers = clueNumbers(document);
  const pins = [
    ...itemsOf(document, 'clues').map((item) => ({ item, at: pinOf(item), number: numbers.get(idOf(item)) })),
    ...stationsOf(document).map((item) => ({ item, at: pointOf(item), number: undefined })),
  ].filter(({ at }) => at);

  return (
    <>
      {pins.map(({ item, at, number }, i) => (
        <Marker key={i} map={map} {...at!} layer={-1}>
          <span className="pin" role="img" aria-label={editorText.map.pin({ title: titleOf(item, document) })}>
            <span className="pin-head">
              <span>{number}</span>
            </span>
            {pins.length <= MAX_LABELS && <span className="pin-label">{titleOf(item, document)}</span>}
          </span>
        </Marker>
      ))}
    </>
  );
}

function Handle({ map, at, label, onMove }: { map: L.Map; at: Point; label: string; onMove: (to: Point) => void }) {
  const move = (to: L.LatLng) => onMove(toPoint(to));
  return (
    <Marker map={map} {...at} onDrag={move}>
      <button type="button" className="editor-station" onKeyDown={(event) => moveByKey(event, map, at, move)}>
        <Move />
        <span className="pin-label">{label}</span>
      </button>
    </Marker>
  );
}
