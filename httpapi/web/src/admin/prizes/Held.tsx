import type { Update } from '../../data/stream';
import { prizes as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { api, body, NEVER, useAction, useHunt, useQuery, type Schemas } from '../data';
import { toast } from '../ui';

const words = text.held;

/** The options of a query about prizes. A `progress` event with a clue is a wrong guess, which changes none. */
export const FOLLOW_PRIZES = {
  on: (update: Update) => update.type === 'hunt' || (update.type === 'progress' && !update.data.clue),
  spacing: 2000,
  interval: NEVER,
};

/** The wins beyond a prize's limit per address, with a button for each address. */
export function Held({ prize }: { prize: Schemas['Prize'] }) {
  const params = { path: { hunt: useHunt().id, prize: prize.id } };
  const read = () => body(api.GET('/v1/hunts/{hunt}/prizes/{prize}/held', { params }));
  const { data } = useQuery('', read, FOLLOW_PRIZES);
  const { busy, error, run } = useAction();
  if (!data?.teams) return null;

  const approve = async (team: string) =>
    toast(words.done(await body(api.POST('/v1/hunts/{hunt}/prizes/{prize}/approve', { params, body: { team } }))));
  return (
    <Callout tone="warn" title={words.title({ n: data.teams })}>
      <p>{words.why({ limit: prize.per_address ?? 0 })}</p>
      <ul className="prize-held plain">
        {data.addresses.map(({ teams, first }) => (
          <li key={first.team} className="row">
            <span className="grow">{words.group({ team: first.team_name, n: teams - 1 })}</span>
            <Button busy={busy} onClick={() => void run(() => approve(first.team))}>
              {words.action}
            </Button>
          </li>
        ))}
      </ul>
      <Alert>{error}</Alert>
    </Callout>
  );
}
