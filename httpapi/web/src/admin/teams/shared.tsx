import type { TeamEvent } from '../../data/model';
import { shareUrl } from '../../data/page';
import type { Update } from '../../data/stream';
import { language, locale } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { browserZone } from '../../i18n/zone';
import { Chip } from '../../ui/Callout';
import { afterSaving } from '../../ui/unsaved';
import { api, body, downloadUrl, textOf, type Hunt, type Team } from '../data';
import { nameClue } from '../data/title';
import './teams.css';

export function joinLink(hunt: Hunt, team: Team): string {
  return `${shareUrl(hunt)}/join#${team.join_code}`;
}

/** Opens a page to print in a new tab. */
export function openSheets(
  hunt: Hunt,
  kind: 'cards' | 'stations',
  filter: { team?: string; search?: string; poster?: 'true' } = {},
): void {
  const zone = kind === 'cards' ? (hunt.time_zone ?? browserZone()) : undefined;
  const lang = hunt.languages?.length ? undefined : language;
  const url = downloadUrl(`/v1/hunts/${hunt.id}/sheets/${kind}`, { ...filter, time_zone: zone, lang });
  void afterSaving(() => open(url, '_blank', 'noopener'));
}

/** Names any clue of a hunt, even a deleted one. */
export function clueTitle(hunt: Hunt, id = ''): string {
  const clues = hunt.document?.clues ?? [];
  const index = clues.findIndex((clue) => clue.id === id);
  const clue = clues[index] ?? hunt.document?.deleted_clues?.find((deleted) => deleted.id === id);
  return nameClue(id, textOf(clue?.title), textOf(clue?.prompt), () => index);
}

/** What sets a team apart from those that compete. */
export function TeamChips({ team }: { team: Team }) {
  return (
    <>
      {team.kind === 'test' && <Chip tone="info">{text.kinds.test}</Chip>}
      {team.kind === 'guest' && <Chip tone="info">{text.kinds.guest}</Chip>}
      {team.status === 'hidden' && <Chip>{text.statuses.hidden}</Chip>}
      {team.status === 'disqualified' && <Chip tone="bad">{text.statuses.disqualified}</Chip>}
    </>
  );
}

/** The options of a query about one team. */
export function followTeam(id: string) {
  function on(update: Update): boolean {
    if (update.type === 'progress' || update.type === 'inbox') return (update.data.team ?? id) === id;
    return update.type === 'hunt' || update.type === 'notice';
  }
  return { on };
}

/** Returns when the clock of any team next changes its state without an event, in milliseconds. */
export function nextClockChange(hunt: Hunt, teams: Team[]): number {
  const stopsAt = hunt.document?.after_end === 'unranked' ? undefined : hunt.ends_at;
  function next({ clock }: Team): (string | undefined)[] {
    if (clock?.state === 'waiting') return [clock.starts_at];
    if (clock?.state === 'running') return [clock.deadline];
    return clock?.state === 'ready' || clock?.state === 'late' ? [stopsAt] : [];
  }
  const times = hunt.state === 'open' ? teams.flatMap(next) : [];
  return Math.min(...times.filter((time) => time !== undefined).map(Date.parse));
}

const collator = new Intl.Collator(locale, { numeric: true });

/** Sorts "Team 2" before "Team 10". The server sorts the grades of a download in the same way. */
export const byDivisionAndName = (a: Pick<Team, 'division' | 'name'>, b: typeof a) =>
  collator.compare(a.division ?? '', b.division ?? '') || collator.compare(a.name, b.name);

/** Reads pages of teams until it has all, or at least `most`. */
export async function readTeams(hunt: string, most: number): Promise<{ teams: Team[]; complete: boolean }> {
  const teams: Team[] = [];
  let token: string | undefined;
  do {
    const params = { path: { hunt }, query: { page_size: 1000, page_token: token } };
    const page = await body(api.GET('/v1/hunts/{hunt}/teams', { params }));
    teams.push(...page.teams);
    token = page.next_page_token;
  } while (token && teams.length < most);
  return { teams, complete: !token };
}

/** Reads the whole timeline each time, because an edit of the hunt changes the points of past events. */
export async function readEvents(hunt: string, team: string): Promise<TeamEvent[]> {
  const events: TeamEvent[] = [];
  for (let token: string | undefined; ;) {
    const params = { path: { hunt, team }, query: { page_size: 1000, page_token: token } };
    const page = await body(api.GET('/v1/hunts/{hunt}/teams/{team}/timeline', { params }));
    events.push(...page.events);
    if (!(token = page.next_page_token)) return events;
  }
}
