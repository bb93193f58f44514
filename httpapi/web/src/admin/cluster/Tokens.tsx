import { Plus } from 'lucide-preact';
import { useState } from 'preact/compat';
import { QrCode } from '../../charts/QrCode';
import { format } from '../../i18n';
import { cluster as all, hunts } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { href } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { api, asApiError, body, useQuery, UserError, type Schemas } from '../data';
import { HuntSelect } from '../hunts/HuntSelect';
import {
  Checkbox,
  ConfirmAction,
  CopyButton,
  FormDialog,
  Loaded,
  Panel,
  SearchBox,
  Select,
  Table,
  toast,
  type Column,
} from '../ui';
import { addressProblem } from '../ui/AddressWarning';
import { shellWord } from './shell';
import { isUp, type Node } from './view';

const text = all.tokens;

type Token = Schemas['Token'];
type Created = Schemas['TokenCreated'];
type Role = keyof typeof text.roleHints;

const tones = {
  admin: 'accent',
  organizer: 'info',
  creator: 'info',
  reader: 'neutral',
  judge: 'good',
  display: 'neutral',
  join: 'neutral',
} as const;

const SHOWN_AT_ONCE = 50;

/** Newest first, but those of owners and their hunts last, because thousands of them would bury the cluster's own. */
const compareTokens = (a: Token, b: Token) =>
  Number(!!a.owner) - Number(!!b.owner) || b.created_at.localeCompare(a.created_at);

async function readTokens(): Promise<Token[]> {
  const tokens: Token[] = [];
  for (let token: string | undefined; ;) {
    const page = await body(api.GET('/v1/tokens', { params: { query: { page_size: 1000, page_token: token } } }));
    tokens.push(...page.tokens);
    if (!(token = page.next_page_token)) return tokens.sort(compareTokens);
  }
}

function scopeOf({ role, hunt, owner, uses_left }: Token): string {
  if (role === 'join') return uses_left === undefined ? text.uses.any : text.uses.left({ n: uses_left });
  return hunt ?? (owner ? text.ownHunts : text.allHunts);
}

export function Tokens({ nodes = [] }: { nodes?: Node[] }) {
  const query = useQuery('', readTokens);
  const [search, setSearch] = useState('');
  const [limit, setLimit] = useState(SHOWN_AT_ONCE);
  const matches = ({ id, name = '', hunt = '' }: Token) =>
    `${id} ${name} ${hunt}`.toLowerCase().includes(search.trim().toLowerCase());
  const found = query.data?.filter(matches) ?? [];
  const [creating, setCreating] = useState(false);
  const [created, setCreated] = useState<Created>();
  const [revoking, setRevoking] = useState<Token>();
  const columns: Column<Token>[] = [
    {
      header: text.role,
      cell: (token) => (
        <>
          <Chip tone={tones[token.role as keyof typeof tones]}>{text.roles[token.role as keyof typeof tones]}</Chip>{' '}
          <bdi className="token-name">{token.name}</bdi>
          <span className="facts token-scope">{scopeOf(token)}</span>
          <span className="facts mono token-id">{token.id}</span>
        </>
      ),
    },
    { header: text.scope, optional: true, cell: scopeOf },
    { header: text.created, optional: true, cell: ({ created_at }) => format.time(created_at) },
    {
      header: text.expires,
      optional: true,
      cell: ({ expires_at }) => (expires_at ? format.time(expires_at) : text.never),
    },
    {
      header: all.columns.actions,
      kind: 'actions',
      cell: (token) => (
        <Button aria-label={text.revokeLabel({ id: token.id })} onClick={() => setRevoking(token)}>
          {text.revoke}
        </Button>
      ),
    },
  ];
  async function revoke({ id }: Token) {
    await api.DELETE('/v1/tokens/{id}', { params: { path: { id } } });
    toast(text.revoked);
  }
  return (
    <Panel
      flush
      title={text.title}
      hint={text.hint}
      actions={
        <>
          {(search || found.length > SHOWN_AT_ONCE) && (
            <SearchBox label={text.search} value={search} onChange={setSearch} />
          )}
          <Button variant="primary" icon={Plus} onClick={() => setCreating(true)}>
            {text.create}
          </Button>
        </>
      }
    >
      <Loaded query={query}>
        {() => <Table label={text.title} columns={columns} rows={found.slice(0, limit)} rowKey={({ id }) => id} />}
      </Loaded>
      {found.length > limit && (
        <Button className="table-more" onClick={() => setLimit(limit + SHOWN_AT_ONCE)}>
          {hunts.more}
        </Button>
      )}
      {creating && <CreateDialog onCreated={setCreated} onClose={() => setCreating(false)} />}
      {created && !creating && <Secret created={created} nodes={nodes} onClose={() => setCreated(undefined)} />}
      {revoking && (
        <ConfirmAction
          danger
          title={text.revokeTitle}
          action={text.revoke}
          onSubmit={() => revoke(revoking)}
          onClose={() => setRevoking(undefined)}
        >
          <p>{revoking.role === 'join' ? text.revokeJoinHelp : text.revokeHelp}</p>
          {revoking.dependents && <Dependents counts={revoking.dependents} />}
          {revoking.role === 'admin' && <Callout tone="warn">{text.revokeAdminHelp}</Callout>}
        </ConfirmAction>
      )}
    </Panel>
  );
}

