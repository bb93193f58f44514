import { Megaphone } from 'lucide-preact';
import { useEffect, useState, type ReactNode } from 'preact/compat';
import { format, t } from '../../i18n';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Markdown } from '../../ui/Markdown';
import { Link } from '../../ui/router';
import type { Clue } from '../data';
import { Title } from '../frame/Title';
import { useTeamValue } from '../storage';
import { useClueTitle, usePlay } from '../usePlay';
import { AskButton, Exchange } from './Ask';
import { questions, type Question } from './questions';

/** The time identifies a reply, because a reset of the team reuses positions in the timeline. */
const replyIds = (list: Question[]) => list.flatMap(({ reply }) => (reply ? [reply.at] : []));

/** The time is included, because a cluster that was restored from a backup reuses the numbers of notices. */
const noticeId = ({ id, at }: { id: string; at: string }) => `${id} ${at}`;

/** Ids are kept, not the time of the last visit, because an old erratum appears when its clue unlocks. */
export function useUnread() {
  const { notices, timeline } = usePlay();
  const [read, setRead] = useTeamValue<string[]>('read', []);
  const ids = [...notices.map(noticeId), ...replyIds(questions(timeline))];
  return { read, unread: ids.filter((id) => !read.includes(id)), setRead };
}

/** Marks messages as read. It returns a test of whether one was unread when the screen opened. */
function useReading(ids: string[]): (id?: string) => boolean {
  const { read, setRead } = useUnread();
  const [readBefore] = useState(read);
  const unread = ids.filter((id) => !read.includes(id));
  useEffect(() => void (unread.length > 0 && setRead([...read, ...unread])));
  return (id) => id !== undefined && !readBefore.includes(id);
}

/** The organizers' notices and the team's questions, by their latest change. */
export function Messages() {
  const { notices, timeline } = usePlay();
  const asked = questions(timeline);
  const isNew = useReading([...notices.map(noticeId), ...replyIds(asked)]);
  const messages = [
    ...notices.map(({ id, at, text, clue }) => ({
      at,
      card: (
        <Message key={id} clue={clue}>
          <p className="facts">
            {isNew(noticeId({ id, at })) && <Chip tone="accent">{t.clues.states.new}</Chip>}
            <time dateTime={at}>{format.time(at)}</time>
          </p>
          <Markdown text={text} />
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
