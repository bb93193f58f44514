import { Check, QrCode } from 'lucide-preact';
import { useEffect } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { navigate } from '../../ui/router';
import { useSeenClues } from '../clues/ClueCard';
import { useGame } from '../data';
import { Title } from '../frame/Title';
import { useEntries } from '../guess/entries';
import { useSender } from '../guess/useSender';
import { Verdict } from '../guess/Verdict';
import { openFirstTask } from '../join/StartVisit';
import { openedCodes } from '../openedLinks';
import { useCell } from '../storage';
import { usePlay } from '../usePlay';
import './screens.css';

/**
 * The target of a station's link. It sends the code only on a tap, because previews and mail scanners open links. Where
 * scans reveal tasks, it does not wait for one.
 */
export function Station() {
  const { team, phase, clues, timeline } = usePlay();
  const [code, setCode] = useCell(openedCodes.station);
  const sender = useSender();
  const send = () => sender.send({ answer: code }, () => setCode(''));
  const entry = useEntries().find(({ key }) => key === sender.lastKey);
  useEffect(() => {
    history.replaceState(history.state, '', location.pathname + (code && `#${encodeURIComponent(code)}`));
  }, [code]);
  useEffect(() => void (code || sender.lastKey || sender.busy || navigate('', { replace: true, scroll: true })));

  const reveals =
    clues.some(({ arrive }) => arrive?.by === 'station') ||
    timeline.some(({ verdict, answer }) => verdict === 'arrived' && answer);
  const automatic = (reveals || team.visitor) && phase === 'playing' && !document.hidden;
  useEffect(() => void (code && automatic && send()), [code, automatic]);

  // A visitor may begin at a station that the trail reaches only later.
  const game = useGame();
  const [seen] = useSeenClues();
  const early = team.visitor && seen.length === 0 && entry && entry.status !== 'queued' && !entry.clue;
  useEffect(() => void (early && openFirstTask(game)), [early]);

  /** A code that could not be sent yet is kept, and offered in the list of clues. */
  function leave() {
    if (phase === 'playing') setCode('');
    navigate('', { replace: true, scroll: true });
  }
  return (
    <div className="page station">
      <div className="stack tight center">
        <span className="stone tone-accent">
          <QrCode />
        </span>
        <Title>{t.code.found}</Title>
        {code && !team.visitor && <p className="muted">{t.code.foundHelp({ team: team.name })}</p>}
      </div>
      <div>
        {code && (
          <div className="stack">
            {phase !== 'playing' && <Callout tone="info">{t.code.notNow}</Callout>}
            <Button variant="primary" icon={Check} busy={sender.busy} disabled={phase !== 'playing'} onClick={send}>
              {t.code.send}
            </Button>
            {sender.feedback}
          </div>
        )}
        <Verdict entry={code ? undefined : entry} />
      </div>
      <Button variant={code ? 'quiet' : 'primary'} onClick={leave}>
        {phase === 'ended' ? t.results.open : phase === 'lobby' ? t.code.toLobby : t.code.toClues}
      </Button>
    </div>
  );
}
