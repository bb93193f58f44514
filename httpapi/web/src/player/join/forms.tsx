import { useEffect, useRef, useState } from 'preact/compat';
import { t } from '../../i18n';
import { Button, Spinner } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { focusOnMount } from '../../ui/focus';
import { Form, Or } from '../../ui/Form';
import { invitedBrand } from '../brand';
import { asApiError, useConnection, useGame, useGameState, type Hunt, type Privacy, type Team } from '../data';
import { ScanButton } from '../device/ScanButton';
import { DivisionSelect } from '../DivisionSelect';
import { useAction, UserError } from '../errors';
import { parseTyped } from '../links';
import { useLinkBases } from '../openedLinks';
import { registeredTeam } from './NewTeamCode';
import { PrivacyNotice } from './PrivacyNotice';
import { followJoinCode } from './runs';

/** A join code and the team that it belongs to. */
export interface Invitation extends Pick<Hunt, 'solo' | 'occasion' | 'leaderboard'> {
  code: string;
  team: Pick<Team, 'id' | 'name'>;
  /** The hunt's title. A private hunt cannot be read before joining. */
  title: string;
  privacy?: Privacy;
}

interface Outcome {
  onJoined: () => void;
  onCancel: () => void;
}

const MAX_NICKNAME = 32;
const MAX_TEAM_NAME = 60;

function codeErrors() {
  const { wrongCode } = t.join;
  return { not_found: wrongCode, unauthenticated: wrongCode, forbidden: wrongCode, invalid: wrongCode };
}

/** Whether the texts address one person. A lesson's always do, even if pupils share their answers. */
export function isPersonal(hunt?: Pick<Hunt, 'solo' | 'occasion'>): boolean {
  return !!hunt?.solo || hunt?.occasion === 'lesson';
}

/** Returns the texts for registering a team, or a player who plays alone. */
export function registerWords(hunt?: Hunt) {
  return isPersonal(hunt) ? t.registerSolo : t.register;
}

/** Asks for a team's code or the registration code. An initial code, from a link, is looked up at once. */
export function CodeForm({
  initial,
  onFound,
  onRegister,
}: {
  initial: string;
  onFound: (invitation: Invitation) => Promise<void>;
  onRegister: (registrationCode: string) => void;
}) {
  const game = useGame();
  const bases = useLinkBases();
  const [text, setText] = useState(initial);
  const action = useAction(codeErrors(), { savesNothing: true }); // the code of another run loads that run's page

  function lookUp(input: string) {
    setText(input);
    void action.run(async () => {
      const link = parseTyped(input, 'join', bases);
      if (link.type !== 'join') throw new UserError(t.code.rejected[link.type]);
      const { team, brand, ...hunt } = await game.previewJoin(link.code).catch(async (error: unknown) => {
        if (asApiError(error).code === 'not_found') await followJoinCode(link.code);
        throw error;
      });
      if (!team) return onRegister(link.code);
      invitedBrand.set(brand);
      await onFound({ ...hunt, code: link.code, team });
    });
  }
  useEffect(() => void (initial && lookUp(initial)), []);

  // A link that was opened without a signal goes on by itself when the signal returns.
  const offline = useConnection() === 'offline';
  const wasOffline = useRef(false);
  useEffect(() => {
    if (wasOffline.current && !offline && initial && text === initial && !action.busy) lookUp(initial);
    wasOffline.current = offline;
  }, [offline]);

  // A link needs no input unless its lookup fails, and anything typed meanwhile would be lost.
  const [fromLink, setFromLink] = useState(!!initial);
  if (fromLink && action.error) setFromLink(false);
  if (fromLink)
    return (
      <p className="row muted" role="status">
        <Spinner /> {t.common.loading}
      </p>
    );

  return (
    <Form onSubmit={() => lookUp(text)}>
      <h2>{t.join.title}</h2>
      <ScanButton variant="primary" expect="join" onCode={lookUp}>
        {t.join.scan}
      </ScanButton>
      <Or />
      <Field
        verbatim
        required
        className="code"
        autoCapitalize="characters"
        enterKeyHint="go"
        label={t.join.code}
        hint={t.join.codeHint}
        placeholder={t.join.codePlaceholder}
        value={text}
        onChange={setText}
      />
      <Alert>{action.error}</Alert>
      <Button type="submit" busy={action.busy}>
        {t.join.continue}
      </Button>
    </Form>
  );
}

