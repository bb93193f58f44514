import { useGame } from '../../data';
import { t } from '../../i18n';
import { Callout } from '../../ui/Callout';
import { Confirm } from '../../ui/Dialog';
import { isOpen } from '../clues/summary';
import { useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import { useEntries } from './entries';

interface Props {
  /** The guess is known to be the code of the finish. */
  certain?: boolean;
  onConfirm: () => void;
  onClose: () => void;
}

/** Asks before a guess that ends the team's play. */
export function FinishDialog({ certain, ...rest }: Props) {
  const stillOpen = usePlay().clues.filter((clue) => isOpen(clue) && !clue.finish).length;
  return (
    <Confirm title={t.clue.finishTitle} action={t.clue.finish} {...rest}>
      <p>{certain ? t.clue.finishCodeHelp : t.clue.finishHelp}</p>
      <p>{t.clue.finishUnsent}</p>
      {stillOpen > 0 && <Callout tone="warn">{t.clue.finishOpen({ n: stillOpen })}</Callout>}
    </Confirm>
  );
}

/**
 * Asks once about each code that the server rejected because it would finish. It belongs on every screen, since a code
 * that was queued offline may be sent at any time.
 */
export function FinishQuestion() {
  const game = useGame();
  const [asked, setAsked] = useTeamValue<string[]>('finish', []);
  const keys = useEntries().flatMap(({ key, problem }) => (problem?.code === 'would_finish' ? key : []));
  const finished = usePlay().clock.state === 'finished';
  const key = keys.find((key) => !asked.includes(key));
  if (!key || finished) return null;
  return <FinishDialog certain onConfirm={() => game.confirmFinish(key)} onClose={() => setAsked(keys)} />;
}
