import { Camera, Eye, MessageCircleQuestion, PenLine, Video } from 'lucide-preact';
import { format } from '../../i18n';
import { inbox as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip, type Tone } from '../../ui/Callout';
import { useNow, type Schemas } from '../data';
import { Panel } from '../ui';
import { foreignClaim, type Item, type View } from './items';

export const tones: Record<Item['state'], Tone> = {
  open: 'neutral',
  answered: 'info',
  dismissed: 'neutral',
  accepted: 'good',
  rejected: 'bad',
  obsolete: 'neutral',
};

/** An item's state. An answer that got only a part of the points shows that part, because "Accepted" would hide it. */
export function StateChip({ item: { decision, state: ownState }, state = ownState }: StateProps) {
  const { points = 0, out_of: outOf = 0, bonus } = decision ?? {};
  const isPartial = state === 'accepted' && points < outOf;
  const partialTone = points > 0 ? 'warn' : 'bad';
  return (
    <Chip tone={isPartial ? partialTone : tones[state]}>
      {isPartial ? text.pointsGiven({ points, outOf }) : text.states[state]} {bonus && format.signed(bonus)}
    </Chip>
  );
}

interface StateProps {
  item: Item;
  /** Replaces the item's own state. */
  state?: Item['state'];
}

const icons = { question: MessageCircleQuestion, photo: Camera, video: Video, text: PenLine };

export function subjectOf(item: Item): string {
  return item.clue_title ?? item.clue ?? text.general;
}

/** Names a photo, a video or an open answer. */
export function describe(item: Item): string {
  return text.photoOf({ form: item.form ?? 'photo', team: item.team_name, clue: subjectOf(item) });
}

/** How long ago something happened, to the minute. */
export function Age({ at }: { at: string }) {
  const minutes = Math.floor((useNow(5000) - Date.parse(at)) / 60_000);
  return (
    <time dateTime={at} title={format.time(at)}>
      {minutes < 1 ? text.justNow : text.ago({ duration: format.duration(minutes * 60_000) })}
    </time>
  );
}

interface Props {
  view: View;
  page: Schemas['Inbox'];
  current?: string;
  onSelect: (item: Item) => void;
  onMore?: () => void;
}

export function Queue({ view, page, current, onSelect, onMore }: Props) {
  const now = useNow(5000);
  function select(item: Item) {
    onSelect(item);
    scrollTo(0, 0);
  }
  return (
    <Panel title={text.queue[view]} className="inbox-queue" flush>
      <ol className="plain">
        {page.inbox.map((item) => {
          const Icon = icons[item.form ?? item.kind];
          const claim = foreignClaim(item, now);
          return (
            <li key={item.id}>
              <button type="button" aria-current={item.id === current} onClick={() => select(item)}>
                <Icon />
                <span className="inbox-summary">
                  <strong>
                    <bdi>{item.team_name}</bdi>
                  </strong>
                  <bdi className="muted small">{item.text ?? subjectOf(item)}</bdi>
                </span>
                <span className="inbox-status muted small">
                  <Age at={item.decision?.at ?? item.at} />
                  {claim && (
                    <Chip tone="warn" icon={Eye}>
                      <bdi>{claim.judge}</bdi>
                    </Chip>
                  )}
                  {item.state !== 'open' && <StateChip item={item} />}
                </span>
              </button>
            </li>
          );
        })}
      </ol>
      {page.next_page_token && (
        <p className="inbox-more muted small">
          {view === 'open'
            ? text.more({ n: page.open - page.inbox.length })
            : onMore && <Button onClick={onMore}>{text.showOlder}</Button>}
        </p>
      )}
    </Panel>
  );
}
