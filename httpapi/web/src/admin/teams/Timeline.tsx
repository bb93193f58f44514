import {
  Check,
  Circle,
  Download,
  Eraser,
  Flag,
  Gift,
  Hourglass,
  Image,
  KeyRound,
  Lightbulb,
  MapPinCheck,
  MapPinOff,
  MessageCircleQuestion,
  MessageSquare,
  Pencil,
  Scale,
  SkipForward,
  SlidersHorizontal,
  Undo2,
  UserPlus,
  X,
  type LucideIcon,
} from 'lucide-preact';
import { useState, type ReactNode } from 'preact/compat';
import type { Notice, TeamEvent } from '../../data/model';
import { parseDuration } from '../../data/time';
import { fill, format } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip, type Tone } from '../../ui/Callout';
import { Thumbnail } from '../../ui/Picture';
import { api, body, mediaUrl, useHunt, useQuery, type Team } from '../data';
import { hidesRanks } from '../results/changes';
import { ClaimedTimesDialog } from '../results/LatePlay';
import { ActionButton, Checkbox, Loaded, Panel } from '../ui';
import { undoAdjustment } from './AdjustDialog';
import { delayedClaim, describeClaim, isSolve } from './claims';
import { CountedTime } from './CountedTime';
import { clueTitle, followTeam, readEvents } from './shared';

const SHOWN_AT_ONCE = 100;

const looks: Partial<Record<string, [LucideIcon, Tone]>> = {
  registered: [UserPlus, 'neutral'],
  joined: [UserPlus, 'neutral'],
  updated: [Pencil, 'neutral'],
  started: [Flag, 'neutral'],
  token_rotated: [KeyRound, 'neutral'],
  erased: [Eraser, 'neutral'],
  expired: [Eraser, 'neutral'],
  join_code_replaced: [KeyRound, 'neutral'],
  pack_stored: [Download, 'neutral'],
  hint: [Lightbulb, 'warn'],
  skip: [SkipForward, 'warn'],
  purchase: [KeyRound, 'warn'],
  adjustment: [SlidersHorizontal, 'accent'],
  undo: [Undo2, 'accent'],
  rejudged: [Scale, 'accent'],
  late: [Hourglass, 'warn'],
  late_accepted: [Check, 'accent'],
  late_dismissed: [X, 'accent'],
  question: [MessageCircleQuestion, 'info'],
  question_answered: [MessageSquare, 'info'],
  photo_accepted: [Check, 'good'],
  photo_rejected: [X, 'bad'],
  photo_withdrawn: [Undo2, 'neutral'],
  prize_won: [Gift, 'good'],
  prize_missed: [Gift, 'neutral'],
  prize_collected: [Gift, 'info'],
  prize_uncollected: [Gift, 'neutral'],
  prize_held: [Gift, 'warn'],
  prize_revoked: [Gift, 'bad'],
  correct: [Check, 'good'],
  partial: [Check, 'info'],
  pending: [Image, 'info'],
  incorrect: [X, 'bad'],
  arrived: [MapPinCheck, 'info'],
  poor_fix: [MapPinOff, 'warn'],
  not_there: [MapPinOff, 'warn'],
};

function describe(
  { type, verdict, kind, value, key_cost = 0, form, after = 'solved', status }: TeamEvent,
  clue: string,
  prize: string,
): string {
  type Sentences = Partial<Record<string, string | ((_: typeof values) => string)>>;
  const { events, verdicts, adjustments } = text.timeline as Record<'events' | 'verdicts' | 'adjustments', Sentences>;
  const amount = typeof value === 'string' ? format.signedDuration(parseDuration(value)) : format.signed(Number(value));
  const values = { clue, prize, hasClue: !!clue, amount, n: key_cost, form: form ?? 'photo', kind };
  if (type === 'submission') return fill((clue && verdicts[verdict!]) || text.timeline.unknownCode, values);
  if (status) return text.timeline.status({ status: text.statuses[status] });
  if (type === 'rejudged') return text.timeline.rejudged[after]({ clue });
  if (type !== 'adjustment' && type !== 'undo') return fill(events[type] ?? type, values);
  const sentence = fill(adjustments[kind!] ?? type, values);
  return type === 'undo' ? text.timeline.undid({ what: sentence }) : sentence;
}

const isWrong = ({ verdict = '', points, penalty }: TeamEvent) =>
  ['incorrect', 'duplicate', 'nudge', 'already_solved', 'poor_fix', 'not_there'].includes(verdict) &&
  points === 0 &&
  !penalty;

