import { shareUrl } from '../../data/page';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { api, body, useHunt } from '../data';
import { AccessDialog } from '../ui/AccessDialog';

export function ScreensDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const path = { hunt: hunt.id };
  async function create(name: string, key: string) {
    const params = { path, header: { 'Idempotency-Key': key } };
    const created = await body(api.POST('/v1/hunts/{hunt}/displays', { params, body: { name } }));
    // The token is in the fragment, which browsers do not send to servers.
    return { ...created, url: `${shareUrl(hunt)}/board#token=${created.token}` };
  }
  return (
    <AccessDialog
      text={live.screens}
      list={async () => (await body(api.GET('/v1/hunts/{hunt}/displays', { params: { path } }))).displays}
      create={create}
      describe={({ created_at }) => live.screens.invited({ time: format.time(created_at) })}
      revoke={(display) =>
        api.DELETE('/v1/hunts/{hunt}/displays/{display}', { params: { path: { ...path, display } } })
      }
      onClose={onClose}
    >
      <p className="muted">{live.screens.help}</p>
    </AccessDialog>
  );
}
