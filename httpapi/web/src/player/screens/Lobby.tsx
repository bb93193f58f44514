import { Camera, Check, MapPin, Play, type LucideIcon } from 'lucide-preact';
import { useState } from 'preact/compat';
import { divisionOf } from '../../data/divisions';
import { parseDuration } from '../../data/time';
import { format, t } from '../../i18n';
import { BrandCover } from '../../ui/Brand';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Confirm } from '../../ui/Dialog';
import { Markdown } from '../../ui/Markdown';
import { Intro } from '../clues/Story';
import { useGame, useNow } from '../data';
import { closeCamera, hasLiveCamera, openCamera } from '../device/camera';
import { hasLocation, locator } from '../device/position';
import { useAction } from '../errors';
import { Prizes } from '../frame/Prizes';
import { Title } from '../frame/Title';
import { placeRules } from '../standing';
import { usePlay } from '../usePlay';
import './screens.css';
import { AddPhone } from './TeamScreen';

export function Lobby() {
  const { hunt, team, clock } = usePlay();
  const limit = parseDuration(team.time_limit ?? divisionOf(hunt, team.division)?.limit ?? hunt.clock?.limit);
  const rules = placeRules(hunt, team);
  return (
    <div className="page">
      <BrandCover />
      <div className="stack tight">
        <p className="eyebrow muted">{team.visitor ? t.visit.title : t.lobby.welcome({ team: team.name })}</p>
        <Title>{hunt.title}</Title>
      </div>
      <div className="hero brand">
        {clock.state === 'ready' ? <strong className="hero-title">{t.lobby.ready}</strong> : <Countdown />}
        {limit > 0 && <Limit limit={limit} />}
        {rules && <p className="muted">{rules}</p>}
        {clock.state === 'ready' && <StartButton />}
      </div>
      <Intro />
      <Prizes show="outcomes" />
      {hunt.description && <Markdown text={hunt.description} />}
      <DeviceChecks />
      <AddPhone />
    </div>
  );
}

/** The team's time limit in milliseconds, and the end of the hunt if that would come first. */
function Limit({ limit }: { limit: number }) {
  const { hunt, team, clock } = usePlay();
  const now = useNow(1000);
  const start = Math.max(now, Date.parse(clock.starts_at ?? hunt.starts_at ?? '') || 0);
  const end = hunt.ends_at;
  const pressesStart = hunt.clock?.start === 'team' && !team.starts_at;
  return (
    <p className="muted">
      {(pressesStart ? t.lobby.limit : t.lobby.limitFromStart)({ limit: format.duration(limit) })}{' '}
      {end && Date.parse(end) < start + limit && t.lobby.endsFirst({ time: format.time(end, now) })}
    </p>
  );
}

function Countdown() {
  const { hunt, clock } = usePlay();
  const now = useNow(1000);
  const start = clock.starts_at ?? hunt.starts_at;
  if (!start || Date.parse(start) < now) return <p>{t.lobby.waiting}</p>;
  return (
    <>
      <p className="eyebrow">{t.lobby.startsIn}</p>
      <strong className="hero-figure numeric" role="timer">
        {format.clock(Date.parse(start) - now)}
      </strong>
      <p>{t.lobby.startsAt({ time: format.time(start, now) })}</p>
    </>
  );
}

function StartButton() {
  const game = useGame();
  const [asking, setAsking] = useState(false);
  const action = useAction();
  const start = () => action.run(() => game.startClock());

  // At a party, the scan of the start slip starts the clock without a question too.
  const asks = usePlay().hunt.occasion !== 'party';
  return (
    <>
      <Button variant="primary" icon={Play} busy={action.busy} onClick={asks ? () => setAsking(true) : start}>
        {t.lobby.start}
      </Button>
      <Alert>{action.error}</Alert>
      {asking && (
        <Confirm
          title={t.lobby.confirmTitle}
          action={t.lobby.confirm}
          onConfirm={start}
          onClose={() => setAsking(false)}
        >
          <p>{t.lobby.confirmHelp}</p>
        </Confirm>
      )}
    </>
  );
}

/** Asks for the permissions that the hunt needs and its address allows, so that no prompt costs time later. */
function DeviceChecks() {
  const { hunt } = usePlay();
  const location = hunt.uses_location && hasLocation;
  const camera = hunt.uses_camera && hasLiveCamera;
  if (!location && !camera) return null;
  return (
    <section className="card stack tight">
      <h2>{t.lobby.check}</h2>
      <p className="muted small">{t.lobby.checkHelp}</p>
      <div className="divided">
        {location && (
          <DeviceCheck icon={MapPin} name={t.lobby.location} label={t.lobby.testLocation} test={testLocation} />
        )}
        {camera && <DeviceCheck icon={Camera} name={t.lobby.camera} label={t.lobby.testCamera} test={testCamera} />}
      </div>
    </section>
  );
}

async function testLocation() {
  return t.position.accuracy({ accuracy: format.distance((await locator.acquire()).accuracy_m) });
}

async function testCamera() {
  closeCamera(await openCamera());
  return t.lobby.works;
}

function DeviceCheck(props: { icon: LucideIcon; name: string; label: string; test: () => Promise<string> }) {
  const action = useAction();
  const [result, setResult] = useState<string>();
  const passed = result && !action.error;
  return (
    <div className="device-check stack tight">
      <div className="row">
        <span className={passed ? 'stone tone-good' : 'stone tone-neutral'}>{passed ? <Check /> : <props.icon />}</span>
        <div className="grow">
          <strong>{props.name}</strong>
          <p className="muted small" role="status">
            {passed && result}
          </p>
        </div>
        <Button
          aria-label={props.label}
          busy={action.busy}
          onClick={() => action.run(() => props.test().then(setResult))}
        >
          {t.lobby.test}
        </Button>
      </div>
      <Alert>{action.error}</Alert>
    </div>
  );
}
