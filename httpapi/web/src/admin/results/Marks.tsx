/** Marking by answer: the different answers to each typed question, whose marks one press changes. */

import { Check, Star, X } from 'lucide-preact';
import { useRef, useState } from 'preact/compat';
import { format } from '../../i18n';
import { frame, live, report as t } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { asApiError, useHunt, UserError, type Schemas } from '../data';
import { awaitsUpgrade } from '../data/errors';
import { useClues } from '../live/clues';
import { attempt, Menu, Panel } from '../ui';
import { saveMark, type TimedReport } from './reportQuery';

type Answer = Schemas['MarkedAnswer'];
type Mark = Schemas['AnswerMark'];

/** The answers of a question that are shown at first, besides those that need a look. */
const FIRST_ANSWERS = 30;

/** An answer that is marked stays in the list, so that the press can be undone. */
const needsLook = (answer: Answer) => answer.near_miss || answer.marked || (answer.differs && answer.credited > 0);

/** Saves marks in the order of the presses, and shows each from when it is saved until the report has it. */
function useMarking(report: TimedReport) {
  const { id } = useHunt();
  const [presses, setPresses] = useState<{ clue: string; mark: Mark; savedAt?: number }[]>([]);
  const queue = useRef<Promise<unknown>>(Promise.resolve());

  function press(clue: string, mark: Mark) {
    const made = { clue, mark };
    setPresses((all) => [...all, made]);
    const earlier = queue.current;
    queue.current = attempt(async () => {
      await earlier;
      try {
        await saveMark(id, clue, mark);
        setPresses((all) => all.map((each) => (each === made ? { ...made, savedAt: performance.now() } : each)));
      } catch (cause) {
        setPresses((all) => all.filter((each) => each !== made));
        throw awaitsUpgrade(asApiError(cause).problem) ? new UserError(frame.upgradePending) : cause;
      }
    });
  }

  const unread = presses.filter(({ savedAt = Infinity }) => savedAt > report.readAt);
  function pressed(clue: string, answer: string) {
    const own = unread.filter((each) => each.clue === clue && each.mark.answer === answer);
    const isSaved = ({ savedAt }: (typeof own)[number]) => savedAt !== undefined;
    return { saving: !own.every(isSaved), saved: own.findLast(isSaved)?.mark };
  }
  return { press, pressed };
}

type Marking = ReturnType<typeof useMarking>;

/** Without `all`, it lists only the answers that need a look. */
export function Marks({ report, all }: { report: TimedReport; all: boolean }) {
  const marking = useMarking(report);
  const clues = report.clues.filter(({ answers }) => answers?.some((answer) => all || needsLook(answer)));

  if (clues.length === 0) return null;

  return (
    <Panel title={t.marks.title} hint={t.marks.help} flush>
      <ol className="report-clues report-marks plain" aria-label={t.marks.title}>
        {clues.map((clue) => (
          <Question key={clue.clue} {...{ clue, all, marking }} index={report.clues.indexOf(clue)} />
        ))}
      </ol>
      {report.more_answers && <p className="report-footer muted">{t.marks.more}</p>}
    </Panel>
  );
}

export function ClueHeading({ title, index }: { title: string; index: number }) {
  return (
    <h3>
      <span className="muted">{format.number(index + 1)}.</span> <bdi>{title}</bdi>
    </h3>
  );
}

interface QuestionProps {
  clue: Schemas['ReportClue'];
  index: number;
  all: boolean;
  marking: Marking;
}

