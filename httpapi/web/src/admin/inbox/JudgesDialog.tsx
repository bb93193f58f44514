import { inbox as text } from '../../i18n/console';
import { href } from '../../ui/router';
import { api, body, useHunt } from '../data';
import { AccessDialog } from '../ui/AccessDialog';

export function JudgesDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const path = { hunt: hunt.id };
  return (
    <AccessDialog
      text={text.judges}
      page={location.origin + href('')}
      list={async () => (await body(api.GET('/v1/hunts/{hunt}/judges', { params: { path } }))).judges}
      create={(name) => body(api.POST('/v1/hunts/{hunt}/judges', { params: { path }, body: { name } }))}
      revoke={(judge) => api.DELETE('/v1/hunts/{hunt}/judges/{judge}', { params: { path: { ...path, judge } } })}
      onClose={onClose}
    />
  );
}
