import { Users } from 'lucide-preact';
import { useCallback, useRef, useState } from 'preact/compat';
import { useObservable } from '../../data/live';
import { stored } from '../../data/stored';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Empty } from '../../ui/Empty';
import { Link } from '../../ui/router';
import { useHunt, type Live } from '../data';
import { Loaded, Select } from '../ui';
import { CellDialog } from './CellDialog';
import { cellsOf, presentFirst, type TeamProgress } from './cells';
import { useClues } from './clues';
import { Grid } from './Grid';
import { Lobby } from './Lobby';
import { DivisionSelect, type DivisionProps, type Progress } from './progress';

const t = live.grid;

/** The API's limit. */
export const MAX_ROWS = 500;

/** The times after which a clue may count as slow, in milliseconds. A walk needs a short one, a puzzle weekend a long one. */
const thresholds = [5, 15, 30, 60, 240].map((minutes) => minutes * 60_000);

interface Props extends DivisionProps {
  progress: Live<Progress>;
  rows: number;
  setRows: (rows: number) => void;
  /** The hunt has not started. */
  lobby: boolean;
}

export function ProgressView({ progress, division, setDivision, rows, setRows, lobby }: Props) {
  const hunt = useHunt();
  const { clues, byId } = useClues();
  const slowAfter = stored(`slow after ${hunt.id}`, thresholds[1]!);
  const chosenThreshold = useObservable(slowAfter);
  // Guests take a photo now and then, so an hour without one is no reason to help them. Nor is a test a race.
  const threshold = hunt.occasion === 'photos' || hunt.occasion === 'lesson' ? undefined : chosenThreshold;
  const [selected, setSelected] = useState<{ team: string; clue: string }>();
  const select = useCallback((team: string, clue: string) => setSelected({ team, clue }), []);
  // A team that advances may leave the report while its dialog is open.
  const team = useRef<TeamProgress | undefined>(undefined);
  team.current = progress.data?.progress.find((row) => row.team === selected?.team) ?? (selected && team.current);
  const clue = selected && byId.get(selected.clue);

  function grid(report: Progress) {
    const { totals, more } = report;
    const noTeams = (
      <div className="empty-state panel">
        <Empty icon={Users} title={t.noTeams}>
          {t.noTeamsHelp}
        </Empty>
        {hunt.occasion !== 'lesson' && hunt.occasion !== 'photos' && (
          <Link to={`h/${hunt.id}/teams`} className="button secondary">
            {t.addTeams}
          </Link>
        )}
      </div>
    );
    if (totals.teams === 0) return noTeams;

    // Test teams, and those with a start of their own, can play before the hunt starts.
    if (lobby) {
      const teams = report.progress.filter(({ clock, absent }) => clock.state !== 'waiting' && !absent);
      return (
        <>
          {totals.teams > report.test.teams ? <Lobby report={report} /> : noTeams}
          {teams.length > 0 && <Grid hunt={hunt.id} onSelect={select} {...{ teams, clues, threshold }} />}
        </>
      );
    }

    const teams = presentFirst(report.progress);
    return (
      <>
        <Grid hunt={hunt.id} onSelect={select} {...{ teams, clues, threshold }} />
        {more && (
          <div className="row wrap">
            <span className="muted">{t.shown({ n: teams.length, total: totals.teams })}</span>
            {teams.length === rows && rows < MAX_ROWS && (
              <Button onClick={() => setRows(Math.min(MAX_ROWS, rows * 4))}>{live.showMore}</Button>
            )}
          </div>
        )}
      </>
    );
  }

  return (
    <>
      <div className="live-tools row wrap">
        <DivisionSelect {...{ division, setDivision }} />
        {!lobby && threshold && (
          <Select
            compact
            label={t.threshold}
            options={thresholds.map((ms) => ({
              value: String(ms),
              label: t.slowAfter({ duration: format.duration(ms) }),
            }))}
            value={String(threshold)}
            onChange={(ms) => slowAfter.set(Number(ms))}
          />
        )}
      </div>
      <Loaded query={progress}>{grid}</Loaded>
      {team.current && clue && (
        <CellDialog
          team={team.current}
          clue={clue}
          cell={cellsOf(team.current, [clue], threshold)[0]!}
          onClose={() => setSelected(undefined)}
        />
      )}
    </>
  );
}
