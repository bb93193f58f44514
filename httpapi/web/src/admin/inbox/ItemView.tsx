import { ArrowRight, Eye, ImageOff, RotateCcw } from 'lucide-preact';
import { useCallback, useEffect, useId, useState } from 'preact/compat';
import { format, t } from '../../i18n';
import { inbox as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout, Chip } from '../../ui/Callout';
import { Markdown } from '../../ui/Markdown';
import { MediaUrl } from '../../ui/MediaUrl';
import { Lightbox } from '../../ui/Picture';
import { REACTION_TIME } from '../../ui/presses';
import { Link } from '../../ui/router';
import { useAction, useHunt, useNow, useQuery, useStaff } from '../data';
import { sharesPhotos } from '../data/uses';
import { firstWords } from '../data/title';
import { ActionButton } from '../ui';
import { PhotoForm, ReplyForm } from './forms';
import { useClaim, usePresence } from './hooks';
import { claim, decide, fileUrl, foreignClaim, readItem, type Decision, type Item } from './items';
import { KeyButton } from './KeyButton';
import { Age, describe, subjectOf, tones } from './Queue';
import { Reference } from './Reference';
import { PhotoSharing } from './Sharing';

interface Props {
  /** The item as the list had it. It is shown until its details arrive. */
  listed: Item;
  /** It takes the place of another item, for which a press that is under way was meant. */
  follows: boolean;
  onClaim: (held: boolean) => void;
  onDecided: (item: Item) => void;
  onNext: () => void;
}

/** One item with its clue and controls. It holds the item's claim while the judge is present. */
export function ItemView({ listed, follows, onClaim, onDecided, onNext }: Props) {
  const { id: hunt, privacy } = useHunt();
  const organizer = useStaff().role !== 'judge';
  const { id, team } = listed;
  const detail = useQuery(id, () => readItem(hunt, id), {
    on: (update) => update.type === 'inbox' && (update.data.team ?? team) === team,
  });
  const item = detail.data ?? listed;
  const gone = detail.error?.code === 'not_found';
  const open = item.state === 'open' && !gone;
  const taken = foreignClaim(item, useNow(5000));
  // The details can show another judge's claim before this one's request returns.
  const [asked, setAsked] = useState(false);
  useClaim(hunt, id, usePresence() && open && !(taken && asked), (held) => {
    setAsked(true);
    onClaim(held);
  });

  const action = useAction();
  const [seen, setSeen] = useState(false);
  const [isNew, setNew] = useState(follows);
  useEffect(() => {
    const timer = setTimeout(setNew, REACTION_TIME, false);
    return () => clearTimeout(timer);
  }, []);
  const send = (decision: Decision) => action.run(async (key) => onDecided(await decide(hunt, id, decision, key)));
  const form = { disabled: isNew || !!taken, busy: action.busy, onSend: send };
  const heading = useId();
  const mediaUrl = useCallback((media: string) => fileUrl(hunt, id, media), [hunt, id]);

  // The first words of the task would stand right above the task.
  const { prompt: task, points } = detail.data?.reference ?? {};
  const titleFromTask = !!task && firstWords(task) === item.clue_title;
  return (
    <section className="panel inbox-item" aria-labelledby={heading}>
      <header className="inbox-heading">
        <div className="grow">
          <h2 id={heading} className={titleFromTask ? 'visually-hidden' : undefined}>
            <bdi>{subjectOf(item)}</bdi>
          </h2>
          <p className="facts">
            <bdi>{organizer ? <Link to={`h/${hunt}/teams/${team}`}>{item.team_name}</Link> : item.team_name}</bdi>
            {item.player && <bdi>{item.player}</bdi>}
            <Age at={item.at} />
            {!!points && <span>{t.common.points({ n: points })}</span>}
          </p>
        </div>
        {open && item.review === 'after' && <Chip tone="info">{text.counted}</Chip>}
        <KeyButton shortcut="n" variant="quiet" icon={ArrowRight} disabled={action.busy} onClick={onNext}>
          {open ? text.skip : text.next}
        </KeyButton>
      </header>
      <div className="inbox-main stack">
        {task && (
          <section className="inbox-task" aria-label={text.clue} tabIndex={0}>
            <MediaUrl value={mediaUrl}>
              <Markdown text={task} />
            </MediaUrl>
          </section>
        )}
        {item.media && item.form === 'video' ? (
          <video
            className="inbox-photo"
            src={fileUrl(hunt, id, item.media)}
            aria-label={describe(item)}
            controls
            playsInline
          />
        ) : item.media ? (
          <Photo item={item} onShown={() => setSeen(true)} />
        ) : item.kind === 'photo' && !item.text ? (
          <Callout tone="neutral" icon={ImageOff}>
            {text.photoErased({ form: item.form ?? 'photo' })}
          </Callout>
        ) : (
          <blockquote className="inbox-question" dir="auto">
            {item.text ?? text.questionErased}
          </blockquote>
        )}
        {gone && <Callout tone="neutral">{text.gone}</Callout>}
        {open && taken && (
          <Callout tone="warn" icon={Eye} title={text.claimedBy({ judge: taken.judge })}>
            {organizer && <ActionButton action={() => claim(hunt, id, true)}>{text.takeOver}</ActionButton>}
          </Callout>
        )}
        {item.state !== 'open' && (
          <Outcome
            item={item}
            onReopen={organizer || item.decision?.mine ? () => send({ action: 'reopen' }) : undefined}
          />
        )}
        <Alert>{action.error}</Alert>
        {open && item.kind === 'photo' && (
          <PhotoForm
            reasons={!item.form}
            outOf={detail.data?.reference?.points}
            {...form}
            disabled={form.disabled || (!!item.media && !item.form && !seen)}
          />
        )}
        {item.media && sharesPhotos(privacy) && (
          <div className="row">
            {!item.hidden && <p className="grow muted small">{text.gallery.shared}</p>}
            <PhotoSharing item={item} />
          </div>
        )}
        {open && item.kind === 'question' && <ReplyForm {...form} />}
      </div>
      <MediaUrl value={mediaUrl}>{detail.data && <Reference detail={detail.data} />}</MediaUrl>
    </section>
  );
}

