import { ArrowRight } from 'lucide-preact';
import { t } from '../../i18n';
import { Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { Solution } from '../clues/Solution';
import { nextOpen } from '../clues/summary';
import type { Clue } from '../data';
import { usePlay } from '../usePlay';

/**
 * Leads on from a quiz question that the team got wrong. The solution precedes the link, which would push it off a small
 * screen. `judged` means that the verdict is on the screen already.
 */
export function Spent({ clue, judged }: { clue: Clue; judged: boolean }) {
  const { clues, phase } = usePlay();
  const next = phase === 'ended' ? undefined : nextOpen(clues, clue);
  return (
    <div className="stack form spent">
      {!judged && <Callout tone="bad" title={t.verdict.incorrect} />}
      <Solution clue={clue} />
      {next && <p>{t.clue.spent.help}</p>}
      <Link to={next ? `clues/${next.id}` : ''} className="button primary">
        {next ? t.verdict.nextClue : phase === 'ended' ? t.results.open : t.verdict.next}{' '}
        <ArrowRight className="directional" />
      </Link>
    </div>
  );
}
