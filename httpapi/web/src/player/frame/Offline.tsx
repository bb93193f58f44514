import { CircleCheck, CloudDownload, CloudUpload, Lock, RefreshCw } from 'lucide-preact';
import { lastReset } from '../../data/store';
import { format, t } from '../../i18n';
import { differences, type Difference } from '../../offline/differences';
import type { OfflinePlay } from '../../offline/play';
import { WAITING } from '../../offline/status';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Progress } from '../../ui/Progress';
import { usePath } from '../../ui/router';
import { isMove, useConnection, useGame, useOfflinePlay, useOutbox, type Entry } from '../data';
import { describeEntry, rejection, verdictStyle } from '../guess/entries';
import { useCell, useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import './offline.css';

/** How many differences are listed for one reason. */
const MAX_LISTED = 5;

/** The state of offline play, in a hunt that has it. The detailed form is for the connection's dialog. */
export function Offline({ detailed = false }) {
  const play = useOfflinePlay();
  const [failed] = useCell(useGame().offlineFailed);
  if (failed) return <NeedsReload />;
  if (!play) return null;
  return detailed ? <Readiness play={play} detailed /> : <Banners play={play} />;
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

function Banners({ play }: { play: OfflinePlay }) {
  const { phase } = usePlay();
  const [section] = usePath().split('/');
  const pending = useOutbox().entries.filter((entry) => entry.status === 'queued' && entry.provisional).length;
  if (!['', 'clues', 'c', 'results'].includes(section!)) return null;
  const results = section === 'results' || (section === '' && phase === 'ended');
  return (
    <>
      <Differences />
      {pending > 0 && (results || phase === 'paused') && (
        <Callout tone="info" icon={CloudUpload} title={t.offline.unsent}>
          {phase === 'paused' ? t.offline.unsentPaused : t.offline.unsentHelp}
        </Callout>
      )}
      {play.overlay.withheld() > 0 && section === '' && (
        <Callout tone="info" icon={Lock}>
          {t.offline.withheld}
        </Callout>
      )}
      {section === '' && !results && <Readiness play={play} detailed={phase === 'lobby'} />}
    </>
  );
}

function formatSize(bytes: number): string {
  const [unit, value] = bytes < 1e6 ? ['kilobyte', Math.ceil(bytes / 1e3)] : ['megabyte', bytes / 1e6];
  const text = value.toLocaleString(document.documentElement.lang, { style: 'unit', unit, maximumFractionDigits: 1 });
  return text.replaceAll(' ', '\u00a0');
}

function Readiness({ play, detailed }: { play: OfflinePlay; detailed: boolean }) {
  const { hunt, clues, timeline, phase } = usePlay();
  const [stored] = useCell(play.pack.status);
  const [base] = useCell(play.pack.base);
  // A checkpoint from before the start lacks the key of the first clues. One from before a reset cannot be played on.
  const outdated = !base || (clues.length > 0 && !base.started) || base.resetAt < lastReset(timeline);
  const status = stored.state === 'ready' && outdated ? WAITING : stored;
  if (status.state === 'checking') return null;
  if (status.state === 'blocked') {
    if (status.obstacle === 'reload') return <NeedsReload />;
    return (
      <Callout tone="warn" title={t.offline.notReady}>
        {t.offline.obstacles[status.obstacle]}
      </Callout>
    );
  }
  if (status.state !== 'ready') {
    const { state, done, total } = status;
    return (
      <Callout tone="info" icon={CloudDownload} title={t.offline.preparing}>
        <div className="stack tight" aria-live="off">
          <p>{play.overlay.isConnected() ? t.offline.preparingHelp : t.offline.interrupted}</p>
          <Progress value={total && (100 * done) / total} max={100} />
          <p className="small numeric">
            {total === 0
              ? t.common.loading
              : state === 'app'
                ? t.offline.app({ done, total })
                : t.offline.files({ done: formatSize(done), total: formatSize(total) })}
          </p>
        </div>
      </Callout>
    );
  }
  const limits = [hunt.map?.tiles && t.offline.tiles, status.incomplete && t.offline.incomplete].filter(Boolean);
  if (!detailed) {
    return (
      <p className="offline-ready row wrap small">
        <Chip tone="good" icon={CircleCheck}>
          {t.offline.ready}
        </Chip>
        {limits.join(' ')}
      </p>
    );
  }
  const notes = [
    phase === 'lobby' && t.offline.start,
    hunt.offline === 'sealed' && t.offline.sealed,
    ...limits,
    !status.persistent && t.offline.evictable,
  ].filter(Boolean);
  return (
    <Callout tone="good" title={t.offline.ready}>
      <p>{t.offline.saved({ size: formatSize(status.size) })}</p>
      <ul className="offline-list small">
        {notes.map((note) => (
          <li key={note}>{note}</li>
        ))}
      </ul>
    </Callout>
  );
}

/** Explains where the server's result is not what the phone showed, until the player dismisses it. */
function Differences() {
  const game = useGame();
  const state = usePlay();
  const { entries } = useOutbox();
  const [dismissed, setDismissed] = useTeamValue<string[]>('explained', []);
  const all = differences(entries, state);
  const shown = all.filter(({ id }) => !dismissed.includes(id));
  if (shown.length === 0) return null;

  function dismiss() {
    setDismissed(all.map(({ id }) => id));
    // Other rejected guesses stay, because the player can send them again. So does a hint that is still to be paid.
    for (const { entry, reason } of shown) {
      const unpaid = entry?.guess.hint && reason === 'locked';
      if (entry && ((isMove(entry) && !unpaid) || reason === 'reset')) void game.discard(entry.key);
    }
  }
  return (
    <Callout tone="info" icon={RefreshCw} title={t.offline.changed}>
      <div className="stack tight">
        {[...new Set(shown.map(({ reason }) => reason))].map((reason) => (
          <div key={reason}>
            <p>{t.offline.reasons[reason]}</p>
            {reason !== 'reset' && <Affected items={shown.filter((item) => item.reason === reason)} />}
          </div>
        ))}
        <Button onClick={dismiss}>{t.outbox.dismiss}</Button>
      </div>
    </Callout>
  );
}

function Affected({ items }: { items: Difference[] }) {
  const { clues } = usePlay();
  return (
    <ul className="offline-list small">
      {items.slice(0, MAX_LISTED).map(({ id, clue: clueId, entry }) => {
        const clue = clues.find(({ id }) => id === clueId);
        const title = clue?.title ?? entry?.provisional?.title;
        return (
          <li key={id}>
            <strong>
              <bdi>{title}</bdi>
            </strong>
            {title && entry && ' · '}
            {entry && (
              <>
                <bdi>{describeEntry(entry, clue)}</bdi> · {describeOutcome(entry)}
              </>
            )}
          </li>
        );
      })}
      {items.length > MAX_LISTED && <li>{t.verdict.more({ n: items.length - MAX_LISTED })}</li>}
    </ul>
  );
}

function describeOutcome(entry: Entry): string {
  const { result, provisional } = entry;
  if (result && result.verdict === provisional?.result?.verdict) {
    const now = t.common.points({ n: result.points });
    return t.offline.instead({ now, before: format.number(provisional.result.points) });
  }
  return verdictStyle(result?.verdict ?? rejection(entry)).label;
}
