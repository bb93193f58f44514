/** Writes a hunt that leads from one hiding place to the next. */

import { sha256 } from '@noble/hashes/sha2.js';
import { hex } from '@scure/base';
import pictures from 'virtual:place-pictures';
import { language } from '../../i18n';
import { editor as editorText } from '../../i18n/console';
import { HIDING_PREFIX } from '../data/uses';
import { newHintId, newId } from '../editor/items';
import { equal, type JsonObject } from '../editor/json';
import { asDraft, withLanguage } from '../editor/newHunt';
import { KINDS, makePuzzle, taskOf, type Kind, type Puzzle } from '../editor/puzzles/puzzle';
import { asParty } from './party';
import { areas, CREDIT, PLACES, placesIn, TREASURE_PLACES, type Place } from './places';
import de from './texts/de.json';
import en from './texts/en.json';
import es from './texts/es.json';
import fr from './texts/fr.json';

const words = editorText.hiding;

interface PlaceTexts {
  /** Without an article, because it is also the solution of a puzzle. */
  name: string;
  /** Where exactly the organizer puts the code, so that a child reaches it safely. */
  spot: string;
  /** Two lines that fit no other place. */
  riddle: string;
  hint: string;
}

export const TEXTS: Record<string, Record<Place, PlaceTexts>> = { en, de, es, fr };
export const texts = TEXTS[language] ?? en;

/** The second hint shows the place. If it were there at once, one tap would skip each riddle. */
const LAST_HINT_DELAY = '2m';

export type ClueKind = 'picture' | 'riddle' | Kind;

/** A place, and the kind of the clue that leads to it. */
export type Stop = { place: Place; kind: ClueKind };

/** The kinds that the clues of a trail have in turn. Puzzles get harder, with a riddle between them for a rest. */
const KINDS_BY_AGE = {
  small: ['picture'],
  readers: ['riddle'],
  older: ['mirror', 'numbers', 'riddle', 'anagram', 'pigpen', 'shift', 'search', 'morse'],
} satisfies Record<string, ClueKind[]>;

export type Age = keyof typeof KINDS_BY_AGE;

/** Returns a stop's puzzle. The seed depends only on the place, so the hunt gets the puzzle that was previewed. */
export function puzzleOf({ place, kind }: Stop): Puzzle | undefined {
  if (kind === 'picture' || kind === 'riddle') return undefined;
  return makePuzzle(kind, texts[place].name, language, PLACES.indexOf(place));
}

const isPossible = (stop: Stop) => stop.kind === 'picture' || stop.kind === 'riddle' || !!puzzleOf(stop);

export function kindsFor(place: Place): ClueKind[] {
  return (['picture', 'riddle', ...KINDS] as const).filter((kind) => isPossible({ place, kind }));
}

/** Returns a stop, with a riddle if the place's name does not suit that kind of puzzle. */
export function stopAt(place: Place, kind: ClueKind): Stop {
  return { place, kind: isPossible({ place, kind }) ? kind : 'riddle' };
}

/** Alternates between the halves of a list: 1 2 3 4 5 becomes 1 4 2 5 3. */
function interleave<T>(list: T[]): T[] {
  const half = Math.ceil(list.length / 2);
  return list.map((_, i) => list[Math.floor(i / 2) + (i % 2) * half]!);
}

/**
 * Orders the chosen places. The trail visits each area once, changes rooms within an area, and ends at a place that
 * has room for the treasure, if one was chosen.
 */
export function planTrail(chosen: Place[], age: Age): Stop[] {
  const last = TREASURE_PLACES.find((place) => chosen.includes(place));
  const hasTreasure = (places: Place[]) => Number(places.some((place) => place === last));
  const ordered = areas
    .map(placesIn)
    .sort((a, b) => hasTreasure(a) - hasTreasure(b))
    .flatMap((places) => interleave(places.filter((place) => chosen.includes(place) && place !== last)));
  if (last) ordered.push(last);

  return stopsFor(ordered, age);
}

