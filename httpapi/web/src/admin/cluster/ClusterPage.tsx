import { Pause, Play } from 'lucide-preact';
import { useState, type ComponentProps } from 'preact/compat';
import { format } from '../../i18n';
import { cluster as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { navigate } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { api, body, errorMessage, useQuery, type Problem } from '../data';
import { useRoute } from '../route';
import { ActionButton, Loaded, Page, Panel, Stat, Stats, Table, toast, type Column } from '../ui';
import { Activity } from './Activity';
import { Backups } from './Backups';
import { BackupWarnings } from './BackupWarnings';
import { Busiest } from './Busiest';
import { isUp, loadOf, namer, nodeTones, partitionTones, stateOf, type Node, type Partition, type View } from './view';
import './cluster.css';
import { EventList } from './EventList';
import { bytes, diskTones, StorageStats, Warnings } from './Health';
import { Matrix } from './Matrix';
import { Tokens } from './Tokens';

const POLL_INTERVAL = 1000;
/** The table of a cluster with more nodes is hidden at first. The matrix shows their states and their load. */
const MAX_OPEN_TABLE = 12;

const byName = new Intl.Collator(undefined, { numeric: true });

/** A stale read is the controller's view if that is available, and otherwise the node's own. */
const params = { query: { consistency: 'stale' } } as const;

async function readView(): Promise<View> {
  const [cluster, { partitions }] = await Promise.all([
    body(api.GET('/v1/cluster', { params })),
    body(api.GET('/v1/cluster/partitions', { params })),
  ]);
  return { cluster, partitions };
}

/** The proxy of `cairn demo` adds the times at which its steps began. */
async function readHistory() {
  const { data, response } = await api.GET('/v1/cluster/history', { params });
  const listed = response.headers.get('Cairn-Demo-Steps') ?? '';
  const steps = [...listed.matchAll(/(\w+)=(\d+)/g)].map(([, name, at]) => ({ name: name!, at: Number(at) }));
  return { ...data!, steps };
}

export default function ClusterPage() {
  const [section] = useRoute().rest;
  const tab = section === 'tokens' || section === 'backups' ? section : 'status';
  const query = useQuery('', readView, { spacing: 0, interval: POLL_INTERVAL });
  const cluster = query.data?.cluster;
  const tabs = (
    <Segmented
      label={text.view}
      options={[
        { value: 'status', label: text.status },
        { value: 'tokens', label: text.tokens.title },
        { value: 'backups', label: text.backups.title },
      ]}
      value={tab}
      onChange={(to) => navigate(to === 'status' ? 'cluster' : `cluster/${to}`)}
    />
  );
  return (
    <Page title={text.title} subtitle={cluster && text.subtitle({ version: cluster.version })} actions={tabs}>
      {tab === 'tokens' && <Tokens nodes={cluster?.nodes} />}
      {tab === 'backups' && (
        <>
          <div className="cluster-advice">
            <BackupWarnings cluster={cluster} />
          </div>
          <Backups />
        </>
      )}
      {tab === 'status' && <Loaded query={query}>{(view) => <Status view={view} error={query.error} />}</Loaded>}
    </Page>
  );
}

function Status({ view, error }: { view: View; error?: Problem }) {
  const { cluster, partitions } = view;
  const history = useQuery('', readHistory, { spacing: 0, interval: POLL_INTERVAL }).data;
  const name = namer(cluster.nodes);
  const nodes = cluster.nodes
    .filter(({ state }) => state !== 'left')
    .sort((a, b) => byName.compare(name(a.id), name(b.id)));
  const [up, tolerance] = [nodes.filter(isUp).length, cluster.failure_tolerance];
  const healthy = partitions.filter(({ state }) => ['ok', 'splitting', 'rebalancing'].includes(state)).length;
  const lost = partitions.filter(({ state }) => state === 'quorum_lost').length;
  return (
    <>
      <Stats>
        <Stat label={text.nodesUp} tone={up < nodes.length ? 'bad' : undefined}>
          {up} <small>{text.of({ total: nodes.length })}</small>
        </Stat>
        <Stat label={text.healthy} tone={lost > 0 ? 'bad' : healthy < partitions.length ? 'warn' : undefined}>
          {healthy} <small>{text.of({ total: partitions.length })}</small>
        </Stat>
        <Stat label={text.tolerance} tone={tolerance < 1 && nodes.length > 1 ? 'warn' : undefined}>
          {Math.max(0, tolerance)}
        </Stat>
        <Stat label={text.controller} tone={cluster.controller_leader ? undefined : 'bad'}>
          {cluster.controller_leader ? name(cluster.controller_leader) : text.none}
        </Stat>
      </Stats>
      <div className="cluster-advice" role="status">
        <Warnings cluster={cluster} />
        <Advice error={error} size={nodes.length} />
      </div>
      <div className="cluster-layout">
        <div>
          <Activity history={history} now={cluster.time} name={name} />
          {nodes.length > 1 && (
            <Panel title={text.placement} hint={text.placementHint}>
              <Matrix {...{ nodes, partitions, name }} />
            </Panel>
          )}
        </div>
        <EventList history={history} name={name} />
      </div>
      <StorageStats cluster={cluster} />
      <Collapsible
        title={text.nodes}
        hint={text.nodesHint}
        className="cluster-nodes"
        open={nodes.length <= MAX_OPEN_TABLE}
      >
        <Nodes nodes={nodes} name={name} />
      </Collapsible>
      <Busiest title={text.busiest.hunts} column={text.busiest.hunt} list={cluster.busiest_hunts} name={name} />
      <Busiest title={text.busiest.owners} column={text.busiest.owner} list={cluster.busiest_owners} name={name} />
      <Collapsible title={text.partitions} className="cluster-partitions" open={false}>
        <Partitions partitions={partitions} name={name} />
      </Collapsible>
    </>
  );
}

/** A panel with a button that shows and hides its table. `open` applies until that is pressed. */
function Collapsible({ open, children, ...panel }: ComponentProps<typeof Panel> & { open: boolean }) {
  const [chosen, setChosen] = useState<boolean>();
  const shown = chosen ?? open;
  const button = (
    <Button aria-expanded={shown} onClick={() => setChosen(!shown)}>
      {shown ? text.hide : text.show}
    </Button>
  );
  return (
    <Panel flush {...panel} actions={button}>
      {shown && children}
    </Panel>
  );
}

/** What the server's warnings cannot say. */
function Advice({ error, size }: { error?: Problem; size: number }) {
  const words = text.advice;
  if (error)
    return (
      <Callout tone="warn" title={words.stale}>
        {errorMessage(error)}
      </Callout>
    );
  return size === 1 ? (
    <Callout tone="info" title={words.small}>
      {words.smallHelp}
    </Callout>
  ) : null;
}

function Nodes({ nodes, name }: { nodes: Node[]; name: (id: string) => string }) {
  async function toggle({ id, admin_state }: Node) {
    const post = (verb: 'drain' | 'undrain') =>
      api.POST(`/v1/cluster/nodes/{node}/${verb}`, { params: { path: { node: id } } });
    await post(admin_state ? 'undrain' : 'drain');
    if (admin_state) toast(text.undrained({ node: name(id) }));
    else toast(text.drained({ node: name(id) }), { undo: () => post('undrain') });
  }
  const load = (header: string, read: (load: NonNullable<Node['load']>) => string, optional = true): Column<Node> => ({
    header,
    kind: 'number',
    optional,
    cell: (node) => (loadOf(node) ? read(node.load!) : '–'),
  });
  const columns: Column<Node>[] = [
    {
      header: text.columns.node,
      cell: (node) => (
        <>
          <strong>{name(node.id)}</strong>
          <span className="facts optional">{[node.address, node.zone].filter(Boolean).join(' · ')}</span>
        </>
      ),
    },
    {
      header: text.columns.state,
      cell: (node) => (
        <>
          <Chip tone={nodeTones[stateOf(node)]}>{text.nodeStates[stateOf(node)]}</Chip>{' '}
          {node.disk && node.disk.state !== 'ok' ? (
            <Chip tone={diskTones[node.disk.state]}>{text.diskStates[node.disk.state]}</Chip>
          ) : (
            node.slow && <Chip tone="warn">{text.slow}</Chip>
          )}
        </>
      ),
    },
    { header: text.columns.controller, optional: true, cell: (node) => text.controllerRoles[node.controller] },
    ...(new Set(nodes.map((node) => node.version)).size > 1
      ? [{ header: text.columns.version, optional: true, cell: (node: Node) => node.version }]
      : []),
    load(text.columns.leading, ({ leading }) => format.number(leading)),
    load(text.columns.replicas, ({ replicas }) => format.number(replicas)),
    load(text.columns.rate, ({ operations_per_second = 0 }) => format.number(operations_per_second)),
    load(text.columns.cpu, ({ cpu }) => cpu.toFixed(2), false),
    load(text.columns.queue, ({ queue_depth }) => format.number(queue_depth)),
    load(text.columns.wait, ({ queue_wait_ms }) => text.milliseconds({ n: format.number(Math.round(queue_wait_ms)) })),
    {
      header: text.columns.free,
      kind: 'number',
      optional: true,
      cell: (node) => (node.disk && isUp(node) ? bytes(node.disk.free_bytes) : '–'),
    },
    {
      header: text.columns.actions,
      kind: 'actions',
      cell: (node) => {
        const label = node.admin_state ? text.undrain : text.drain;
        return (
          (node.admin_state || (isUp(node) && nodes.length > 1)) && (
            <ActionButton
              icon={node.admin_state ? Play : Pause}
              aria-label={`${label} ${name(node.id)}`}
              action={() => toggle(node)}
            >
              <span className="optional">{label}</span>
            </ActionButton>
          )
        );
      },
    },
  ];
  return <Table label={text.nodes} columns={columns} rows={nodes} rowKey={(node) => node.id} />;
}

function Partitions({ partitions, name }: { partitions: Partition[]; name: (id: string) => string }) {
  const names = (ids: string[]) => ids.map(name).sort(byName.compare).join(', ');
  const columns: Column<Partition>[] = [
    { header: text.columns.partition, cell: ({ id }) => <strong>{id}</strong> },
    { header: text.columns.slots, optional: true, cell: ({ slots }) => slots.join('–') },
    {
      header: text.columns.state,
      cell: ({ state }) => <Chip tone={partitionTones[state]}>{text.partitionStates[state]}</Chip>,
    },
    {
      header: text.columns.teams,
      kind: 'number',
      optional: true,
      cell: ({ teams }) => format.number(teams),
    },
    {
      header: text.columns.rate,
      kind: 'number',
      cell: ({ operations_per_second = 0 }) => format.number(operations_per_second),
    },
    { header: text.columns.leader, cell: ({ leader }) => (leader ? name(leader) : text.none) },
    { header: text.columns.replicas, cell: ({ replicas }) => names(replicas.map(({ node }) => node)) },
    { header: text.columns.desired, optional: true, cell: ({ target }) => names(target) },
    {
      header: text.columns.applied,
      kind: 'number',
      optional: true,
      cell: ({ replicas }) => format.number(Math.max(0, ...replicas.map(({ applied }) => applied))),
    },
  ];
  return <Table label={text.partitions} columns={columns} rows={partitions} rowKey={({ id }) => id} />;
}
