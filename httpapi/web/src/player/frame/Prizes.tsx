import { lazy, Suspense, use } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { PreviewGame } from '../data';
import type { Props } from '../prizes/PrizeView';
import { usePlay } from '../usePlay';

// The game goes on if it cannot be loaded.
const PrizeView = lazy(() => import('../prizes/PrizeView').catch(() => ({ default: Reload })));

function Reload({ show }: Props) {
  return show === 'all' ? <Button onClick={() => location.reload()}>{t.common.reload}</Button> : null;
}

/** The place of prizes on a screen. Only a hunt that has some loads their code. */
export function Prizes(props: Props) {
  const { hunt, team } = usePlay();
  if (use(PreviewGame) || !(hunt.has_prizes || team.prizes)) return null;
  return (
    <Suspense fallback={null}>
      <PrizeView {...props} />
    </Suspense>
  );
}
