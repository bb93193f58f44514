import { MapPinOff } from 'lucide-preact';
import { t } from '../../i18n';
import { distance } from '../../map/geometry';
import { planOf } from '../../map/picture';
import { Empty } from '../../ui/Empty';
import { ClueCards } from '../clues/ClueCard';
import { PositionStatus } from '../clues/Direction';
import { isOpen, placeOf } from '../clues/summary';
import { hasLocation, usePosition } from '../device/position';
import { Title } from '../frame/Title';
import { keepAwake, playsSound } from '../settings';
import { useCell } from '../storage';
import { usePlay } from '../usePlay';
import { MapView } from './MapView';
import './map.css';
import { pinsOf } from './pins';

/** The map, and the same places as a list, nearest first. It is loaded on demand. */
export default function MapScreen({ focus }: { focus?: string }) {
  const { hunt, clues } = usePlay();
  const plan = planOf(hunt.map);
  const { fix: measured } = usePosition(!plan);
  const fix = plan ? undefined : measured;
  const pins = pinsOf(clues, !!plan);
  const numbers = new Map(pins.map(({ clue, number }) => [clue.id, number]));
  const open = pins.filter(({ clue }) => isOpen(clue));
  if (fix) open.sort((a, b) => distance(fix, a.place) - distance(fix, b.place));
  return (
    <div className="map-screen">
      <Title className="visually-hidden">{t.map.title}</Title>
      <MapView key={plan} pins={pins} background={hunt.map} position={fix} focus={focus} />
      <section className="map-list stack form">
        <div>
          <h2>{t.map.places}</h2>
          {!plan && <PositionStatus />}
        </div>
        {open.length > 0 ? (
          <ClueCards clues={open.map(({ clue }) => clue)} position={fix} numbers={numbers} />
        ) : (
          <Empty icon={MapPinOff} title={t.map.none}>
            {t.map.noneHelp}
          </Empty>
        )}
        {hasLocation && clues.some(placeOf) && <Settings />}
      </section>
    </div>
  );
}

function Settings() {
  const automatic = usePlay().clues.some((clue) => clue.auto_check_in);
  const [signal, setSignal] = useCell(playsSound);
  const [awake, setAwake] = useCell(keepAwake);
  return (
    <div>
      {automatic && <p className="muted small">{t.map.autoCheckIn}</p>}
      <label className="row setting">
        <input type="checkbox" checked={signal} onChange={() => setSignal(!signal)} /> {t.team.sound}
      </label>
      {'wakeLock' in navigator && (
        <label className="row setting">
          <input type="checkbox" checked={awake} onChange={() => setAwake(!awake)} /> {t.map.keepAwake}
        </label>
      )}
    </div>
  );
}