/** Returns the stops at places that are in order, with the kinds of clue for an age. */
export function stopsFor(places: Place[], age: Age): Stop[] {
  const kinds = KINDS_BY_AGE[age];
  return places.map((place, i) => stopAt(place, kinds[i % kinds.length]!));
}

export const placesOf = (trail: Stop[]) => trail.map(({ place }) => place);

/**
 * Adds a place to a trail, or removes it. A trail that the organizer has changed keeps its order and its kinds, and
 * a new place goes before that of the treasure.
 */
export function togglePlace(trail: Stop[], place: Place, age: Age): Stop[] {
  const places = placesOf(trail);
  const isPlanned = equal(trail, planTrail(places, age));
  if (places.includes(place)) {
    const rest = trail.filter((stop) => stop.place !== place);
    return isPlanned ? planTrail(placesOf(rest), age) : rest;
  }

  if (isPlanned) return planTrail([...places, place], age);
  return [...trail.slice(0, -1), stopsFor([...places, place], age).at(-1)!, ...trail.slice(-1)];
}

const fileId = (svg: string) => hex.encode(sha256(new TextEncoder().encode(svg)));

/**
 * Returns a hunt's document without an id, and the SVG files that it refers to. Players see the ids of clues and
 * files, but not stations, so only a station names its place.
 */
export function writeHunt(trail: Stop[], title: string): { document: JsonObject; files: string[] } {
  const files: string[] = [];
  function addFile(svg: string): string {
    files.push(svg);
    return fileId(svg);
  }

  const clues = trail.map((stop) => {
    const { prompt, hints } = writeClue(stop, addFile);
    return {
      id: newId('clue'),
      prompt,
      answers: [{ kind: 'code', station: HIDING_PREFIX + stop.place }],
      hints: hints.map((text, i) => ({ id: newHintId(), text, after: i > 0 ? LAST_HINT_DELAY : undefined })),
      solution: texts[stop.place].name,
    };
  });

  const credit = `${words.credit} [${CREDIT.author}](${CREDIT.source}), [${CREDIT.license}](${CREDIT.terms})`;
  const treasure = `![${words.treasure}](media:${addFile(pictures.treasure)})`;
  const hunt = withLanguage({
    title,
    ending: `${treasure}\n\n**${words.ending}**\n\n<small>${credit}</small>`,
    stations: trail.map(({ place }) => ({ id: HIDING_PREFIX + place, title: texts[place].spot })),
    clues,
  });

  return { document: asParty(asDraft(hunt)), files };
}

const withLineBreak = (riddle: string) => riddle.replace('\n', '  \n');

/** The last hint gives the place away, because a trail cannot go on without each of its clues. */
function writeClue(stop: Stop, addFile: (svg: string) => string): { prompt: string; hints: string[] } {
  const { name, riddle, hint } = texts[stop.place];
  const picture = `![${words.lookHere}](media:${addFile(pictures[stop.place])})`;
  if (stop.kind === 'picture') return { prompt: picture, hints: [name] };

  const puzzle = puzzleOf(stop);
  if (puzzle)
    return { prompt: `${taskOf(puzzle, addFile(puzzle.svg))}\n\n${words.goThere}`, hints: [puzzle.hint, picture] };
  return { prompt: withLineBreak(riddle), hints: [hint, picture] };
}

const leading = new Map<Place, { texts: Set<string>; files: string[] }>();

/** Returns every task and hint that Cairn writes for a place, and the ids of their pictures. */
export function textsLeadingTo(place: Place) {
  if (!leading.has(place)) {
    const files = new Set<string>();
    function addFile(svg: string): string {
      files.add(fileId(svg));
      return fileId(svg);
    }
    const clues = kindsFor(place).map((kind) => writeClue({ place, kind }, addFile));

    // The hunt may have been made while the console had another language.
    const translated = Object.values(TEXTS).flatMap(({ [place]: its }) => [
      its.name,
      its.hint,
      withLineBreak(its.riddle),
    ]);
    const all = [...clues.flatMap(({ prompt, hints }) => [prompt, ...hints]), ...translated];
    leading.set(place, { texts: new Set(all), files: [...files] });
  }
  return leading.get(place)!;
}