/** A team's events and the messages sent to it, newest first. */
export function Timeline({ team }: { team: Team }) {
  const hunt = useHunt();
  const [withWrong, setWithWrong] = useState(true);
  const [limit, setLimit] = useState(SHOWN_AT_ONCE);
  const query = useQuery(team.id, () => readEvents(hunt.id, team.id), followTeam(team.id));
  const params = { path: { hunt: hunt.id } };
  const notices = useQuery('', () => body(api.GET('/v1/hunts/{hunt}/notices', { params })), { on: ['notice'] });
  const messages = notices.data?.notices.filter(({ teams }) => teams?.includes(team.id)) ?? [];
  return (
    <Panel
      flush
      title={text.timeline.title}
      actions={<Checkbox label={text.timeline.wrong} value={withWrong} onChange={setWithWrong} />}
    >
      <Loaded query={query}>
        {(events) => {
          const undone = new Set(events.filter(({ type }) => type === 'undo').map(({ adjustment }) => adjustment));
          const items: (TeamEvent | Notice)[] = [
            ...events.filter((event) => withWrong || !isWrong(event)),
            ...messages,
          ];
          items.sort((a, b) => Date.parse(a.at) - Date.parse(b.at)).reverse();
          return (
            <>
              <ol className="plain" aria-label={text.timeline.title}>
                {items
                  .slice(0, limit)
                  .map((item) =>
                    'seq' in item ? (
                      <Event
                        key={item.seq}
                        team={team}
                        event={item}
                        undone={item.type === 'adjustment' && undone.has(item.adjustment)}
                      />
                    ) : (
                      <Item
                        key={`notice ${item.id}`}
                        icon={MessageSquare}
                        tone="info"
                        at={item.at}
                        title={text.timeline.message}
                        quote={item.text}
                      />
                    ),
                  )}
              </ol>
              {items.length > limit && (
                <Button variant="quiet" className="team-earlier" onClick={() => setLimit(limit + SHOWN_AT_ONCE)}>
                  {text.timeline.earlier({ n: items.length - limit })}
                </Button>
              )}
            </>
          );
        }}
      </Loaded>
    </Panel>
  );
}

function Event({ team, event, undone }: { team: Team; event: TeamEvent; undone: boolean }) {
  const hunt = useHunt();
  const [icon, tone] = looks[event.type === 'submission' ? event.verdict! : event.type] ?? [Circle, 'neutral'];
  const prize = team.prizes?.find(({ id }) => id === event.prize)?.title ?? event.prize ?? '';
  const title = describe(event, clueTitle(hunt, event.clue), prize);
  const time = parseDuration(event.penalty);
  const claim = delayedClaim(event);
  const [accepting, setAccepting] = useState(false);
  const note = (
    <>
      <CountedTime of={event} />
      {event.after_finish && <p className="facts">{text.claim.afterFinish}</p>}
      {claim && (
        <p className="facts team-claim">
          {describeClaim(claim, event.at)} {event.in_grace && text.claim.inGrace}
          {isSolve(team, event) && !hidesRanks(hunt) && (
            <Button onClick={() => setAccepting(true)}>{text.claim.accept}</Button>
          )}
        </p>
      )}
      {accepting && <ClaimedTimesDialog onClose={() => setAccepting(false)} />}
    </>
  );
  const undo = (key: string) => undoAdjustment(hunt.id, team.id, event.adjustment!, key);
  return (
    <Item
      {...{ icon, tone, title, note }}
      at={event.at}
      player={event.player}
      quote={event.answer_text ?? event.answer ?? event.text ?? event.reason}
    >
      {event.media && (
        <Thumbnail small src={mediaUrl(hunt.id, event.media)} alt={title} video={event.form === 'video'} />
      )}
      {undone && <Chip>{text.timeline.undone}</Chip>}
      {event.type === 'adjustment' && event.kind !== 'fast_forward' && !undone && (
        <ActionButton aria-label={text.timeline.undoLabel({ what: title })} action={undo}>
          {text.timeline.undo}
        </ActionButton>
      )}
      {(event.points !== 0 || time !== 0) && (
        <strong className={`team-effect numeric tone-${event.points < 0 || time > 0 ? 'bad' : 'good'}`}>
          {event.points !== 0 && <span>{format.signed(event.points)}</span>}
          {time !== 0 && <span>{format.signedDuration(time)}</span>}
        </strong>
      )}
    </Item>
  );
}

interface ItemProps {
  icon: LucideIcon;
  tone: Tone;
  title: string;
  at: string;
  player?: string;
  quote?: string;
  /** Further lines. */
  note?: ReactNode;
  children?: ReactNode;
}

function Item({ icon: Icon, tone, title, at, player, quote, note, children }: ItemProps) {
  return (
    <li className="team-event">
      <span className={`stone tone-${tone}`}>
        <Icon />
      </span>
      <div className="grow">
        {title}
        <p className="facts">
          <time dateTime={at}>{format.time(at)}</time>
          {player && <bdi>{player}</bdi>}
          {quote && <q dir="auto">{quote}</q>}
        </p>
        {note}
      </div>
      {children}
    </li>
  );
}
