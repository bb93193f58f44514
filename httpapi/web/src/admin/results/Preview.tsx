/** What a correction would do to the results, before it is made. */

import { ArrowRight } from 'lucide-preact';
import type { ReactNode } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import { format } from '../../i18n';
import { results } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { api, body, errorMessage, useHunt, useQuery, withTimeout, type Live, type Schemas } from '../data';
import { Table, type Column } from '../ui';
import { changesRank, changesScore, shownRank, visibleChanges, type Change, type Ranking } from './changes';
import { Place } from './Place';
import './preview.css';

const t = results.preview;

/** The longest time that the server allows a request, in seconds. */
const TIMEOUT = 60;
/** A preview may read all guesses, so it is not repeated by itself while a dialog is open. */
const NO_REPEAT = 3_600_000;

type Preview = Schemas['ResultsPreview'];

export function usePreview(correction: Schemas['NewResultsPreview']): Live<Preview> {
  const { id: hunt } = useHunt();
  const request = {
    params: { path: { hunt } },
    headers: { 'Cairn-Timeout': `${TIMEOUT}s` },
    body: correction,
    ...withTimeout((TIMEOUT + 5) * 1000),
  };
  const read = () => body(api.POST('/v1/hunts/{hunt}/results/preview', request));
  return useQuery(JSON.stringify(correction), read, { interval: NO_REPEAT });
}

interface Props {
  preview: Live<Preview>;
  /** The team that the correction is about, if it is only one. */
  team?: string;
}

/** The teams whose rank or score would change. A failed preview does not keep anyone from making the correction. */
export function ChangedPlaces({ preview: { data, error }, team }: Props) {
  const hunt = useHunt();
  if (!data) return <p className="muted small">{error ? `${t.failed} ${errorMessage(error)}` : t.loading}</p>;
  const rows = visibleChanges(data.places, team);
  const more = data.total_places - data.places.length;
  if (rows.length + more === 0) return <Callout tone="neutral">{t.none}</Callout>;

  const hasDivisions = rows.some(({ before, after }) => before.division || after.division);
  const hasScores = rows.some(({ before, after }) => before.score !== 0 || after.score !== 0);
  const name = ({ name, before, after }: Change) => (
    <>
      <strong dir="auto">{name}</strong>
      {(before.division || after.division) && (
        <span className="facts">
          <FromTo before={divisionTitle(hunt, before.division)} after={divisionTitle(hunt, after.division)} />
        </span>
      )}
    </>
  );
  const columns: (Column<Change> | false)[] = [
    { header: results.standings.team, cell: name },
    hasDivisions && { header: t.inDivision, cell: (change) => <Ranks change={change} by="division_rank" /> },
    {
      header: hasDivisions ? t.overall : results.standings.rank,
      cell: (change) => <Ranks change={change} by="rank" />,
    },
    hasScores && {
      header: results.standings.score,
      kind: 'number',
      optional: hasDivisions && !rows.some(changesScore),
      cell: ({ before, after }) => <FromTo before={format.number(before.score)} after={format.number(after.score)} />,
    },
  ];
  return (
    <div className="changed-places">
      <Table label={t.title} columns={columns.filter((c) => !!c)} rows={rows} rowKey={({ team }) => team} />
      {more > 0 && <p className="muted small">{t.more({ n: more })}</p>}
    </div>
  );
}

function Ranks({ change, by }: { change: Change; by: Ranking }) {
  const words = (place: Change['before']) => (place.status ? results.statuses[place.status].label : '–');
  const show = (place: Change['before']) => (shownRank(place, by) ? <Place rank={place[by]!} /> : words(place));
  return <FromTo before={changesRank(change, by) ? show(change.before) : undefined} after={show(change.after)} />;
}

function FromTo({ before, after }: { before?: ReactNode; after: ReactNode }) {
  return (
    <span className="from-to">
      {before !== undefined && before !== after && (
        <>
          <span className="from">{before}</span>
          <ArrowRight className="directional" role="img" aria-hidden={false} aria-label={t.becomes} />
        </>
      )}
      <span>{after}</span>
    </span>
  );
}
