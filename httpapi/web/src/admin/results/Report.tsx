/** The report: how the teams have done at each clue. */

import { ChartBar, Check, Pencil } from 'lucide-preact';
import { useState } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import { format } from '../../i18n';
import { hunts, live, report as t, results } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Link } from '../../ui/router';
import { useHunt, useQuery, type Schemas } from '../data';
import { nameOfRun } from '../data/hunt';
import { NameRunDialog } from '../hunts/RunAgain';
import { useClues } from '../live/clues';
import { useRepair } from '../live/Guesses';
import { GuessText } from '../live/GuessText';
import { byDivisionAndName } from '../teams/shared';
import { Loaded, Panel } from '../ui';
import { ClueHeading, Marks } from './Marks';
import { hardestFirst, icons, OUTCOMES, rightAtFirst, type Outcome } from './outcomes';
import { POLL_MS, readReport, useReport } from './reportQuery';
import './report.css';

interface Props {
  report: Schemas['Report'];
}

/** The API's limit. */
const MAX_TEAMS = 500;
/** The clues that are shown at first, so that the teams are not far below. */
const FIRST_CLUES = 5;

const showShare = (share?: number) => (share === undefined ? '–' : format.percent(share));

export function Report() {
  const { frozen, occasion } = useHunt();
  // The page may be on a projector, so the results behind a freeze are shown only on request.
  const [uncovered, setUncovered] = useState(false);
  const { open, dialog } = useRepair();
  const query = useReport(MAX_TEAMS);

  const gradesFirst = occasion === 'lesson';
  const covered = frozen && !uncovered;
  const teams = (report: Props['report']) =>
    covered ? (
      <Button onClick={() => setUncovered(true)}>{t.uncover}</Button>
    ) : (
      report.teams.length > 0 && <Teams report={report} />
    );

  return (
    <Loaded query={query}>
      {(report) => (
        <>
          {!covered && <Marks report={report} all={gradesFirst} />}
          {gradesFirst && teams(report)}
          {report.counted > 0 ? (
            <Clues report={report} onAccept={open} />
          ) : (
            <Empty icon={ChartBar} title={t.none}>
              {t.noneHelp}
            </Empty>
          )}
          {!gradesFirst && teams(report)}
          {report.other_runs && <Runs report={report} />}
          {dialog}
        </>
      )}
    </Loaded>
  );
}

interface RepairProps {
  onAccept: ReturnType<typeof useRepair>['open'];
}

interface AnswersProps extends RepairProps {
  canAccept?: boolean;
  clue: string;
  answers: Schemas['ReportAnswer'][];
}

function Answers({ clue, answers, canAccept, onAccept }: AnswersProps) {
  if (answers.length === 0) return null;
  return (
    <div className="report-answers">
      <p className="muted small">{live.wrong.title}</p>
      {answers.map((wrong) => (
        <div key={wrong.answer} className="row">
          <GuessText of={wrong} className="grow" />
          <span className="muted small">{live.wrong.teams({ n: wrong.teams })}</span>
          {canAccept && (
            <Button
              icon={Check}
              aria-label={live.wrong.acceptLabel({ answer: wrong.answer_text ?? wrong.answer })}
              onClick={() => onAccept({ kind: 'accept', clue, ...wrong })}
            >
              {live.wrong.accept}
            </Button>
          )}
        </div>
      ))}
    </div>
  );
}

function Clues({ report, onAccept }: Props & RepairProps) {
  const { titleOf, byId } = useClues();
  // For a clue with a key, Marks has the near misses, and in a lesson all answers.
  const isLesson = useHunt().occasion === 'lesson';
  const [all, setAll] = useState(false);
  const shown = hardestFirst(report.clues).slice(0, all ? undefined : FIRST_CLUES);

  return (
    <Panel title={t.clues} flush>
      <ol className="report-clues plain">
        {shown.map((clue) => (
          <li key={clue.clue}>
            <div className="stack tight">
              <ClueHeading title={titleOf(clue.clue)} index={report.clues.indexOf(clue)} />
              <Shares clue={clue} />
            </div>
            <Answers
              clue={clue.clue}
              answers={clue.wrong_answers.filter((wrong) => !clue.key || !(isLesson || wrong.near_miss))}
              canAccept={byId.get(clue.clue)?.canAccept}
              onAccept={onAccept}
            />
          </li>
        ))}
      </ol>
      {shown.length < report.clues.length && (
        <div className="standings-more">
          <Button onClick={() => setAll(true)}>{t.allClues({ n: report.clues.length })}</Button>
        </div>
      )}
    </Panel>
  );
}

/** A clue's outcomes, as a bar and in words. */
function Shares({ clue }: { clue: Schemas['ReportClue'] }) {
  const outcomes = OUTCOMES.filter((outcome) => clue[outcome] > 0);
  return (
    <>
      <div className="report-bar">
        {outcomes.map((outcome) => (
          <span key={outcome} data-outcome={outcome} style={{ flexGrow: clue[outcome] }} />
        ))}
      </div>
      <Legend outcomes={outcomes} shareOf={(outcome) => clue[outcome] / clue.teams} />
    </>
  );
}

function Legend({ outcomes, shareOf }: { outcomes: Outcome[]; shareOf?: (outcome: Outcome) => number }) {
  return (
    <p className="report-legend small">
      {outcomes.map((outcome) => (
        <span key={outcome}>
          <Mark outcome={outcome} /> {shareOf && <strong>{format.percent(shareOf(outcome))}</strong>}{' '}
          {t.outcomes[outcome]}
        </span>
      ))}
    </p>
  );
}

