/** The slips of paper that a party's organizer hides. With them, a trail can also be played without a phone. */

import { textOf, type Hunt } from '../data';
import { asList, asObject, asText, type JsonObject, type Value } from '../editor/json';
import { clueTitle } from '../teams/shared';

export interface Slip {
  code: string;
  /** Where to hide the slip. */
  spot: string;
  station?: string;
  /** What a phone would show between this code and the next code, in Markdown. */
  texts: string[];
}

/** Returns the texts that lead to the first code, and a slip for each code, in the order of play. */
export function slipsOf(hunt: Hunt): { start: string[]; slips: Slip[] } {
  const { clues = [], stations = [], order, finish_clue, intro, ending } = hunt.document ?? {};
  const start: string[] = [];
  const slips = new Map<string, Slip>();

  // A text goes on the slips that were found last. A clue with alternative codes has several.
  let found = [start];
  function write(text: string) {
    if (text) for (const texts of found) texts.push(text);
  }

  function find(scans: Value[], ownSpot: string) {
    const next = scans.map(asObject).flatMap((scan) => {
      const station = stations.find(({ id }) => id === scan.station);
      const code = station?.code ?? (scan.kind === 'code' && asText(scan.value));
      if (!code) return [];

      const spot = textOf(station?.title) || ownSpot;
      if (!slips.has(code)) slips.set(code, { code, spot, station: station?.id, texts: [] });
      return [slips.get(code)!.texts];
    });
    if (next.length > 0) found = next;
  }

  write(textOf(intro));
  for (const clue of [...clues].sort((a, b) => Number(a.id === finish_clue) - Number(b.id === finish_clue))) {
    const { arrive, answers } = clue as JsonObject;
    const spot = textOf(clue.solution) || clueTitle(hunt, clue.id);
    if (order !== 'fixed') found = [start];

    write(textOf(clue.directions));
    find([arrive], spot);
    write(textOf(clue.prompt) || textOf(clue.title));
    find(asList(answers), spot);
    write(textOf(clue.after));
  }
  if (order === 'fixed') write(textOf(ending));

  return { start, slips: [...slips.values()] };
}
