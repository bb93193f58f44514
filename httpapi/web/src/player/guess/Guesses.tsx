import { useState, type ReactNode } from 'preact/compat';
import { format, t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Thumbnail } from '../../ui/Picture';
import { gotNoPoints, isOpen } from '../clues/summary';
import { isMiss, isMove, mediaUrl, useGame, type Clue, type Entry } from '../data';
import { rejectionMessage } from '../errors';
import { usePlay } from '../usePlay';
import {
  describeEntry,
  describeGuess,
  isPastArrival,
  isRecordedBy,
  rejection,
  takesWords,
  useEntries,
  verdictStyle,
} from './entries';
import './guess.css';
import { reviews } from './reviews';
import { SentPhotos } from './SentPhotos';
import { TakeBack } from './TakeBack';
import { useSender } from './useSender';

const SHOWN = 6;

/**
 * A rejected guess no longer matters once the team has solved the clue, unless it is a photo or the organizers have it.
 * A guess that could not be read matters only while the team can correct it.
 */
function needsAttention(entry: Entry, clue?: Clue): boolean {
  if (!clue) return true;
  if (isPastArrival(clue, entry.guess, rejection(entry))) return false;
  if (isMiss(entry)) return clue.state !== 'solved';
  if (entry.status !== 'rejected' || entry.guess.photo || entry.problem?.late) return true;
  return entry.problem?.code === 'invalid' ? isOpen(clue) : clue.state !== 'solved';
}

/** What the team has sent for a clue. A list keeps teammates from trying an answer twice, which no scan or photo needs. */
export function Guesses({ clue }: { clue: Clue }) {
  const usesCamera = clue.kinds.some((kind) => ['code', 'photo', 'video'].includes(kind));
  if (!usesCamera || takesWords(clue)) return <GuessList clue={clue} />;
  return (
    <>
      <SentPhotos clue={clue} />
      <RejectedGuesses only={clue.id} />
    </>
  );
}

/** The whole team's guesses at a clue, newest first, after those that this phone has not delivered. */
function GuessList({ clue }: { clue: Clue }) {
  const { timeline } = usePlay();
  const [all, setAll] = useState(false);
  const recorded = timeline.filter((event) => event.type === 'submission' && event.clue === clue.id).reverse();
  const unsent = useEntries()
    .filter((entry) => entry.clue === clue.id && entry.status !== 'accepted')
    .filter(
      (entry) =>
        needsAttention(entry, clue) && (isMiss(entry) || !recorded.some((event) => isRecordedBy(entry, event))),
    );
  // A miss is shown as this phone's entry, which can be sent again, in place of the newest event like it.
  const misses = unsent.map((entry) => recorded.find((event) => isRecordedBy(entry, event)));
  const events = recorded.filter((event) => !misses.includes(event) && !isPastArrival(clue, event, event.verdict));
  if (unsent.length + events.length === 0 || clue.kinds.includes('continue')) return null;
  const reviewed = reviews(timeline);
  const outcomeOf = (seq: number) => {
    const outcome = reviewed.get(seq)?.outcome;
    return outcome === 'accepted' && gotNoPoints(clue) ? 'incorrect' : outcome;
  };
  const rejudgedAt = timeline.findLast((event) => event.type === 'rejudged' && event.clue === clue.id)?.seq ?? 0;
  return (
    <section className="stack tight">
      <h2>{t.guesses.title}</h2>
      <ul className="plain divided" aria-label={t.guesses.title}>
        {unsent.reverse().map((entry) => (
          <UnsentRow key={entry.key} entry={entry} />
        ))}
        {events.slice(0, all ? undefined : SHOWN).map(({ seq, answer, media, form, player, at, verdict }) => (
          <li key={seq} className="guess stack tight">
            <Summary
              text={
                form && !answer
                  ? t.clues.kinds[form === 'text' ? 'open' : form]
                  : describeGuess({ answer, media }, clue)
              }
              by={player}
              at={at}
              verdict={
                outcomeOf(seq) ??
                (seq < rejudgedAt && !media && !form ? rejudgedVerdict(clue, answer, verdict) : verdict)
              }
            >
              {media && (
                <Thumbnail src={mediaUrl(media)} alt={describeGuess({ media }, clue)} video={form === 'video'} />
              )}
            </Summary>
            {media && <TakeBack photo={{ clue: clue.id, media }} form={form} />}
          </li>
        ))}
      </ul>
      {!all && events.length > SHOWN && (
        <Button onClick={() => setAll(true)}>{t.guesses.showAll({ n: events.length })}</Button>
      )}
    </section>
  );
}

