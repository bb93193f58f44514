/** What a link or a code does on a phone that has already joined. */

import { useEffect, useMemo } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { focusOnMount } from '../../ui/focus';
import { navigate, usePath } from '../../ui/router';
import { asApiError, useConnection, useGame, useGameState, type Game } from '../data';
import { invitedCode, openedCodes } from '../openedLinks';
import { useCell } from '../storage';
import { usePlay } from '../usePlay';
import { isPersonal } from './forms';
import { NextRun } from './runs';

const withoutFormatting = (code: string) => code.replace(/[\s-]/g, '').toUpperCase();

/** Joins a team without a form. At a party, the scan of the start slip also starts the clock. */
export async function joinAtOnce(game: Game, code: string, occasion?: string): Promise<void> {
  await game.join(code, game.state.get().player, { start: occasion === 'party' });

  // A node of version 2.1 does not start the clock with the join. If a start has failed, this request gets the error.
  const { hunt, team } = game.state.get();
  if (hunt?.occasion === 'party' && team?.clock?.state === 'ready') await game.startClock();
}

/** Goes on to the station that is waiting, or to the first screen. */
export function openGame(): void {
  navigate(openedCodes.station.get() ? 'c' : '', { replace: true, scroll: true });
}

/**
 * Reports whether the page was opened by the link of the phone's own team. That link opens the stored game at once, so
 * it needs no signal. The stored state outlives a cookie that was cleared, so the team is joined again meanwhile.
 */
export function useOwnLink(): boolean {
  const game = useGame();
  const { session, team } = useGameState();
  const [code, setCode] = useCell(openedCodes.join);
  const offline = useConnection() === 'offline';
  const atLink = usePath() === 'join';

  // This is decided once for each link. Otherwise a link would become the team's own by joining it.
  const wasOwn = useMemo(
    () => session === 'joined' && !!code && withoutFormatting(code) === withoutFormatting(team?.join_code ?? ''),
    [code, session === 'loading'],
  );
  const isOwn = wasOwn && session === 'joined';

  useEffect(() => void (isOwn && atLink && openGame()), [isOwn, atLink]);
  useEffect(() => {
    if (!isOwn || offline) return;
    joinAtOnce(game, code).then(
      () => setCode(''),
      (error) => asApiError(error).code === 'offline' || setCode(''),
    );
  }, [isOwn, offline]);
  return isOwn;
}

/** Asks a player who has brought the registration code whether they are the one who is signed in. */
export function Returning({ onContinue, onOther }: { onContinue: () => void; onOther: () => void }) {
  const { hunt, team, phase } = usePlay();
  return (
    <div className="stack form">
      <h2 ref={focusOnMount} tabIndex={-1}>
        {t.join.signedIn({ team: team.name })}
      </h2>
      {phase === 'ended' && invitedCode() && <NextRun />}
      <Button variant="primary" onClick={onContinue}>
        {t.join.continueAs({ team: team.name })}
      </Button>
      <Button onClick={onOther}>{isPersonal(hunt) ? t.join.otherPerson : t.join.otherTeam}</Button>
    </div>
  );
}
