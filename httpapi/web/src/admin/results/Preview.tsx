/** What a correction would do to the results, before it is made. */

import { results } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import {
  api,
  body,
  errorMessage,
  LONG_TIMEOUT,
  useHunt,
  useQuery,
  withTimeout,
  type Live,
  type Schemas,
} from '../data';
import { tableOf } from './changes';
import { PlacesTable } from './PlacesTable';

const t = results.preview;

/** A preview may read all guesses, so it is not repeated by itself while a dialog is open. */
const NO_REPEAT = 3_600_000;

type Preview = Schemas['ResultsPreview'];

export function usePreview(correction: Schemas['NewResultsPreview']): Live<Preview> {
  const { id: hunt } = useHunt();
  const request = { params: { path: { hunt } }, body: correction, ...withTimeout(LONG_TIMEOUT) };
  const read = () => body(api.POST('/v1/hunts/{hunt}/results/preview', request));
  return useQuery(JSON.stringify(correction), read, { interval: NO_REPEAT });
}

interface Props {
  preview: Live<Preview>;
  /** The team that the correction is about, if it is only one. */
  team?: string;
}

/** The teams whose rank, score or time would change. A failed preview does not prevent the correction. */
export function ChangedPlaces({ preview: { data, error }, team }: Props) {
  const hunt = useHunt();
  if (!data) return <p className="muted small">{error ? `${t.failed} ${errorMessage(error)}` : t.loading}</p>;
  const { rows, more } = tableOf(hunt, data.places, data.total_places, team);
  if (rows.length + more === 0) return <Callout tone="neutral">{t.none}</Callout>;
  return <PlacesTable rows={rows} more={more} />;
}
