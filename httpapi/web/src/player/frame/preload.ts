import { useEffect } from 'preact/compat';
import { hasWorker } from '../../data/offline';
import { isOpen } from '../clues/summary';
import { useConnection, useGameState } from '../data';

/**
 * Loads the scanner and the video recorder as soon as an open clue needs them, because the team may walk out of the
 * Wi-Fi before it first uses them. A service worker would keep them, but plain HTTP allows no service worker.
 */
export function usePreloadedControls(): void {
  const kinds = useGameState()
    .clues.filter(isOpen)
    .flatMap((clue) => clue.kinds);
  const scans = kinds.includes('code');
  const records = kinds.includes('video');
  const isOffline = useConnection() === 'offline';

  useEffect(() => {
    // A browser remembers a failed import until the page is reloaded. The control reports that when it is opened.
    if (isOffline || hasWorker()) return;
    if (scans) import('../device/Viewfinder').then(({ loadDecoder }) => loadDecoder()).catch(() => {});
    if (records) import('../guess/Recorder').catch(() => {});
  }, [scans, records, isOffline]);
}
