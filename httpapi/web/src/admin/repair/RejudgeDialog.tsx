import { useEffect, useState } from 'preact/compat';
import { t as common } from '../../i18n';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout, Chip } from '../../ui/Callout';
import { Segmented } from '../../ui/Segmented';
import { api, body, errorMessage, useHunt, UserError, type Schemas } from '../data';
import { useClues } from '../live/clues';
import { ChangedPlaces, usePreview } from '../results/Preview';
import { FormDialog, Select, toast } from '../ui';
import { Changes, Facts, type ChangesProps } from './Changes';
import { RepairEffect } from './RepairEffect';
import { compareRuns, notStarted, runSteps, type Doubtful, type Outcome } from './rejudge';
import './repair.css';

const t = live.rejudge;

/** Whether teams keep the points of answers that are now wrong. It is empty until the organizer has chosen. */
type Decision = '' | 'keep' | 'revoke';

interface Props {
  /** The clue that is selected at first. The default is all clues. */
  clue?: string;
  /** A text answer to add to the clue. */
  accept?: string;
  /** The texts of the choices that `accept` selects, if it does. */
  acceptText?: string;
  /** The only team to rejudge. The default is all teams. */
  team?: string;
  /** Called unless the dialog is canceled or the rejudge fails. */
  onDone?: () => void;
  onClose: () => void;
}

/** Shows what a rejudge of the saved hunt would change, and then applies it. */
export function RejudgeDialog({ clue: initial = '', accept, acceptText, team, onDone, onClose }: Props) {
  const { id: hunt } = useHunt();
  const { options, titleOf } = useClues();
  const [clue, setClue] = useState(initial);
  const [decision, setDecision] = useState<Decision>('');
  const [attempt, setAttempt] = useState(0);
  const [keeping, setKeeping] = useState(notStarted);
  const [compared, setCompared] = useState<{ revoking: Outcome; doubtful: Doubtful }>();
  const [error, setError] = useState<string>();
  const [applied, setApplied] = useState<Outcome>();

  const revoke = decision === 'revoke';
  const preview = revoke && compared ? compared.revoking : keeping;
  const doubtful = compared?.doubtful.total ? compared.doubtful : undefined;
  // A further answer makes no other answer wrong. If only the search for wrong answers fails, the rest can be applied.
  const checked = keeping.done && (accept !== undefined || !!compared || !!error);
  const decided = checked && (!doubtful || decision !== '');
  const changesNothing = accept === undefined && preview.total === 0;

  const step = (dry_run: boolean, revoke: boolean, page_token?: string) => {
    const request = { clue: clue || undefined, accept, team, revoke, dry_run, page_token };
    // This dialog has asked about the wrong answers itself.
    const params = { path: { hunt }, query: dry_run ? undefined : { confirm: true } };
    return body(api.POST('/v1/hunts/{hunt}/rejudge', { params, body: request }));
  };

  useEffect(() => {
    const stop = new AbortController();
    setKeeping(notStarted);
    setCompared(undefined);
    setDecision('');
    setError(undefined);
    async function check() {
      if (accept !== undefined) return runSteps((token) => step(true, false, token), setKeeping, stop.signal);
      const both = await compareRuns((revoking, token) => step(true, revoking, token), setKeeping, stop.signal);
      if (!stop.signal.aborted) setCompared(both);
    }
    check().catch((cause) => stop.signal.aborted || setError(errorMessage(cause)));
    return () => stop.abort();
  }, [clue, attempt]);

  // It continues if the dialog is closed, because half a rejudge would be unfair. A repetition changes no team twice.
  async function apply() {
    if (changesNothing) return toast(t.doubtful.kept);
    let steps = 0;
    setApplied(notStarted);
    try {
      const report = (outcome: Outcome) => (steps++, setApplied(outcome));
      const made = await runSteps((token) => step(false, revoke, token), report, new AbortController().signal);
      toast(t.done({ n: made.total }), { detail: <RepairEffect results={made.results} team={team} /> });
    } catch (cause) {
      setApplied(undefined);
      if (steps === 0) throw cause;
      toast(t.interrupted, { tone: 'bad' });
      throw new UserError(`${errorMessage(cause)} ${t.interrupted}`);
    }
  }

  return (
    <FormDialog
      title={team ? t.teamTitle : accept === undefined ? t.title : t.acceptTitle}
      action={accept === undefined ? t.apply : t.acceptAndApply}
      danger={preview.counts.loss > 0}
      disabled={!decided || (changesNothing && !doubtful)}
      onSubmit={() => apply().then(onDone)}
      onClose={onClose}
    >
      {accept !== undefined && <Quoted answer={acceptText ?? accept} clue={titleOf(clue)} />}
      <p className="muted">{accept === undefined ? t.help : t.acceptHelp}</p>
      {acceptText && <Callout tone="warn">{t.keyStays}</Callout>}
      {accept === undefined && !applied && (
        <Select
          label={t.clue}
          value={clue}
          options={[{ value: '', label: t.allClues }, ...options]}
          onChange={setClue}
        />
      )}
      {doubtful && !applied && (
        <Question {...{ doubtful, decision }} titleOf={clue ? undefined : titleOf} onDecide={setDecision} />
      )}
      <Alert>{error}</Alert>
      {error && <Button onClick={() => setAttempt(attempt + 1)}>{common.common.retry}</Button>}
      <div role="status" hidden={!!error || (checked && !decided)}>
        {applied ? (
          <Running label={t.applying} outcome={applied} />
        ) : checked ? (
          <Summary outcome={preview} />
        ) : (
          <Running label={t.checking} outcome={preview} />
        )}
      </div>
      {decided && preview.total > 0 && <Changes outcome={preview} titleOf={clue ? undefined : titleOf} />}
      {decided && preview.total > 0 && !applied && (
        <RejudgedPlaces clue={clue || undefined} {...{ accept, team, revoke }} />
      )}
      {decided && preview.withoutPosition.total > 0 && (
        <WithoutPosition {...preview.withoutPosition} titleOf={clue ? undefined : titleOf} />
      )}
    </FormDialog>
  );
}

