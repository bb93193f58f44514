/** Changes clues so that they can be played without the phone's location. */

import type { HuntDocument } from '../data';

type Clue = NonNullable<HuntDocument['clues']>[number];
type Answer = NonNullable<Clue['answers']>[number];
type CheckIn = Answer & { kind: 'geo'; lat?: number; lon?: number; reply?: string; part?: string; part_id?: number };

const isCheckIn = (answer: Answer): answer is CheckIn => typeof answer === 'object' && answer.kind === 'geo';

/** Reports whether removeLocation gives the clue a code, whose sheet must be printed. */
export function getsCode({ arrive, answers = [] }: Clue): boolean {
  return !!arrive?.within_m || answers.some(isCheckIn);
}

/**
 * Replaces the clue's check-ins by codes, which the server generates, and lets teams answer from anywhere. Its pin
 * stays, so that teams still find the place.
 */
export function removeLocation(hunt: HuntDocument, clue: Clue): void {
  if (clue.arrive?.within_m) {
    const stations = (hunt.stations ??= []);
    let id = clue.id;
    for (let n = 1; stations.some((station) => station.id === id); n++) id = `station-${n}`;
    stations.push({ id, title: clue.title });
    clue.arrive = { station: id };
  }

  if (clue.location) {
    // A location without coordinates has those of the first check-in.
    const first = clue.answers?.filter(isCheckIn).find(({ lat }) => lat !== undefined);
    if (first && clue.location.lat === undefined) Object.assign(clue.location, { lat: first.lat, lon: first.lon });
    delete clue.location.required_within_m;
  }

  clue.answers = clue.answers?.map((answer) =>
    isCheckIn(answer) ? { kind: 'code', reply: answer.reply, part: answer.part, part_id: answer.part_id } : answer,
  );
}
