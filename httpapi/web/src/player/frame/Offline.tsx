import { lazy, Suspense } from 'preact/compat';
import { useConnection, useGame, useOfflinePlay } from '../../data';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { useCell } from '../storage';

const OfflineStatus = lazy(async () => ({ default: (await import('../../offline')).OfflineStatus }));

/** The state of offline play, in a hunt that has it. */
export function Offline({ detailed = false }) {
  const play = useOfflinePlay();
  const [failed] = useCell(useGame().offlineFailed);
  if (failed) return <NeedsReload />;
  return (
    <Suspense fallback={null}>
      {play && <OfflineStatus play={play} detailed={detailed} needsReload={<NeedsReload />} />}
    </Suspense>
  );
}

function NeedsReload() {
  const offline = useConnection() === 'offline';
  return (
    <Callout tone="warn" title={t.offline.notReady}>
      <p>{t.offline.obstacles.reload}</p>
      {!offline && <Button onClick={() => location.reload()}>{t.common.reload}</Button>}
    </Callout>
  );
}
