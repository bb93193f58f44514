import { ArrowLeft, Download, Flag, Lock, MapPinCheck, Megaphone, Timer } from 'lucide-preact';
import { lazy, useEffect, useSyncExternalStore, type ReactNode } from 'preact/compat';
import { format, t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Markdown } from '../../ui/Markdown';
import { fileUrl, ShownClue } from '../../ui/MediaUrl';
import { goBack } from '../../ui/router';
import { mediaUrl, useNow, type Clue } from '../data';
import { Boundary } from '../frame/Boundary';
import { Prizes } from '../frame/Prizes';
import { Title } from '../frame/Title';
import { Answer } from '../guess/Answer';
import { Guesses } from '../guess/Guesses';
import { ClueQuestions } from '../screens/Messages';
import { usePlay } from '../usePlay';
import { Bonus, kindLabel, useSeenClues } from './ClueCard';
import { Rounds } from './ClueList';
import { PlacePanel } from './Direction';
import { Hints } from './Hints';
import { ReadAloud } from './ReadAloud';
import { Solution } from './Solution';
import { VisitorIntro } from './Story';
import { gotNoPoints, hasPin, isOpen, isSpent, placeOf, takesUpload } from './summary';
import { Worth } from './Worth';

const PhotoFeed = lazy(() => import('./PhotoFeed'));
const CluePage = lazy(() => import('../page/CluePage'));

const wideScreen = matchMedia('(min-width: 64rem)');

function onResize(listener: () => void) {
  wideScreen.addEventListener('change', listener);
  return () => wideScreen.removeEventListener('change', listener);
}

/** One clue. On a wide screen, the list of clues stays beside it. */
export function ClueScreen({ id }: { id: string }) {
  const clue = usePlay().clues.find((clue) => clue.id === id);
  const wide = useSyncExternalStore(onResize, () => wideScreen.matches);
  return (
    <div className="clue-layout">
      <article key={id} className="page clue">
        <div className="row clue-tools">
          <Button variant="quiet" onClick={goBack}>
            <ArrowLeft className="directional" /> {t.common.back}
          </Button>
          {clue && <ReadAloud />}
        </div>
        <VisitorIntro clue={id} />
        {clue ? (
          <ClueBody clue={clue} />
        ) : (
          <>
            <Title>{t.clue.missing}</Title>
            <Callout tone="neutral" icon={Lock}>
              {t.clue.missingHelp}
            </Callout>
          </>
        )}
      </article>
      {wide && (
        <nav className="clue-sidebar stack loose" aria-label={t.clues.list}>
          <Rounds compact />
        </nav>
      )}
    </div>
  );
}

/** A preview passes its own `page` for an interactive clue. */
export function ClueBody({ clue, page }: { clue: Clue; page?: ReactNode }) {
  const { notices, phase, timeline } = usePlay();
  const [seen, setSeen] = useSeenClues();
  useEffect(() => void (seen.includes(clue.id) || setSeen([...seen, clue.id])));
  const place = placeOf(clue);
  const arrived = !clue.arrive && timeline.some((event) => event.clue === clue.id && event.verdict === 'arrived');
  return (
    <ShownClue value={clue.id}>
      <Heading clue={clue} arrived={arrived} />
      {clue.prizes && isOpen(clue) && <Prizes show="all" clue={clue.id} />}
      {notices
        .filter((notice) => notice.clue === clue.id)
        .map((notice) => (
          <Callout key={notice.id} tone="warn" icon={Megaphone} title={t.clue.erratum}>
            <Markdown text={notice.text} />
          </Callout>
        ))}
      <Directions clue={clue} arrived={arrived} />
      {clue.prompt && <Markdown text={clue.prompt} />}
      {clue.page && <Boundary>{page ?? <CluePage clue={clue} />}</Boundary>}
      {clue.files && (
        <ul className="plain row wrap" aria-label={t.clue.files}>
          {clue.files.map(({ name, media }) => (
            <li key={name + media}>
              <a className="button secondary file" href={fileUrl(mediaUrl(media), clue.id)} download={name}>
                <Download /> {name}
              </a>
            </li>
          ))}
        </ul>
      )}
      {hasPin(clue) && !arrived && isOpen(clue) && phase !== 'ended' && <PlacePanel clue={clue} place={place} />}
      <Answer clue={clue} />
      {!isSpent(clue) && <Solution clue={clue} />}
      <Guesses clue={clue} />
      <Feed clue={clue} />
      <Hints clue={clue} />
      <ClueQuestions clue={clue} />
    </ShownClue>
  );
}

