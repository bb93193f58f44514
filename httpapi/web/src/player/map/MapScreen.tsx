import { MapPinOff } from 'lucide-preact';
import { t } from '../../i18n';
import { Empty } from '../../ui/Empty';
import { ClueCards } from '../clues/ClueCard';
import { PositionStatus } from '../clues/Direction';
import { isOpen, placeOf } from '../clues/summary';
import { usePosition } from '../device/position';
import { Title } from '../frame/Title';
import { distance } from '../geometry';
import { usePlay } from '../usePlay';
import { MapView } from './MapView';
import './map.css';

/** The map, and the same places as a list, nearest first. It is loaded on demand. */
export default function MapScreen({ focus }: { focus?: string }) {
  const { hunt, clues } = usePlay();
  const { fix } = usePosition(true);
  const pins = clues.flatMap((clue) => {
    const place = placeOf(clue);
    return place ? [{ clue, place }] : [];
  });
  const open = pins.filter(({ clue }) => isOpen(clue));
  if (fix) open.sort((a, b) => distance(fix, a.place) - distance(fix, b.place));
  return (
    <div className="map-screen">
      <Title className="visually-hidden">{t.map.title}</Title>
      <MapView pins={pins} background={hunt.map} position={fix} focus={focus} />
      <section className="map-list stack form">
        <div>
          <h2>{t.map.places}</h2>
          <PositionStatus />
        </div>
        {open.length > 0 ? (
          <ClueCards clues={open.map(({ clue }) => clue)} position={fix} />
        ) : (
          <Empty icon={MapPinOff} title={t.map.none}>
            {t.map.noneHelp}
          </Empty>
        )}
      </section>
    </div>
  );
}
