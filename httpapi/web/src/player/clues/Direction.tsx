import { Compass, ExternalLink, LocateFixed, Map, MapPin, MapPinOff, Navigation2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format, t } from '../../i18n';
import { bearing, compassPoint, distance } from '../../map/geometry';
import { Button, IconButton } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import type { Clue, Position } from '../data';
import { compassAccess, useHeading } from '../device/compass';
import { COARSE_ACCURACY_M } from '../device/locator';
import { hasLocation, locator, usePosition } from '../device/position';
import type { Place } from './summary';

/** The distance and the bearing to a place. The arrow turns with the phone; without a compass, north is at the top. */
export function Direction({ from, to }: { from: Position; to: Place }) {
  const heading = useHeading();
  const meters = distance(from, to);
  if (meters <= to.radius)
    return <span className="direction here">{to.area ? t.position.inArea : t.position.arrived}</span>;
  const degrees = bearing(from, to);
  return (
    <span className="direction">
      <Navigation2 data-compass={heading !== undefined} style={{ rotate: `${degrees - (heading ?? 0)}deg` }} />
      {t.position.away({
        distance: format.distance(meters),
        direction: Object.values(t.position.directions)[compassPoint(degrees)] ?? '',
      })}
    </span>
  );
}

/** Returns a link that opens a place in the phone's maps app. Android lets the player choose one (RFC 5870). */
function mapsLink({ lat, lon }: Place): string {
  const at = `${lat},${lon}`;
  if (/Android/.test(navigator.userAgent)) return `geo:${at}?q=${at}`;
  if (/Mac OS/.test(navigator.userAgent)) return `https://maps.apple.com/?daddr=${at}&dirflg=w`;
  return `https://www.openstreetmap.org/?mlat=${lat}&mlon=${lon}&zoom=17`;
}

function CompassButton() {
  const [permission, setPermission] = useState<string>();
  if (useHeading(permission) !== undefined || permission || !compassAccess?.requestPermission) return null;
  const ask = () => compassAccess!.requestPermission!().then(setPermission, () => setPermission('denied'));
  return (
    <Button variant="quiet" icon={Compass} onClick={ask}>
      {t.position.useCompass}
    </Button>
  );
}

/** The way to an open clue's pin. One that is only on a plan has no place. */
export function PlacePanel({ clue, place }: { clue: Clue; place?: Place }) {
  const { fix, allowed, error } = usePosition(!!place);
  // A check-in explains its own failure, so an error appears here only after a tap here.
  const [asked, setAsked] = useState(false);
  function ask() {
    setAsked(true);
    locator.allow();
  }
  return (
    <div className="stack tight">
      <div className="place row">
        {!(fix && place) && <MapPin />}
        <div className="grow">
          <strong>
            {fix && place ? <Direction from={fix} to={place} /> : place?.area ? t.position.area : t.position.marked}
          </strong>
          {place && !error && <PositionStatus />}
        </div>
        {place && hasLocation && !allowed && <IconButton icon={LocateFixed} label={t.position.show} onClick={ask} />}
        <Link
          to={`map/${clue.id}`}
          className="button secondary square"
          aria-label={t.position.showOnMap}
          title={t.position.showOnMap}
        >
          <Map />
        </Link>
      </div>
      {place && (
        <div className="place-links row wrap">
          {fix && <CompassButton />}
          <a className="button quiet" href={mapsLink(place)} target="_blank" rel="noreferrer">
            <ExternalLink /> {t.position.openInMaps}
          </a>
        </div>
      )}
      <Alert>{asked && error ? t.position.errors[error] : undefined}</Alert>
    </div>
  );
}

/** The accuracy of the position, or why there is none. */
export function PositionStatus() {
  const { fix, allowed, error } = usePosition(true);
  if (!hasLocation || (!allowed && !error)) return null;
  return (
    <p className="muted small">
      {error && t.position.errors[error]}
      {!error && (fix ? t.position.accuracy({ accuracy: format.distance(fix.accuracy_m) }) : t.position.locating)}
      {fix && fix.accuracy_m >= COARSE_ACCURACY_M && `. ${t.position.errors.coarse}`}
    </p>
  );
}

/** Says that a clue needs a position at an address that allows none. It is no error, because no player can fix it. */
export function NoLocation() {
  return (
    <div role="status">
      <Callout tone="info" icon={MapPinOff}>
        {t.position.errors.insecure}
      </Callout>
    </div>
  );
}
