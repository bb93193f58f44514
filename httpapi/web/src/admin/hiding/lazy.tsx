/** The editor's parts for a party. They need the pictures and texts of all places, which other hunts do not load. */

import { lazy, Suspense, useMemo, type ComponentProps } from 'preact/compat';
import { NEVER, useQuery } from '../data/query';
import type { JsonObject } from '../editor/json';
import { isParty } from './party';

const Field = lazy(() => import('./HidingPlaceField'));

export function HidingPlace(props: ComponentProps<typeof Field>) {
  return (
    <Suspense fallback={null}>
      <Field {...props} />
    </Suspense>
  );
}

export function useHidingProblems(document: JsonObject) {
  const load = async () => (isParty(document) ? import('./problems') : undefined);
  const loaded = useQuery(String(isParty(document)), load, { interval: NEVER }).data;
  return useMemo(() => (loaded && isParty(document) ? loaded.hidingProblems(document) : []), [loaded, document]);
}
