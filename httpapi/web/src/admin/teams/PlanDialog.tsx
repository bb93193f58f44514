import { useState } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import { parseDuration, serverClock } from '../../data/time';
import { format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { WITH_DATE } from '../../i18n/format';
import { Callout } from '../../ui/Callout';
import { changeHunt, useHunt, useQuery, type Team } from '../data';
import { FormDialog, Loaded, NumberInput, Select, Table, TimeInput, toast } from '../ui';
import { asAdded, MAX_PLANNED_TEAMS } from './order';
import { byDivisionAndName, readTeams } from './shared';
import { canBePlanned, MINUTE, nextMultiple, planStarts, startProblem, timeOf, timestamp } from './starts';

const t = text.plan;

const MAX_INTERVAL = 24 * 60 * MINUTE;
const PREVIEW_ROWS = 200;

/** Gives teams their own starts, such as 8 teams every 5 minutes from 14:00. */
export function PlanDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  const [now] = useState(serverClock.now());
  const query = useQuery(hunt.id, () => readTeams(hunt.id, MAX_PLANNED_TEAMS));
  const [size, setSize] = useState<number | undefined>(1);
  const [minutes, setMinutes] = useState<number | undefined>(5);
  const [first, setFirst] = useState(Math.max(timeOf(hunt.starts_at) || 0, nextMultiple(now, 5 * MINUTE)));
  const [division, setDivision] = useState('');
  const [order, setOrder] = useState<keyof typeof t.orders>('added');
  const [added] = useState(() => asAdded(hunt.id));
  const [draws] = useState(new Map<string, number>());

  const all = query.data?.complete ? query.data.teams : [];
  const divisions = [...new Set(all.flatMap((team) => team.division ?? []))].sort();
  const selected = all.filter((team) => !division || team.division === division);
  const teams = selected.filter((team) => canBePlanned(team, hunt, now));
  for (const { id } of teams) draws.set(id, draws.get(id) ?? Math.random());
  const orders: Record<typeof order, (a: Team, b: Team) => number> = {
    added: (a, b) => added(a, b) || byDivisionAndName(a, b),
    name: byDivisionAndName,
    random: (a, b) => draws.get(a.id)! - draws.get(b.id)!,
  };
  const plan = { first, size: size ?? NaN, interval: Math.round((minutes ?? NaN) * 60) * 1000 };
  const valid = !isNaN(first) && plan.size > 0 && plan.interval > 0;
  const groups = valid ? planStarts(teams.sort(orders[order]), plan) : [];

  const last = groups.at(-1)?.at ?? NaN;
  const problem = groups[0] && (startProblem(first, hunt, now) ?? startProblem(last, hunt, now));
  const limit = parseDuration(hunt.divisions?.find(({ id }) => id === division)?.limit ?? hunt.clock?.limit);
  const replaced = teams.filter((team) => team.starts_at).length;
  const show = groups.some(({ at }) => at % MINUTE !== 0) ? format.exactTime : format.time;

  async function submit(key: string) {
    const starts = groups.flatMap(({ at, teams }) =>
      teams.map(({ id }) => ({ team: id, patch: { starts_at: timestamp(at) } })),
    );
    await changeHunt(hunt.id, { update_teams: starts }, key);
    toast(t.done({ n: starts.length }));
  }

  return (
    <FormDialog
      wide
      title={t.title}
      action={t.action({ n: teams.length })}
      disabled={groups.length === 0}
      onSubmit={submit}
      onClose={onClose}
    >
      <div className="plan-fields">
        <NumberInput label={t.size} required min={1} initial={size} onChange={setSize} />
        <NumberInput
          label={t.interval}
          required
          min={0.1}
          max={MAX_INTERVAL / MINUTE}
          fractions
          initial={minutes}
          onChange={setMinutes}
        />
        <TimeInput label={t.first} required initial={first} onChange={setFirst} />
        <Select
          label={t.order}
          options={(['added', 'name', 'random'] as const).map((value) => ({ value, label: t.orders[value] }))}
          value={order}
          onChange={setOrder}
        />
        {divisions.length > 0 && (
          <Select
            label={text.fields.division}
            options={['', ...divisions].map((value) => ({ value, label: divisionTitle(hunt, value) || t.all }))}
            value={division}
            onChange={setDivision}
          />
        )}
      </div>
      <Loaded query={query}>
        {({ complete }) =>
          complete ? (
            <p role="status">
              {groups[0] && (
                <strong>
                  {t.summary({
                    size: plan.size,
                    interval: format.duration(plan.interval),
                    first: show(first, WITH_DATE),
                  })}{' '}
                </strong>
              )}
              {groups.length > 1 && `${t.last({ time: show(last, first) })} `}
              {replaced > 0 && `${t.replaces({ n: replaced })} `}
              {selected.length > teams.length && t.leftOut({ n: selected.length - teams.length })}
            </p>
          ) : (
            <Callout tone="warn">{t.tooMany({ most: MAX_PLANNED_TEAMS })}</Callout>
          )
        }
      </Loaded>
      {problem && <Callout tone="warn">{text.startProblems[problem].help}</Callout>}
      {!problem && last + limit > timeOf(hunt.ends_at) && <Callout tone="warn">{t.cutShort}</Callout>}
      {groups.length > 0 && (
        <div className="plan-preview">
          <Table
            label={text.paste.preview}
            columns={[
              { header: text.fields.start, cell: ({ at }) => show(at, first) },
              { header: text.title, cell: ({ teams }) => <bdi>{teams.map(({ name }) => name).join(', ')}</bdi> },
            ]}
            rows={groups.slice(0, PREVIEW_ROWS)}
            rowKey={({ at }) => at}
          />
        </div>
      )}
    </FormDialog>
  );
}
