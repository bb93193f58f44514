import {
  BookOpen,
  Camera,
  Check,
  Crosshair,
  Flag,
  Hash,
  Hourglass,
  ListChecks,
  Lock,
  MapPin,
  Medal,
  PenLine,
  Puzzle,
  QrCode,
  Save,
  SkipForward,
  UserCheck,
  Video,
  X,
  type LucideIcon,
} from 'lucide-preact';
import { format, t } from '../../i18n';
import { Chip, type Tone } from '../../ui/Callout';
import { Link, usePath } from '../../ui/router';
import type { Clue, Position } from '../data';
import { useEntries } from '../guess/entries';
import { declinedBy } from '../guess/reviews';
import { useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import './clues.css';
import { Direction } from './Direction';
import { describeMissed, gotNoPoints, isOpen, isSpent, placeOf, solvers } from './summary';
import { Worth } from './Worth';

const kindIcons = {
  text: Puzzle,
  number: Hash,
  choice: ListChecks,
  geo: MapPin,
  coordinates: Crosshair,
  code: QrCode,
  photo: Camera,
  video: Video,
  open: PenLine,
  staff: UserCheck,
  continue: BookOpen,
};

/** Returns the icon and the color that stand for a clue's state or, while it is open, its kind. */
export function clueStyle(clue: Clue): { icon: LucideIcon; tone: Tone } {
  if (isOpen(clue)) return { icon: clue.finish ? Flag : kindIcons[clue.kinds[0] ?? 'text'], tone: 'accent' };
  if (isSpent(clue) || gotNoPoints(clue)) return { icon: X, tone: 'bad' };
  if (clue.state === 'solved') return { icon: Check, tone: 'good' };
  if (clue.state === 'pending') return { icon: Hourglass, tone: 'info' };
  if (clue.state === 'saved') return { icon: Save, tone: 'info' };
  return { icon: clue.state === 'skipped' ? SkipForward : Lock, tone: 'neutral' };
}

export function kindLabel(clue: Clue): string {
  if (clue.arrive) return t.arrival.kinds[clue.arrive.by];
  return clue.kinds.map((kind) => t.clues.kinds[kind]).join(' / ');
}

/** Returns the ids of the clues that this phone has shown. */
export function useSeenClues() {
  return useTeamValue<string[]>('seen', []);
}

interface Props {
  clues: Clue[];
  position?: Position;
  /** The numbers of the clues' pins, which replace their icons. */
  numbers?: Map<string, number>;
}

/** A list of links to clues. With a position, open clues show the way to their place. */
export function ClueCards({ clues, position, numbers }: Props) {
  const { hunt, timeline, clues: all, phase } = usePlay();
  const [seen] = useSeenClues();
  const path = usePath();
  const solver = solvers(timeline);
  const queued = new Set(useEntries().flatMap((entry) => (entry.status === 'queued' ? [entry.clue] : [])));
  const onlyOneOpen = phase === 'playing' && all.filter(isOpen).length === 1;
  // The clues that the team had from the start are not marked as new.
  const start = Math.min(...all.map((clue) => Date.parse(clue.unlocked_at ?? '') || 0));
  const isNew = (clue: Clue) =>
    phase !== 'ended' && Date.parse(clue.unlocked_at ?? '') > start && !seen.includes(clue.id);

  return (
    <ul className="plain clue-cards">
      {clues.map((clue) => {
        const expired = isOpen(clue) && phase === 'ended';
        const { icon: Icon, tone } = expired ? { icon: Lock, tone: 'neutral' } : clueStyle(clue);
        const declined =
          isOpen(clue) &&
          clue.kinds.some((kind) => ['photo', 'video', 'open'].includes(kind)) &&
          !queued.has(clue.id) &&
          !!declinedBy(timeline, clue.id);
        const number = !clue.finish && numbers?.get(clue.id);
        const to = `clues/${clue.id}`;
        return (
          <li key={clue.id}>
            <Link
              to={to}
              className="clue-card"
              data-open={isOpen(clue) && !expired}
              data-only={isOpen(clue) && onlyOneOpen}
              aria-current={to === path ? 'page' : undefined}
            >
              <span className={`stone tone-${tone}`}>
                {number ? <strong>{format.number(number)}</strong> : <Icon />}
              </span>
              <span className="grow">
                <bdi className="clue-card-title">{clue.title}</bdi>
                <span className="facts">
                  {isOpen(clue) && queued.has(clue.id) && <Chip tone="warn">{t.clues.states.queued}</Chip>}
                  {isOpen(clue) && isNew(clue) && <Chip tone="accent">{t.clues.states.new}</Chip>}
                  {declined && <Chip tone="bad">{t.verdict.declined}</Chip>}
                  {expired && !declined && <span>{describeMissed(clue)}</span>}
                  {!expired && <Facts clue={clue} position={position} solver={solver.get(clue.id)} />}
                  {hunt.dynamic && <span>{t.clues.solveCount({ n: clue.solved })}</span>}
                  {isOpen(clue) && !!clue.gives_keys && <span>{t.clues.givesKeys({ n: clue.gives_keys })}</span>}
                  <Bonus clue={clue} />
                </span>
              </span>
              <Worth clue={clue}>
                {(points) =>
                  points > 0 && (
                    <span className="clue-card-points">
                      <strong>{format.number(points)}</strong> {t.common.pointsUnit({ n: points })}
                    </span>
                  )
                }
              </Worth>
            </Link>
          </li>
        );
      })}
    </ul>
  );
}

/** The bonus that the team has earned, or the one that the next solve earns. */
export function Bonus({ clue }: { clue: Clue }) {
  // During a freeze the count is old, so the bonus may be gone.
  const { hunt, phase } = usePlay();
  const next = isOpen(clue) && phase !== 'ended' && !hunt.frozen ? clue.first_solves?.[clue.solved] : 0;
  if (!clue.bonus && !next) return null;
  return (
    <Chip tone={clue.bonus ? 'good' : 'info'} icon={Medal}>
      {clue.bonus
        ? t.clues.bonus({ points: format.signed(clue.bonus) })
        : t.clues.nextBonus({ points: format.signed(next!) })}
    </Chip>
  );
}

function Facts({ clue, position, solver }: { clue: Clue; position?: Position; solver?: string }) {
  if (gotNoPoints(clue)) return <span>{t.common.points({ n: 0 })}</span>;
  if (clue.state === 'solved' && solver) return <span>{t.clues.solvedBy({ player: solver })}</span>;
  if (isSpent(clue)) return <span>{t.verdict.incorrect}</span>;
  if (!isOpen(clue)) return <span>{t.clues.states[clue.state === 'open' ? 'exhausted' : clue.state]}</span>;
  const place = placeOf(clue);
  return (
    <>
      {clue.finish && <Chip tone="info">{t.clues.finish}</Chip>}
      <span>
        {clue.parts
          ? t.clues.parts({ found: Math.min(clue.parts.found, clue.parts.needed), needed: clue.parts.needed })
          : (clue.tags?.join(', ') ?? (clue.arrive ? kindLabel(clue) : t.clues.kinds[clue.kinds[0] ?? 'text']))}
      </span>
      {place && position && <Direction from={position} to={place} />}
    </>
  );
}