function Photo({ item, onShown }: { item: Item; onShown: () => void }) {
  const src = fileUrl(useHunt().id, item.id, item.media!);
  const alt = describe(item);
  const [enlarged, setEnlarged] = useState(false);
  const [failed, setFailed] = useState(false);
  if (failed) {
    return (
      <Callout tone="neutral" icon={ImageOff}>
        {text.photoMissing}
      </Callout>
    );
  }
  function fail() {
    setFailed(true);
    onShown();
  }
  return (
    <>
      <button
        type="button"
        className="inbox-photo"
        aria-label={t.picture.enlarge({ hasDescription: !!alt, description: alt })}
        onClick={() => setEnlarged(true)}
      >
        <img src={src} alt="" onLoad={onShown} onError={fail} />
      </button>
      {enlarged && <Lightbox src={src} alt={alt} onClose={() => setEnlarged(false)} />}
    </>
  );
}

function Outcome({ item: { state, decision }, onReopen }: { item: Item; onReopen?: () => void }) {
  if (!decision) {
    return (
      <Callout tone="neutral" title={text.obsolete}>
        {text.obsoleteHelp}
      </Callout>
    );
  }
  return (
    <Callout
      tone={tones[state]}
      title={text.decidedBy({ state: text.states[state], judge: decision.judge, time: format.time(decision.at) })}
    >
      {decision.text && (
        <p className="inbox-text" dir="auto">
          {decision.text}
        </p>
      )}
      {decision.out_of && <p>{text.pointsGiven({ points: decision.points ?? 0, outOf: decision.out_of })}</p>}
      {decision.bonus && <p>{text.bonusGiven({ points: t.common.points({ n: decision.bonus }) })}</p>}
      {onReopen && (
        <Button icon={RotateCcw} onClick={onReopen}>
          {text.reopen}
        </Button>
      )}
    </Callout>
  );
}
