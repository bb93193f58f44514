import { ChevronLeft, ChevronRight, ScrollText } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { audit as text } from '../../i18n/console';
import { IconButton } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { api, body, useQuery, useStaff, type Schemas } from '../data';
import { HuntSelect } from '../hunts/HuntSelect';
import { Loaded, Page, Select, Table, type Column } from '../ui';
import { Act, useNames, type Names } from './Act';
import './audit.css';

type AuditRecord = Schemas['AuditRecord'];

const PAGE_SIZE = 50;

const columns = (names: Names): Column<AuditRecord>[] => [
  { header: text.columns.time, cell: ({ at }) => <time dateTime={at}>{format.time(at)}</time> },
  { header: text.columns.act, cell: (record) => <Act record={record} names={names} /> },
  {
    header: text.columns.actor,
    cell: ({ actor: { role, name, token, node } }) => (
      <>
        {text.roles[role]} <bdi>{name ?? (role === 'admin' && !token && text.clusterKey)}</bdi>
        <span className="facts mono">{node ?? token}</span>
      </>
    ),
  },
];

export default function AuditPage() {
  const staff = useStaff();
  /** The filters, and the tokens of the pages up to the current one, without the first. */
  const [view, setView] = useState({ hunt: '', action: '', tokens: [] as string[] });
  const { hunt, action, tokens } = view;
  const query = {
    hunt: hunt || undefined,
    action: action || undefined,
    page_size: PAGE_SIZE,
    page_token: tokens.at(-1),
  };
  const page = useQuery(JSON.stringify(query), () => body(api.GET('/v1/audit', { params: { query } })));
  const names = useNames(page.data?.records ?? []);
  const next = page.data?.next_page_token;
  const subjects = { ...text.subjects, ...(staff.role === 'admin' && text.clusterSubjects) };
  return (
    <Page title={text.title} subtitle={text.subtitle}>
      <div className="row wrap audit-toolbar">
        <div className="row wrap">
          {!staff.hunt && (
            <HuntSelect
              compact
              label={text.hunt}
              none={text.allHunts}
              value={hunt}
              onChange={(hunt) => setView({ hunt, action, tokens: [] })}
            />
          )}
          <Select
            compact
            label={text.subject}
            options={Object.entries(subjects).map(([value, label]) => ({ value, label }))}
            value={action}
            onChange={(action) => setView({ hunt, action, tokens: [] })}
          />
        </div>
        <div className="row">
          <IconButton
            icon={ChevronLeft}
            label={text.newer}
            disabled={tokens.length === 0}
            onClick={() => setView({ ...view, tokens: tokens.slice(0, -1) })}
          />
          <IconButton
            icon={ChevronRight}
            label={text.older}
            disabled={!next}
            onClick={() => setView({ ...view, tokens: [...tokens, next!] })}
          />
        </div>
      </div>
      <Loaded query={page}>
        {({ records, dropped_until }) => (
          <>
            {dropped_until && <Callout tone="warn">{text.dropped({ time: format.time(dropped_until) })}</Callout>}
            <div className="panel flush audit-log">
              <Table
                label={text.title}
                columns={columns(names)}
                rows={records}
                rowKey={({ id }) => id}
                empty={<Empty icon={ScrollText} title={text.empty} />}
              />
            </div>
          </>
        )}
      </Loaded>
    </Page>
  );
}
