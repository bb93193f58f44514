import {
  KeyRound,
  LogOut,
  MessageSquare,
  Pencil,
  RotateCcw,
  Scale,
  SearchX,
  SlidersHorizontal,
  Trash2,
} from 'lucide-preact';
import { useState } from 'preact/compat';
import { categoryTitles, divisionTitle } from '../../data/divisions';
import { phaseOf, timeLeft } from '../../data/phase';
import { parseDuration } from '../../data/time';
import { format } from '../../i18n';
import { live, results, teams as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Empty } from '../../ui/Empty';
import { navigate } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { api, body, useHunt, useNow, useQuery, type Team } from '../data';
import { finishedBeforeEnd } from '../live/cells';
import { AnnounceDialog } from '../live/Notices';
import { RejudgeDialog } from '../repair/RejudgeDialog';
import { Erasure } from '../results/Erasure';
import { useRoute } from '../route';
import { Checkbox, ConfirmAction, Loaded, Menu, Page, Panel, Stat, Stats, toast } from '../ui';
import { AdjustDialog, type Preset } from './AdjustDialog';
import { clueCount } from './divisions';
import { EditDialog, type TeamDialogProps } from './forms';
import { Invitation } from './Invitation';
import { clueTitle, followTeam, nextClockChange, TeamChips } from './shared';
import { TeamClues } from './TeamClues';
import { Timeline } from './Timeline';

type Destructive = 'code' | 'signOut' | 'reset' | 'delete';

export default function TeamPage() {
  const hunt = useHunt();
  const id = useRoute().rest[0]!;
  const params = { path: { hunt: hunt.id, team: id }, query: { rank: true } };
  const query = useQuery(id, () => body(api.GET('/v1/hunts/{hunt}/teams/{team}', { params })), {
    ...followTeam(id),
    interval: 4000, // another team's solve can lower the score
    changesAt: (team) => nextClockChange(hunt, [team]),
  });
  const [view, setView] = useState<'timeline' | 'clues'>('timeline');
  const [dialog, setDialog] = useState<'edit' | 'message' | Destructive | Preset>();
  const [rejudging, setRejudging] = useState(false);
  const back = { to: `h/${hunt.id}/teams`, label: text.title };

  const [team, missing] = [query.data, query.error?.code === 'not_found'];
  if (!team || missing) {
    return (
      <Page title={id} back={back}>
        {missing ? (
          <Empty icon={SearchX} title={text.missing}>
            {text.missingHelp}
          </Empty>
        ) : (
          <Loaded query={query}>{() => null}</Loaded>
        )}
      </Page>
    );
  }
  const props = { team, onClose: () => setDialog(undefined) };

  // A team that was entered in the wrong division may have played the right course, which only a rejudge finds.
  async function offerRejudge() {
    const request = { params: { path: { hunt: hunt.id } }, body: { team: id, dry_run: true } };
    const preview = await body(api.POST('/v1/hunts/{hunt}/rejudge', request)).catch(() => undefined);
    if (preview?.changes.length !== 0) setRejudging(true); // after a failure, the dialog tries again
  }

  const actions = (
    <>
      <Button icon={MessageSquare} onClick={() => setDialog('message')}>
        {text.message.open}
      </Button>
      <Button variant="primary" icon={SlidersHorizontal} onClick={() => setDialog({ kind: 'points' })}>
        {text.adjust.open}
      </Button>
      <Menu
        label={text.more}
        items={[
          { label: text.edit.title, icon: Pencil, onSelect: () => setDialog('edit') },
          { label: live.rejudge.action, icon: Scale, onSelect: () => setRejudging(true) },
          { label: text.confirm.code.action, icon: KeyRound, onSelect: () => setDialog('code') },
          { label: text.confirm.signOut.action, icon: LogOut, onSelect: () => setDialog('signOut') },
          { label: text.confirm.reset.action, icon: RotateCcw, danger: true, onSelect: () => setDialog('reset') },
          { label: text.confirm.delete.action, icon: Trash2, danger: true, onSelect: () => setDialog('delete') },
        ]}
      />
    </>
  );
  const subtitle = (team.division || team.categories || team.kind !== 'normal' || team.status !== 'active') && (
    <>
      {team.division && <span>{text.division({ name: divisionTitle(hunt, team.division) })}</span>}
      {team.categories && <bdi>{categoryTitles(hunt, team.categories)}</bdi>}
      <TeamChips team={team} />
    </>
  );
  return (
    <Page title={team.name} subtitle={subtitle} back={back} actions={actions}>
      <Figures team={team} />
      <div className="team-layout">
        <div className="stack">
          <Segmented
            label={text.view}
            options={[
              { value: 'timeline', label: text.timeline.title },
              { value: 'clues', label: text.clues.title },
            ]}
            value={view}
            onChange={setView}
          />
          {view === 'timeline' ? <Timeline team={team} /> : <TeamClues team={team} onAdjust={setDialog} />}
        </div>
        <div className="stack">
          <Panel title={text.invite.title}>
            <Invitation team={team} />
          </Panel>
          <Panel
            title={text.details}
            actions={
              <Button icon={Pencil} onClick={() => setDialog('edit')}>
                {text.edit.open}
              </Button>
            }
          >
            <Details team={team} />
          </Panel>
          <Erasure team={team} running={hunt.state !== 'closed'} />
        </div>
      </div>
      {dialog === 'edit' ? (
        <EditDialog {...props} onMoved={offerRejudge} />
      ) : dialog === 'message' ? (
        <AnnounceDialog {...props} />
      ) : typeof dialog === 'object' ? (
        <AdjustDialog preset={dialog} {...props} />
      ) : (
        dialog && <ConfirmDestructive what={dialog} {...props} />
      )}
      {rejudging && <RejudgeDialog team={id} onClose={() => setRejudging(false)} />}
    </Page>
  );
}

