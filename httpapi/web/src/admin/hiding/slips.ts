/** The slips of paper that a party's organizer hides. With them, a trail can also be played without a phone. */

import { textOf } from '../data/text';
import { fromMarkdown } from '../data/typed';
import { itemsOf } from '../editor/items';
import { asList, asObject, asText, isObject, type JsonObject, type Value } from '../editor/json';
import { stationsOf } from '../editor/stations';
import { isScan } from './party';

export interface Slip {
  code: string;
  /** Where to hide the slip. It is empty if the organizer has not said. */
  spot: string;
  /** The first clue that leads to the slip. */
  clue: JsonObject;
  station?: JsonObject;
  /** What a phone would show between this code and the next code, in Markdown. */
  texts: string[];
}

/** Converts each language of a text. */
export function mapText(text: Value, convert: (text: string) => string): Value {
  if (!isObject(text)) return convert(asText(text)) || undefined;
  return Object.fromEntries(Object.entries(text).map(([language, each]) => [language, convert(asText(each))]));
}

/** Returns the station of a clue's slip, unless the clue has a code of its own. */
export function stationOf(document: JsonObject, clue: JsonObject): JsonObject | undefined {
  const { station } = asObject(asList(clue.answers).find(isScan));
  return stationsOf(document).find(({ id }) => id === station);
}

/** Returns where a slip is hidden, as plain text by language: its station's title, or else its clue's solution. */
export function spotOf(clue: JsonObject, station?: JsonObject): Value {
  return station?.title ?? mapText(clue.solution, (source) => fromMarkdown(source) ?? source);
}

const printed = (text: Value) => textOf((text ?? undefined) as Parameters<typeof textOf>[0]);

/** Returns the texts that lead to the first code of a saved hunt, and a slip for each code, in the order of play. */
export function slipsOf(document: JsonObject): { start: string[]; slips: Slip[] } {
  const { order, finish_clue, intro, ending } = document;
  const start: string[] = [];
  const slips = new Map<string, Slip>();

  // A text goes on the slips that were found last. A clue with alternative codes has several.
  let found = [start];
  function write(text: Value) {
    if (printed(text)) for (const texts of found) texts.push(printed(text));
  }

  function find(scans: Value[], clue: JsonObject) {
    const next = scans.map(asObject).flatMap((scan) => {
      const station = stationsOf(document).find(({ id }) => id === scan.station);
      const code = asText(station?.code ?? (isScan(scan) ? scan.value : ''));
      if (!code) return [];

      if (!slips.has(code)) slips.set(code, { code, spot: printed(spotOf(clue, station)), clue, station, texts: [] });
      return [slips.get(code)!.texts];
    });
    if (next.length > 0) found = next;
  }

  write(intro);
  const clues = itemsOf(document, 'clues').sort((a, b) => Number(a.id === finish_clue) - Number(b.id === finish_clue));
  for (const clue of clues) {
    if (order !== 'fixed') found = [start];

    write(clue.directions);
    find([clue.arrive], clue);
    write(clue.prompt || clue.title);
    find(asList(clue.answers), clue);
    write(clue.after);
  }
  if (order === 'fixed') write(ending);

  return { start, slips: [...slips.values()] };
}
