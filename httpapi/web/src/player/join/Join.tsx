import { useState, type ReactNode } from 'preact/compat';
import { setOccasion, t } from '../../i18n';
import { BrandCover } from '../../ui/Brand';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Loading } from '../../ui/Empty';
import { LanguageMenu } from '../../ui/LanguageMenu';
import { Mark } from '../../ui/Mark';
import { Markdown } from '../../ui/Markdown';
import { usePath } from '../../ui/router';
import { useConnection, useGame, useGameState, useNow, useOutbox } from '../data';
import { useAction, UserError } from '../errors';
import { Title } from '../frame/Title';
import { invitedCode, openedCodes } from '../openedLinks';
import { useCell } from '../storage';
import { CodeForm, ConfirmForm, RegisterForm, registerWords, type Invitation } from './forms';
import './join.css';
import { joinAtOnce, openGame, Returning } from './Returning';
import { useOpenRun } from './runs';
import { StartVisit } from './StartVisit';

/** Joins a team by a link, a scan or a typed code, or registers a new one. */
export function Join() {
  const game = useGame();
  const { session, hunt, team } = useGameState();
  const [linkCode, setLinkCode] = useCell(openedCodes.join);
  const [stationCode] = useCell(openedCodes.station);
  const [registrationCode, setRegistrationCode] = useState(invitedCode);
  const mayRegister = hunt?.registration === 'code' ? !!registrationCode : hunt?.registration === 'open';
  // Where each team is one person, no player comes to join an existing team.
  const invited = mayRegister && !team && !linkCode && (!!registrationCode || hunt?.solo);
  const [chosenStep, setStep] = useState<'code' | 'register' | Invitation>();
  // The team that was signed in when the page was opened. A team that registers here is not taken for it.
  const [firstTeam] = useState(team?.id);
  const signedIn = session === 'joined' && team?.id === firstTeam ? team : undefined;
  const [isOtherPlayer, setOtherPlayer] = useState(false);
  const queued = useOutbox().entries.filter((entry) => entry.status === 'queued').length;
  const words = registerWords(hunt);
  const path = usePath();
  const stays = useOpenRun();
  const now = useNow(10_000);
  const ended = hunt?.state === 'closed' || Date.parse(hunt?.registration_ends_at ?? '') <= now;
  const wantedStep = chosenStep ?? (invited ? 'register' : 'code');
  const step = ended && wantedStep === 'register' ? 'code' : wantedStep;
  if (typeof step === 'object') setOccasion(step.occasion);

  /** Goes on to the station that is waiting, or to the screen of a deep link. */
  function leave() {
    if (path === 'join' || invitedCode()) openGame();
    setLinkCode('');
    setStep('code');
  }

  async function found(invitation: Invitation) {
    // The stored state outlives a cookie that was cleared, so the phone's own team is joined again. At a party, the scan
    // of the start slip is enough, unless it would replace the phone's team.
    const needsTap = session === 'joined' ? invitation.team.id !== team?.id : invitation.occasion !== 'party';
    if (needsTap) return setStep(invitation);

    await joinAtOnce(game, invitation.code, invitation.occasion);
    leave();
  }

  function register(code: string) {
    if (ended && !signedIn) throw new UserError(t.join.ended);
    setRegistrationCode(code);
    setStep('register');
  }

  // The poster of a run that has ended may be about to lead to the next run.
  if (ended && !stays) return <Loading />;
  if (hunt?.registration === 'visitors' && !linkCode) {
    return <Cover>{stays ? <StartVisit hunt={hunt} /> : <Loading />}</Cover>;
  }
  if (signedIn && registrationCode && !isOtherPlayer) {
    const joinAsOther = () => {
      setOtherPlayer(true);
      setStep('register');
    };
    return (
      <Cover>
        <div className="card">
          <Returning onContinue={leave} onOther={joinAsOther} />
        </div>
      </Cover>
    );
  }
  return (
    <Cover huntTitle={typeof step === 'object' ? step.title : undefined}>
      <div className="card stack">
        {session === 'expired' && team && (
          <Callout tone="warn" title={t.join.expired}>
            {t.join.expiredHelp({ team: team.name })} {queued > 0 && t.join.expiredQueued({ n: queued })}
          </Callout>
        )}
        {ended && step === 'code' && (
          <Callout tone="info" title={t.join.ended}>
            {t.join.endedHelp} {hunt?.privacy?.album && t.join.endedAlbum}
          </Callout>
        )}
        {stationCode && (
          <Callout tone="info" title={t.join.stationKept}>
            {t.join.stationKeptHelp}
          </Callout>
        )}
        {signedIn && step === 'register' && <Callout tone="warn">{t.join.switching({ team: signedIn.name })}</Callout>}
        {step === 'code' && (
          <CodeForm initial={registrationCode ? '' : linkCode} onFound={found} onRegister={register} />
        )}
        {step === 'register' && (
          <RegisterForm code={registrationCode} onJoined={leave} onCancel={() => setStep('code')} />
        )}
        {typeof step === 'object' && <ConfirmForm {...step} onJoined={leave} onCancel={leave} />}
        {signedIn && typeof step === 'string' && (
          <Button onClick={leave}>{t.join.continueAs({ team: signedIn.name })}</Button>
        )}
      </div>
      {step === 'code' && session !== 'joined' && mayRegister && !ended && (
        <div className="card row wrap">
          <strong className="grow">{words.prompt}</strong>
          <Button onClick={() => setStep('register')}>{words.open}</Button>
        </div>
      )}
      {hunt?.description && <Markdown text={hunt.description} />}
    </Cover>
  );
}

/** The screen of a first visit until the server responds. */
export function Connecting() {
  const game = useGame();
  const retry = useAction();
  const [evaluating] = useCell(game.evaluating);
  if (useConnection() !== 'offline' || evaluating) return <Loading />;
  return (
    <Cover>
      <div className="card stack">
        <Callout tone="warn" title={t.join.unreachable}>
          {t.join.unreachableHelp}
        </Callout>
        <Button variant="primary" busy={retry.busy} onClick={() => retry.run(() => game.refresh())}>
          {t.common.retry}
        </Button>
      </div>
    </Cover>
  );
}

function Cover({ huntTitle, children }: { huntTitle?: string; children: ReactNode }) {
  const game = useGame();
  const { hunt } = useGameState();
  const title = hunt?.title ?? huntTitle;
  const isTreasureHunt = hunt?.occasion !== 'lesson' && hunt?.occasion !== 'photos';
  return (
    <main className="cover">
      <LanguageMenu hunt={hunt} />
      <BrandCover />
      <div className="cover-head brand">
        <Mark size={76} className="stacking" />
        {isTreasureHunt && title && title !== t.common.tagline && <p className="eyebrow">{t.common.tagline}</p>}
        <Title>{title ?? t.common.tagline}</Title>
      </div>
      <div className="page">
        {game.lacksCookie && <Alert>{t.errors.no_cookie}</Alert>}
        {children}
      </div>
    </main>
  );
}
