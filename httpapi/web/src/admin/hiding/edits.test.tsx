/** A party stays right when it is edited: its page and a phone lead through the hunt, or the editor has a warning. */

import { expect, test } from 'vitest';
import { JUDGE_TIMEOUT, judged, type Play } from '../../testing/judge';
import { EDITS, randomEdits, saved, withTask, type Edit } from '../../testing/randomEdits';
import { withChanged } from '../editor/changes';
import { idOf, itemsOf, mapItems, subjectOf } from '../editor/items';
import { asList, asObject, asText, type JsonObject } from '../editor/json';
import { languagesOf, withTranslation } from '../editor/languages';
import { cluesAt, stationsOf } from '../editor/stations';
import { withHidingPlace } from './hidingPlace';
import { asParty } from './party';
import type { Place } from './places';
import { hidingProblems } from './problems';
import { slipsOf } from './slips';
import { stopsFor, texts, writeHunt, type Age } from './trail';

const PLACES: Place[] = ['fridge', 'shoe', 'mailbox', 'sofa', 'bed'];

const fromPlaces = (age: Age) => writeHunt(stopsFor(PLACES, age), 'Party').document;
const ownRiddle = (place: string) => ({
  id: place,
  prompt: `Find the ${place}`,
  answers: [{ kind: 'code' }],
  solution: place,
  meant: place,
});
const PARTIES = {
  pictures: fromPlaces('small'),
  riddles: fromPlaces('readers'),
  puzzles: fromPlaces('older'),
  'own riddles': asParty({ languages: ['en'], clues: ['shed', 'swing', 'attic'].map(ownRiddle) }),
};

/** The place at which children look after each task or hint that Cairn has written. */
const CAIRNS_TEXTS = new Map(
  [PARTIES.pictures, PARTIES.riddles, PARTIES.puzzles].flatMap((party) =>
    itemsOf(party, 'clues').flatMap(({ prompt, hints }, i) =>
      [prompt, ...asList(hints).map((hint) => asObject(hint).text)].map((text) => [text, texts[PLACES[i]!].spot]),
    ),
  ),
);

/** Types a hiding place. The clue's field `meant` is only for this test: it is where the parent's own task leads. */
function hide(document: JsonObject, id: string, place: string): JsonObject {
  const typed = withHidingPlace(document, id, (spot) => withTranslation(spot, languagesOf(document), 'en', place));
  return withChanged(typed, 'clues', id, (clue) => ({ ...clue, meant: place }));
}

const edits: Record<string, Edit> = {
  ...EDITS,
  hide: (document, clue, { text }) => hide(document, idOf(clue), `At ${text()}`),
};

/** Does what the editor's warnings ask for, one at a time, as a parent would. */
function corrected(document: JsonObject): JsonObject {
  for (let step = 0; step < 100; step++) {
    const path = hidingProblems(document)[0]?.path;
    if (!path) break;

    const { id } = subjectOf(document, path);
    if (path.endsWith('.prompt')) document = withTask(document, id, 'en', `Corrected task ${step}`);
    else if (path.endsWith('.solution')) document = hide(document, id, `Corrected place ${step}`);
    else document = withChanged(document, 'clues', id, (clue) => ({ ...clue, hints: undefined }));
  }
  return saved(document);
}

/** Hides the slips as the printed list says, and follows them on paper. It returns the same play for a phone. */
function expectToLeadThrough(document: JsonObject, history: string): Play {
  const clues = itemsOf(document, 'clues');
  const { start, slips } = slipsOf(document);
  function slipAfter(text: string) {
    const place = CAIRNS_TEXTS.get(text) ?? clues.find(({ prompt }) => asText(prompt) === text)?.meant;
    const there = slips.filter(({ spot }) => spot === place);
    expect(there, `${history}: the slips after "${text}"`).toHaveLength(1);
    return there[0]!;
  }

  // Each slip has one task, and the last slip has the ending instead.
  let inHand = start;
  for (const slip of slips) {
    expect(inHand, history).toHaveLength(1);
    expect(slipAfter(inHand[0]!), history).toBe(slip);
    inHand = slip.texts;
  }
  expect(inHand, history).toEqual([asText(document.ending)]);
  expect(slips, history).toHaveLength(clues.length);

  for (const { prompt, hints } of clues) {
    for (const hint of asList(hints)) {
      expect(slipAfter(asText(asObject(hint).text)), history).toBe(slipAfter(asText(prompt)));
    }
  }

  // A translation means what its original does.
  const moves = Object.fromEntries(clues.map((clue) => [idOf(clue), { scan: slipAfter(asText(clue.prompt)).code }]));
  return { document: mapItems(document, 'clues', (clue) => ({ ...clue, meant: undefined })), moves };
}

const slow = { timeout: JUDGE_TIMEOUT };

test.each(Object.entries(PARTIES))('a party with %s leads through its clues after random edits', slow, (_, made) => {
  const party = { ...made, id: 'party', order: 'fixed' }; // the server's default
  expect(hidingProblems(party)).toEqual([]);

  const plays = [];
  for (let seed = 1; seed <= 25; seed++) {
    for (const { document, history } of randomEdits(party, edits, seed, 10)) {
      // Without a warning, nothing is corrected.
      const ready = corrected(document);
      expect(hidingProblems(ready), history).toEqual([]);
      plays.push({ ...expectToLeadThrough(ready, history), history });

      const unused = stationsOf(document).filter((station) => cluesAt(document, idOf(station)).length === 0);
      expect(unused, history).toEqual([]);
    }
  }

  for (const { document, history, error, unsolved, tasks } of judged(plays)) {
    expect(error, history).toBeUndefined();
    expect(unsolved, history).toEqual([]);
    for (const language of languagesOf(document)) expect(Object.values(tasks[language]!), history).not.toContain('');
  }
});
