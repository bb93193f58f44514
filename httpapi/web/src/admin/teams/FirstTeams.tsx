import { lazy, Suspense } from 'preact/compat';
import { useObservable } from '../../data/live';
import { Cell } from '../../data/observable';

const PasteDialog = lazy(async () => ({ default: (await import('./PasteDialog')).PasteDialog }));

/** A list that was entered for a new hunt. Only a hunt that exists can read it. */
export const firstTeams = new Cell<{ hunt: string; list: string } | undefined>(undefined);

/** Opens "Paste a list" with that list, above the first page of the new hunt. */
export function FirstTeams({ hunt }: { hunt: string }) {
  const waiting = useObservable(firstTeams);
  if (waiting?.hunt !== hunt) return null;

  return (
    <Suspense fallback={null}>
      <PasteDialog initial={waiting.list} onClose={() => firstTeams.set(undefined)} />
    </Suspense>
  );
}