function Mark({ outcome, points }: { outcome: Outcome; points?: number }) {
  const Icon = icons[outcome];
  return (
    <span className="report-mark" data-outcome={outcome}>
      <Icon />
      {!!points && format.number(points)}
    </span>
  );
}

function Teams({ report }: Props) {
  const { titleOf } = useClues();
  const occurs = (outcome: Outcome) =>
    report.teams.some(({ status, clues }) => status !== 'absent' && clues.some((cell) => cell.outcome === outcome));
  const hasDeleted = report.teams.some((team) => team.deleted_points);
  const mean = t.mean({ percent: format.percent(report.percent / 100), n: report.counted });
  return (
    <Panel title={t.teams} hint={report.counted > 0 && mean} flush>
      <div className="data-table report-teams" role="group" aria-label={t.teams} tabIndex={0}>
        <table aria-label={t.teams}>
          <thead>
            <tr>
              <th scope="col">{results.standings.team}</th>
              <th scope="col">{t.result}</th>
              {report.clues.map(({ clue }, i) => (
                <th key={clue} scope="col" title={titleOf(clue)}>
                  <bdi>
                    {format.number(i + 1)}. {titleOf(clue)}
                  </bdi>
                </th>
              ))}
              {hasDeleted && <th scope="col">{t.deleted}</th>}
            </tr>
          </thead>
          <tbody>
            {[...report.teams].sort(byDivisionAndName).map((team) => (
              <TeamRow key={team.team} {...{ report, team, hasDeleted }} />
            ))}
          </tbody>
        </table>
      </div>
      <div className="report-footer stack tight">
        <Legend outcomes={OUTCOMES.filter(occurs)} />
        {report.more && <p className="muted">{t.more({ n: report.teams.length })}</p>}
      </div>
    </Panel>
  );
}

function TeamRow({ report, team, hasDeleted }: Props & { team: Schemas['ReportTeam']; hasDeleted: boolean }) {
  const hunt = useHunt();
  const { status, score, possible } = team;
  const cells = new Map(status === 'absent' ? [] : team.clues.map((cell) => [cell.clue, cell]));
  return (
    <tr>
      <th scope="row">
        <Link to={`h/${hunt.id}/teams/${team.team}`}>
          <bdi>{team.name}</bdi>
        </Link>{' '}
        <bdi className="muted small">{divisionTitle(hunt, team.division)}</bdi>{' '}
        {status && status !== 'absent' && <Chip>{results.statuses[status].label}</Chip>}
      </th>
      <td className="numeric">
        {status === 'absent' ? (
          <span className="muted">{t.absent}</span>
        ) : (
          <>
            <strong>{format.percent(team.percent / 100)}</strong>
            {possible > 0 && <div className="muted small">{t.score({ score, possible })}</div>}
          </>
        )}
      </td>
      {report.clues.map(({ clue }) => {
        const cell = cells.get(clue);
        return (
          <td key={clue}>
            {cell && (
              <>
                <Mark outcome={cell.outcome} points={cell.points} />
                <span className="visually-hidden">{t.outcomes[cell.outcome]}</span>
              </>
            )}
          </td>
        );
      })}
      {hasDeleted && <td className="numeric">{status !== 'absent' && format.number(team.deleted_points ?? 0)}</td>}
    </tr>
  );
}

/** The runs side by side. Their clues are matched by id, which an edit keeps. */
function Runs({ report }: Props) {
  const hunt = useHunt();
  const { titleOf } = useClues();
  const [naming, setNaming] = useState(false);

  // One at a time, because a node runs only a few scans at once.
  async function readOthers() {
    const runs = [];
    for (const id of report.other_runs!) runs.push({ id, ...(await readReport(id, 1)) });
    return runs;
  }
  const others = useQuery(report.other_runs!.join(), readOthers, { interval: 10 * POLL_MS });
  const runs = [{ id: hunt.id, ...report }, ...(others.data ?? [])].sort((a, b) => a.run - b.run);

  const row = (key: string, title: string, cell: (run: Props['report']) => string) => (
    <tr key={key}>
      <th scope="row">
        <bdi>{title}</bdi>
      </th>
      {runs.map((run) => (
        <td key={run.id} className="number">
          {cell(run)}
        </td>
      ))}
    </tr>
  );
  const shareAt = (id: string) => (run: Props['report']) => {
    const clue = run.clues.find(({ clue }) => clue === id);
    return showShare(clue && rightAtFirst(clue));
  };
  return (
    <Panel
      title={t.runs}
      hint={t.runsHelp}
      flush
      actions={
        <Button icon={Pencil} onClick={() => setNaming(true)}>
          {hunts.runs.rename}
        </Button>
      }
    >
      <Loaded query={others}>
        {() => (
          <div className="data-table report-runs" role="group" aria-label={t.runs} tabIndex={0}>
            <table aria-label={t.runs}>
              <thead>
                <tr>
                  <th scope="col">{live.feed.clue}</th>
                  {runs.map((run) => (
                    <th key={run.id} scope="col" className="number">
                      {run.id === hunt.id ? (
                        nameOfRun(run)
                      ) : (
                        <Link to={`h/${run.id}/results/report`}>{nameOfRun(run)}</Link>
                      )}
                    </th>
                  ))}
                </tr>
              </thead>
              <tbody>{report.clues.map(({ clue }) => row(clue, titleOf(clue), shareAt(clue)))}</tbody>
              <tfoot>
                {row('mean', t.meanResult, (run) => showShare(run.counted > 0 ? run.percent / 100 : undefined))}
                {row('teams', t.teams, (run) => format.number(run.counted))}
              </tfoot>
            </table>
          </div>
        )}
      </Loaded>
      {naming && <NameRunDialog hunt={hunt} onClose={() => setNaming(false)} />}
    </Panel>
  );
}