export function ConfirmForm({ code, team, onJoined, onCancel, ...hunt }: Invitation & Outcome) {
  const { privacy, solo, leaderboard } = hunt;
  const personal = isPersonal(hunt);
  const game = useGame();
  const state = useGameState();
  const [player, setPlayer] = useState(state.player);
  const action = useAction(codeErrors());
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  return (
    <Form onSubmit={() => action.run(() => game.join(code, player.trim()).then(onJoined))}>
      <h2 ref={heading} className="invitation" tabIndex={-1}>
        <span className="eyebrow muted">{personal ? t.join.joiningAs : t.join.joining}</span> <bdi>{team.name}</bdi>
      </h2>
      {state.session === 'joined' && state.team && state.team.id !== team.id && (
        <Callout tone="warn">{t.join.switching({ team: state.team.name })}</Callout>
      )}
      {!solo && <NicknameField value={player} onChange={setPlayer} />}
      <Alert>{action.error}</Alert>
      <Button type="submit" variant="primary" busy={action.busy}>
        {personal ? t.registerSolo.submit : t.join.confirm}
      </Button>
      <Button variant="quiet" onClick={onCancel}>
        {personal ? t.join.otherPerson : t.join.otherTeam}
      </Button>
      <PrivacyNotice privacy={privacy} solo={solo} leaderboard={leaderboard} />
    </Form>
  );
}

export function RegisterForm({ code, onJoined, onCancel }: { code: string } & Outcome) {
  const game = useGame();
  const state = useGameState();
  const solo = state.hunt?.solo;
  const words = registerWords(state.hunt);
  const [name, setName] = useState('');
  const [division, setDivision] = useState('');
  const [player, setPlayer] = useState(state.player);
  const { wrongCode, badName, full } = t.register;
  const action = useAction({
    forbidden: wrongCode,
    unauthenticated: wrongCode,
    invalid: badName,
    conflict: full,
    hunt_over: t.join.ended,
  });
  const declared = state.hunt?.divisions?.map(({ id, title }) => ({ value: id, label: title }));
  const [taken, setTaken] = useState<string>();

  async function register() {
    const team = { name: name.trim(), division: division || undefined, registration_code: code.trim() || undefined };
    try {
      await game.register(team, player.trim());
    } catch (error) {
      if (asApiError(error).code === 'name_taken') return setTaken(team.name);
      throw error;
    }
    if (!solo) registeredTeam.set(game.state.get().team?.id ?? '');
    onJoined();
  }

  // A second player of a team often creates it again, instead of asking the first for its code.
  if (taken !== undefined) {
    return (
      <div className="stack form">
        <h2 ref={focusOnMount} tabIndex={-1}>
          {words.taken({ team: taken })}
        </h2>
        <p>{words.takenHelp}</p>
        <Button variant="primary" onClick={onCancel}>
          {words.joinTaken}
        </Button>
        <Button onClick={() => setTaken(undefined)}>{words.rename}</Button>
      </div>
    );
  }
  return (
    <Form onSubmit={() => action.run(register)}>
      <h2>{words.open}</h2>
      <Field
        required
        ref={focusOnMount}
        maxLength={MAX_TEAM_NAME}
        label={words.name}
        hint={solo || state.hunt?.leaderboard ? undefined : t.register.nameHint}
        value={name}
        onChange={setName}
      />
      {declared && (
        <DivisionSelect
          required
          label={t.leaderboard.division}
          options={[{ value: '', label: t.register.chooseDivision }, ...declared]}
          value={division}
          onChange={setDivision}
        />
      )}
      {!solo && <NicknameField value={player} onChange={setPlayer} />}
      <Alert>{action.error}</Alert>
      <Button type="submit" variant="primary" busy={action.busy}>
        {words.submit}
      </Button>
      <Button variant="quiet" onClick={onCancel}>
        {words.cancel}
      </Button>
      <PrivacyNotice privacy={state.hunt?.privacy} />
    </Form>
  );
}

export function NicknameField(props: { value: string; onChange: (value: string) => void }) {
  return (
    <Field
      label={t.join.nickname}
      hint={t.join.nicknameHint}
      autoComplete="nickname"
      maxLength={MAX_NICKNAME}
      {...props}
    />
  );
}
