/** What a record of the audit log says. A record has only ids, so the current names are looked up. */

import { format } from '../../i18n';
import { audit as text } from '../../i18n/console';
import { Link } from '../../ui/router';
import { api, body, useQuery, type Schemas } from '../data';
import { readHunts, titleWithRun } from '../data/hunt';

type AuditRecord = Schemas['AuditRecord'];

/** Names by the path of their page, such as "h/cup" and "h/cup/teams/red". What has been deleted is missing. */
export type Names = Map<string, string>;

/** Returns the team that a record concerns, if there is one. */
function teamOf({ hunt, target = '' }: AuditRecord) {
  const team = /^team\/(.+)$/.exec(target)?.[1];
  return hunt && team ? { hunt, team, page: `h/${hunt}/teams/${team}` } : undefined;
}

/** Reads the names of the hunts and teams in a page of the log. */
export function useNames(records: AuditRecord[]): Names {
  const hunts = useQuery('', () => readHunts(), { interval: 60_000 }).data ?? [];
  const teams = new Map(records.flatMap((record) => teamOf(record) ?? []).map((path) => [path.page, path]));

  // One at a time, so that a page of 50 teams does not exceed the rate limit of staff.
  async function readTeams() {
    const names: [string, string][] = [];
    for (const { page, ...path } of teams.values()) {
      const team = await body(api.GET('/v1/hunts/{hunt}/teams/{team}', { params: { path } })).catch(() => undefined);
      if (team) names.push([page, team.name]);
    }
    return names;
  }
  const teamNames = useQuery([...teams.keys()].join(), readTeams, { interval: 60_000, keep: true }).data ?? [];
  return new Map([...hunts.map((hunt): [string, string] => [`h/${hunt.id}`, titleWithRun(hunt)]), ...teamNames]);
}

export function Act({ record, names }: { record: AuditRecord; names: Names }) {
  const { action, hunt, target, detail, count } = record;
  const title = (text.actions as Partial<Record<string, string>>)[action.replace('.', '_')];

  function subject(page: string | undefined, id: string | undefined) {
    const name = page && names.get(page);
    if (!name) return id && <bdi>{id}</bdi>;
    return (
      <Link to={page}>
        <bdi title={id}>{name}</bdi>
      </Link>
    );
  }
  return (
    <>
      <strong title={action}>{title ?? action}</strong>
      <span className="facts">
        {subject(`h/${hunt}`, hunt)}
        {subject(teamOf(record)?.page, target)}
        {detail && <bdi>{detail}</bdi>}
        {count > 1 && <span>{text.changes({ count: format.number(count) })}</span>}
      </span>
    </>
  );
}
