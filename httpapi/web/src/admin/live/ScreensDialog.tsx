import { shareUrl } from '../../data/page';
import { live } from '../../i18n/console';
import { api, body, useHunt } from '../data';
import { AccessDialog } from '../ui/AccessDialog';

export function ScreensDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const path = { hunt: hunt.id };
  return (
    <AccessDialog
      text={live.screens}
      page={`${shareUrl(hunt)}/board`}
      list={async () => (await body(api.GET('/v1/hunts/{hunt}/displays', { params: { path } }))).displays}
      create={(name) => body(api.POST('/v1/hunts/{hunt}/displays', { params: { path }, body: { name } }))}
      revoke={(display) =>
        api.DELETE('/v1/hunts/{hunt}/displays/{display}', { params: { path: { ...path, display } } })
      }
      onClose={onClose}
    />
  );
}
