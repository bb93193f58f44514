import { Check, Lightbulb } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { Chip, type Tone } from '../../ui/Callout';
import type { Schemas } from '../data';
import { NudgeDialog } from '../repair/NudgeDialog';
import { RejudgeDialog } from '../repair/RejudgeDialog';
import { delayedClaim, describeClaim } from '../teams/claims';
import { CountedTime } from '../teams/CountedTime';
import { Menu } from '../ui';
import { useClues } from './clues';
import { GuessText } from './GuessText';

const t = live.feed;

export type Guess = Schemas['HuntSubmission'];

/** Only teams get the verdict saved. */
export type Verdict = Exclude<Guess['verdict'], 'saved'>;

const tones: Record<Verdict, Tone> = {
  correct: 'good',
  partial: 'good',
  incorrect: 'bad',
  nudge: 'warn',
  pending: 'accent',
  duplicate: 'neutral',
  already_solved: 'neutral',
  poor_fix: 'warn',
  not_there: 'warn',
  arrived: 'info',
};

interface Repair {
  kind: 'accept' | 'nudge';
  clue: string;
  answer: string;
  /** The texts of the choices that the answer selects, if it does. */
  answer_text?: string;
}

/** Returns a function that opens the dialog of a repair, and that dialog. It outlives the row that opened it. */
export function useRepair() {
  const [repair, open] = useState<Repair>();
  const onClose = () => open(undefined);
  const dialog =
    repair?.kind === 'accept' ? (
      <RejudgeDialog clue={repair.clue} accept={repair.answer} acceptText={repair.answer_text} onClose={onClose} />
    ) : (
      repair && <NudgeDialog clue={repair.clue} answer={repair.answer} onClose={onClose} />
    );
  return { open, dialog };
}

function describe({ media, distance_m }: Guess): string {
  return media ? t.photo : distance_m ? t.missedBy({ distance: format.distance(distance_m) }) : t.checkIn;
}

/** What counts now. If that differs from the verdict that the team received, that verdict follows. */
function VerdictChip({ verdict, accepted, revoked }: Pick<Guess, 'accepted' | 'revoked'> & { verdict: Verdict }) {
  if (!accepted && !revoked) return <Chip tone={tones[verdict]}>{t.verdicts[verdict]}</Chip>;
  return (
    <div className="stack tight">
      <Chip tone={accepted ? 'good' : 'warn'}>{accepted ? t.accepted : t.revoked}</Chip>
      <span className="facts">{t.atFirst({ verdict: t.verdicts[verdict] })}</span>
    </div>
  );
}

interface Props {
  label: string;
  guesses: Guess[];
  className?: string;
  /** Adds the team and the clue to each guess, and is called after a click on the team. */
  onTeam?: (team: { id: string; name: string }) => void;
}

/** A list of guesses, in which a wrong one can be accepted or nudged. */
export function Guesses({ label, guesses, className = '', onTeam }: Props) {
  const { byId, titleOf } = useClues();
  const { open, dialog } = useRepair();
  return (
    <>
      <ol className={`live-list plain divided ${className}`} aria-label={label}>
        {guesses.map((guess) => {
          const { team, team_name: name, clue = '', answer, answer_text, verdict, accepted, revoked } = guess;
          const { typed, canAccept } = byId.get(clue) ?? {};
          const isWrong = (verdict === 'incorrect' || verdict === 'duplicate') && !accepted;
          const repairable = answer && (typed || canAccept) && isWrong;
          const claim = delayedClaim(guess);
          return (
            <li key={`${team} ${guess.submission}`} className="row">
              <div className="grow">
                {answer ? <GuessText of={guess} className="live-answer" /> : <em>{describe(guess)}</em>}
                <div className="facts">
                  <time dateTime={guess.at}>{format.time(guess.at)}</time>
                  {onTeam && (
                    <button type="button" title={t.onlyTeam({ team: name })} onClick={() => onTeam({ id: team, name })}>
                      <bdi>{name}</bdi>
                    </button>
                  )}
                  {onTeam ? <bdi>{clue ? titleOf(clue) : t.unknownCode}</bdi> : <bdi>{guess.player}</bdi>}
                </div>
                <CountedTime of={guess} />
                {claim && <div className="facts">{describeClaim(claim, guess.at)}</div>}
              </div>
              {verdict !== 'saved' && <VerdictChip {...{ verdict, accepted, revoked }} />}
              <div className="live-answer-actions">
                {repairable && (
                  <Menu
                    label={(typed ? t.actions : live.wrong.acceptLabel)({ answer: answer_text ?? answer })}
                    items={[
                      canAccept && {
                        label: live.wrong.accept,
                        icon: Check,
                        onSelect: () => open({ kind: 'accept', clue, answer, answer_text }),
                      },
                      typed && {
                        label: live.wrong.nudge,
                        icon: Lightbulb,
                        onSelect: () => open({ kind: 'nudge', clue, answer }),
                      },
                    ]}
                  />
                )}
              </div>
            </li>
          );
        })}
      </ol>
      {dialog}
    </>
  );
}
