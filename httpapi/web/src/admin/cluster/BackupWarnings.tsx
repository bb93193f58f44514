import { useState } from 'preact/compat';
import { cluster as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { api, body, useQuery, type Schemas } from '../data';
import { FormDialog } from '../ui';
import './cluster.css';
import { Warning } from './Warning';

export const isAboutBackups = ({ code }: Schemas['ClusterWarning']) => code.startsWith('backup_');

/** The warnings that the destination differs from what the cluster has written. They last until an admin accepts. */
export const MISMATCHES = ['backup_behind', 'backup_ahead', 'backup_forked'] as const;

function Mismatch({ code, warning }: { code: (typeof MISMATCHES)[number]; warning: Schemas['ClusterWarning'] }) {
  const [asking, setAsking] = useState(false);
  const [accepted, setAccepted] = useState(false); // the status follows only with the next heartbeat
  const words = text.mismatch;
  async function accept() {
    await body(api.POST('/v1/cluster/backups/accept'));
    setAccepted(true);
  }

  if (accepted) return null;
  return (
    <>
      <Warning {...warning}>
        <div className="stack tight">
          <p>{words[code]}</p>
          <details>
            <summary>{words.details}</summary>
            {warning.message}
          </details>
          <div>
            <Button onClick={() => setAsking(true)}>{words.open}</Button>
          </div>
        </div>
      </Warning>
      {asking && (
        <FormDialog title={words.question} action={words.accept} onSubmit={accept} onClose={() => setAsking(false)}>
          <p>{words.condition}</p>
        </FormDialog>
      )}
    </>
  );
}

/** The server's warnings about backups. A single node with only its local backups gets a suggestion. */
export function BackupWarnings({ cluster, link }: { cluster?: Schemas['Cluster']; link?: boolean }) {
  return (
    <>
      {cluster?.warnings?.filter(isAboutBackups).map((warning) => {
        const { code, message } = warning;
        const mismatch = MISMATCHES.find((known) => known === code);
        if (mismatch) return <Mismatch key={message} code={mismatch} warning={warning} />;

        const open = link && <Link to="cluster/backups">{text.backups.open}</Link>;
        return code === 'backup_local' ? (
          <Callout key={message} tone="info">
            {text.backups.suggestion} {open}
          </Callout>
        ) : (
          <Warning key={message} {...warning}>
            {message} {open && <>{open} ·</>}
          </Warning>
        );
      })}
    </>
  );
}

/** The status for an admin's other pages. It is undefined for other staff, and if it cannot be read. */
export function useClusterStatus(isAdmin: boolean) {
  const read = async () => (isAdmin ? body(api.GET('/v1/cluster')) : undefined);
  return useQuery('', read, { interval: 60_000 }).data;
}

const isMismatch = ({ code }: Schemas['ClusterWarning']) => MISMATCHES.some((known) => known === code);

/** The warnings that belong above the hunts, because those may be out of date. */
export function BackupMismatches({ cluster }: { cluster?: Schemas['Cluster'] }) {
  return <BackupWarnings cluster={cluster && { ...cluster, warnings: cluster.warnings?.filter(isMismatch) }} />;
}

/** The other warnings about backups. */
export function BackupReminder({ cluster }: { cluster?: Schemas['Cluster'] }) {
  const warnings = cluster?.warnings?.filter((warning) => !isMismatch(warning));
  return (
    <div className="cluster-advice">
      <BackupWarnings cluster={cluster && { ...cluster, warnings }} link />
    </div>
  );
}
