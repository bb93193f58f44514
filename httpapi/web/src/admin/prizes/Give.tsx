import { useId, useState } from 'preact/compat';
import { format } from '../../i18n';
import { prizes as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { api, body, useHunt, useQuery, type Schemas } from '../data';
import { FormDialog, Loaded, SearchBox } from '../ui';

type Candidate = Schemas['Candidate'];

const words = text.give;
const SHOWN = 5;

/** Gives a prize that is left to a team. It proposes the next in line, and finds any other by its name. */
export function GiveDialog({ prize, onClose }: { prize: Schemas['Prize']; onClose: () => void }) {
  const hunt = useHunt();
  const path = { hunt: hunt.id, prize: prize.id };
  const whileFrozen = !!prize.ranks && !!hunt.frozen;
  const name = useId();
  const [typed, setTyped] = useState('');
  const [picked, setPicked] = useState<string>();
  const search = typed.trim();

  async function read(): Promise<Candidate[]> {
    if (!search) {
      const { candidates } = await body(api.GET('/v1/hunts/{hunt}/prizes/{prize}/candidates', { params: { path } }));
      return candidates.slice(0, SHOWN);
    }
    const params = { path: { hunt: path.hunt }, query: { search, page_size: SHOWN } };
    const { teams } = await body(api.GET('/v1/hunts/{hunt}/teams', { params }));
    return teams.map(({ id, name }) => ({ team: id, team_name: name }));
  }
  const query = useQuery(search, read, { interval: 60_000 });

  // Only the next in line is selected without a click.
  const listed = query.data?.find(({ team }) => team === picked) ?? (search ? undefined : query.data?.[0]);
  const give = () =>
    api.POST('/v1/hunts/{hunt}/prizes/{prize}/awards', {
      params: { path },
      body: { team: listed!.team, while_frozen: whileFrozen },
    });
  return (
    <FormDialog title={prize.title} action={words.confirm} disabled={!listed} onSubmit={give} onClose={onClose}>
      <div className="row">
        <SearchBox label={words.search} value={typed} onChange={setTyped} />
      </div>
      <Loaded query={query}>
        {(candidates) => (
          <fieldset className="prize-candidates">
            <legend>{search ? words.found : words.next}</legend>
            {candidates.map(({ team, team_name, rank, solved_at }) => (
              <label key={team} className="checkbox">
                <input type="radio" name={name} checked={team === listed?.team} onChange={() => setPicked(team)} />
                <span>
                  <bdi>{team_name}</bdi>{' '}
                  <span className="muted small">
                    {rank ? text.place({ rank }) : solved_at && format.exactTime(solved_at)}
                  </span>
                </span>
              </label>
            ))}
            {candidates.length === 0 && <p className="muted">{words.none}</p>}
          </fieldset>
        )}
      </Loaded>
      <p className="muted small">{words.help}</p>
      {whileFrozen && <Callout tone="warn">{text.award.obstacles.frozen}</Callout>}
    </FormDialog>
  );
}
