import { Ban, CirclePlay, KeyRound, Trash2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { frame, owners as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Link, navigate } from '../../ui/router';
import { api, body, LONG_TIMEOUT, useQuery, withTimeout, type Schemas } from '../data';
import { statusOf } from '../frame/ColleaguesDialog';
import { attempt, ConfirmAction, Loaded, Page, Panel, Table, toast, type Column } from '../ui';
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
  return (
    <Page
      title={owner?.name ?? text.title}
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
        <Button icon={CirclePlay} onClick={() => void attempt(() => update(id, { suspended: false }))}>
          {text.suspend.lift}
        </Button>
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
    [text.quota.state_bytes, format.number(Math.round(quota.state_bytes / MEGABYTE))],
    [text.quota.file_bytes, format.number(Math.round(quota.file_bytes / MEGABYTE))],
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

function Hunts({ owner }: { owner: Details }) {
  const [transfer, setTransfer] = useState<{ hunt: string } | { to: Details }>();
  const columns: Column<string>[] = [
    {
      header: text.transfer.hunt,
      cell: (hunt) => (
        <Link to={`h/${hunt}`} className="mono">
          {hunt}
        </Link>
      ),
    },
    {
      header: text.transfer.action,
      kind: 'actions',
      cell: (hunt) => (
        <Button aria-label={text.transfer.title({ hunt })} onClick={() => setTransfer({ hunt })}>
          {text.transfer.action}
        </Button>
      ),
    },
  ];
  return (
    <Panel
      flush={owner.hunts.length > 0}
      title={text.quota.hunts}
      actions={<Button onClick={() => setTransfer({ to: owner })}>{text.transfer.give}</Button>}
    >
      <Table
        label={text.quota.hunts}
        columns={columns}
        rows={owner.hunts}
        rowKey={(hunt) => hunt}
        empty={<p className="muted">{text.noHunts}</p>}
      />
      {transfer && <TransferDialog {...transfer} from={owner.id} onClose={() => setTransfer(undefined)} />}
    </Panel>
  );
}

function SignIns({ owner }: { owner: Details }) {
  const [inviting, setInviting] = useState(false);
  const [revoking, setRevoking] = useState<Token>();
  const columns: Column<Token>[] = [
    { header: text.signIns.status, cell: statusOf },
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
        empty={<p className="muted">{text.signIns.none}</p>}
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
          <p>{text.signIns.revokeHelp}</p>
        </ConfirmAction>
      )}
    </Panel>
  );
}