/** The way to a clue, which makes room for the task once the team has arrived. */
function Directions({ clue, arrived }: { clue: Clue; arrived: boolean }) {
  const text = clue.directions && <Markdown text={clue.directions} />;
  if (!text || !arrived) return text;
  return (
    <details className="disclosure">
      <summary>{t.arrival.directions}</summary>
      {text}
    </details>
  );
}

function Feed({ clue }: { clue: Clue }) {
  const { privacy } = usePlay().hunt;
  const shared = (privacy?.feed || privacy?.album) && takesUpload(clue);
  if (!shared || clue.state !== 'solved') return null;
  return (
    <Boundary>
      <PhotoFeed clue={clue.id} />
    </Boundary>
  );
}

function Heading({ clue, arrived }: { clue: Clue; arrived: boolean }) {
  const { hunt, rounds } = usePlay();
  const round = rounds.find(({ id }) => id === clue.round);
  return (
    <header className="stack tight">
      {round && <p className="eyebrow muted">{round.title}</p>}
      {/* The first words of the task would stand right above the task. */}
      <Title className={clue.title_from_prompt ? 'visually-hidden' : undefined}>{clue.title}</Title>
      <p className="row wrap">
        <Worth clue={clue}>{(n) => n > 0 && <Chip tone="accent">{t.common.points({ n })}</Chip>}</Worth>
        {!!clue.gives_keys && <Chip tone="warn">{t.clues.givesKeys({ n: clue.gives_keys })}</Chip>}
        <Bonus clue={clue} />
        {hunt.dynamic && <Chip>{t.clues.solveCount({ n: clue.solved })}</Chip>}
        <Chip>{kindLabel(clue)}</Chip>
        {clue.finish && (
          <Chip tone="info" icon={Flag}>
            {t.clues.finish}
          </Chip>
        )}
        {clue.closes_at && isOpen(clue) && <ClosesIn at={clue.closes_at} />}
        {clue.tags?.map((tag) => (
          <Chip key={tag}>{tag}</Chip>
        ))}
        <span className="row" aria-live="polite">
          {arrived && isOpen(clue) && (
            <Chip tone="good" icon={MapPinCheck}>
              {t.verdict.arrived}
            </Chip>
          )}
        </span>
      </p>
      <WhyValueFalls clue={clue} />
    </header>
  );
}

function WhyValueFalls({ clue }: { clue: Clue }) {
  const { dynamic } = usePlay().hunt;
  const initial = t.common.points({ n: clue.points });
  const decay = clue.time_decay;
  if (decay && decay.to < clue.points && isOpen(clue)) {
    return <p className="muted">{t.clue.fallsWithTime({ initial, lowest: t.common.points({ n: decay.to }) })}</p>;
  }

  // Without a rule that lowers the value, a judge has given part of the points.
  if (clue.value >= clue.points || gotNoPoints(clue)) return null;
  const explain = decay ? t.clue.fellWithTime : dynamic ? t.clue.decayed : t.clue.partial;
  return <p className="muted">{explain({ initial })}</p>;
}

function ClosesIn({ at }: { at: string }) {
  return (
    <Chip tone="warn" icon={Timer}>
      {t.clue.closesIn({ time: format.clock(Date.parse(at) - useNow(1000)) })}
    </Chip>
  );
}
