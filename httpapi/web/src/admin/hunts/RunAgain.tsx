import { Repeat } from 'lucide-preact';
import { useState } from 'preact/compat';
import { hunts } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Field } from '../../ui/Field';
import { navigate } from '../../ui/router';
import { api, body, editHunt, LONG_TIMEOUT, useStaff, withTimeout, type Hunt } from '../data';
import { layoutOf } from '../occasions/layouts';
import { UnsavedNotice } from '../editor/UnsavedNotice';
import { FormDialog, toast } from '../ui';
import { useNewStart } from './NewStart';

const text = hunts.runs;

export function RunAgainDialog({ hunt, onClose }: { hunt: Hunt; onClose: () => void }) {
  const start = useNewStart(hunt);
  const [name, setName] = useState('');
  const isLesson = hunt.occasion === 'lesson';
  async function create(key: string) {
    // The teacher has closed joining only for the previous class.
    const open_registration = (isLesson && hunt.registration === 'closed') || undefined;
    const run = await body(
      api.POST('/v1/hunts/{hunt}/runs', {
        params: { path: { hunt: hunt.id }, header: { 'Idempotency-Key': key } },
        body: { starts_at: start.startsAt, name: name.trim() || undefined, open_registration },
        ...withTimeout(LONG_TIMEOUT),
      }),
    );

    toast(text.created({ n: run.run! }));
    const section = layoutOf(run.occasion, false)?.running ?? (run.registration === 'visitors' ? 'visits' : 'teams');
    navigate(`h/${run.id}/${section}`);
  }
  return (
    <FormDialog title={text.title({ hunt: hunt.title })} action={text.create} onSubmit={create} onClose={onClose}>
      <p>{text.help}</p>
      <UnsavedNotice hunt={hunt.id} />
      <Field label={text.name} hint={text.nameHelp} value={name} onChange={setName} />
      {(start.scheduled || !isLesson) && start.field}
    </FormDialog>
  );
}

export function NameRunDialog({ hunt, onClose }: { hunt: Hunt; onClose: () => void }) {
  const [name, setName] = useState(hunt.run_name ?? '');
  const save = () => editHunt(hunt.id, (document) => (document.run_name = name.trim() || undefined));
  return (
    <FormDialog title={text.rename} action={text.save} onSubmit={save} onClose={onClose}>
      <Field label={text.name} hint={text.nameHelp} value={name} onChange={setName} />
    </FormDialog>
  );
}

/** A run is a new hunt, so an organizer of one hunt gets no button. */
export function RunAgainButton({ hunt }: { hunt: Hunt }) {
  const [open, setOpen] = useState(false);
  if (useStaff().hunt) return null;
  return (
    <>
      <Button icon={Repeat} onClick={() => setOpen(true)}>
        {text.action}
      </Button>
      {open && <RunAgainDialog hunt={hunt} onClose={() => setOpen(false)} />}
    </>
  );
}
