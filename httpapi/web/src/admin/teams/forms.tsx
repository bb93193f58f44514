/** The dialogs that add a team and edit it. */

import { useState } from 'preact/compat';
import { parseDuration } from '../../data/time';
import { teams as text } from '../../i18n/console';
import { Field } from '../../ui/Field';
import { api, body, useHunt, useQuery, type Schemas, type Team } from '../data';
import { Checkbox, FormDialog, NumberInput, Select, TimeInput, toast } from '../ui';
import { needsDivision } from './divisions';
import { MINUTE, timeOf, timestamp } from './starts';

export interface TeamDialogProps {
  team: Team;
  onClose: () => void;
}

type Kind = NonNullable<Schemas['NewTeam']['kind']>;

function KindSelect({ value, onChange }: { value: Kind; onChange: (kind: Kind) => void }) {
  const options = (['normal', 'guest', 'test'] as const).map((kind) => ({ value: kind, label: text.kinds[kind] }));
  return <Select label={text.fields.kind} hint={text.edit.kindHints[value]} {...{ options, value, onChange }} />;
}

/** A list of teams can bring divisions that the hunt does not declare. Without any, there is no field. */
function UndeclaredDivision(props: { value: string; onChange: (division: string) => void }) {
  const { id } = useHunt();
  const [hadDivision] = useState(!!props.value);
  const params = { path: { hunt: id }, query: { page_size: 1 } };
  const board = useQuery(id, () => body(api.GET('/v1/hunts/{hunt}/leaderboard', { params }))).data;
  if (!hadDivision && !board?.divisions?.length) return null;
  return <Field label={text.fields.division} hint={text.edit.divisionHint} {...props} />;
}

/** A list of the hunt's divisions, or a text field if it declares none. */
function DivisionInput(props: { value: string; onChange: (division: string) => void }) {
  const hunt = useHunt();
  if (!hunt.divisions?.length) return <UndeclaredDivision {...props} />;
  const required = needsDivision(hunt);
  const options = [
    { value: '', label: required ? text.edit.chooseDivision : text.edit.noDivision },
    ...hunt.divisions.map(({ id, title }) => ({ value: id, label: title })),
  ];
  // An edit of the hunt may have removed the team's division.
  if (!options.some(({ value }) => value === props.value)) options.push({ value: props.value, label: props.value });
  return <Select label={text.fields.division} {...{ required, options }} {...props} />;
}

function CategoriesInput({ value, onChange }: { value: string[]; onChange: (categories: string[]) => void }) {
  const { categories } = useHunt();
  if (!categories) return null;
  return (
    <fieldset className="team-categories">
      <legend>{text.fields.categories}</legend>
      {categories.map(({ id, title }) => (
        <Checkbox
          key={id}
          label={title}
          value={value.includes(id)}
          onChange={(on) => onChange(on ? [...value, id] : value.filter((other) => other !== id))}
        />
      ))}
    </fieldset>
  );
}

export function AddDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const [name, setName] = useState('');
  const [division, setDivision] = useState('');
  const [categories, setCategories] = useState<string[]>();
  const [kind, setKind] = useState<Kind>('normal');

  async function submit(key: string) {
    const team = { name: name.trim(), division: division.trim() || undefined, categories, kind };
    const params = { path: { hunt: hunt.id }, header: { 'Idempotency-Key': key } };
    await api.POST('/v1/hunts/{hunt}/teams', { params, body: team });
    toast(text.add.done({ team: team.name }));
  }
  return (
    <FormDialog title={text.add.open} action={text.add.action} onSubmit={submit} onClose={onClose}>
      <Field label={text.fields.name} required maxLength={200} autoComplete="off" value={name} onChange={setName} />
      <DivisionInput value={division} onChange={setDivision} />
      <CategoriesInput value={categories ?? []} onChange={setCategories} />
      <KindSelect value={kind} onChange={setKind} />
    </FormDialog>
  );
}

/** A team's editable fields. An empty text removes a value. */
function profileOf({ name, kind, status, division = '', categories = [], starts_at = '', time_limit = '' }: Team) {
  return { name, kind, status, division, categories, starts_at, time_limit };
}

type Profile = ReturnType<typeof profileOf>;

export function EditDialog({ team, onClose, onMoved }: TeamDialogProps & { onMoved: () => void }) {
  const hunt = useHunt();
  // Only edited fields are sent, so that another organizer's changes of the others are kept.
  const [edits, setEdits] = useState<Partial<Profile>>({});
  const [reason, setReason] = useState('');
  const form = { ...profileOf(team), ...edits };
  const set = (field: keyof Profile) => (value: string) => setEdits({ ...edits, [field]: value });
  const changesStatus = form.status !== team.status;
  const changesCourse = needsDivision(hunt) && form.division !== (team.division ?? '');

  async function submit() {
    const params = { path: { hunt: hunt.id, team: team.id } };
    const patch = (fields: object) =>
      api.PATCH('/v1/hunts/{hunt}/teams/{team}', { params, body: fields as Schemas['TeamPatch'] });
    const before = Object.entries(profileOf(team)).filter(([field]) => field in edits);
    if (before.length === 0) return;
    await patch({ ...edits, reason: (changesStatus && reason.trim()) || undefined });
    toast(text.edit.done, { undo: () => patch(Object.fromEntries(before)) });
    if (changesCourse) onMoved();
  }
  const statuses = (['active', 'hidden', 'disqualified'] as const).map((value) => ({
    value,
    label: text.statuses[value],
  }));
  return (
    <FormDialog title={text.edit.title} action={text.edit.action} onSubmit={submit} onClose={onClose}>
      <Field label={text.fields.name} required maxLength={200} value={form.name} onChange={set('name')} />
      <DivisionInput value={form.division} onChange={set('division')} />
      <CategoriesInput value={form.categories} onChange={(categories) => setEdits({ ...edits, categories })} />
      <div className="stack tight">
        <div className="pair team-times">
          <TimeInput
            label={text.fields.start}
            seconds={timeOf(team.starts_at) % MINUTE > 0}
            initial={timeOf(team.starts_at)}
            onChange={(at) => set('starts_at')(isNaN(at) ? '' : timestamp(at))}
          />
          <NumberInput
            label={text.edit.limit}
            min={0.1}
            fractions
            initial={parseDuration(team.time_limit) / MINUTE || undefined}
            onChange={(minutes) => set('time_limit')(minutes ? `${Math.round(minutes * 60)}s` : '')}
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
      {changesStatus && (
        <Field label={text.edit.reason} hint={text.adjust.reasonHint} value={reason} onChange={setReason} />
      )}
      <KindSelect value={form.kind as Kind} onChange={set('kind')} />
    </FormDialog>
  );
}
