import { useRef, useState } from 'preact/compat';
import { format } from '../../i18n';
import { frame, owners as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { api, body, useQuery, type Hunt, type Schemas } from '../data';
import { HuntSelect } from '../hunts/HuntSelect';
import { Checkbox, CopyButton, FormDialog, NumberInput, SearchBox, Select, toast } from '../ui';

export type Owner = Schemas['Owner'];

export const MEGABYTE = 1 << 20;
export const PERMISSIONS = ['listed', 'interactive', 'webhooks'] as const;

/** The numbers of a quota, each with the unit in which it is edited. */
const AMOUNTS = [
  ['hunts', 1],
  ['tokens', 1],
  ['state_bytes', MEGABYTE],
  ['file_bytes', MEGABYTE],
  ['document_bytes', MEGABYTE],
  ['rate', 1],
] as const;

/** Returns the first owners that match a search. A page of the API can be short although more follow. */
export async function readOwners(search: string, limit: number): Promise<{ owners: Owner[]; more: boolean }> {
  const owners: Owner[] = [];
  let token: string | undefined;
  do {
    const query = { q: search.trim(), page_size: Math.min(limit - owners.length, 1000), page_token: token };
    const page = await body(api.GET('/v1/owners', { params: { query } }));
    owners.push(...page.owners);
    token = page.next_page_token;
  } while (token && owners.length < limit);
  return { owners, more: !!token };
}

/** Invites a new owner, or gives an existing one another sign-in, and then shows the link. */
export function InviteDialog({ owner, onClose }: { owner?: Owner; onClose: () => void }) {
  const [name, setName] = useState('');
  const [invitation, setInvitation] = useState<Schemas['Invitation']>();
  const created = useRef(false); // the form also closes after a success, and the link must then stay
  async function invite(key: string) {
    const params = { header: { 'Idempotency-Key': key } };
    setInvitation(await body(api.POST('/v1/owners:invite', { params, body: owner ? { owner: owner.id } : { name } })));
    created.current = true;
  }

  if (invitation) {
    return (
      <Dialog persistent title={text.invite.linkFor({ name: owner?.name ?? name })} onClose={onClose}>
        <p>{text.invite.send({ time: format.time(invitation.accept_by!) })}</p>
        <Field label={frame.access.link} readOnly value={invitation.url} onChange={() => {}}>
          <CopyButton compact label={frame.access.copy} value={invitation.url} />
        </Field>
        <div className="dialog-actions">
          <Button variant="primary" onClick={onClose}>
            {text.invite.done}
          </Button>
        </div>
      </Dialog>
    );
  }
  return (
    <FormDialog
      title={owner ? text.signIns.add : text.invite.action}
      action={text.invite.create}
      onSubmit={invite}
      onClose={() => created.current || onClose()}
    >
      <p>{owner ? text.signIns.addHelp({ name: owner.name }) : text.invite.help}</p>
      {!owner && <Field required label={text.name} value={name} onChange={setName} />}
    </FormDialog>
  );
}

interface QuotaProps {
  title: string;
  help?: string;
  quota: Schemas['Quota'];
  /** Offers to return to the limits of all owners. */
  resettable?: boolean;
  save: (patch: Schemas['QuotaPatch']) => unknown;
  onClose: () => void;
}

/** Only the fields that were edited are saved, so the others keep following the defaults. */
export function QuotaDialog({ title, help, quota, resettable, save, onClose }: QuotaProps) {
  const [typed, setTyped] = useState<Partial<Record<(typeof AMOUNTS)[number][0], number>>>({});
  const [checked, setChecked] = useState<Schemas['QuotaPatch']>({});
  function submit() {
    const patch = { ...checked };
    for (const [key, unit] of AMOUNTS) {
      if (typed[key] !== undefined) patch[key] = typed[key] * unit;
    }
    return save(patch);
  }
  return (
    <FormDialog
      title={title}
      action={text.quota.save}
      alternative={resettable ? { action: text.quota.reset, onSubmit: () => save({ reset: true }) } : undefined}
      onSubmit={submit}
      onClose={onClose}
    >
      {help && <p>{help}</p>}
      {AMOUNTS.map(([key, unit]) => (
        <NumberInput
          key={key}
          required
          min={1}
          label={text.quota[key]}
          hint={text.quota.hints[key]}
          initial={Math.round(quota[key] / unit)}
          onChange={(value) => setTyped({ ...typed, [key]: value })}
        />
      ))}
      {PERMISSIONS.map((key) => (
        <Checkbox
          key={key}
          label={text.quota[key]}
          hint={text.quota.hints[key]}
          value={checked[key] ?? quota[key]}
          onChange={(value) => setChecked({ ...checked, [key]: value })}
        />
      ))}
    </FormDialog>
  );
}

/** The dialog asks for whichever of the hunt and the new owner is not given. */
type TransferProps = ({ hunt: Hunt; to?: never } | { to: Owner; hunt?: never }) & {
  /** The owner whose page is open. */
  from: string;
  onClose: () => void;
};

const CHOICES = 50;
/** The option for the admin, who has no id. */
const ADMIN = 'admin';

export function TransferDialog({ hunt, to, from, onClose }: TransferProps) {
  const [chosenHunt, setChosenHunt] = useState('');
  const [search, setSearch] = useState('');
  const [chosen, setChosen] = useState('');
  const found = useQuery(search, async () => (to ? undefined : readOwners(search, CHOICES)), { keep: true }).data;
  const options = [
    { value: '', label: text.transfer.chooseOwner },
    ...(found?.owners ?? []).filter(({ id }) => id !== from).map(({ id, name }) => ({ value: id, label: name })),
    { value: ADMIN, label: frame.roles.admin },
  ];
  // A transfer ends the colleagues' access, so no owner is preselected. A search can remove the chosen one from the
  // options, and what is saved must be what is shown.
  const owner = to?.id ?? (options.some(({ value }) => value === chosen) ? chosen : '');

  async function submit() {
    const params = { path: { hunt: hunt?.id ?? chosenHunt } };
    const moved = await body(
      api.POST('/v1/hunts/{hunt}/transfer', { params, body: { owner: owner === ADMIN ? '' : owner } }),
    );
    toast(text.transfer.done({ hunt: moved.title }));
  }
  return (
    <FormDialog
      title={to ? text.transfer.give : text.transfer.title({ hunt: hunt.title })}
      action={text.transfer.action}
      disabled={!to && !found}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{text.transfer.help}</p>
      {to && (
        <HuntSelect
          required
          label={text.transfer.hunt}
          none={text.transfer.chooseHunt}
          value={chosenHunt}
          onChange={setChosenHunt}
        />
      )}
      {(found?.more || search) && <SearchBox label={text.search} value={search} onChange={setSearch} />}
      {!to && <Select required label={text.transfer.to} options={options} value={owner} onChange={setChosen} />}
    </FormDialog>
  );
}
