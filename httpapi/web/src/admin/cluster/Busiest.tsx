import type { Schemas } from '../../data/model';
import { format } from '../../i18n';
import { cluster as text } from '../../i18n/console';
import { Link } from '../../ui/router';
import { Panel, Table, type Column } from '../ui';

type Entry = Schemas['BusyEntry'];

interface Props {
  title: string;
  column: string;
  list?: Entry[];
  name: (node: string) => string;
}

/** The hunts or the owners with the most load. It shows nothing while there are none. */
export function Busiest({ title, column, list, name }: Props) {
  if (!list?.length) return null;
  const nodesOf = ({ nodes }: Entry) => nodes.map(name).sort().join(', ');
  const columns: Column<Entry>[] = [
    {
      header: column,
      cell: (entry) => (
        <>
          <Name {...entry} />
          <span className="facts">
            <span>{text.nodes}</span> {nodesOf(entry)}
          </span>
        </>
      ),
    },
    { header: text.nodes, optional: true, cell: nodesOf },
    { header: text.busiest.label, optional: true, cell: (entry) => <code>{entry.metric_label}</code> },
    { header: text.perSecond, kind: 'number', cell: (entry) => format.number(entry.operations_per_second) },
  ];
  return (
    <Panel flush title={title} hint={text.busiest.hint} className="cluster-busiest">
      <Table label={title} columns={columns} rows={list} rowKey={({ id }) => id} />
    </Panel>
  );
}

/** An owner's name leads to its page. A hunt has no name here, and the token of an organizer has no page. */
function Name({ id, name }: Entry) {
  const label = <bdi>{name ?? id}</bdi>;
  return name && !id.startsWith('token/') ? <Link to={`owners/${id}`}>{label}</Link> : <strong>{label}</strong>;
}
