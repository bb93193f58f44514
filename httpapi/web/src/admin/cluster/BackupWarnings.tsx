import { cluster as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { api, body, useQuery, type Schemas } from '../data';
import './cluster.css';

export const isAboutBackups = ({ code }: Schemas['ClusterWarning']) => code.startsWith('backup_');

/** The server's warnings about backups. A single node without a schedule, such as a laptop, gets only a suggestion. */
export function BackupWarnings({ cluster, link }: { cluster?: Schemas['Cluster']; link?: boolean }) {
  return (
    <>
      {cluster?.warnings?.filter(isAboutBackups).map(({ code, message }) => {
        const suggestion = code === 'backup_absent' && cluster.nodes.length === 1;
        return (
          <Callout
            key={message}
            tone={suggestion ? 'info' : 'warn'}
            title={suggestion ? undefined : text.warnings[code as keyof typeof text.warnings]}
          >
            {suggestion ? text.backups.suggestion : message}{' '}
            {link && <Link to="cluster/backups">{text.backups.open}</Link>}
          </Callout>
        );
      })}
    </>
  );
}

/** BackupWarnings for an admin's other pages. It shows nothing if the cluster's status cannot be read. */
export function BackupReminder() {
  const { data } = useQuery('', () => body(api.GET('/v1/cluster')), { interval: 60_000 });
  return (
    <div className="cluster-advice">
      <BackupWarnings cluster={data} link />
    </div>
  );
}
