import { LocateFixed, Map, MapPin, Navigation2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import type { Clue, Position } from '../../data';
import { format, t } from '../../i18n';
import { IconButton } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { COARSE_ACCURACY_M } from '../device/locator';
import { locator, usePosition } from '../device/position';
import { bearing, compassPoint, distance } from '../geometry';
import type { Place } from './summary';

/** The distance and the bearing to a place. The arrow is drawn with north at the top, like the map. */
export function Direction({ from, to }: { from: Position; to: Place }) {
  const meters = distance(from, to);
  if (meters <= to.radius)
    return <span className="direction here">{to.area ? t.position.inArea : t.position.arrived}</span>;
  const degrees = bearing(from, to);
  return (
    <span className="direction">
      <Navigation2 style={{ rotate: `${degrees}deg` }} />
      {t.position.away({
        distance: format.distance(meters),
        direction: Object.values(t.position.directions)[compassPoint(degrees)] ?? '',
      })}
    </span>
  );
}

/** The way to an open clue's place. */
export function PlacePanel({ clue, place }: { clue: Clue; place: Place }) {
  const { fix, allowed, error } = usePosition(true);
  // A check-in explains its own failure, so an error appears here only after a tap here.
  const [asked, setAsked] = useState(false);
  function ask() {
    setAsked(true);
    locator.allow();
  }
  return (
    <div className="stack tight">
      <div className="place row">
        {!fix && <MapPin />}
        <div className="grow">
          <strong>
            {fix ? <Direction from={fix} to={place} /> : place.area ? t.position.area : t.position.marked}
          </strong>
          {!error && <PositionStatus />}
        </div>
        {!allowed && <IconButton icon={LocateFixed} label={t.position.show} onClick={ask} />}
        <Link
          to={`map/${clue.id}`}
          className="button secondary square"
          aria-label={t.position.showOnMap}
          title={t.position.showOnMap}
        >
          <Map />
        </Link>
      </div>
      <Alert>{asked && error ? t.position.errors[error] : undefined}</Alert>
    </div>
  );
}

/** The accuracy of the position, or why there is none. */
export function PositionStatus() {
  const { fix, allowed, error } = usePosition(true);
  if (!allowed && !error) return null;
  return (
    <p className="muted small">
      {error && t.position.errors[error]}
      {!error && (fix ? t.position.accuracy({ accuracy: format.distance(fix.accuracy_m) }) : t.position.locating)}
      {fix && fix.accuracy_m >= COARSE_ACCURACY_M && `. ${t.position.errors.coarse}`}
    </p>
  );
}
