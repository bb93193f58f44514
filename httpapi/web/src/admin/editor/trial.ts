/** The test team with which an organizer plays a hunt from the editor. */

import { api as playerApi } from '../../data/api';
import { editor as editorText } from '../../i18n/console';
import { api, asApiError, body, type Team } from '../data';
import { isParty } from '../hiding/party';
import { slipsOf } from '../hiding/slips';
import { idOf, indexOf, itemsOf, titleOf } from './items';
import { asList, asObject, asText, type JsonObject } from './json';
import { pinOf, pointOf, type Point } from './places';
import { placedStation, stationsOf } from './stations';

/** The editors of a hunt share one team, so that trying it again and again adds no others. */
export const TRIAL_TEAM = 'play-it-yourself';

/** Creates the team unless it exists, and joins it in this browser. It returns the join code. */
export async function joinTrial(hunt: string): Promise<string> {
  const params = { path: { hunt, team: TRIAL_TEAM } };
  let team: Team | undefined = await body(api.GET('/v1/hunts/{hunt}/teams/{team}', { params })).catch((cause) => {
    if (asApiError(cause).code !== 'not_found') throw cause;
    return undefined;
  });

  // A team loses its code when its personal data is erased.
  if (team && !team.join_code) await api.DELETE('/v1/hunts/{hunt}/teams/{team}', { params });
  if (!team?.join_code) {
    const created = { id: TRIAL_TEAM, name: editorText.play.team, kind: 'test' as const };
    ({ team } = await body(api.POST('/v1/hunts/{hunt}/teams', { params, body: created })));
  }

  const code = team.join_code!;
  await playerApi.POST('/v1/hunts/{hunt}/join', { params, body: { code } });
  return code;
}

/** Returns the sheets of a stored hunt. */
export function sheetsOf(document: JsonObject): { title: string; code: string }[] {
  // A party's slip is known by its hiding place. Its clue's name is the riddle, which would say which slip is right.
  if (isParty(document)) {
    return slipsOf(document).slips.map(({ spot, clue, code }) => ({
      title: spot || editorText.hiding.placeOf({ n: indexOf(document, 'clues', idOf(clue)) + 1 }),
      code,
    }));
  }

  const ofStations = stationsOf(document).map((station) => ({ title: titleOf(station), code: asText(station.code) }));
  const ofClues = itemsOf(document, 'clues').flatMap((clue) =>
    asList(clue.answers)
      .map(asObject)
      .filter(({ kind, station }) => kind === 'code' && !station)
      .map(({ value }) => ({ title: titleOf(clue, document), code: asText(value) })),
  );
  return [...ofStations, ...ofClues];
}

export interface Place {
  clue: string;
  title: string;
  point: Point;
  takesCheckIn: boolean;
}

/** Returns the clues that have coordinates. */
export function placesOf(document: JsonObject): Place[] {
  return itemsOf(document, 'clues').flatMap((clue) => {
    const point = pinOf(clue) ?? pointOf(placedStation(document, clue));
    const takesCheckIn =
      !!asObject(clue.arrive).within_m || asList(clue.answers).some((answer) => asObject(answer).kind === 'geo');
    return point ? { clue: idOf(clue), title: titleOf(clue, document), point, takesCheckIn } : [];
  });
}
