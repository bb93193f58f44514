import { ListX, X } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Empty } from '../../ui/Empty';
import { api, body, useHunt, useQuery } from '../data';
import { Loaded, Panel, SearchBox, Select } from '../ui';
import { useClues } from './clues';
import { Guesses, type Verdict } from './Guesses';

const t = live.feed;
const ROWS = 30;

/** The milliseconds without typing after which the search is sent. */
const TYPING_PAUSE = 300;

interface Filters {
  clue?: string;
  verdict?: Verdict;
  answer?: string;
  team?: { id: string; name: string };
  /** Absent on the first page, which is the only one that follows new guesses. */
  page_token?: string;
}

const verdicts = Object.entries(t.verdicts).map(([value, label]) => ({ value: value as Verdict, label }));

export function Feed() {
  const { id: hunt } = useHunt();
  const { options } = useClues();
  const [filters, setFilters] = useState<Filters>({});
  const filter = (change: Filters) => setFilters((filters) => ({ ...filters, page_token: undefined, ...change }));
  const [search, setSearch] = useState('');
  useEffect(() => {
    const answer = search.trim() || undefined;
    const timer = answer === filters.answer ? undefined : setTimeout(filter, TYPING_PAUSE, { answer });
    return () => clearTimeout(timer);
  }, [search]);

  const { team, page_token, ...rest } = filters;
  const query = { ...rest, team: team?.id, page_token, page_size: ROWS };
  const page = useQuery(
    JSON.stringify(query),
    () => body(api.GET('/v1/hunts/{hunt}/submissions', { params: { path: { hunt }, query } })),
    { on: page_token ? [] : ['submission', 'progress'], spacing: 1000, keep: true },
  );
  const next = page.data?.next_page_token;

  return (
    <Panel title={t.title} flush>
      <div className="live-filters">
        <SearchBox label={t.search} value={search} onChange={setSearch} />
        <Select
          compact
          label={t.clue}
          options={[{ value: '', label: t.allClues }, ...options]}
          value={filters.clue ?? ''}
          onChange={(clue) => filter({ clue: clue || undefined })}
        />
        <Select
          compact
          label={t.verdict}
          options={[{ value: '' as const, label: t.allVerdicts }, ...verdicts]}
          value={filters.verdict ?? ''}
          onChange={(verdict) => filter({ verdict: verdict || undefined })}
        />
        {team && (
          <Button aria-label={t.allTeams({ team: team.name })} onClick={() => filter({ team: undefined })}>
            <bdi>{team.name}</bdi> <X />
          </Button>
        )}
      </div>
      <Loaded query={page}>
        {({ submissions }) => (
          <>
            <Guesses label={t.title} guesses={submissions} onTeam={(team) => filter({ team })} />
            {submissions.length === 0 && (
              <Empty icon={ListX} title={Object.values(filters).some(Boolean) ? t.noMatch : t.none} />
            )}
          </>
        )}
      </Loaded>
      {(page_token || next) && (
        <div className="live-pager row wrap">
          {page_token && <Button onClick={() => filter({})}>{t.newest}</Button>}
          {next && <Button onClick={() => filter({ page_token: next })}>{t.older}</Button>}
        </div>
      )}
    </Panel>
  );
}
