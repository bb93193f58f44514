import { useState } from 'preact/compat';
import { teams as text } from '../../i18n/console';
import { Field } from '../../ui/Field';
import { Segmented } from '../../ui/Segmented';
import { api, body, useHunt, type Schemas } from '../data';
import { RepairEffect } from '../repair/RepairEffect';
import { FormDialog, NumberInput, Select, toast } from '../ui';
import type { TeamDialogProps } from './forms';
import { timestamp } from './starts';
import { When } from './When';
import { clueTitle } from './shared';

/** Time passes faster only in the editor's view Play. */
export type Kind = Exclude<Schemas['NewAdjustment']['kind'], 'fast_forward'>;

export interface Preset {
  kind: Kind;
  clue?: string;
}

const kinds = Object.keys(text.adjust.kinds) as Kind[];

// The messages determine the form: a kind with a unit takes an amount, and one with directions takes no clue.
const hasAmount = (kind: Kind): kind is keyof typeof text.adjust.units => kind in text.adjust.units;
const isSigned = (kind: Kind): kind is keyof typeof text.adjust.plus => kind in text.adjust.plus;

/** Reports whether a kind of adjustment has an effect on a clue. A locked clue has no state. */
export function applies(kind: Kind, clue?: Schemas['TeamClue'], hasParts = false): boolean {
  switch (kind) {
    case 'solve':
      return clue?.state !== 'solved';
    case 'unsolve':
      return clue?.state === 'solved' || clue?.state === 'pending' || (clue?.state === 'unlocked' && hasParts);
    case 'unlock':
      return !clue;
    case 'arrive':
      return !!clue?.away;
    case 'attempts':
      return clue?.attempts_left !== undefined && clue.state !== 'solved';
    case 'cooldown_reset':
      return !!clue?.next_attempt_at;
    default:
      return false;
  }
}

/** Undoes an adjustment, and reports the effect. */
export async function undoAdjustment(hunt: string, team: string, adjustment: string, key: string) {
  const params = { path: { hunt, team, adjustment }, header: { 'Idempotency-Key': key } };
  const { results } = await body(api.DELETE('/v1/hunts/{hunt}/teams/{team}/adjustments/{adjustment}', { params }));
  toast(text.adjust.undone, { detail: <RepairEffect results={results} team={team} /> });
}

export function AdjustDialog({ team, preset, onClose }: TeamDialogProps & { preset: Preset }) {
  const hunt = useHunt();
  const [{ kind, clue = '' }, setTarget] = useState(preset);
  const [sign, setSign] = useState<'1' | '-1'>('1');
  const [amount, setAmount] = useState<number>();
  const [reason, setReason] = useState('');
  const [at, setAt] = useState<number>();

  const signed = isSigned(kind);
  const needsClue = !signed && kind !== 'cooldown_reset';
  const states = new Map(team.clues?.map((state) => [state.id, state]));
  const clues = (hunt.document?.clues ?? [])
    .filter(({ id, require }) => id === clue || applies(kind, states.get(id), !!require && require !== 1))
    .map(({ id }) => ({ value: id, label: clueTitle(hunt, id) }));
  const timed = kind === 'solve' || kind === 'unlock';
  const solvedAt = kind === 'solve' ? states.get(clue)?.solved_at : undefined;

  async function submit(key: string) {
    const n = amount! * (signed ? Number(sign) : 1);
    const value = kind === 'time' ? `${Math.round(n * 60)}s` : hasAmount(kind) ? n : undefined;
    const params = { path: { hunt: hunt.id, team: team.id }, header: { 'Idempotency-Key': key } };
    const adjustment = { kind, clue: clue || undefined, value, reason, at: timed && at ? timestamp(at) : undefined };
    const { id, results } = await body(
      api.POST('/v1/hunts/{hunt}/teams/{team}/adjustments', { params, body: adjustment }),
    );
    toast(text.adjust.done, {
      detail: <RepairEffect results={results} team={team.id} />,
      undo: (undoKey) => undoAdjustment(hunt.id, team.id, id, undoKey),
      undoReports: true,
    });
  }
  const placeholder = !needsClue
    ? text.adjust.allClues
    : clues.length > 0
      ? text.adjust.chooseClue
      : text.adjust.noClue;
  return (
    <FormDialog
      title={text.adjust.title({ team: team.name })}
      action={text.adjust.action}
      disabled={(needsClue && clues.length === 0) || (!!solvedAt && !at)}
      onSubmit={submit}
      onClose={onClose}
    >
      <Select
        label={text.adjust.kind}
        hint={text.adjust.hints[kind]}
        options={kinds
          .filter((value) => value !== 'keys' || team.keys !== undefined)
          .map((value) => ({ value, label: text.adjust.kinds[value] }))}
        value={kind}
        onChange={(to) => (setTarget({ kind: to }), setAt(undefined))}
      />
      {signed ? (
        // A phone's numeric keyboard may have no minus sign.
        <Segmented
          label={text.adjust.direction}
          options={[
            { value: '1', label: text.adjust.plus[kind] },
            { value: '-1', label: text.adjust.minus[kind] },
          ]}
          value={sign}
          onChange={setSign}
        />
      ) : (
        <Select
          label={text.adjust.clue}
          required={needsClue}
          options={[{ value: '', label: placeholder }, ...clues]}
          value={clue}
          onChange={(to) => setTarget({ kind, clue: to })}
        />
      )}
      {hasAmount(kind) && (
        <NumberInput
          key={kind}
          label={text.adjust.units[kind]}
          required
          min={kind === 'time' ? 0.1 : 1}
          fractions={kind === 'time'}
          onChange={setAmount}
        />
      )}
      {timed && (
        <When
          solves={kind === 'solve' ? clue : undefined}
          clock={team.clock}
          solvedAt={solvedAt}
          value={at}
          onChange={setAt}
        />
      )}
      <Field label={text.adjust.reason} hint={text.adjust.reasonHint} required value={reason} onChange={setReason} />
    </FormDialog>
  );
}
