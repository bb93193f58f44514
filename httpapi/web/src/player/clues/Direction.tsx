import { LocateFixed, Map, MapPin, Navigation2 } from 'lucide-react';
import type { Clue, Position } from '../../data';
import { format, t } from '../../i18n';
import { IconButton } from '../../ui/Button';
import { COARSE_ACCURACY_M } from '../device/locator';
import { locator, usePosition } from '../device/position';
import { bearing, compassPoint, distance } from '../geometry';
import { Link } from '../router';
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
      {t.position.away(format.distance(meters), t.position.directions[compassPoint(degrees)] ?? '')}
    </span>
  );
}

/** The way to an open clue's place. */
export function PlacePanel({ clue, place }: { clue: Clue; place: Place }) {
  const { fix, allowed } = usePosition(true);
  const kind = place.area ? t.position.area : t.position.marked;
  return (
    <div className="place row">
      <MapPin />
      <div className="grow">
        <strong>{fix ? <Direction from={fix} to={place} /> : kind}</strong>
        <PositionStatus />
      </div>
      {!allowed && <IconButton icon={LocateFixed} label={t.position.show} onClick={() => locator.allow()} />}
      <Link
        to={`map/${clue.id}`}
        className="button secondary square"
        aria-label={t.position.showOnMap}
        title={t.position.showOnMap}
      >
        <Map />
      </Link>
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
      {!error && (fix ? t.position.accuracy(format.distance(fix.accuracy_m)) : t.position.locating)}
      {fix && fix.accuracy_m >= COARSE_ACCURACY_M && `. ${t.position.errors.coarse}`}
    </p>
  );
}
