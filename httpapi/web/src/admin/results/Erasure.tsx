import { Eraser } from 'lucide-preact';
import { useState } from 'preact/compat';
import { parseDuration } from '../../data/time';
import { format } from '../../i18n';
import { results } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { api, body, LONG_TIMEOUT, useHunt, withTimeout, type Team } from '../data';
import { useRetention } from '../frame/Retention';
import { Checkbox, ConfirmAction, Panel, toast } from '../ui';
import { NamedResultsLink } from './downloads';

const t = results.erase;
const KINDS = ['photos', 'positions', 'nicknames', 'questions'] as const;

interface Props {
  running: boolean;
  /** Limits the erasure to one team. */
  team?: Team;
}

export function Erasure({ running, team }: Props) {
  const { solo } = useHunt();
  const [open, setOpen] = useState(false);
  return (
    <Panel title={t.title} hint={solo ? t.helpWithNames : t.help}>
      {!team && <Schedule />}
      <Button variant="danger" icon={Eraser} onClick={() => setOpen(true)}>
        {t.open}
      </Button>
      {open && <EraseDialog running={running} team={team} onClose={() => setOpen(false)} />}
    </Panel>
  );
}

function Schedule() {
  const hunt = useHunt();
  const retain = parseDuration(hunt.privacy?.retain);
  const { first_at: first, last_at: last, expired = 0 } = useRetention(hunt) ?? {};
  if (!retain) return <Callout tone={hunt.privacy?.retain ? 'neutral' : 'warn'}>{t.kept}</Callout>;

  const period = format.period(retain);
  const erases = hunt.solo ? t.retainedWithNames : t.retained;
  const describe = hunt.registration === 'visitors' ? t.retainedVisitors : erases;
  return (
    <Callout
      tone="info"
      title={
        first &&
        last &&
        t.dates({ first: format.time(first), last: format.time(last), same: format.time(first) === format.time(last) })
      }
    >
      {expired > 0 && t.expired({ teams: expired })} {describe({ period })}
    </Callout>
  );
}

function EraseDialog({ running, team, onClose }: Props & { onClose: () => void }) {
  const { id: hunt, solo } = useHunt();
  const [kinds, setKinds] = useState({ photos: true, positions: true, nicknames: true, questions: true });
  const [teams, setTeams] = useState(0);

  async function erase() {
    const sum = { teams: 0, photos: 0, submissions: 0, delayed: false };
    let page_token: string | undefined;
    try {
      do {
        const request = { params: { path: { hunt } }, body: { ...kinds, teams: team && [team.id], page_token } };
        const step = await body(api.POST('/v1/hunts/{hunt}/erase', { ...request, ...withTimeout(LONG_TIMEOUT) }));
        for (const count of ['teams', 'photos', 'submissions'] as const) sum[count] += step[count];
        sum.delayed ||= !!step.delayed;
        setTeams(sum.teams);
        page_token = step.next_page_token;
      } while (page_token);
    } finally {
      setTeams(0);
    }
    toast(t.done({ photos: sum.photos, events: sum.submissions }) + (sum.delayed ? ` ${t.delayed}` : ''));
  }

  return (
    <ConfirmAction
      title={team ? t.dialogOf({ team: team.name }) : t.dialog}
      action={t.action}
      danger
      phrase={team ? undefined : hunt}
      disabled={!KINDS.some((kind) => kinds[kind])}
      onSubmit={erase}
      onClose={onClose}
    >
      {solo && kinds.nicknames && (
        <Callout tone="warn" title={t.losesNames}>
          <NamedResultsLink />
        </Callout>
      )}
      <div>
        {KINDS.map((kind) => (
          <Checkbox
            key={kind}
            {...t.kinds[kind === 'nicknames' && solo ? 'names' : kind]}
            value={kinds[kind]}
            onChange={(value) => setKinds({ ...kinds, [kind]: value })}
          />
        ))}
      </div>
      <Callout tone="bad" title={t.warning}>
        {t.warningHelp} {running && t.running}
      </Callout>
      {teams > 0 && <p role="status">{t.progress({ teams })}</p>}
    </ConfirmAction>
  );
}
