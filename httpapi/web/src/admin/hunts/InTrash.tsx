import { ArchiveRestore } from 'lucide-preact';
import { hunts } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { api, useAction } from '../data';

/** Stands above each page of a hunt in the trash. A page that was open stays, with whatever was typed into it. */
export function InTrash({ hunt }: { hunt: string }) {
  const { busy, error, run } = useAction();
  const restore = () => api.POST('/v1/hunts/{hunt}/untrash', { params: { path: { hunt } } });
  return (
    <div role="alert" className="console-time-warning">
      <Callout tone="warn">
        <div className="row wrap">
          <p className="grow">{hunts.trash.inTrash}</p>
          <Button icon={ArchiveRestore} busy={busy} onClick={() => void run(restore)}>
            {hunts.trash.restore}
          </Button>
        </div>
        <Alert>{error}</Alert>
      </Callout>
    </div>
  );
}
