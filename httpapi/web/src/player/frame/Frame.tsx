import { lazy, Suspense, useEffect, useRef, type ReactNode } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Mark } from '../../ui/Mark';
import { usePath } from '../../ui/router';
import { placeOf } from '../clues/summary';
import { prepareChime } from '../device/chime';
import { FinishQuestion } from '../guess/Finish';
import { playsSound } from '../settings';
import { useCell } from '../storage';
import { usePlay } from '../usePlay';
import { Banners } from './Banners';
import { Boundary } from './Boundary';
import { ConnectionButton } from './ConnectionButton';
import './frame.css';
import { News } from './News';
import { usePreloadedControls } from './preload';
import { Prizes } from './Prizes';
import { Score, TimeLeft } from './Status';
import { Tabs } from './Tabs';

// The game goes on if it cannot be loaded.
const Arrivals = lazy(() => import('../map/Arrivals').catch(() => ({ default: () => null })));

/** What surrounds every screen of a team: the status bar, the tabs, and news. */
export function Frame({ children }: { children: ReactNode }) {
  const [section] = usePath().split('/');
  const { team, clues, phase } = usePlay();
  const main = useRef<HTMLElement>(null);
  usePreloadedControls();

  const [sound] = useCell(playsSound);
  useEffect(() => {
    if (sound) addEventListener('click', prepareChime);
    return () => removeEventListener('click', prepareChime);
  }, [sound]);

  return (
    <>
      <header className="bar brand">
        <Button className="skip-link" onClick={() => main.current?.focus()}>
          {t.tabs.skip}
        </Button>
        <Mark />
        <Tabs />
        <Score />
        <TimeLeft />
        <ConnectionButton />
      </header>
      <main ref={main} className="screen" tabIndex={-1}>
        <Banners />
        <Boundary key={section}>{children}</Boundary>
        {/* The end of a test replaces the timeline, whose entries are then no news. */}
        <News key={team.verdicts_withheld} />
        <Prizes show="dialog" />
        <FinishQuestion />
        <Suspense fallback={null}>{phase === 'playing' && clues.some(placeOf) && <Arrivals />}</Suspense>
      </main>
    </>
  );
}
