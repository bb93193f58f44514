import { useId, useState } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import { format } from '../../i18n';
import { prizes as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { api, body, useHunt, useQuery, type Schemas } from '../data';
import { FormDialog, Loaded, SearchBox } from '../ui';

type Candidate = Schemas['Candidate'] & { rank?: number; division?: string };

const words = text.give;
const SHOWN = 5;

interface Props {
  prize: Schemas['Prize'];
  onClose: () => void;
}

/**
 * Gives a prize that is left to a team. It proposes the next solvers of the prize's clue or, without a clue, the
 * leaders of the results. It finds any other team by its name.
 */
export function GiveDialog({ prize, onClose }: Props) {
  const hunt = useHunt();
  const path = { hunt: hunt.id, prize: prize.id };
  const name = useId();
  const [typed, setTyped] = useState('');
  const [picked, setPicked] = useState<string>();
  const search = typed.trim();

  async function readLeaders(): Promise<Candidate[]> {
    const holders = (prize.winners ?? []).filter(({ revoked }) => !revoked).map(({ team }) => team);
    const params = {
      path: { hunt: hunt.id },
      query: { page_size: SHOWN + holders.length, consistency: 'strong' as const },
    };
    const { leaderboard } = await body(api.GET('/v1/hunts/{hunt}/leaderboard', { params }));
    return leaderboard
      .filter(({ team, rank }) => rank && !holders.includes(team))
      .slice(0, SHOWN)
      .map(({ team, name, rank, division }) => ({ team, team_name: name, rank, division }));
  }
  async function read(): Promise<Candidate[]> {
    if (!search && prize.by_staff) return readLeaders();
    if (!search) {
      const { candidates } = await body(api.GET('/v1/hunts/{hunt}/prizes/{prize}/candidates', { params: { path } }));
      return candidates.slice(0, SHOWN);
    }
    const params = { path: { hunt: path.hunt }, query: { search, page_size: SHOWN } };
    const { teams } = await body(api.GET('/v1/hunts/{hunt}/teams', { params }));
    return teams.map(({ id, name, division }) => ({ team: id, team_name: name, division }));
  }
  const query = useQuery(search, read, { interval: 60_000 });

  // Only the next solver is selected without a click. A prize without a clue need not be meant for the leader.
  const proposed = search || prize.by_staff ? undefined : query.data?.[0];
  const listed = query.data?.find(({ team }) => team === picked) ?? proposed;
  const give = () =>
    api.POST('/v1/hunts/{hunt}/prizes/{prize}/awards', { params: { path }, body: { team: listed!.team } });

  // Teams of different divisions can have the same name, and a voucher that the wrong team has seen is spent.
  function describe({ rank, solved_at, division }: Candidate) {
    const standing = rank ? text.place({ rank }) : solved_at && format.exactTime(solved_at);
    return [standing, divisionTitle(hunt, division)].filter(Boolean).join(' · ');
  }
  const heading = prize.by_staff ? words.leaders : words.next;
  return (
    <FormDialog title={prize.title} action={words.confirm} disabled={!listed} onSubmit={give} onClose={onClose}>
      {prize.by_staff && hunt.frozen && <Callout tone="warn">{words.frozen}</Callout>}
      <div className="row">
        <SearchBox label={words.search} value={typed} onChange={setTyped} />
      </div>
      <Loaded query={query}>
        {(candidates) => (
          <fieldset className="prize-candidates">
            <legend>{search ? words.found : heading}</legend>
            {candidates.map((team) => (
              <label key={team.team} className="checkbox">
                <input type="radio" name={name} checked={team === listed} onChange={() => setPicked(team.team)} />
                <span>
                  <bdi>{team.team_name}</bdi> <span className="muted small">{describe(team)}</span>
                </span>
              </label>
            ))}
            {candidates.length === 0 && <p className="muted">{words.none}</p>}
          </fieldset>
        )}
      </Loaded>
      <p className="muted small">
        {prize.by_staff && words.leadersHelp} {words.help}
      </p>
    </FormDialog>
  );
}
