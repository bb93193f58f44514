import { Play } from 'lucide-preact';
import { phaseOf } from '../../data/phase';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Markdown } from '../../ui/Markdown';
import { navigate } from '../../ui/router';
import { isOpen } from '../clues/summary';
import { useGame, useGameState, useNow, type Game, type Hunt } from '../data';
import { useAction } from '../errors';
import { openedCodes } from '../openedLinks';
import { forgetTeamValues } from '../storage';
import { PrivacyNotice } from './PrivacyNotice';

/** The one press between a trail's poster or station and its first task. */
export function StartVisit({ hunt }: { hunt: Hunt }) {
  const game = useGame();
  const { session } = useGameState();
  const action = useAction();
  const open = !['draft', 'over'].includes(phaseOf(hunt, useNow(10_000)));

  async function start() {
    forgetTeamValues();
    // The screen of a station sends its code, and goes on to the task there.
    const atStation = !!openedCodes.station.get();
    navigate(atStation ? 'c' : '', { replace: true });
    await game.register({}, '', { start: true });
    // A node of version 2.1 does not start the clock with the join. If a start has failed, this request gets the error.
    if (game.state.get().team?.clock?.state === 'ready') await game.startClock();
    if (!atStation) openFirstTask(game);
  }
  return (
    <>
      <div className="card stack">
        {open && session === 'expired' && <Callout tone="info">{t.visit.again}</Callout>}
        {!open && <Callout tone="warn">{t.visit.notOpen}</Callout>}
        <Button variant="primary" icon={Play} busy={action.busy} disabled={!open} onClick={() => action.run(start)}>
          {t.visit.start}
        </Button>
        <Alert>{action.error}</Alert>
        <p className="muted small center">{t.visit.help}</p>
      </div>
      {hunt.description && <Markdown text={hunt.description} />}
      <PrivacyNotice privacy={hunt.privacy} />
    </>
  );
}

export function openFirstTask(game: Game): void {
  const first = game.state.get().clues.find(isOpen);
  navigate(first ? `clues/${first.id}` : '', { replace: true, scroll: true });
}
