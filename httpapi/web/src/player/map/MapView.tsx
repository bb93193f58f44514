import L from 'leaflet';
import 'leaflet/dist/leaflet.css';
import { LocateFixed, Maximize, Minus, Navigation2, Plus } from 'lucide-preact';
import { Fragment, useEffect, useRef, useState } from 'preact/compat';
import type { Clue, Position } from '../../data';
import { t } from '../../i18n';
import { IconButton } from '../../ui/Button';
import { ClueCards, clueStyle } from '../clues/ClueCard';
import { isOpen, type Place } from '../clues/summary';
import { locator } from '../device/position';
import { boundsOf, MAX_ZOOM, type Background } from './background';
import { BackgroundLayer, Circle, Marker } from './layers';

export interface Pin {
  clue: Clue;
  place: Place;
}

interface Props {
  pins: Pin[];
  background?: Background;
  position?: Position;
  /** The id of the clue that is selected at first. */
  focus?: string;
}

/** With more open pins than this, their titles would cover each other. */
const MAX_LABELS = 10;
/** The closest view that is chosen automatically: a few hundred meters across. */
const FIT_ZOOM = 17;
/** A player who is farther from the places than this, in meters, is left out of the initial view. */
const NEAR_M = 3000;

export function MapView({ pins, background, position, focus }: Props) {
  const container = useRef<HTMLDivElement>(null);
  const [map, setMap] = useState<L.Map>();
  const [selectedId, select] = useState(focus);
  const [centering, setCentering] = useState(false);
  const selected = pins.find(({ clue }) => clue.id === selectedId);
  const labeled = pins.filter(({ clue }) => isOpen(clue)).length <= MAX_LABELS;

  useEffect(() => {
    const map = L.map(container.current!, {
      zoomControl: false,
      attributionControl: false,
      maxZoom: MAX_ZOOM,
      zoomSnap: 0.25,
    });
    fit(map, selected ? [selected] : pins, background, position);
    L.control.scale({ imperial: false }).addTo(map);
    map.on('click', ({ originalEvent }) => (originalEvent.target as Element).closest('.pin') || select(undefined));
    const resize = new ResizeObserver(() => map.invalidateSize());
    resize.observe(map.getContainer());
    setMap(map);
    return () => {
      resize.disconnect();
      map.remove();
    };
  }, []);

  useEffect(() => {
    if (!map || !centering || !position) return;
    map.setView([position.lat, position.lon], Math.max(map.getZoom(), 16));
    setCentering(false);
  }, [map, centering, position]);

  function locate() {
    if (!position) locator.allow();
    setCentering(true);
  }

  return (
    <div className="map">
      <div ref={container} className="map-canvas" role="group" aria-label={t.map.title} />
      {map && (
        <>
          {background && <BackgroundLayer key={JSON.stringify(background)} map={map} source={background} />}
          {pins.map(({ clue, place }) => (
            <Fragment key={clue.id}>
              {isOpen(clue) && place.radius > 0 && (
                <Circle map={map} {...place} className={place.area ? 'map-area' : 'map-radius'} />
              )}
              <Marker map={map} {...place} layer={clue.id === selectedId ? 2 : Number(isOpen(clue))}>
                <PinButton
                  clue={clue}
                  area={place.area}
                  labeled={labeled}
                  selected={clue.id === selectedId}
                  onClick={() => select(clue.id)}
                />
              </Marker>
            </Fragment>
          ))}
          {position && (
            <>
              <Circle map={map} {...position} radius={position.accuracy_m} className="map-accuracy" />
              <Marker map={map} {...position} layer={3}>
                <span className="map-you" role="img" aria-label={t.map.you} />
              </Marker>
            </>
          )}
          <span className="map-north" aria-hidden="true">
            <Navigation2 /> {t.map.north}
          </span>
          <div className="map-controls row">
            <IconButton icon={LocateFixed} label={t.map.locate} onClick={locate} />
            <IconButton icon={Maximize} label={t.map.fit} onClick={() => fit(map, pins, background, position)} />
            <IconButton icon={Plus} label={t.picture.zoomIn} onClick={() => map.zoomIn()} />
            <IconButton icon={Minus} label={t.picture.zoomOut} onClick={() => map.zoomOut()} />
          </div>
          <div className="map-selection" aria-live="polite">
            {selected && <ClueCards clues={[selected.clue]} position={position} />}
          </div>
        </>
      )}
    </div>
  );
}

function PinButton(props: { clue: Clue; area: boolean; labeled: boolean; selected: boolean; onClick: () => void }) {
  const { clue, area, labeled, selected, onClick } = props;
  const { icon: Icon } = clueStyle(clue);
  return (
    <button
      type="button"
      className={area ? 'pin area' : 'pin'}
      data-state={isOpen(clue) ? 'open' : clue.state === 'solved' ? 'solved' : 'closed'}
      aria-pressed={selected}
      onClick={onClick}
    >
      <span className="pin-head">
        <Icon />
      </span>
      <span className={selected || (labeled && isOpen(clue)) ? 'pin-label' : 'visually-hidden'}>{clue.title}</span>
    </button>
  );
}

/** Shows the pins, and the player unless that would shrink them to a dot. Without pins it shows the background. */
function fit(map: L.Map, pins: Pin[], background?: Background, position?: Position) {
  const around = (lat: number, lon: number, radius = 0) => L.latLng(lat, lon).toBounds(2 * radius);
  const boxes = pins.map(({ place }) => around(place.lat, place.lon, place.radius));
  const places = boxes.length > 0 ? boxes.reduce((all, box) => all.extend(box)) : boundsOf(background);
  const player = position && around(position.lat, position.lon);
  if (places && player && places.getCenter().distanceTo(player.getCenter()) < NEAR_M) places.extend(player);
  const bounds = places ?? player;
  // The padding leaves room for the controls, and for the pins and their labels.
  const padding: L.FitBoundsOptions = { paddingTopLeft: [44, 116], paddingBottomRight: [44, 40] };
  if (bounds) map.fitBounds(bounds, { animate: false, maxZoom: FIT_ZOOM, ...padding });
  else map.fitWorld();
}
