import { MapPin } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { t } from '../../i18n';
import { Link, usePath } from '../../ui/router';
import { showToast } from '../../ui/Toasts';
import { isOpen, placeOf } from '../clues/summary';
import { useGame, type Clue, type Position } from '../data';
import { chime } from '../device/chime';
import { locator, usePosition } from '../device/position';
import { useEntries } from '../guess/entries';
import { keepAwake, playsSound } from '../settings';
import { useCell, useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import { isAt } from './pins';

const TOAST_MS = 6000;

/** Keeps the screen on, signals arrivals and checks in, on any screen. It is loaded once a clue has a place. */
export default function Arrivals() {
  const { clues } = usePlay();
  const places = clues.filter((clue) => isOpen(clue) && placeOf(clue));
  const automatic = places.filter((clue) => clue.auto_check_in);
  const { fix } = usePosition(automatic.length > 0);
  const [awake] = useCell(keepAwake);
  // A hidden page loses its lock and its fix, so the next fix requests the lock again.
  useWakeLock(awake && !!fix && places.length > 0);
  useSignal(places.filter((clue) => fix && isAt(clue, fix)));
  useCheckIn(automatic, fix);
  return null;
}

function useWakeLock(wanted: boolean) {
  useEffect(() => {
    if (!wanted) return undefined;
    const request = navigator.wakeLock?.request('screen').catch(() => undefined); // denied when the battery is low
    return () => void request?.then((lock) => lock?.release());
  }, [wanted]);
}

/** Signals each place once, because a position jitters across the edge of a radius. */
function useSignal(here: Clue[]) {
  const [enabled] = useCell(playsSound);
  const [reached, setReached] = useTeamValue<string[]>('reached', []);
  const path = usePath();
  useEffect(() => {
    const added = here.filter(({ id }) => !reached.includes(id));
    const [clue] = added;
    if (!clue) return;
    setReached([...reached, ...added.map(({ id }) => id)]);
    if (enabled) chime('arrival');
    const to = `clues/${clue.id}`;
    if (to === path) return;
    showToast(
      <Link to={to} className="toast">
        <MapPin /> {placeOf(clue)!.area ? t.position.inArea : t.position.arrived}
      </Link>,
      TOAST_MS,
    );
  });
}

/** Sends at most one check-in for a clue. After a failure, the player has the button. */
function useCheckIn(clues: Clue[], fix?: Position) {
  const game = useGame();
  const entries = useEntries();
  const [sent] = useState(() => new Set<string>());
  async function checkIn({ id, max_accuracy_m }: Clue) {
    sent.add(id);
    // The displayed fix may be old, and the clue may change while a new one is measured.
    const position = await locator.acquire(max_accuracy_m).catch(() => undefined);
    const clue = game.state.get().clues.find((clue) => clue.id === id);
    if (position && clue?.auto_check_in && isOpen(clue) && isAt(clue, position))
      await game.submit({ clue: id, position });
    else sent.delete(id);
  }
  useEffect(() => {
    const isQueued = (id: string) => entries.some((entry) => entry.clue === id && entry.status === 'queued');
    const clue = fix && clues.find((clue) => isAt(clue, fix) && !sent.has(clue.id) && !isQueued(clue.id));
    if (clue) checkIn(clue).catch(() => {});
  });
}
