import { Check, LockOpen, MapPinCheck, MessageSquare, Plus } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { Link } from '../../ui/router';
import { api, body, useHunt, useQuery } from '../data';
import { RepairEffect } from '../repair/RepairEffect';
import { timestamp } from '../teams/starts';
import { When } from '../teams/When';
import { FormDialog, Loaded, toast } from '../ui';
import type { Cell, TeamProgress } from './cells';
import type { ClueSummary } from './clues';
import { Guesses } from './Guesses';
import { describe } from './Grid';
import { AnnounceDialog } from './Notices';

const t = live.cell;
const icons = { unlock: LockOpen, arrive: MapPinCheck, solve: Check, attempts: Plus };
const ADDED_ATTEMPTS = 3;

type Kind = keyof typeof icons;

interface Props {
  team: TeamProgress;
  clue: ClueSummary;
  cell: Cell;
  onClose: () => void;
}

/** A team's guesses at one clue, and the ways to help it. */
export function CellDialog({ team, clue, cell, onClose }: Props) {
  const { id: hunt } = useHunt();
  const [action, setAction] = useState<Kind | 'message'>();
  const params = { path: { hunt }, query: { team: team.team, clue: clue.id, page_size: 50 } };
  const guesses = useQuery('', () => body(api.GET('/v1/hunts/{hunt}/submissions', { params })), {
    on: (update) =>
      (update.type === 'submission' || update.type === 'progress') && (update.data.team ?? team.team) === team.team,
  });
  const { state, progress } = cell;
  const offered = {
    unlock: state === 'locked',
    arrive: !!progress?.away,
    attempts: !!progress?.exhausted,
    solve: progress?.state !== 'solved',
  };
  const [name, ...facts] = describe(cell);
  const back = () => setAction(undefined);

  return (
    <Dialog title={`${team.name} · ${clue.title}`} className="wide" onClose={onClose}>
      <p className="facts">
        <strong className="team-grid-cell named" data-state={state === 'locked' ? 'closed' : state}>
          {name}
        </strong>
        {[
          progress?.done_at && format.time(progress.done_at),
          ...facts,
          progress && t.unlockedAt({ time: format.time(progress.unlocked_at) }),
        ]
          .filter(Boolean)
          .join(' · ')}
      </p>
      <Loaded query={guesses}>
        {({ submissions }) =>
          submissions.length > 0 ? (
            <Guesses label={t.guesses} guesses={submissions} className="boxed" />
          ) : (
            <p className="muted">{t.noGuesses}</p>
          )
        }
      </Loaded>
      <div className="row wrap">
        {state === 'pending' && (
          <Link to={`h/${hunt}/inbox`} className="button primary">
            {t.inbox}
          </Link>
        )}
        <Button icon={MessageSquare} onClick={() => setAction('message')}>
          {t.message}
        </Button>
        {(['unlock', 'arrive', 'attempts', 'solve'] as const).map(
          (kind) =>
            offered[kind] && (
              <Button key={kind} icon={icons[kind]} onClick={() => setAction(kind)}>
                {t.actions[kind]}
              </Button>
            ),
        )}
        <Link to={`h/${hunt}/teams/${team.team}`} className="button quiet">
          {t.teamPage}
        </Link>
      </div>
      {action === 'message' && <AnnounceDialog team={{ id: team.team, name: team.name }} onClose={back} />}
      {action && action !== 'message' && <Adjust kind={action} team={team} clue={clue.id} onClose={back} />}
    </Dialog>
  );
}

function Adjust({ kind, team, clue, onClose }: { kind: Kind; team: TeamProgress; clue: string; onClose: () => void }) {
  const { id: hunt } = useHunt();
  const [reason, setReason] = useState(t.defaultReason);
  const [at, setAt] = useState<number>();
  async function send(key: string) {
    const params = { path: { hunt, team: team.team }, header: { 'Idempotency-Key': key } };
    const value = kind === 'attempts' ? ADDED_ATTEMPTS : undefined;
    const adjustment = { kind, clue, value, reason, at: at ? timestamp(at) : undefined };
    const { results } = await body(api.POST('/v1/hunts/{hunt}/teams/{team}/adjustments', { params, body: adjustment }));
    toast(t.done[kind], { detail: <RepairEffect results={results} team={team.team} /> });
  }
  return (
    <FormDialog title={t.actions[kind]} action={t.actions[kind]} onSubmit={send} onClose={onClose}>
      {(kind === 'solve' || kind === 'unlock') && (
        <When solves={kind === 'solve' ? clue : undefined} clock={team.clock} value={at} onChange={setAt} />
      )}
      <Field label={t.reason} hint={t.reasonHint} required value={reason} onChange={setReason} />
    </FormDialog>
  );
}
