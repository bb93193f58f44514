import type { Schemas } from '../../data/model';
import { format } from '../../i18n';
import { cluster as text } from '../../i18n/console';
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
  const columns: Column<Entry>[] = [
    { header: column, cell: ({ id }) => <strong className="cluster-busiest-id">{id}</strong> },
    { header: text.nodes, cell: ({ nodes }) => nodes.map(name).sort().join(', ') },
    { header: text.busiest.label, optional: true, cell: (entry) => <code>{entry.metric_label}</code> },
    { header: text.busiest.rate, kind: 'number', cell: (entry) => format.number(entry.operations_per_second) },
  ];
  return (
    <Panel flush title={title} hint={text.busiest.hint}>
      <Table label={title} columns={columns} rows={list} rowKey={({ id }) => id} />
    </Panel>
  );
}
