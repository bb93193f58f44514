import { RefreshCw, WifiOff } from 'lucide-preact';
import { useState } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { useConnection, useGame, useOutbox } from '../data';
import { useAction } from '../errors';
import { UnsentRow } from '../guess/Guesses';
import { Offline } from './Offline';

/** Shows the connection and the number of unsent guesses, and opens the list of them. */
export function ConnectionButton() {
  const game = useGame();
  const connection = useConnection();
  const { entries, durable } = useOutbox();
  const [open, setOpen] = useState(false);
  const refresh = useAction();

  const unsent = entries.filter((entry) => entry.status !== 'accepted');
  const queued = unsent.filter((entry) => entry.status === 'queued');
  // A guess on its first way to the server is not counted, or the label would flicker with every guess.
  const delayed = connection === 'offline' || queued.some((entry) => entry.problem || entry.provisional);
  const label = t.status.connection[connection];
  return (
    <>
      <button
        type="button"
        className="connection"
        data-state={connection}
        aria-haspopup="dialog"
        onClick={() => setOpen(true)}
      >
        <span aria-live="polite">
          {connection === 'offline' ? <WifiOff /> : <i />}
          {delayed && queued.length > 0 ? t.status.queued({ connection: label, n: queued.length }) : label}
        </span>
      </button>
      {open && (
        <Dialog title={t.outbox.title} onClose={() => setOpen(false)}>
          <Callout tone={connection === 'offline' ? 'warn' : connection === 'live' ? 'good' : 'info'} title={label}>
            {t.outbox.connection[connection]}
          </Callout>
          <Offline detailed />
          {!durable && <Callout tone="bad">{t.outbox.notDurable}</Callout>}
          {unsent.length === 0 ? (
            <p>{t.outbox.empty}</p>
          ) : (
            <ul className="plain divided">
              {unsent.map((entry) => (
                <UnsentRow key={entry.key} entry={entry} showClue />
              ))}
            </ul>
          )}
          {(connection !== 'live' || queued.length > 0) && (
            <Button icon={RefreshCw} busy={refresh.busy} onClick={() => refresh.run(() => game.refresh())}>
              {queued.length > 0 ? t.outbox.sendNow : t.common.retry}
            </Button>
          )}
        </Dialog>
      )}
    </>
  );
}
