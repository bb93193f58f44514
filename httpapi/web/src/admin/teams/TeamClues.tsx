import { Lock } from 'lucide-preact';
import { useState } from 'preact/compat';
import type { Clue } from '../../data/model';
import { format, t } from '../../i18n';
import { teams as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Markdown } from '../../ui/Markdown';
import { Thumbnail } from '../../ui/Picture';
import { api, body, mediaUrl, useHunt, useQuery, type Schemas, type Team } from '../data';
import { Loaded, Panel } from '../ui';
import { applies, type Kind, type Preset } from './AdjustDialog';
import { clueTitle, followTeam } from './shared';

interface Props {
  team: Team;
  onAdjust: (preset: Preset) => void;
}

const tones = { open: 'accent', pending: 'info', solved: 'good', skipped: 'neutral', closed: 'neutral' } as const;

/** Returns when a clue next unlocks or closes, or a cooldown ends. */
function changesAt({ next_change_at, clues }: Schemas['Clues']): number {
  const times = [next_change_at, ...clues.map((clue) => clue.next_attempt_at)];
  return Math.min(...times.filter((time) => time !== undefined).map(Date.parse));
}

/** The clues that the team's own app gets, followed by those that it does not. */
export function TeamClues({ team, onAdjust }: Props) {
  const hunt = useHunt();
  const params = { path: { hunt: hunt.id, team: team.id }, query: { view: 'public' } } as const;
  const query = useQuery(
    `${team.id} ${team.clock?.state}`,
    () => body(api.GET('/v1/hunts/{hunt}/teams/{team}/clues', { params })),
    { ...followTeam(team.id), changesAt, keep: true },
  );
  return (
    <Loaded query={query}>
      {({ clues, offers }) => {
        const prices = new Map(offers?.map((offer) => [offer.id, offer.key_cost]));
        const unlocked = new Set(clues.map(({ id }) => id));
        const locked = (hunt.document?.clues ?? []).filter(({ id }) => !unlocked.has(id));
        return (
          <>
            <Panel flush title={text.clues.title} hint={text.clues.hint}>
              {clues.length === 0 && (
                <Empty icon={Lock} title={text.clues.empty}>
                  {text.clues.emptyHelp}
                </Empty>
              )}
              {clues.map((clue) => (
                <ClueItem key={clue.id} {...{ clue, team, onAdjust }} />
              ))}
            </Panel>
            {locked.length > 0 && (
              <Panel flush title={text.clues.locked} hint={text.clues.lockedHint}>
                {locked.map(({ id }) => (
                  <div key={id} className="row team-locked">
                    <Lock className="muted" />
                    <bdi className="grow">{clueTitle(hunt, id)}</bdi>
                    {prices.has(id) && <Chip tone="warn">{text.clues.offered({ n: prices.get(id)! })}</Chip>}
                    <Button
                      aria-label={text.clues.unlock({ clue: clueTitle(hunt, id) })}
                      onClick={() => onAdjust({ kind: 'unlock', clue: id })}
                    >
                      {text.clues.actions.unlock}
                    </Button>
                  </div>
                ))}
              </Panel>
            )}
          </>
        );
      }}
    </Loaded>
  );
}

function ClueItem({ clue, team, onAdjust }: Props & { clue: Clue }) {
  const hunt = useHunt();
  // A hunt may have 2,000 clues, so a prompt is rendered only while it is shown.
  const [open, setOpen] = useState(false);
  const state = team.clues?.find(({ id }) => id === clue.id);
  const kinds = (['arrive', 'solve', 'unsolve', 'attempts', 'cooldown_reset'] satisfies Kind[]).filter((kind) =>
    applies(kind, state, !!clue.parts?.found),
  );
  const taken = clue.hints.filter((hint) => hint.taken);
  const facts = [
    t.common.points({ n: clue.value ?? clue.points }),
    clue.arrive && clue.state === 'open' && text.clues.away,
    clue.solved_at && text.clues.solvedAt({ time: format.time(clue.solved_at) }),
    clue.attempts > 0 && text.clues.attempts({ n: clue.attempts }),
    clue.state === 'open' && clue.attempts_left !== undefined && text.clues.left({ n: clue.attempts_left }),
    clue.next_attempt_at && text.clues.waits({ time: format.time(clue.next_attempt_at) }),
    clue.hints.length > 0 && text.clues.hints({ taken: taken.length, all: clue.hints.length }),
  ];
  return (
    <details className="team-clue" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <span className="grow">
          <strong dir="auto">{clue.title}</strong>
          <span className="facts">{facts.filter(Boolean).join(' · ')}</span>
        </span>
        {clue.state !== 'saved' && <Chip tone={tones[clue.state]}>{text.clues.states[clue.state]}</Chip>}
      </summary>
      {open && (
        <div className="stack">
          {clue.directions && <Markdown text={clue.directions} />}
          {clue.prompt && <Markdown text={clue.prompt} />}
          {clue.after && <Markdown text={clue.after} />}
          {clue.choices && (
            <ul>
              {clue.choices.map((choice) => (
                <li key={choice.id}>
                  <div className="row">
                    {choice.image && <Thumbnail src={mediaUrl(hunt.id, choice.image)} alt={choice.text} />}
                    {choice.text}
                  </div>
                </li>
              ))}
            </ul>
          )}
          {clue.files?.map((file) => (
            <a key={file.name} href={mediaUrl(hunt.id, file.media)} download={file.name}>
              {file.name}
            </a>
          ))}
          {taken.map((hint) => (
            <Callout key={hint.id} tone="info" title={text.clues.takenHint}>
              <Markdown text={hint.text ?? ''} />
            </Callout>
          ))}
          <div className="row wrap">
            {kinds.map((kind) => (
              <Button key={kind} onClick={() => onAdjust({ kind, clue: clue.id })}>
                {text.clues.actions[kind]}
              </Button>
            ))}
            {state?.solved_at && (
              <Button onClick={() => onAdjust({ kind: 'solve', clue: clue.id })}>{text.clues.retime}</Button>
            )}
          </div>
        </div>
      )}
    </details>
  );
}
