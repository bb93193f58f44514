import { format } from '../../i18n';
import { live } from '../../i18n/console';
import { Chip } from '../../ui/Callout';
import { GuessText } from '../live/GuessText';
import { effectOf, type Change, type Outcome } from './rejudge';
import './repair.css';

const t = live.rejudge;
const tones = { gain: 'good', loss: 'bad', moved: 'info', parts: 'info' } as const;

export interface ChangesProps {
  outcome: Pick<Outcome, 'changes' | 'total'>;
  titleOf?: (clue: string) => string;
}

/** Lists what a rejudge does to each team. */
export function Changes({ outcome: { changes, total }, titleOf }: ChangesProps) {
  return (
    <ul className="rejudge-changes plain divided" aria-label={t.preview} tabIndex={0}>
      {changes.map((change) => (
        <li key={`${change.team} ${change.clue}`} className="row">
          <div className="grow">
            <strong dir="auto">{change.name}</strong>
            <Facts {...{ change, titleOf }} />
          </div>
          {!!change.points && <span className="numeric">{format.signed(change.points)}</span>}
          <Chip tone={tones[effectOf(change)]}>{t.changes[effectOf(change)]}</Chip>
        </li>
      ))}
      {total > changes.length && <li className="muted">{t.more({ n: total - changes.length })}</li>}
    </ul>
  );
}

export function Facts({ change, titleOf }: { change: Change } & Pick<ChangesProps, 'titleOf'>) {
  return (
    <div className="facts">
      {titleOf && <bdi>{titleOf(change.clue)}</bdi>}
      {change.answer && <GuessText of={change} />}
      {!change.answer && change.wrong_answer && <bdi>{change.wrong_answer}</bdi>}
      {change.at && <time dateTime={change.at}>{format.time(change.at)}</time>}
    </div>
  );
}
