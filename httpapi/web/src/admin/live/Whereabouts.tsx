import { MapPin, MapPinOff } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { planOf } from '../../map/picture';
import { IconButton } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Link } from '../../ui/router';
import { useHunt, useNow, type Live } from '../data';
import { Loaded, Panel } from '../ui';
import { presentFirst, type TeamProgress } from './cells';
import { ago, CheckInMap, usePlaced } from './CheckInMap';
import { useClues } from './clues';
import { DivisionSelect, useProgress, type DivisionProps, type Progress } from './progress';

const t = live.map;
const MAX_LISTED = 100;

/** The map of last check-ins, beside the teams that are not back. */
export default function Whereabouts({ progress, division, setDivision }: DivisionProps & { progress: Live<Progress> }) {
  const hunt = useHunt();
  const { clues } = useClues();
  const place = usePlaced();
  const [focus, setFocus] = useState<{ team: TeamProgress }>();
  const onShow = (team: TeamProgress) => setFocus({ team });
  return (
    <>
      <div className="live-tools row wrap">
        <DivisionSelect {...{ division, setDivision }} />
      </div>
      <Loaded query={progress}>
        {({ progress: teams, more }) => (
          <div className="live-split map-first">
            <Panel title={t.title} hint={more ? `${t.help} ${t.truncated({ n: teams.length })}` : t.help} flush>
              {teams.some(place) || clues.some(({ location }) => location) ? (
                <CheckInMap key={planOf(hunt.map)} teams={teams} focus={focus} />
              ) : (
                <Empty icon={MapPinOff} title={t.none}>
                  {t.noneHelp}
                </Empty>
              )}
            </Panel>
            {hunt.finish_clue ? (
              <NotBack division={division} onShow={onShow} />
            ) : (
              <Panel title={t.lastSeen} hint={t.noFinish} flush>
                <TeamList teams={presentFirst(teams).slice(0, MAX_LISTED)} onShow={onShow} />
              </Panel>
            )}
          </div>
        )}
      </Loaded>
    </>
  );
}

function NotBack({ division, onShow }: { division: string; onShow: (team: TeamProgress) => void }) {
  const report = useProgress({ division, limit: MAX_LISTED, not_back: true }, true);
  const count = report.data?.totals.not_back;
  return (
    <Panel title={t.notBack} hint={count !== undefined && t.out({ n: count })} flush>
      <Loaded query={report}>
        {({ progress, totals }) => (
          <TeamList teams={progress} more={totals.not_back - progress.length} onShow={onShow} />
        )}
      </Loaded>
    </Panel>
  );
}

function TeamList(props: { teams: TeamProgress[]; more?: number; onShow: (team: TeamProgress) => void }) {
  const { teams, more = 0, onShow } = props;
  const [hunt, now] = [useHunt(), useNow(10_000)];
  const { titleOf } = useClues();
  const placed = usePlaced();
  function seen({ check_in }: TeamProgress): string {
    if (!check_in) return t.never;
    const { source, clue, at, missed } = check_in;
    const place = !clue || missed ? t.somewhere : (source === 'station' ? t.at : t.near)({ clue: titleOf(clue) });
    return `${place}, ${ago(at, now)}`;
  }
  return (
    <ul className="live-list plain divided">
      {teams.map((team) => (
        <li key={team.team} className="row">
          <div className="grow">
            <div className="row wrap">
              <Link to={`h/${hunt.id}/teams/${team.team}`}>
                <bdi>{team.name}</bdi>
              </Link>
              {team.absent && <Chip>{live.grid.absent}</Chip>}
              {team.not_back && <Due clock={team.clock} now={now} />}
            </div>
            <div className="facts">{seen(team)}</div>
          </div>
          {placed(team) && (
            <IconButton
              variant="quiet"
              icon={MapPin}
              label={t.show({ team: team.name })}
              onClick={() => onShow(team)}
            />
          )}
        </li>
      ))}
      {more > 0 && <li className="muted">{t.more({ n: more })}</li>}
    </ul>
  );
}

function Due({ clock: { deadline, state }, now }: { clock: TeamProgress['clock']; now: number }) {
  const left = deadline ? Date.parse(deadline) - now : Infinity;
  const minutes = () => format.duration(Math.max(1, Math.round(Math.abs(left) / 60_000)) * 60_000);
  if (left <= 0) return <Chip tone="bad">{t.overdue({ duration: minutes() })}</Chip>;
  if (state === 'over') return <Chip tone="bad">{live.grid.clocks.over}</Chip>;
  return deadline ? <span className="muted small">{t.due({ duration: minutes() })}</span> : null;
}
