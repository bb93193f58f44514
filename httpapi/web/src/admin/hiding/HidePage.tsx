/** The page to print for a hunt from hiding places. It is derived from the saved hunt, so it follows later edits. */

import { Printer, Scissors } from 'lucide-preact';
import pictures from 'virtual:place-pictures';
import { QrCode } from '../../charts/QrCode';
import { shareUrl } from '../../data/page';
import { editor as editorText, teams as teamWords } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { textOf, useHunt, useQuery, type Hunt, type Team } from '../data';
import { HIDING_PREFIX } from '../data/uses';
import { asList, asObject, asText, type JsonObject } from '../editor/json';
import { addTeams, readTeams } from '../editor/server';
import { clueTitle, joinLink } from '../teams/shared';
import { AddressWarning, attempt, Loaded, Page } from '../ui';
import { Credit, Drawing } from './Drawing';
import { PLACES } from './places';

const words = editorText.hiding.sheet;

interface Card {
  code: string;
  spot: string;
  picture?: string;
}

/** Returns the codes in the order of their clues. A clue that was added in the editor may have a code of its own. */
function cardsOf(hunt: Hunt): Card[] {
  const { clues = [], stations = [] } = hunt.document ?? {};
  const cards = clues.flatMap((clue) => {
    const { arrive, answers } = clue as JsonObject;
    return [arrive, ...asList(answers)].map(asObject).flatMap((scan): Card[] => {
      const station = stations.find(({ id }) => id === scan.station);
      const code = station?.code ?? (scan.kind === 'code' && asText(scan.value));
      if (!code) return [];

      const place = PLACES.find((each) => HIDING_PREFIX + each === station?.id);
      return [{ code, spot: textOf(station?.title) || clueTitle(hunt, clue.id), picture: place && pictures[place] }];
    });
  });
  return [...new Map(cards.map((card) => [card.code, card])).values()];
}

export default function HidePage() {
  const hunt = useHunt();
  const teams = useQuery(hunt.id, async () =>
    (await readTeams(hunt.id)).filter((team) => team.kind !== 'test' && team.join_code),
  );
  const actions = (
    <>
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
      <Loaded query={teams}>
        {(all) => (all.length > 0 ? <Sheet hunt={hunt} teams={all} /> : <NoStartCode hunt={hunt.id} />)}
      </Loaded>
    </Page>
  );
}

/** A new run or a copy has no team, and the start code is a team's join code. */
function NoStartCode({ hunt }: { hunt: string }) {
  return (
    <Callout tone="info" title={words.noStartCode}>
      <Button variant="primary" onClick={() => void attempt(() => addTeams(hunt, editorText.hiding.team))}>
        {words.makeStartCode}
      </Button>
    </Callout>
  );
}

function Sheet({ hunt, teams }: { hunt: Hunt; teams: Team[] }) {
  const cards = cardsOf(hunt);
  // Codes link to the first run, whose address works in every later run.
  const app = shareUrl(hunt).replace(/[^/]+$/, hunt.series ?? hunt.id);
  return (
    <article className="hiding-sheet">
      <header>
        <div>
          <h2 dir="auto">{hunt.title}</h2>
          <ul>
            <li>{words.hide}</li>
            <li>{words.treasure({ n: cards.length })}</li>
            <li>
              {words.start} {hunt.state === 'draft' && words.draft} {shareUrl(hunt).startsWith('http:') && words.wifi}
            </li>
            <li>{words.tell}</li>
          </ul>
        </div>
        {teams.map((team) => (
          <figure key={team.id}>
            <strong>{teams.length > 1 ? team.name : words.startCode}</strong>
            <QrCode text={joinLink(hunt, team)} label={teamWords.invite.qr({ team: team.name })} />
            <code>{team.join_code}</code>
          </figure>
        ))}
      </header>

      <ol className="plain hiding-list" aria-label={words.title}>
        {cards.map(({ code, spot, picture }, i) => (
          <li key={code}>
            <strong>{i + 1}</strong>
            {picture && <Drawing svg={picture} />}
            <span>
              {spot} {i === cards.length - 1 && <strong>+&nbsp;{editorText.hiding.treasure}</strong>}
            </span>
          </li>
        ))}
      </ol>

      <p className="row">
        <Scissors /> {words.cut}
      </p>
      <div className="hiding-cards">
        {cards.map(({ code, picture }, i) => (
          <figure key={code}>
            <div className="row">
              <strong>{i + 1}</strong>
              {picture && <Drawing svg={picture} />}
            </div>
            <QrCode text={`${app}/c#${encodeURIComponent(code)}`} label={words.code({ n: i + 1 })} />
            <code>{code}</code>
          </figure>
        ))}
      </div>
      <Credit />
    </article>
  );
}
