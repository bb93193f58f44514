import { Compass, Lock, QrCode, SearchX } from 'lucide-preact';
import { lazy, useState } from 'preact/compat';
import { t } from '../../i18n';
import { Empty } from '../../ui/Empty';
import { Field } from '../../ui/Field';
import { Markdown } from '../../ui/Markdown';
import { Progress } from '../../ui/Progress';
import { Link } from '../../ui/router';
import type { Position } from '../data';
import { usePosition } from '../device/position';
import { Boundary } from '../frame/Boundary';
import { Prizes } from '../frame/Prizes';
import { Title } from '../frame/Title';
import { CodeBox } from '../guess/CodeBox';
import { DelayedGuesses, RejectedGuesses } from '../guess/Guesses';
import { openedCodes } from '../openedLinks';
import { useCell } from '../storage';
import { usePlay } from '../usePlay';
import { ClueCards } from './ClueCard';
import { Excerpt } from './Excerpt';
import { Story } from './Story';
import { countSolves, groupByRound, isOpen, matches, placeOf, type Group } from './summary';

const Offers = lazy(() => import('./Offers'));

/** Longer lists get a search field. */
const SEARCH_FROM = 15;

export function ClueList() {
  const { hunt, team, timeline } = usePlay();
  const [stationCode] = useCell(openedCodes.station);
  const begun = timeline.some((event) => event.type === 'submission');
  return (
    <div className="page wide">
      <div className="list-head">
        <div className="stack tight">
          <p className="eyebrow muted">
            <bdi>{team.visitor ? t.visit.title : team.name}</bdi>
          </p>
          <Title>{hunt.title}</Title>
        </div>
        <CodeBox />
      </div>
      {stationCode && (
        <Link to="c" className="button secondary">
          <QrCode /> {t.code.waiting}
        </Link>
      )}
      <RejectedGuesses />
      <DelayedGuesses />
      <Story />
      <Prizes show="all" />
      {team.keys !== undefined && (
        <Boundary>
          <Offers keys={team.keys} />
        </Boundary>
      )}
      <Rounds />
      {hunt.description && !begun && (
        <details className="disclosure">
          <summary>{t.lobby.about}</summary>
          <Markdown text={hunt.description} />
        </details>
      )}
    </div>
  );
}

/** The team's clues by round. The compact form, beside an open clue, has no descriptions. */
export function Rounds({ compact = false }) {
  const { clues, rounds, offers } = usePlay();
  const [query, setQuery] = useState('');
  const { fix } = usePosition(clues.some((clue) => isOpen(clue) && placeOf(clue)));
  const groups = groupByRound(
    clues.filter((clue) => matches(clue, query)),
    rounds,
  );
  if (clues.length === 0) {
    if (offers?.length) return null;
    return (
      <Empty icon={Compass} title={t.clues.none}>
        {t.clues.noneHelp}
      </Empty>
    );
  }
  return (
    <>
      {clues.length >= SEARCH_FROM && (
        <div className="clue-search">
          <Field verbatim type="search" label={t.clues.search} value={query} onChange={setQuery} />
        </div>
      )}
      {groups.map((group) => (
        <RoundSection
          key={group.round?.id ?? ''}
          {...group}
          title={group.round?.title ?? (rounds.length > 0 ? t.clues.other : t.tabs.clues)}
          brief={compact || query !== ''}
          position={fix}
        />
      ))}
      {groups.length === 0 && <Empty icon={SearchX} title={t.clues.noMatch} />}
    </>
  );
}

function RoundSection({
  round,
  clues,
  title,
  brief,
  position,
}: Group & { title: string; brief: boolean; position?: Position }) {
  const { hunt, team, clues: all } = usePlay();
  const outsideRounds = all.filter((clue) => !clue.round); // whether or not they match a search
  const solved = round?.solved ?? outsideRounds.filter(({ state }) => state === 'solved' || state === 'saved').length;
  const total = round?.total ?? hunt.ordered_clues ?? outsideRounds.length;
  const needed = round?.needed && round.needed > solved ? round.needed : undefined;
  const shown = countSolves(hunt, solved, round ? all.filter((clue) => clue.round === round.id) : outsideRounds);
  const locked = total - clues.length;
  const progress = team.verdicts_withheld ? t.clues.answered : t.clues.progress;
  return (
    <section className="round stack">
      <div className="stack tight">
        <div className="round-head">
          <h2 dir="auto">{title}</h2>
          <span className="muted small">
            {needed ? t.clues.needed({ solved, needed }) : progress({ solved: shown, total })}
          </span>
        </div>
        <Progress value={needed ? solved : shown} max={needed ?? total} />
        {round?.description && !brief && clues.some(isOpen) && <Excerpt text={round.description} />}
      </div>
      <ClueCards clues={clues} position={position} />
      {locked > 0 && !brief && (
        <p className="row muted small">
          <Lock /> {t.clues.locked({ n: locked })}
        </p>
      )}
    </section>
  );
}
