import { Check, Copy, LogOut, Share2, Smartphone } from 'lucide-preact';
import { lazy, useState } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Alert, Callout, Chip } from '../../ui/Callout';
import { Confirm, Dialog } from '../../ui/Dialog';
import { LanguageMenu } from '../../ui/LanguageMenu';
import { Markdown } from '../../ui/Markdown';
import { navigate } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { theme, themes } from '../../ui/theme';
import { countSolves } from '../clues/summary';
import { shareUrl, useConnection, useGame, useOutbox } from '../data';
import { useAction } from '../errors';
import { Boundary } from '../frame/Boundary';
import { Prizes } from '../frame/Prizes';
import { Title } from '../frame/Title';
import { NicknameField } from '../join/forms';
import { PrivacyButton } from '../join/PrivacyNotice';
import { openedCodes } from '../openedLinks';
import { playsSound } from '../settings';
import { forgetTeamValues, useCell } from '../storage';
import { usePlay } from '../usePlay';
import './screens.css';
import { Timeline } from './Timeline';

const QrCode = lazy(async () => ({ default: (await import('../../charts/QrCode')).QrCode }));

export function TeamScreen() {
  const game = useGame();
  const { hunt, team, player, clues } = usePlay();
  const [nickname, setNickname] = useState(player);
  const [currentTheme, setTheme] = useCell(theme);
  const [sound, setSound] = useCell(playsSound);
  const offline = useConnection() === 'offline';
  const hasScore = !team.verdicts_withheld;
  function rename(value: string) {
    setNickname(value);
    game.setPlayer(value.trim());
  }
  return (
    <div className="page">
      <div className="stack tight">
        <Title>{team.visitor ? t.visit.title : team.name}</Title>
        <p className="row wrap">
          {hasScore && hunt.ranking.includes('points') && (
            <Chip tone="accent">{t.common.points({ n: team.score })}</Chip>
          )}
          {hasScore && <Chip>{t.leaderboard.solves({ n: countSolves(hunt, team.solves, clues) })}</Chip>}
          {team.division && <Chip>{divisionTitle(hunt, team.division)}</Chip>}
          {team.place_status && <Chip tone="info">{t.place.statuses[team.place_status]}</Chip>}
          {team.kind === 'test' && <Chip tone="info">{t.team.test}</Chip>}
        </p>
      </div>
      <Prizes show="outcomes" />
      <AddPhone primary />
      <section className="card stack">
        <h2>{t.team.phone}</h2>
        {!team.visitor && !hunt.solo && <NicknameField value={nickname} onChange={rename} />}
        <Segmented
          label={t.team.theme}
          options={themes.map((value) => ({ value, label: t.team.themes[value] }))}
          value={currentTheme}
          onChange={setTheme}
        />
        <label className="row setting">
          <input type="checkbox" checked={sound} onChange={() => setSound(!sound)} /> {t.team.sound}
        </label>
        <LanguageMenu hunt={hunt} disabled={offline} />
        <PrivacyButton privacy={hunt.privacy} />
        <SignOut />
      </section>
      {hunt.description && (
        <section className="stack tight">
          <h2>{t.lobby.about}</h2>
          <Markdown text={hunt.description} />
        </section>
      )}
      {hasScore && <Timeline />}
    </div>
  );
}

export function AddPhone({ primary = false }) {
  const { hunt, team } = usePlay();
  const [open, setOpen] = useState(false);
  // A pupil must not invite a classmate to read the answers.
  if (!team.join_code || hunt.occasion === 'lesson') return null;
  const url = `${shareUrl(hunt)}/join#${team.join_code}`;
  return (
    <>
      <Button variant={primary ? 'primary' : 'secondary'} icon={Smartphone} onClick={() => setOpen(true)}>
        {t.team.addPhone}
      </Button>
      {open && (
        <Dialog title={t.team.addPhone} onClose={() => setOpen(false)}>
          <div className="join-qr">
            <Boundary>
              <QrCode text={url} label={t.team.qr} />
            </Boundary>
          </div>
          <p className="printed-code" dir="ltr">
            {team.join_code}
          </p>
          <p className="muted small center">{t.team.addPhoneHelp}</p>
          <ShareButton url={url} />
        </Dialog>
      )}
    </>
  );
}

function ShareButton({ url }: { url: string }) {
  const [copied, setCopied] = useState(false);
  if (!isSecureContext) return null; // neither API exists there
  if (typeof navigator.share === 'function') {
    // The promise is rejected when the player closes the share sheet.
    return (
      <Button icon={Share2} onClick={() => navigator.share({ url }).catch(() => {})}>
        {t.team.share}
      </Button>
    );
  }
  return (
    <Button icon={copied ? Check : Copy} onClick={() => navigator.clipboard.writeText(url).then(() => setCopied(true))}>
      {copied ? t.team.copied : t.team.copy}
    </Button>
  );
}

function SignOut() {
  const game = useGame();
  const queued = useOutbox().entries.filter((entry) => entry.status === 'queued').length;
  const [asking, setAsking] = useState(false);
  const action = useAction();
  const words = usePlay().team.visitor
    ? { signOut: t.visit.restart, signOutTitle: t.visit.restartTitle, signOutHelp: t.visit.restartHelp }
    : t.team;
  const signOut = () =>
    action.run(async () => {
      openedCodes.join.set('');
      await game.leave();
      forgetTeamValues();
      navigate('', { replace: true, scroll: true });
    });
  return (
    <>
      <Button icon={LogOut} busy={action.busy} onClick={() => setAsking(true)}>
        {words.signOut}
      </Button>
      <Alert>{action.error}</Alert>
      {asking && (
        <Confirm
          danger
          title={words.signOutTitle}
          action={words.signOut}
          onConfirm={signOut}
          onClose={() => setAsking(false)}
        >
          {queued > 0 && <Callout tone="bad">{t.team.signOutQueued({ n: queued })}</Callout>}
          <Prizes show="warning" />
          <p>{words.signOutHelp}</p>
        </Confirm>
      )}
    </>
  );
}
