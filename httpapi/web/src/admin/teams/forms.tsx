/** The dialogs that add a team, edit it, and send it a message. */

import { useState } from 'preact/compat';
import { text } from '../../i18n/admin/teams';
import { parseDuration } from '../../i18n/format';
import { Field } from '../../ui/Field';
import { api, asApiError, body, useHunt, type Schemas, type Team } from '../data';
import { Checkbox, FormDialog, Select, TextArea, toast } from '../ui';
import { teamId } from './roster';

export interface TeamDialogProps {
  team: Team;
  onClose: () => void;
}

export function AddDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const [name, setName] = useState('');
  const [division, setDivision] = useState('');
  const [test, setTest] = useState(false);

  async function submit(key: string) {
    const team = { name: name.trim(), division: division.trim() || undefined, kind: test ? 'test' : 'normal' } as const;
    const params = { path: { hunt: hunt.id }, header: { 'Idempotency-Key': key } };
    const register = (id?: string) => api.POST('/v1/hunts/{hunt}/teams', { params, body: { ...team, id } });
    // Names need not be unique. If the readable id is taken, the server chooses one.
    await register(teamId(team.name, team.division)).catch((error) =>
      asApiError(error).code === 'conflict' ? register() : Promise.reject(error),
    );
    toast(text.add.done(team.name));
  }
  return (
    <FormDialog title={text.add.open} action={text.add.action} onSubmit={submit} onClose={onClose}>
      <Field label={text.fields.name} required maxLength={200} autoComplete="off" value={name} onChange={setName} />
      <Field label={text.fields.division} hint={text.edit.divisionHint} value={division} onChange={setDivision} />
      <Checkbox label={text.testTeam} hint={text.edit.testHint} value={test} onChange={setTest} />
    </FormDialog>
  );
}

/** Returns a time in the format of a datetime-local input. */
function localInput(at?: string): string {
  if (!at) return '';
  const date = new Date(at);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16);
}

/** A team's editable fields. An empty text removes a value. */
function profileOf({ name, kind, status, division = '', starts_at = '', time_limit = '' }: Team) {
  return { name, kind, status, division, starts_at, time_limit };
}

type Profile = ReturnType<typeof profileOf>;

export function EditDialog({ team, onClose }: TeamDialogProps) {
  const hunt = useHunt();
  // Only edited fields are sent, so that another organizer's changes of the others are kept.
  const [edits, setEdits] = useState<Partial<Profile>>({});
  const [start, setStart] = useState(localInput(team.starts_at));
  const [minutes, setMinutes] = useState(team.time_limit ? String(parseDuration(team.time_limit) / 60_000) : '');
  const [reason, setReason] = useState('');
  const form = { ...profileOf(team), ...edits };
  const set = (field: keyof Profile) => (value: string) => setEdits({ ...edits, [field]: value });

  async function submit() {
    const params = { path: { hunt: hunt.id, team: team.id } };
    const patch = (fields: object) =>
      api.PATCH('/v1/hunts/{hunt}/teams/{team}', { params, body: fields as Schemas['TeamPatch'] });
    const before = Object.entries(profileOf(team)).filter(([field]) => field in edits);
    if (before.length === 0) return;
    await patch({ ...edits, reason: reason.trim() || undefined });
    toast(text.edit.done, { undo: () => patch(Object.fromEntries(before)) });
  }
  const statuses = (['active', 'hidden', 'disqualified'] as const).map((value) => ({
    value,
    label: text.statuses[value],
  }));
  return (
    <FormDialog title={text.edit.title} action={text.edit.action} onSubmit={submit} onClose={onClose}>
      <Field label={text.fields.name} required maxLength={200} value={form.name} onChange={set('name')} />
      <Field label={text.fields.division} value={form.division} onChange={set('division')} />
      <div className="stack tight">
        <div className="pair team-times">
          <Field
            label={text.fields.start}
            type="datetime-local"
            value={start}
            onChange={(value) => (setStart(value), set('starts_at')(value && new Date(value).toISOString()))}
          />
          <Field
            label={text.edit.limit}
            type="number"
            min={0.1}
            step="any"
            value={minutes}
            onChange={(value) => (setMinutes(value), set('time_limit')(value && `${Math.round(Number(value) * 60)}s`))}
          />
        </div>
        <p className="muted small">{text.edit.clockHint}</p>
      </div>
      <Select
        label={text.fields.status}
        hint={text.edit.statusHints[form.status as keyof typeof text.statuses]}
        options={statuses}
        value={form.status}
        onChange={set('status')}
      />
      {form.status !== team.status && (
        <Field label={text.edit.reason} hint={text.adjust.reasonHint} value={reason} onChange={setReason} />
      )}
      <Checkbox
        label={text.testTeam}
        hint={text.edit.testHint}
        value={form.kind === 'test'}
        onChange={(test) => set('kind')(test ? 'test' : 'normal')}
      />
    </FormDialog>
  );
}

export function MessageDialog({ team, onClose }: TeamDialogProps) {
  const hunt = useHunt();
  const [message, setMessage] = useState('');
  async function submit(key: string) {
    const params = { path: { hunt: hunt.id }, header: { 'Idempotency-Key': key } };
    await body(api.POST('/v1/hunts/{hunt}/notices', { params, body: { text: message, teams: [team.id] } }));
    toast(text.message.done);
  }
  return (
    <FormDialog title={text.message.title(team.name)} action={text.message.action} onSubmit={submit} onClose={onClose}>
      <TextArea
        label={text.message.open}
        hint={text.message.hint}
        required
        rows={4}
        value={message}
        onChange={setMessage}
      />
    </FormDialog>
  );
}