/** The timeline keeps the verdict that a guess received. After a rejudge, the clue says which guesses count. */
function rejudgedVerdict(clue: Clue, answer = '', verdict?: string): string | undefined {
  // The timeline abbreviates a long answer more than the clue does.
  const counts = clue.accepted?.some(({ answer: accepted = '' }) =>
    answer.endsWith('…') ? accepted.startsWith(answer.slice(0, -1)) : accepted === answer,
  );
  if (verdict === 'correct' || verdict === 'partial') return counts ? verdict : 'revoked';
  if (!counts || !answer || verdict === 'duplicate') return verdict;
  return clue.state === 'solved' ? 'correct' : 'partial';
}

/** The rejected guesses of all clues or `only` one, so that a guess that was sent from a pocket is noticed. */
export function RejectedGuesses({ only }: { only?: string }) {
  const { clues } = usePlay();
  const clueOf = (id?: string) => clues.find((clue) => clue.id === id);
  // Offline play has its own explanation for late play, and for a clue that the team has lost again.
  const explained = (entry: Entry) =>
    entry.provisional && (entry.problem?.late || (entry.guess.clue && !clueOf(entry.guess.clue)));
  const rejected = useEntries()
    .filter((entry) => !only || entry.clue === only)
    .filter((entry) => entry.status === 'rejected' && !explained(entry) && needsAttention(entry, clueOf(entry.clue)));
  if (rejected.length === 0) return null;
  return (
    <section className="card stack tight">
      <h2>{t.outbox.rejected}</h2>
      <ul className="plain divided">
        {rejected.map((entry) => (
          <UnsentRow key={entry.key} entry={entry} showClue={!only} />
        ))}
      </ul>
    </section>
  );
}

/** The verdicts on guesses that waited on this phone, until the player dismisses them. */
export function DelayedGuesses() {
  const game = useGame();
  const { clues } = usePlay();
  const sent = useEntries().filter((entry) => entry.status === 'accepted' && entry.delayed && !entry.provisional);
  if (sent.length === 0) return null;
  return (
    <section className="card stack tight">
      <h2>{t.outbox.delayed}</h2>
      <ul className="plain divided" aria-label={t.outbox.delayed}>
        {sent.map((entry) => {
          const clue = clues.find(({ id }) => id === entry.clue);
          // A code that fits no clue is shown as it was sent, because it may have a typo.
          return (
            <li key={entry.key} className="guess stack tight">
              <Summary
                text={clue ? describeEntry(entry, clue) : describeGuess(entry.guess)}
                by={clue?.title}
                at={entry.claimedAt}
                verdict={entry.result?.verdict}
              />
            </li>
          );
        })}
      </ul>
      <Button onClick={() => sent.forEach(({ key }) => game.discard(key))}>{t.outbox.dismiss}</Button>
    </section>
  );
}

/** A guess that is queued or was rejected. A rejected one can be sent again, so that nothing typed or photographed is lost. */
export function UnsentRow({ entry, showClue }: { entry: Entry; showClue?: boolean }) {
  const game = useGame();
  const { clues, phase } = usePlay();
  const sender = useSender();
  const clue = clues.find(({ id }) => id === entry.guess.clue);
  const discard = () => game.discard(entry.key);
  const isUnreadable = entry.problem?.code === 'invalid' && !!entry.guess.answer;
  // A check-in has nothing to keep but the position that has missed.
  const isMissedPlace = isMiss(entry) && !entry.guess.answer && !entry.guess.photo;
  const mayResend = phase === 'playing' && !isMove(entry) && !isUnreadable && !isMissedPlace && (!clue || isOpen(clue));
  return (
    <li className="guess stack tight">
      <Summary
        text={describeEntry(entry, clue)}
        by={showClue ? clue?.title : undefined}
        at={entry.claimedAt}
        verdict={rejection(entry)}
      />
      {entry.status === 'rejected' && showClue && <p className="small">{rejectionMessage(entry.problem)}</p>}
      {entry.guess.photo && (entry.status === 'queued' || entry.problem?.late) && (
        <TakeBack photo={{ ...entry, clue: entry.guess.clue }} />
      )}
      {entry.status === 'rejected' && !entry.problem?.late && (
        <>
          {sender.feedback}
          <div className="row">
            {mayResend && (
              <Button busy={sender.busy} onClick={() => sender.send(entry.guess, discard)}>
                {t.outbox.resend}
              </Button>
            )}
            <Button variant="quiet" onClick={discard}>
              {t.outbox.discard}
            </Button>
          </div>
        </>
      )}
    </li>
  );
}

function Summary(props: { text: string; by?: string; at: string; verdict?: string; children?: ReactNode }) {
  const { label, ...style } = verdictStyle(props.verdict);
  return (
    <div className="row">
      {props.children}
      <div className="grow">
        <bdi className="guess-text">{props.text}</bdi>
        <p className="facts">
          {props.by && <bdi>{props.by}</bdi>} <time dateTime={props.at}>{format.time(props.at)}</time>
        </p>
      </div>
      <Chip {...style}>{label}</Chip>
    </div>
  );
}