/** Whether the team is the only one with a rank, which then means nothing. */
function useIsAlone({ rank }: Team): boolean {
  const params = { path: { hunt: useHunt().id }, query: { page_size: 1 } };
  const read = async () =>
    rank === 1 && !(await body(api.GET('/v1/hunts/{hunt}/leaderboard', { params }))).next_page_token;
  return !!useQuery(String(rank), read).data;
}

function Figures({ team }: { team: Team }) {
  const [hunt, now] = [useHunt(), useNow()];
  const alone = useIsAlone(team);
  const isLesson = hunt.occasion === 'lesson';
  const { state: own = 'waiting', deadline, elapsed } = team.clock ?? {};
  // A hunt that allows unranked play keeps the clock running after its end.
  const state = own === 'running' && !deadline && phaseOf(hunt, now) === 'over' ? 'over' : own;
  const time = timeLeft(hunt, team.clock, now);
  // The solves of deleted clues may exceed this.
  const total = clueCount(hunt, team.division);

  let clock = { label: text.clock.title, value: text.clock.states[state] };
  if (elapsed) clock = { label: text.clock.finishedIn, value: format.elapsed(parseDuration(elapsed)) };
  else if (time && (state === 'running' || state === 'paused' || state === 'late')) {
    const label = text.clock[state === 'paused' && !time.stopped ? 'running' : state];
    clock = { label, value: format.clock(state === 'late' ? -time.left : time.left) };
  } else if (state === 'over' && finishedBeforeEnd(hunt, team.solves, total)) {
    clock.value = text.clock.states.finished;
  }

  return (
    <Stats>
      <Stat label={text.fields.score}>{format.number(team.score)}</Stat>
      {!alone && !(isLesson && hunt.leaderboard === 'none') && (
        <Stat label={text.fields.rank}>
          {team.rank ? format.number(team.rank) : '–'}{' '}
          {team.place_status && <small>{results.statuses[team.place_status].label}</small>}
          {team.division_rank && <small>{text.inDivision({ rank: format.number(team.division_rank) })}</small>}
        </Stat>
      )}
      <Stat label={text.fields.solved}>
        {format.number(team.solves)} {team.solves <= total && <small>{text.of({ total: format.number(total) })}</small>}
      </Stat>
      {(!(isLesson || hunt.occasion === 'photos') || time) && (
        <Stat label={clock.label} tone={state === 'late' ? 'bad' : undefined}>
          {clock.value}
        </Stat>
      )}
    </Stats>
  );
}

function Details({ team }: { team: Team }) {
  const hunt = useHunt();
  const start = team.clock?.starts_at;
  const limit = team.time_limit ?? hunt.divisions?.find(({ id }) => id === team.division)?.limit ?? hunt.clock?.limit;
  const rows = [
    [text.fields.id, hunt.occasion !== 'lesson' && hunt.occasion !== 'photos' && team.id],
    [text.fields.status, text.statuses[team.status as keyof typeof text.statuses]],
    [text.fields.start, start && format.time(start)],
    [text.fields.limit, limit && format.duration(parseDuration(limit))],
    [text.fields.penalty, team.penalty && format.signedDuration(parseDuration(team.penalty))],
    [text.adjust.units.keys, team.keys !== undefined && format.number(team.keys)],
    [text.fields.route, team.route?.map((clue) => clueTitle(hunt, clue)).join(' → ')],
    [text.fields.registered, format.time(team.created_at)],
  ];
  return (
    <dl className="properties">
      {rows.map(
        ([label, value]) =>
          value && (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

const destructivePaths = {
  code: '/v1/hunts/{hunt}/teams/{team}/join_code',
  signOut: '/v1/hunts/{hunt}/teams/{team}/token',
  reset: '/v1/hunts/{hunt}/teams/{team}/reset',
} as const;

function ConfirmDestructive({ what, team, onClose }: TeamDialogProps & { what: Destructive }) {
  const hunt = useHunt();
  const words = text.confirm[what];
  const [signOut, setSignOut] = useState(false);
  const chosen = signOut ? 'signOut' : what; // which also replaces the code
  async function submit(key: string) {
    const params = { path: { hunt: hunt.id, team: team.id }, header: { 'Idempotency-Key': key } };
    if (chosen === 'delete') {
      await api.DELETE('/v1/hunts/{hunt}/teams/{team}', { params });
      navigate(`h/${hunt.id}/teams`, { replace: true });
    } else {
      await api.POST(destructivePaths[chosen], { params });
    }
    toast(text.confirm[chosen].done);
  }
  return (
    <ConfirmAction
      danger
      title={words.title({ team: team.name })}
      action={words.action}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{words.help}</p>
      {what === 'code' && (
        <Checkbox
          label={text.confirm.code.also}
          hint={text.confirm.code.alsoHint}
          value={signOut}
          onChange={setSignOut}
        />
      )}
    </ConfirmAction>
  );
}
