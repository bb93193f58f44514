import { DoorOpen, Footprints, Printer } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format, locale } from '../../i18n';
import { visits as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Segmented } from '../../ui/Segmented';
import { api, body, useAction, useHunt, useQuery, type Schemas } from '../data';
import { useClues } from '../live/clues';
import { openSheets } from '../teams/shared';
import { AddressWarning, Loaded, Page, Panel, Stat, Stats, Table } from '../ui';
import './visits.css';

type Visits = Schemas['Visits'];

const DAY = 86_400_000;
const PERIODS = [30, 90, 365];

const percent = new Intl.NumberFormat(locale, { style: 'percent' });
/** The server's dates are in the hunt's zone already. */
const dates = new Intl.DateTimeFormat(locale, { dateStyle: 'medium', timeZone: 'UTC' });

export default function VisitsPage() {
  const hunt = useHunt();
  const params = { path: { hunt: hunt.id } };
  const read = () => body(api.GET('/v1/hunts/{hunt}/visits', { params }));
  const query = useQuery(hunt.id, read, { on: ['leaderboard'], spacing: 3000 });
  const opening = useAction();
  const open = () => api.POST('/v1/hunts/{hunt}/state', { params, body: { state: 'open' } });
  const draft = hunt.state === 'draft';
  return (
    <Page
      title={text.title}
      actions={
        <>
          <Button icon={Printer} onClick={() => openSheets(hunt, 'stations')}>
            {text.print}
          </Button>
          {draft && (
            <Button variant="primary" icon={DoorOpen} busy={opening.busy} onClick={() => void opening.run(open)}>
              {text.open}
            </Button>
          )}
        </>
      }
    >
      <Alert>{opening.error}</Alert>
      <AddressWarning hunt={hunt} />
      {draft && (
        <Callout tone="info" title={text.draft}>
          {text.draftHelp}
        </Callout>
      )}
      <Loaded query={query}>{(visits) => <Statistics visits={visits} />}</Loaded>
    </Page>
  );
}

function Statistics({ visits }: { visits: Visits }) {
  if (visits.visitors === 0) {
    return (
      <Empty icon={Footprints} title={text.none}>
        {text.noneHelp}
      </Empty>
    );
  }
  const today = visits.days.find(({ date }) => date === visits.today);
  return (
    <>
      <Stats>
        <Stat label={text.total}>{format.number(visits.visitors)}</Stat>
        <Stat label={text.today}>{format.number(today?.visitors ?? 0)}</Stat>
        <Stat label={text.finished}>{percent.format(visits.finished / visits.visitors)}</Stat>
      </Stats>
      <ByDay visits={visits} />
      <Stops visits={visits} />
    </>
  );
}

function ByDay({ visits }: { visits: Visits }) {
  const zone = useHunt().time_zone ?? 'UTC';
  const [period, setPeriod] = useState(PERIODS[0]!);
  const counted = new Map(visits.days.map((day) => [Date.parse(day.date), day]));
  const days = Array.from({ length: period }, (_, i) => {
    const at = Date.parse(visits.today) - (period - 1 - i) * DAY;
    return { visitors: 0, finished: 0, ...counted.get(at), date: dates.format(at) };
  });
  const most = Math.max(1, ...days.map((day) => day.visitors));
  const options = PERIODS.map((n) => ({ value: String(n), label: text.days({ n }) }));
  return (
    <Panel
      title={text.byDay}
      hint={text.zone({ zone: zone.replaceAll('_', ' ') })}
      className="visit-days"
      actions={
        <Segmented
          label={text.period}
          options={options}
          value={String(period)}
          onChange={(n) => setPeriod(Number(n))}
        />
      }
    >
      <div>
        <div className="visit-axis" aria-hidden="true">
          <span className="grow">{format.number(most)}</span>
          <span className="visit-key finished">{text.finished}</span>
          <span className="visit-key">{text.unfinished}</span>
        </div>
        <div className="visit-chart">
          {days.map(({ date, visitors, finished }) => (
            <div key={date} role="img" aria-hidden={visitors === 0} title={text.day({ date, n: visitors, finished })}>
              <span style={{ blockSize: `${(100 * (visitors - finished)) / most}%` }} />
              <span className="finished" style={{ blockSize: `${(100 * finished) / most}%` }} />
            </div>
          ))}
        </div>
        <div className="visit-axis" aria-hidden="true">
          <span className="grow">{days[0]!.date}</span>
          {days.at(-1)!.date}
        </div>
      </div>
    </Panel>
  );
}

function Stops({ visits }: { visits: Visits }) {
  const { titleOf } = useClues();
  const rows = [{ id: '', solved: 0, attempts: 0, stopped: visits.no_solve }, ...visits.clues];
  const most = Math.max(1, ...rows.map((row) => row.stopped));
  return (
    <Panel flush title={text.stops} hint={text.stopsHelp}>
      <Table
        label={text.stops}
        rows={rows}
        rowKey={({ id }) => id}
        columns={[
          { header: text.clue, cell: ({ id }) => (id ? <bdi>{titleOf(id)}</bdi> : text.beforeFirst) },
          {
            header: text.stopped,
            cell: ({ stopped }) => (
              <div className="visit-stops" style={{ backgroundSize: `${(100 * stopped) / most}% 100%` }}>
                {format.number(stopped)}
              </div>
            ),
          },
          { header: text.solved, kind: 'number', cell: ({ id, solved }) => id && format.number(solved) },
          {
            header: text.wrong,
            kind: 'number',
            optional: true,
            cell: ({ id, attempts }) => id && format.number(attempts),
          },
        ]}
      />
    </Panel>
  );
}
