import { Megaphone } from 'lucide-preact';
import { useEffect, useMemo, useState, type ReactNode } from 'preact/compat';
import { format, t } from '../../i18n';
import { Callout, Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Markdown } from '../../ui/Markdown';
import { Link } from '../../ui/router';
import { gotNoPoints, isOpen } from '../clues/summary';
import type { Clue, TeamEvent } from '../data';
import { Title } from '../frame/Title';
import { earnedBy, reviews, type Review } from '../guess/reviews';
import { useTeamValue } from '../storage';
import { useClueTitle, usePlay } from '../usePlay';
import { AskButton, Exchange } from './Ask';
import { describeEvent } from './events';
import { questions, type Question } from './questions';

/** The time identifies a reply, because a reset of the team reuses positions in the timeline. */
const replyIds = (list: Question[]) => list.flatMap(({ reply }) => (reply ? [reply.at] : []));

/** The time is included, because a cluster that was restored from a backup reuses the numbers of notices. */
const noticeId = ({ id, at }: { id: string; at: string }) => `${id} ${at}`;

interface Verdict extends Review {
  id: string;
  form: string;
}

/** Returns the judges' verdicts that are in effect. A verdict that replaces an earlier verdict has a new id. */
function verdictsOf(timeline: TeamEvent[]): Verdict[] {
  const bySubmission = reviews(timeline);
  return timeline.flatMap(({ seq, form = 'photo' }) => {
    const review = bySubmission.get(seq);
    const isVerdict = review?.outcome === 'accepted' || review?.outcome === 'declined';
    return isVerdict ? [{ ...review, form, id: `${review.by.at} ${seq}` }] : [];
  });
}

/** Returns the events in which a rejudge has given or taken a solve. */
function rejudgesOf(timeline: TeamEvent[]) {
  return timeline
    .filter(({ type, before, after }) => type === 'rejudged' && (before === 'solved') !== (after === 'solved'))
    .map((event) => ({ id: `${event.at} ${event.seq}`, event }));
}

/** Ids are kept, not the time of the last visit, because an old erratum appears when its clue unlocks. */
export function useUnread() {
  const { notices, timeline } = usePlay();
  const [read, setRead] = useTeamValue<string[]>('read', []);
  const verdicts = useMemo(() => [...verdictsOf(timeline), ...rejudgesOf(timeline)], [timeline]);
  const ids = [...notices.map(noticeId), ...replyIds(questions(timeline)), ...verdicts.map(({ id }) => id)];
  return { read, unread: ids.filter((id) => !read.includes(id)), setRead };
}

/** Marks all messages as read. It returns a test of whether a message was unread when the screen opened. */
function useReading(): (id?: string) => boolean {
  const { read, unread, setRead } = useUnread();
  const [readBefore] = useState(read);
  useEffect(() => void (unread.length > 0 && setRead([...read, ...unread])));
  return (id) => id !== undefined && !readBefore.includes(id);
}

/** The organizers' notices, the judges' verdicts and the team's questions, by their latest change. */
export function Messages() {
  const { notices, timeline, clues, phase } = usePlay();
  const titleOf = useClueTitle();
  const asked = questions(timeline);
  const isNew = useReading();
  const heading = (id: string, at: string) => (
    <p className="facts">
      {isNew(id) && <Chip tone="accent">{t.clues.states.new}</Chip>}
      <time dateTime={at}>{format.time(at)}</time>
    </p>
  );

  const messages = [
    ...notices.map(({ id, at, text, clue }) => ({
      at,
      card: (
        <Message key={id} clue={clue}>
          {heading(noticeId({ id, at }), at)}
          <Markdown text={text} />
        </Message>
      ),
    })),
    ...verdictsOf(timeline).map(({ id, outcome, form, by }) => {
      const { at, clue, reason, text, bonus = 0 } = by;
      const accepted = outcome === 'accepted';
      const isSolved = clues.some((each) => each.id === clue && each.state === 'solved');
      const points = accepted && isSolved ? earnedBy(timeline, by) : (by.points ?? 0);
      const noPoints = accepted && points <= 0 && clues.some((each) => each.id === clue && gotNoPoints(each));
      const describe = noPoints ? t.toast.noPoints : accepted ? t.toast.accepted : t.toast.declined;
      const title = describe({ form, clue: titleOf(clue) });
      // Only a rejection leaves something to do at the clue.
      const mayRetry = !accepted && phase === 'playing' && clues.some((each) => each.id === clue && isOpen(each));
      const card = (
        <Message key={id} clue={accepted ? undefined : clue}>
          {heading(id, at)}
          <Callout tone={accepted && !noPoints ? 'good' : 'bad'} title={title}>
            {(reason || text) && <p dir="auto">{reason || text}</p>}
            {(accepted ? points > 0 : points < 0) && <p>{t.common.points({ n: points })}</p>}
            {bonus > 0 && <p>{t.timeline.bonus({ points: t.common.points({ n: bonus }) })}</p>}
            {mayRetry && <p>{t.photo.declinedHelp}</p>}
          </Callout>
        </Message>
      );
      return { at, card };
    }),
    ...rejudgesOf(timeline).map(({ id, event }) => ({
      at: event.at,
      card: (
        <Message key={id}>
          {heading(id, event.at)}
          <Callout tone={event.after === 'solved' ? 'good' : 'bad'} title={describeEvent(event, titleOf(event.clue))}>
            {!!event.points && <p>{t.common.points({ n: event.points })}</p>}
          </Callout>
        </Message>
      ),
    })),
    ...asked.map(({ asked, reply }) => ({
      at: (reply ?? asked).at,
      card: (
        <Message key={asked.item} clue={asked.clue}>
          <Exchange asked={asked} reply={reply} isNew={isNew(reply?.at)} />
        </Message>
      ),
    })),
  ].sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  return (
    <div className="page">
      <Title>{t.messages.title}</Title>
      <AskButton />
      {messages.length === 0 ? (
        <Empty icon={Megaphone} title={t.messages.empty}>
          {t.messages.emptyHelp}
        </Empty>
      ) : (
        <ol className="plain stack form">{messages.reverse().map(({ card }) => card)}</ol>
      )}
    </div>
  );
}

function Message({ clue, children }: { clue?: string; children: ReactNode }) {
  const titleOf = useClueTitle();
  return (
    <li className="card stack tight">
      {children}
      {clue && (
        <Link to={`clues/${clue}`} className="button secondary">
          {t.messages.about({ clue: titleOf(clue) })}
        </Link>
      )}
    </li>
  );
}

/** The team's questions about a clue, and the way to ask one. Replies stay unread, since they may be off screen here. */
export function ClueQuestions({ clue }: { clue: Clue }) {
  const about = questions(usePlay().timeline).filter(({ asked }) => asked.clue === clue.id);
  return (
    <section className="stack tight">
      {about.length > 0 && <h2>{t.questions.title}</h2>}
      {about.map((question) => (
        <div key={question.asked.item} className="card stack tight">
          <Exchange {...question} />
        </div>
      ))}
      <AskButton clue={clue} />
    </section>
  );
}
