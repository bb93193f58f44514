import { Megaphone } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Markdown } from '../../ui/Markdown';
import { Segmented } from '../../ui/Segmented';
import { api, body, NEVER, useHunt, useQuery, UserError, type Schemas } from '../data';
import { toMarkdown } from '../data/typed';
import { Checkbox, FormDialog, Loaded, Panel, SearchBox, Select, TextArea, toast } from '../ui';
import { useClues } from './clues';

const t = live.notices;
const audiences = ['all', 'clue', 'teams'] as const;

/** The teams that can be chosen from a list. In a larger hunt, the grid and a team's page can message any team. */
const MAX_TEAMS = 1000;
const MAX_MATCHES = 50;
/** A notice to more teams than this shows only their number. */
const MAX_NAMES = 3;

/** Sends a notice, whose text teams see as it was typed. */
async function announce(hunt: string, notice: Schemas['NewNotice'], key: string): Promise<void> {
  const params = { path: { hunt }, header: { 'Idempotency-Key': key } };
  await api.POST('/v1/hunts/{hunt}/notices', { params, body: { ...notice, text: toMarkdown(notice.text) } });
}

function useTeams() {
  const { id: hunt } = useHunt();
  const params = { path: { hunt }, query: { page_size: MAX_TEAMS } };
  return useQuery(hunt, () => body(api.GET('/v1/hunts/{hunt}/teams', { params })), { interval: 60_000 });
}

/** Sends a notice. With a team, it is the only recipient. */
export function AnnounceDialog({ team, onClose }: { team?: { id: string; name: string }; onClose: () => void }) {
  const hunt = useHunt();
  const { options } = useClues();
  const [text, setText] = useState('');
  const [audience, setAudience] = useState<(typeof audiences)[number]>(team ? 'teams' : 'all');
  const [clue, setClue] = useState(options[0]?.value ?? '');
  const [teams, setTeams] = useState(team ? [team.id] : []);

  async function send(key: string) {
    if (audience === 'teams' && teams.length === 0) throw new UserError(t.chooseTeams);
    await announce(hunt.id, { text, ...{ all: {}, clue: { clue }, teams: { teams } }[audience] }, key);
    toast(t.sent);
  }

  const title = team ? t.titleFor({ team: team.name }) : t.title;
  return (
    <FormDialog title={title} action={t.send} disabled={!text.trim()} onSubmit={send} onClose={onClose}>
      <TextArea label={t.text} hint={t.textHint} value={text} onChange={setText} />
      {!team && (
        <Segmented
          label={t.audience}
          options={audiences.map((value) => ({ value, label: t.audiences[value] }))}
          value={audience}
          onChange={setAudience}
        />
      )}
      {audience === 'clue' && (
        <Select label={t.clue} hint={t.clueHint} options={options} value={clue} onChange={setClue} />
      )}
      {audience === 'teams' && !team && <TeamChooser chosen={teams} onChange={setTeams} />}
    </FormDialog>
  );
}

function TeamChooser({ chosen, onChange }: { chosen: string[]; onChange: (teams: string[]) => void }) {
  const [search, setSearch] = useState('');
  const wanted = search.trim().toLowerCase();
  return (
    <Loaded query={useTeams()}>
      {({ teams, next_page_token }) => {
        const matches = teams
          .filter(({ id, name, division = '' }) => `${id} ${name} ${division}`.toLowerCase().includes(wanted))
          .sort((a, b) => a.name.localeCompare(b.name));
        return (
          <div className="stack tight">
            <div className="row">
              <SearchBox label={t.findTeam} value={search} onChange={setSearch} />
              <span className="muted small">{t.chosen({ n: chosen.length })}</span>
            </div>
            <div className="team-chooser" role="group" aria-label={t.audiences.teams}>
              {matches.slice(0, MAX_MATCHES).map(({ id, name }) => (
                <Checkbox
                  key={id}
                  label={name}
                  value={chosen.includes(id)}
                  onChange={(on) => onChange(on ? [...chosen, id] : chosen.filter((other) => other !== id))}
                />
              ))}
              {matches.length === 0 && <p className="muted">{t.noTeam}</p>}
              {matches.length > MAX_MATCHES && <p className="muted small">{t.searchMore}</p>}
            </div>
            {next_page_token && <p className="muted small">{t.firstTeams({ n: teams.length })}</p>}
          </div>
        );
      }}
    </Loaded>
  );
}

/** The notices that have been sent, newest first. */
export function Notices({ hideEmpty }: { hideEmpty: boolean }) {
  const { id: hunt } = useHunt();
  const { titleOf } = useClues();
  const known = useTeams().data?.teams;
  const notices = useQuery(hunt, () => body(api.GET('/v1/hunts/{hunt}/notices', { params: { path: { hunt } } })), {
    on: ['notice'],
    interval: NEVER,
  });
  function recipients({ clue, teams }: Schemas['Notice']): string {
    if (!teams) return clue ? t.toClue({ clue: titleOf(clue) }) : t.toAll;
    if (teams.length > MAX_NAMES) return t.toTeams({ n: teams.length });
    return format.list(teams.map((team) => known?.find(({ id }) => id === team)?.name ?? team));
  }
  if (hideEmpty && !notices.data?.notices.length) return null;

  return (
    <Panel title={t.past} flush>
      <Loaded query={notices}>
        {({ notices }) =>
          notices.length === 0 ? (
            <Empty icon={Megaphone} title={t.none}>
              {t.noneHelp}
            </Empty>
          ) : (
            <ol className="live-list sent-notices plain divided">
              {[...notices].reverse().map((notice) => (
                <li key={notice.id} className="stack tight">
                  <div className="facts">
                    <time dateTime={notice.at}>{format.time(notice.at)}</time>
                    <Chip tone={notice.clue || notice.teams ? 'info' : 'neutral'}>{recipients(notice)}</Chip>
                  </div>
                  <Markdown text={notice.text} />
                </li>
              ))}
            </ol>
          )
        }
      </Loaded>
    </Panel>
  );
}
