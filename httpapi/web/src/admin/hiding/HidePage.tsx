/** The page to print for a party. It is derived from the saved hunt, so it follows later edits. */

import { Printer, Scissors } from 'lucide-preact';
import { useState, type ReactNode } from 'preact/compat';
import pictures from 'virtual:place-pictures';
import { QrCode } from '../../charts/QrCode';
import { shareUrl } from '../../data/page';
import { editor as editorText, teams as teamWords } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Markdown } from '../../ui/Markdown';
import { Link } from '../../ui/router';
import { changeHunt, useHunt, useQuery, type Hunt, type Team } from '../data';
import { usesHidingPlaces } from '../data/uses';
import { settingLink } from '../editor/findings';
import { titleOf } from '../editor/items';
import type { JsonObject } from '../editor/json';
import { settingName } from '../editor/names';
import { cannotStart, ReviewNotice } from '../editor/ReviewNotice';
import { readTeams } from '../editor/server';
import { changeState } from '../live/schedule';
import { joinLink } from '../teams/shared';
import { ActionButton, ConfirmAction, Loaded, Page } from '../ui';
import { addressProblem, AddressWarning } from '../ui/AddressWarning';
import { Credit, Drawing } from './Drawing';
import { currentPlaceOf } from './hidingPlace';
import { isParty } from './party';
import { CREDIT } from './places';
import { hidingProblems } from './problems';
import { slipsOf } from './slips';

const words = editorText.hiding.sheet;

export default function HidePage() {
  const hunt = useHunt();
  const teams = useQuery(hunt.id, async () =>
    (await readTeams(hunt.id)).filter((team) => team.kind !== 'test' && team.join_code),
  );

  // A parent who has tried the slips with the children's phone needs a way back to the first clue.
  const [resetting, setResetting] = useState(false);
  const reset = (key: string) => changeHunt(hunt.id, { reset_teams: teams.data?.map(({ id }) => id) }, key);

  const actions = (
    <>
      <Button variant="quiet" disabled={!teams.data?.length} onClick={() => setResetting(true)}>
        {words.reset}
      </Button>
      <Link className="button secondary" to={`h/${hunt.id}/build?view=play`}>
        {editorText.play.title}
      </Link>
      <Button variant="primary" icon={Printer} disabled={!teams.data?.length} onClick={() => print()}>
        {teamWords.print.open}
      </Button>
    </>
  );
  return (
    <Page title={words.title} subtitle={words.guide} actions={actions}>
      <AddressWarning hunt={hunt} />
      <Problems hunt={hunt} />
      <Loaded query={teams}>
        {(all) => (
          <>
            {(all.length === 0 || hunt.state !== 'open') && <NotOpen hunt={hunt} teams={all} />}
            {all.length > 0 && <Sheet hunt={hunt} teams={all} />}
          </>
        )}
      </Loaded>
      {resetting && (
        <ConfirmAction
          danger
          title={words.reset}
          action={words.reset}
          phrase={hunt.id}
          onSubmit={reset}
          onClose={() => setResetting(false)}
        >
          <p>{words.resetHelp}</p>
        </ConfirmAction>
      )}
    </Page>
  );
}

const documentOf = (hunt: Hunt) => (hunt.document ?? {}) as JsonObject;

/** Lists what to correct before printing. Each entry leads to its field in the editor. */
function Problems({ hunt }: { hunt: Hunt }) {
  const document = documentOf(hunt);
  const all = isParty(document) ? hidingProblems(document) : [];
  // The hints of a clue have one name here, so a warning about several of them is listed once.
  const lineOf = ({ path, detail }: (typeof all)[number]) => `${path.replace(/\.hints\[.*/, '.hints')} ${detail}`;
  const problems = all.filter((problem, i) => all.findIndex((other) => lineOf(other) === lineOf(problem)) === i);
  if (problems.length === 0) return null;
  return (
    <Callout tone="warn" title={words.check}>
      {problems.map(({ path, detail }) => (
        <p key={path}>
          <Link to={settingLink(hunt.id, document, path)}>{settingName(document, path)}</Link>: {detail}
        </p>
      ))}
    </Callout>
  );
}

/** A new run or a copy is a draft without a team, and the start code is a team's join code. */
function NotOpen({ hunt, teams }: SheetProps) {
  const added = teams.length === 0 ? [{ name: editorText.hiding.team }] : undefined;
  const open = (key: string) => changeState(hunt.id, { state: 'open', add_teams: added }, key);

  if (cannotStart(hunt)) return <ReviewNotice hunt={hunt} />;
  return (
    <Callout tone="info" title={words.notOpen}>
      <ActionButton variant="primary" action={open}>
        {words.open}
      </ActionButton>
    </Callout>
  );
}

interface SheetProps {
  hunt: Hunt;
  teams: Team[];
}

function Sheet({ hunt, teams }: SheetProps) {
  const document = documentOf(hunt);
  const { start, slips } = slipsOf(document);
  const showsPictures = usesHidingPlaces(document) || JSON.stringify(document.ending ?? '').includes(CREDIT.source);
  // Codes link to the first run, whose address works in every later run.
  const app = shareUrl(hunt).replace(/[^/]+$/, hunt.series ?? hunt.id);
  return (
    <article className="hiding-sheet">
      <h2 dir="auto">{hunt.title}</h2>
      <ul>
        <li>{words.hide}</li>
        {slips.length > 0 && <li>{words.treasure({ n: slips.length })}</li>}
        <li>{words.paper({ teams: teams.length })}</li>
        <li>
          {words.start({ teams: teams.length })} {words.tell}
        </li>
        {teams.length > 1 && <li>{words.share}</li>}
        {addressProblem(app) === 'insecure' && <li>{words.wifi}</li>}
      </ul>

      <ol className="plain hiding-list" aria-label={words.title}>
        {slips.map(({ code, spot, clue, station }, i) => {
          const place = currentPlaceOf(station);
          return (
            <li key={code}>
              <strong>{i + 1}</strong>
              {place && <Drawing svg={pictures[place]} />}
              <span>
                {spot || <em>{words.noPlace({ task: titleOf(clue, document) })}</em>}{' '}
                {i === slips.length - 1 && <strong>+&nbsp;{editorText.hiding.treasure}</strong>}
              </span>
            </li>
          );
        })}
      </ol>
      {showsPictures && <Credit />}

      <p className="row">
        <Scissors /> {words.cut}
      </p>
      <div className="hiding-slips">
        {teams.map((team) => (
          <PrintedSlip key={team.id} name={words.startSlip({ teams: teams.length, team: team.name })} texts={start}>
            <QrCode text={joinLink(hunt, team)} label={teamWords.invite.qr({ team: team.name })} />
            <code>{team.join_code}</code>
          </PrintedSlip>
        ))}
        {slips.map(({ code, texts }, i) => (
          <PrintedSlip key={code} name={String(i + 1)} texts={texts}>
            <QrCode text={`${app}/c#${encodeURIComponent(code)}`} label={words.code({ n: i + 1 })} />
            <code>{code}</code>
          </PrintedSlip>
        ))}
      </div>
    </article>
  );
}

/** A slip does not show its own place, which a child would take for the next clue. The children are its code. */
function PrintedSlip({ name, texts, children }: { name: string; texts: string[]; children: ReactNode }) {
  return (
    <figure>
      <figcaption>{name}</figcaption>
      <Markdown text={texts.join('\n\n')} />
      <div className="hiding-code">{children}</div>
    </figure>
  );
}