/** Names the right answers that the rejudge cannot count, because nothing tells where they were sent from. */
function WithoutPosition({ changes, total, titleOf }: Outcome['withoutPosition'] & Pick<ChangesProps, 'titleOf'>) {
  const title = t.withoutPosition.title({ n: total });
  return (
    <div className="rejudge-question stack tight tone-warn">
      <strong>{title}</strong>
      <ul className="rejudge-changes plain divided" aria-label={title} tabIndex={0}>
        {changes.map((change) => (
          <li key={`${change.team} ${change.clue}`}>
            <strong dir="auto">{change.name}</strong>
            <Facts {...{ change, titleOf }} />
          </li>
        ))}
        {total > changes.length && <li className="muted">{t.more({ n: total - changes.length })}</li>}
      </ul>
      <p>{t.withoutPosition.help}</p>
    </div>
  );
}

interface QuestionProps {
  doubtful: Doubtful;
  titleOf?: (clue: string) => string;
  decision: Decision;
  onDecide: (decision: Decision) => void;
}

/** Names the teams whose accepted answer no longer counts, and asks whether they keep the points. */
function Question({ doubtful: { changes, total }, titleOf, decision, onDecide }: QuestionProps) {
  const allWrong = changes.every((change) => change.wrong_answer);
  const title = (allWrong ? t.doubtful.wrong : t.doubtful.wrongOrLocked)({ n: total });
  return (
    <div className="rejudge-question stack tight tone-warn">
      <strong role="alert">{title}</strong>
      <ul className="rejudge-changes plain divided" aria-label={title} tabIndex={0}>
        {changes.map((change) => (
          <li key={`${change.team} ${change.clue}`}>
            <strong dir="auto">{change.name}</strong>
            <div className="facts">
              {titleOf && <bdi>{titleOf(change.clue)}</bdi>}
              {change.wrong_answer && (
                <Chip tone="bad">
                  <bdi>{change.wrong_answer}</bdi>
                </Chip>
              )}
            </div>
          </li>
        ))}
        {total > changes.length && <li className="muted">{t.more({ n: total - changes.length })}</li>}
      </ul>
      <p>{t.doubtful.question}</p>
      <Segmented<Decision>
        label={t.doubtful.question}
        options={[
          { value: 'keep', label: t.doubtful.keep },
          { value: 'revoke', label: t.doubtful.revoke },
        ]}
        value={decision}
        onChange={onDecide}
      />
    </div>
  );
}

/** A guess, with the title of its clue. */
export function Quoted({ answer, clue }: { answer: string; clue: string }) {
  return (
    <p className="quoted">
      <bdi className="muted small">{clue}</bdi>
      <bdi className="mono">{answer}</bdi>
    </p>
  );
}

function Running({ label, outcome: { progress } }: { label: string; outcome: Outcome }) {
  return (
    <label className="rejudge-progress">
      <span>
        {label}{' '}
        {progress && (
          <span className="muted numeric">{t.progress({ done: progress.teams, total: progress.total })}</span>
        )}
      </span>
      {progress ? <progress value={progress.teams} max={progress.total} /> : <progress />}
    </label>
  );
}

function Summary({ outcome: { total, counts } }: { outcome: Outcome }) {
  if (total === 0) return <Callout tone="neutral">{t.nothing}</Callout>;
  return (
    <Callout tone={counts.loss > 0 ? 'warn' : 'good'}>
      {[
        counts.gain && t.summary.gains({ n: counts.gain }),
        counts.loss && t.summary.losses({ n: counts.loss }),
        counts.moved && t.summary.moved({ n: counts.moved }),
        counts.parts && t.summary.parts({ n: counts.parts }),
      ]
        .filter(Boolean)
        .join(', ')}
    </Callout>
  );
}

function RejudgedPlaces(rejudge: Schemas['NewRejudge']) {
  return <ChangedPlaces preview={usePreview({ rejudge })} team={rejudge.team} />;
}
