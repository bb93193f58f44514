import { useState } from 'preact/compat';
import { hunts } from '../../i18n/console';
import { Field } from '../../ui/Field';
import { navigate } from '../../ui/router';
import { api, body, LONG_TIMEOUT, withTimeout, type Hunt } from '../data';
import { UnsavedNotice } from '../editor/UnsavedNotice';
import { FormDialog, toast } from '../ui';
import { useNewStart } from './NewStart';

const text = hunts.duplicate;

export function DuplicateDialog({ hunt, onClose }: { hunt: Hunt; onClose: () => void }) {
  const [title, setTitle] = useState(text.copyOf({ hunt: hunt.title }));
  const start = useNewStart(hunt);
  async function create(key: string) {
    const copy = await body(
      api.POST('/v1/hunts/{hunt}/copies', {
        params: { path: { hunt: hunt.id }, header: { 'Idempotency-Key': key } },
        body: { title: title.trim(), starts_at: start.startsAt },
        ...withTimeout(LONG_TIMEOUT),
      }),
    );
    toast(text.created({ hunt: copy.title }));
    navigate(`h/${copy.id}`);
  }
  return (
    <FormDialog title={text.title({ hunt: hunt.title })} action={text.action} onSubmit={create} onClose={onClose}>
      <p>{text.help}</p>
      <UnsavedNotice hunt={hunt.id} />
      <Field label={text.name} value={title} onChange={setTitle} />
      {start.scheduled && start.field}
    </FormDialog>
  );
}