function Question({ clue: { clue, key = [], answers = [] }, index, all, marking }: QuestionProps) {
  const { titleOf, byId } = useClues();
  const [expanded, setExpanded] = useState(false);
  const marks = useHunt().document?.clues?.find(({ id }) => id === clue)?.marks;
  const solution = marks?.find((mark) => mark.right && mark.solution)?.answer;
  const parts = byId.get(clue)?.canAccept ? undefined : key;

  // An answer that has been shown stays, even if a press leaves nothing to look at.
  const listed = useRef(new Set<string>()).current;
  for (const [i, each] of answers.entries()) {
    if (expanded || needsLook(each) || (all && i < FIRST_ANSWERS)) listed.add(each.answer);
  }
  const shown = answers.filter(({ answer }) => listed.has(answer));

  return (
    <li>
      <div className="stack tight">
        <ClueHeading title={titleOf(clue)} index={index} />
        <p>
          <span className="muted">{t.marks.key}</span> <bdi className="mono">{key.join(parts ? ' + ' : ' / ')}</bdi>
        </p>
        {solution && (
          <p>
            <span className="muted">{t.marks.solution}</span> <bdi className="mono">{solution}</bdi>
          </p>
        )}
      </div>
      <ul className="plain divided" aria-label={titleOf(clue)}>
        {shown.map((answer) => (
          <Row key={answer.answer} {...{ clue, answer, parts, solution, marking }} />
        ))}
        {shown.length < answers.length && (
          <li>
            <Button onClick={() => setExpanded(true)}>{t.marks.all({ n: answers.length })}</Button>
          </li>
        )}
      </ul>
    </li>
  );
}

interface RowProps {
  clue: string;
  answer: Answer;
  /** The key of a clue that requires several answers. */
  parts?: string[];
  solution?: string;
  marking: Marking;
}

function Row({
  clue,
  answer: { answer, teams, differs, near_miss, match_case, ...read },
  parts,
  solution,
  marking,
}: RowProps) {
  const { saving, saved: pressed } = marking.pressed(clue, answer);
  const credited = pressed ? (pressed.right ? teams : 0) : read.credited;
  const right = credited === teams;
  const isSolution = pressed ? !!pressed.solution : solution?.toLowerCase() === answer.toLowerCase();
  const press = (mark: Omit<Mark, 'answer'>) => marking.press(clue, { answer, match_case, ...mark });

  const labelOf = (shownRight: boolean) => (saving ? frame.saving : shownRight ? t.marks.right : t.marks.wrong);
  const toggle = (shownRight: boolean, to: boolean) => (
    <Button
      className={`report-toggle tone-${saving ? 'neutral' : shownRight ? 'good' : 'bad'}`}
      icon={shownRight ? Check : X}
      busy={saving}
      aria-label={t.marks.label({ mark: labelOf(shownRight), answer })}
      onClick={() => press({ right: to })}
    >
      {labelOf(shownRight)}
    </Button>
  );
  const isMixed = credited > 0 && !right;
  const needsPart = !saving && parts && credited === 0 && differs && !near_miss && !read.marked;
  const asPart = (part: string) => ({
    label: t.marks.insteadOf({ answer: part }),
    onSelect: () => press({ right: true, instead_of: part }),
  });

  return (
    <li>
      <div className="grow">
        <bdi className="mono">{answer}</bdi>
        <div className="facts">
          <span>{live.wrong.teams({ n: teams })}</span>
          {isMixed && <Chip tone="warn">{t.marks.mixed({ n: credited })}</Chip>}
          {right && differs && <Chip tone="warn">{t.marks.differs}</Chip>}
          {credited === 0 && near_miss && <Chip tone="warn">{t.marks.nearMiss}</Chip>}
        </div>
      </div>
      {right && !parts && (differs || isSolution) && (
        <IconButton
          variant="quiet"
          icon={Star}
          label={t.marks.asSolution({ answer })}
          aria-pressed={isSolution}
          busy={saving}
          onClick={() => press({ right: true, solution: !isSolution })}
        />
      )}
      {/* An answer that counts only for some, as after an interrupted change, can be completed in either direction. */}
      {isMixed && toggle(true, true)}
      {needsPart ? <Menu label={t.marks.wrong} icon={X} items={parts.map(asPart)} /> : toggle(right, credited === 0)}
    </li>
  );
}
