import { Megaphone } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { format, t } from '../../i18n';
import { Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Markdown } from '../../ui/Markdown';
import { Title } from '../frame/Title';
import { Link } from '../router';
import { useTeamValue } from '../storage';
import { useClueTitle, usePlay } from '../usePlay';

/** Ids are kept, not the time of the last visit, because an old erratum appears when its clue unlocks. */
export function useUnread() {
  const ids = usePlay().notices.map(({ id }) => id);
  const [read, setRead] = useTeamValue<string[]>('read', []);
  return { read, unread: ids.filter((id) => !read.includes(id)), markRead: () => setRead(ids) };
}

export function Messages() {
  const { notices } = usePlay();
  const titleOf = useClueTitle();
  const { read, unread, markRead } = useUnread();
  const [readBefore] = useState(read);
  useEffect(() => void (unread.length > 0 && markRead()));
  return (
    <div className="page">
      <Title>{t.messages.title}</Title>
      {notices.length === 0 ? (
        <Empty icon={Megaphone} title={t.messages.empty}>
          {t.messages.emptyHelp}
        </Empty>
      ) : (
        <ol className="plain stack form">
          {[...notices].reverse().map(({ id, at, text, clue }) => (
            <li key={id} className="card stack tight">
              <p className="facts">
                {!readBefore.includes(id) && <Chip tone="accent">{t.clues.states.new}</Chip>}
                <time dateTime={at}>{format.time(at)}</time>
              </p>
              <Markdown text={text} />
              {clue && (
                <Link to={`clues/${clue}`} className="button secondary">
                  {t.messages.about(titleOf(clue))}
                </Link>
              )}
            </li>
          ))}
        </ol>
      )}
    </div>
  );
}
