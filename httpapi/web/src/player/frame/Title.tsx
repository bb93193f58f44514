import { use, useEffect, useRef } from 'preact/compat';
import { t } from '../../i18n';
import { PreviewGame, useGameState } from '../data';

/** A screen's heading. It names the tab and takes the focus, so that screen readers announce the new screen. */
export function Title({ children, className }: { children: string; className?: string }) {
  const ref = useRef<HTMLHeadingElement>(null);
  const hunt = useGameState().hunt?.title;
  const preview = use(PreviewGame);
  useEffect(() => ref.current?.focus({ preventScroll: true }), []);
  useEffect(() => {
    if (!preview)
      document.title = hunt && hunt !== children ? t.common.pageTitle({ screen: children, hunt }) : children;
  }, [children, hunt]);
  return (
    <h1 ref={ref} className={className} tabIndex={-1}>
      <bdi>{children}</bdi>
    </h1>
  );
}