function Dependents({ counts }: { counts: Schemas['Dependents'] }) {
  const kinds = (['organizers', 'judges', 'displays', 'webhooks'] as const).filter((kind) => counts[kind]);
  return (
    <Callout tone="warn" title={text.revokeDependents}>
      {kinds.map((kind) => text.dependents[kind]({ n: counts[kind]! })).join(' ')}
    </Callout>
  );
}

function CreateDialog({ onCreated, onClose }: { onCreated: (token: Created) => void; onClose: () => void }) {
  const [role, setRole] = useState<Role>('organizer');
  const [hunt, setHunt] = useState('');
  const [ttl, setTtl] = useState('720h');
  // This is undefined until the server has asked for it, which it does if the cluster has owners.
  const [allHunts, setAllHunts] = useState<boolean>();
  const ofAllHunts = role === 'organizer' && !hunt;
  const scoped = role === 'organizer' || role === 'judge';
  const lifetimes = Object.entries(text.lifetimes).filter(([value]) => value || role !== 'join');

  function choose(to: Role) {
    setRole(to);
    setTtl(to === 'join' ? '24h' : '720h');
  }
  async function submit(key: string) {
    const token = { role, hunt: (scoped && hunt) || undefined, ttl: ttl || undefined };
    const params = { header: { 'Idempotency-Key': key } };
    try {
      const all_hunts = (ofAllHunts && allHunts) || undefined;
      onCreated(await body(api.POST('/v1/tokens', { params, body: { ...token, all_hunts } })));
    } catch (error) {
      if (asApiError(error).problem.errors?.[0]?.path !== 'all_hunts') throw error;
      setAllHunts(false);
      throw new UserError(text.ownersHelp);
    }
  }
  return (
    <FormDialog title={text.create} action={text.createAction} onSubmit={submit} onClose={onClose}>
      <div className="stack tight">
        <Segmented
          label={text.role}
          options={(['organizer', 'judge', 'admin', 'join'] as const).map((value) => ({
            value,
            label: text.roles[value],
          }))}
          value={role}
          onChange={choose}
        />
        <p className="muted small">{text.roleHints[role]}</p>
      </div>
      {scoped && (
        <HuntSelect
          label={text.hunt}
          required={role === 'judge'}
          none={role === 'judge' ? text.chooseHunt : text.allHunts}
          value={hunt}
          onChange={setHunt}
        />
      )}
      {ofAllHunts && allHunts !== undefined && (
        <Checkbox label={text.allOwners} value={allHunts} onChange={setAllHunts} />
      )}
      <Select
        label={text.lifetime}
        options={lifetimes.map(([value, label]) => ({ value, label }))}
        value={ttl}
        onChange={setTtl}
      />
    </FormDialog>
  );
}

function Secret({ created, nodes, onClose }: { created: Created; nodes: Node[]; onClose: () => void }) {
  const { role, hunt, token } = created;
  // The console of a server without flags is at localhost, but the link is for another device.
  const site = useQuery('site', () => body(api.GET('/v1/cluster/site'))).data;
  const origin = site && !site.fixed && addressProblem(location.origin) === 'loopback' ? site.url : location.origin;
  const link = `${origin}${href(hunt ? `h/${hunt}` : '')}#token=${token}`;
  const peers = nodes
    .filter(isUp)
    .slice(0, 3)
    .map(({ address }) => address);
  const values = [
    role === 'join'
      ? ([
          text.command,
          `CAIRN_JOIN_TOKEN=${token} cairn join ${shellWord(peers.join() || 'ADDR')} --data DIR`,
        ] as const)
      : ([text.link, link] as const),
    [text.token, token] as const,
  ];
  const local = addressProblem(link) === 'loopback';
  return (
    <Dialog persistent title={text.secretTitle[role as Role]} onClose={onClose}>
      <Callout tone="warn">{text.shownOnce}</Callout>
      {role !== 'join' && !local && <QrCode className="token-qr" text={link} label={text.qr} />}
      {values.map(([label, value]) => (
        <Field
          key={label}
          label={label}
          className="mono"
          hint={value === link && local ? text.localLink : undefined}
          readOnly
          value={value}
          onChange={() => {}}
          onFocus={(event) => event.currentTarget.select()}
        >
          <CopyButton compact label={text.copy({ what: label })} value={value} />
        </Field>
      ))}
      <div className="dialog-actions">
        <Button onClick={onClose}>{text.done}</Button>
      </div>
    </Dialog>
  );
}
