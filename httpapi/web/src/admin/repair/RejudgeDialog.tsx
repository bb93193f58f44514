import { useEffect, useState } from 'preact/compat';
import { t as common, format } from '../../i18n';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout, Chip } from '../../ui/Callout';
import { api, body, errorMessage, useHunt, UserError, type Schemas } from '../data';
import { useClues } from '../live/clues';
import { GuessText } from '../live/GuessText';
import { ChangedPlaces, usePreview } from '../results/Preview';
import { Checkbox, FormDialog, Select, toast } from '../ui';
import { effectOf, notStarted, runSteps, type Outcome } from './rejudge';
import './repair.css';

const t = live.rejudge;
const tones = { gain: 'good', loss: 'bad', moved: 'info', parts: 'info' } as const;

interface Props {
  /** The clue that is selected at first. The default is all clues. */
  clue?: string;
  /** A text answer to add to the clue. */
  accept?: string;
  /** The texts of the choices that `accept` selects, if it does. */
  acceptText?: string;
  /** The only team to rejudge. The default is all teams. */
  team?: string;
  onClose: () => void;
}

/** Shows what a rejudge of the saved hunt would change, and then applies it. */
export function RejudgeDialog({ clue: initial = '', accept, acceptText, team, onClose }: Props) {
  const { id: hunt } = useHunt();
  const { options, titleOf } = useClues();
  const [clue, setClue] = useState(initial);
  const [revoke, setRevoke] = useState(false);
  const [attempt, setAttempt] = useState(0);
  const [preview, setPreview] = useState(notStarted);
  const [error, setError] = useState<string>();
  const [applied, setApplied] = useState<Outcome>();

  const step = (dry_run: boolean) => (page_token?: string) => {
    const request = { clue: clue || undefined, accept, team, revoke, dry_run, page_token };
    return body(api.POST('/v1/hunts/{hunt}/rejudge', { params: { path: { hunt } }, body: request }));
  };

  useEffect(() => {
    const stop = new AbortController();
    setPreview(notStarted);
    setError(undefined);
    runSteps(step(true), setPreview, stop.signal).catch(
      (cause) => stop.signal.aborted || setError(errorMessage(cause)),
    );
    return () => stop.abort();
  }, [clue, revoke, attempt]);

  // It continues if the dialog is closed, because half a rejudge would be unfair. A repetition changes no team twice.
  async function apply() {
    let steps = 0;
    setApplied(notStarted);
    try {
      const report = (outcome: Outcome) => (steps++, setApplied(outcome));
      toast(t.done({ n: (await runSteps(step(false), report, new AbortController().signal)).total }));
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
      disabled={!preview.done || (accept === undefined && preview.total === 0)}
      onSubmit={apply}
      onClose={onClose}
    >
      {accept !== undefined && <Quoted answer={acceptText ?? accept} clue={titleOf(clue)} />}
      <p className="muted">{accept === undefined ? t.help : t.acceptHelp}</p>
      {accept === undefined && !applied && (
        <div className="stack tight">
          <Select
            label={t.clue}
            value={clue}
            options={[{ value: '', label: t.allClues }, ...options]}
            onChange={setClue}
          />
          <Checkbox label={t.revoke} value={revoke} onChange={setRevoke} />
        </div>
      )}
      <Alert>{error}</Alert>
      {error && <Button onClick={() => setAttempt(attempt + 1)}>{common.common.retry}</Button>}
      <div role="status" hidden={!!error}>
        {applied ? (
          <Running label={t.applying} outcome={applied} />
        ) : preview.done ? (
          <Summary outcome={preview} />
        ) : (
          <Running label={t.checking} outcome={preview} />
        )}
      </div>
      {preview.total > 0 && <Changes outcome={preview} titleOf={clue ? undefined : titleOf} />}
      {preview.done && preview.total > 0 && !applied && (
        <RejudgedPlaces clue={clue || undefined} {...{ accept, team, revoke }} />
      )}
    </FormDialog>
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

interface ChangesProps {
  outcome: Pick<Outcome, 'changes' | 'total'>;
  titleOf?: (clue: string) => string;
}

export function Changes({ outcome: { changes, total }, titleOf }: ChangesProps) {
  return (
    <ul className="rejudge-changes plain divided" aria-label={t.preview} tabIndex={0}>
      {changes.map((change) => (
        <li key={`${change.team} ${change.clue}`} className="row">
          <div className="grow">
            <strong dir="auto">{change.name}</strong>
            <div className="facts">
              {titleOf && <bdi>{titleOf(change.clue)}</bdi>}
              {change.answer && <GuessText of={change} />}
              {change.at && <time dateTime={change.at}>{format.time(change.at)}</time>}
            </div>
          </div>
          {!!change.points && <span className="numeric">{format.signed(change.points)}</span>}
          <Chip tone={tones[effectOf(change)]}>{t.changes[effectOf(change)]}</Chip>
        </li>
      ))}
      {total > changes.length && <li className="muted">{t.more({ n: total - changes.length })}</li>}
    </ul>
  );
}
