import { ChevronRight, Gift, Hourglass, type LucideIcon } from 'lucide-preact';
import type { ReactElement, ReactNode } from 'preact/compat';
import 'virtual:messages/prizes';
import { t } from '../../i18n';
import { Callout, type Tone } from '../../ui/Callout';
import { Progress } from '../../ui/Progress';
import type { Schemas } from '../data';
import { usePlay } from '../usePlay';
import { openPrize, PrizeDialog, type TeamPrize } from './PrizeDialog';
import './prizes.css';
import { usePrizes } from './usePrizes';

type Prize = Schemas['Prize'];

export interface Props {
  /**
   * all: the team's prizes, and those that it can still win. outcomes: those whose clues it has solved.
   * dialog: a prize that was just won or opened. warning: that leaving the team would lose a prize.
   */
  show: 'all' | 'outcomes' | 'dialog' | 'warning';
  /** Limits the list to the prizes of one clue. */
  clue?: string;
}

/** More offers than this are folded, so that the clues stay in view. */
const MAX_UNFOLDED = 2;

export default function PrizeView({ show, clue }: Props): ReactElement | null {
  const { team } = usePlay();
  if (show === 'dialog') return <PrizeDialog />;
  if (show !== 'warning') return <PrizeList show={show} clue={clue} />;
  const holds = team.prizes?.some(({ state, collected }) => state === 'won' && !collected);
  return holds ? <Callout tone="warn">{t.prizes.leaving}</Callout> : null;
}

/** Returns the prizes for which the team has no outcome yet. */
function useOffers(wanted: boolean): Prize[] {
  const { team, phase } = usePlay();
  const active = wanted && phase !== 'ended';
  return usePrizes(active).filter(({ id }) => active && !team.prizes?.some((own) => own.id === id));
}

function PrizeList({ show, clue }: Props) {
  const { team, clues } = usePlay();
  const { prizes = [] } = team;
  const ofClue = clues.find(({ id }) => id === clue)?.prizes;
  const isListed = (prize: Prize | TeamPrize) => !clue || prize.clue === clue || ofClue?.includes(prize.id);
  const outcomes = prizes.filter(isListed);
  const offers = useOffers(show === 'all')
    .filter(isListed)
    .map((prize) => <Offer key={prize.id} prize={prize} onClue={!!clue} />);
  if (outcomes.length + offers.length === 0) return null;
  return (
    <div className="prizes" role="group" aria-label={t.prizes.title}>
      {outcomes.map((prize) => (
        <Outcome key={prize.id} prize={prize} />
      ))}
      {offers.length > MAX_UNFOLDED ? (
        <details className="disclosure">
          <summary>{t.prizes.offers({ n: offers.length })}</summary>
          <div className="prizes">{offers}</div>
        </details>
      ) : (
        offers
      )}
    </div>
  );
}

function Offer({ prize: { id, title, count, left, by_staff }, onClue }: { prize: Prize; onClue: boolean }) {
  const task = usePlay().clues.find(({ prizes }) => prizes?.includes(id))?.title;
  const forSolvers = onClue ? t.prizes.forThisClue : task ? t.prizes.forClue({ clue: task }) : t.prizes.forFastest;
  const rule = by_staff ? t.prizes.byStaff : forSolvers;
  return (
    <Card tone={left === 0 ? 'neutral' : 'accent'} title={title}>
      <p className="muted small">{left === 0 ? t.prizes.gone : rule}</p>
      {!!left && !by_staff && (
        <div className="prize-left row small">
          <Progress value={left} max={count} />
          <strong>{t.prizes.left({ left, count })}</strong>
        </div>
      )}
    </Card>
  );
}

function Outcome({ prize }: { prize: TeamPrize }) {
  const { id, state, title = id } = prize;
  if (state === 'won') {
    return (
      <button type="button" className="prize prize-won brand" onClick={() => openPrize.set(id)}>
        <span className="stone">
          <Gift />
        </span>
        <span className="grow">
          <span className="eyebrow">{prize.collected ? t.prizes.collected : t.prizes.won}</span>
          <strong>
            <bdi>{title}</bdi>
          </strong>
        </span>
        <ChevronRight className="directional" />
      </button>
    );
  }
  const pending = state === 'pending';
  const waiting = prize.waits_for ? t.prizes.waits[prize.waits_for] : t.prizes.pending;
  return (
    <Card tone={pending ? 'info' : 'neutral'} icon={pending ? Hourglass : Gift} title={title}>
      <p className="muted small">{pending ? waiting : prize.revoked ? t.prizes.revoked : t.prizes.missed}</p>
    </Card>
  );
}

function Card(props: { tone: Tone; icon?: LucideIcon; title: string; children: ReactNode }) {
  const { tone, icon: Icon = Gift, title, children } = props;
  return (
    <div className={`prize prize-card tone-${tone}`}>
      <span className="stone">
        <Icon />
      </span>
      <div className="grow">
        <strong>
          <bdi>{title}</bdi>
        </strong>
        {children}
      </div>
    </div>
  );
}
