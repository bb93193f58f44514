import { Ban, CirclePlay, KeyRound, Trash2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { frame, hunts, owners as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Link, navigate } from '../../ui/router';
import { api, body, LONG_TIMEOUT, useQuery, withTimeout, type Hunt, type Schemas } from '../data';
import { readHunts } from '../data/hunt';
import { statusOf } from '../frame/ColleaguesDialog';
import { ActionButton, ConfirmAction, Loaded, Page, Panel, PhaseChip, Table, toast, type Column } from '../ui';
import { InviteDialog, MEGABYTE, PERMISSIONS, QuotaDialog, TransferDialog } from './dialogs';
import './owners.css';

type Details = Schemas['OwnerDetails'];
type Token = Schemas['Token'];

const pathOf = (owner: string) => ({ params: { path: { owner } } });
const update = (owner: string, patch: Schemas['OwnerPatch']) =>
  api.PATCH('/v1/owners/{owner}', { ...pathOf(owner), body: patch });

export function OwnerPage({ id }: { id: string }) {
  const query = useQuery(id, () => body(api.GET('/v1/owners/{owner}', pathOf(id))));
  const owner = query.data;
  // An account is named by its email address, which is too long for a heading on a phone.
  const [heading, domain] = owner?.name.split('@') ?? [];
  return (
    <Page
      title={heading || text.title}
      subtitle={domain && owner?.name}
      back={{ to: 'owners', label: text.title }}
      actions={owner && <Actions owner={owner} />}
    >
      <Loaded query={query}>
        {(owner) => (
          <>
            {owner.suspended_at && (
              <Callout tone="warn" title={text.suspended}>
                {text.suspend.help}
              </Callout>
            )}
            <Limits owner={owner} />
            <Hunts owner={owner} />
            {owner.trash.length > 0 && <Trash owner={owner} />}
            <SignIns owner={owner} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Actions({ owner: { id, name, suspended_at, use } }: { owner: Details }) {
  const [dialog, setDialog] = useState<'suspend' | 'delete'>();
  const close = () => setDialog(undefined);
  async function remove() {
    await api.DELETE('/v1/owners/{owner}', { ...pathOf(id), ...withTimeout(LONG_TIMEOUT) });
    toast(text.delete.done({ name }));
    navigate('owners');
  }
  return (
    <>
      {suspended_at ? (
        <ActionButton icon={CirclePlay} action={() => update(id, { suspended: false })}>
          {text.suspend.lift}
        </ActionButton>
      ) : (
        <Button icon={Ban} onClick={() => setDialog('suspend')}>
          {text.suspend.action}
        </Button>
      )}
      <Button icon={Trash2} onClick={() => setDialog('delete')}>
        {text.delete.action}
      </Button>
      {dialog === 'suspend' && (
        <ConfirmAction
          danger
          title={text.suspend.title({ name })}
          action={text.suspend.action}
          onSubmit={() => update(id, { suspended: true })}
          onClose={close}
        >
          <p>{text.suspend.help}</p>
        </ConfirmAction>
      )}
      {dialog === 'delete' && (
        <ConfirmAction
          danger
          title={text.delete.title({ name })}
          action={text.delete.action}
          phrase={name}
          onSubmit={remove}
          onClose={close}
        >
          <p>{text.delete.help({ n: use.hunts })}</p>
        </ConfirmAction>
      )}
    </>
  );
}

function Limits({ owner: { id, name, quota, use, overrides } }: { owner: Details }) {
  const [editing, setEditing] = useState(false);
  const hasOwn = Object.keys(overrides).length > 0;
  const rows = [
    [text.quota.hunts, text.used({ n: use.hunts, limit: quota.hunts })],
    [text.quota.tokens, text.used({ n: use.tokens, limit: quota.tokens })],
    ...(['state_bytes', 'file_bytes'] as const).map((key) => [
      text.quota[key],
      text.used({ n: Math.round(use[key] / MEGABYTE), limit: Math.round(quota[key] / MEGABYTE) }),
    ]),
    [text.quota.document_bytes, format.number(Math.round(quota.document_bytes / MEGABYTE))],
    [text.quota.rate, format.number(quota.rate)],
    ...PERMISSIONS.map((key) => [text.quota[key], quota[key] ? text.quota.allowed : text.quota.denied]),
  ];
  return (
    <Panel
      title={text.quota.title}
      hint={hasOwn ? text.quota.own : text.quota.common}
      actions={<Button onClick={() => setEditing(true)}>{text.quota.change}</Button>}
    >
      <dl className="owner-limits">
        {rows.map(([label, value]) => (
          <div key={label}>
            <dt className="muted small">{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      {editing && (
        <QuotaDialog
          title={text.quota.forOne({ name })}
          quota={quota}
          resettable={hasOwn}
          save={(patch) => update(id, { quota: patch })}
          onClose={() => setEditing(false)}
        />
      )}
    </Panel>
  );
}

const SHOWN_AT_ONCE = 20;

function Hunts({ owner }: { owner: Details }) {
  const [transfer, setTransfer] = useState<{ hunt: Hunt } | { to: Details }>();
  const [limit, setLimit] = useState(SHOWN_AT_ONCE);
  const query = useQuery(String(limit), () => readHunts({ owner: owner.id }, limit), { keep: true });
  const total = owner.hunts.length - owner.trash.length;
  const columns: Column<Hunt>[] = [
    {
      header: text.transfer.hunt,
      cell: (hunt) => (
        <>
          <Link to={`h/${hunt.id}`}>
            <bdi>{hunt.title}</bdi>
          </Link>
          <span className="facts owner-hunt">
            <PhaseChip hunt={hunt} />
            {hunt.run && <Chip>{hunts.runs.number({ n: hunt.run })}</Chip>}
            <span className="mono">{hunt.id}</span>
          </span>
        </>
      ),
    },
    {
      header: text.transfer.action,
      kind: 'actions',
      cell: (hunt) => (
        <Button aria-label={text.transfer.title({ hunt: hunt.title })} onClick={() => setTransfer({ hunt })}>
          {text.transfer.action}
        </Button>
      ),
    },
  ];
  return (
    <Panel
      flush={!!query.data?.length}
      title={text.quota.hunts}
      actions={<Button onClick={() => setTransfer({ to: owner })}>{text.transfer.give}</Button>}
    >
      <Loaded query={query}>
        {(rows) => (
          <Table
            label={text.quota.hunts}
            columns={columns}
            rows={rows}
            rowKey={({ id }) => id}
            empty={<p className="muted">{text.noHunts}</p>}
          />
        )}
      </Loaded>
      {total > limit && (
        <Button className="table-more" onClick={() => setLimit(limit + SHOWN_AT_ONCE)}>
          {hunts.more}
        </Button>
      )}
      {transfer && <TransferDialog {...transfer} from={owner.id} onClose={() => setTransfer(undefined)} />}
    </Panel>
  );
}

function Trash({ owner }: { owner: Details }) {
  const restore = (hunt: string) => api.POST('/v1/hunts/{hunt}/untrash', { params: { path: { hunt } } });
  const columns: Column<string>[] = [
    { header: text.transfer.hunt, cell: (hunt) => <span className="mono owner-hunt">{hunt}</span> },
    {
      header: hunts.trash.restore,
      kind: 'actions',
      cell: (hunt) => <ActionButton action={() => restore(hunt)}>{hunts.trash.restore}</ActionButton>,
    },
  ];
  return (
    <Panel flush title={hunts.trash.title}>
      <Table label={hunts.trash.title} columns={columns} rows={owner.trash} rowKey={(hunt) => hunt} />
    </Panel>
  );
}

function SignIns({ owner }: { owner: Details }) {
  const [inviting, setInviting] = useState(false);
  const [revoking, setRevoking] = useState<Token>();
  const columns: Column<Token>[] = [
    {
      header: text.signIns.status,
      cell: (token) => (
        <>
          {token.account ? text.signIns.account : text.signIns.link}
          <span className="facts">{statusOf(token)}</span>
        </>
      ),
    },
    {
      header: frame.access.revoke,
      kind: 'actions',
      cell: (token) => <Button onClick={() => setRevoking(token)}>{frame.access.revoke}</Button>,
    },
  ];
  return (
    <Panel
      flush={owner.tokens.length > 0}
      title={text.signIns.title}
      actions={
        <Button icon={KeyRound} onClick={() => setInviting(true)}>
          {text.signIns.add}
        </Button>
      }
    >
      <Table
        label={text.signIns.title}
        columns={columns}
        rows={owner.tokens}
        rowKey={({ id }) => id}
        empty={<p className="muted">{owner.account ? text.signIns.onlyAccount : text.signIns.none}</p>}
      />
      {inviting && <InviteDialog owner={owner} onClose={() => setInviting(false)} />}
      {revoking && (
        <ConfirmAction
          danger
          title={text.signIns.revokeTitle}
          action={frame.access.revoke}
          onSubmit={() => api.DELETE('/v1/tokens/{id}', { params: { path: { id: revoking.id } } })}
          onClose={() => setRevoking(undefined)}
        >
          <p>{revoking.account ? text.signIns.revokeAccountHelp : text.signIns.revokeHelp}</p>
        </ConfirmAction>
      )}
    </Panel>
  );
}
