/**
 * A walk stays playable through random edits. Each clue's `meta` has what the organizer means by it: the feature of the
 * town to which it leads, how it is solved there, and its picture. The player acts on that, and never sees the answers.
 */

import { expect, test } from 'vitest';
import { onGround, type PlanPoint } from '../../map/picture';
import { JUDGE_TIMEOUT, judged, type Move, type Play } from '../../testing/judge';
import { EDITS, randomEdits, saved, withTask, type Edit } from '../../testing/randomEdits';
import { usesSheets } from '../data/uses';
import { withChanged } from '../editor/changes';
import { idOf, itemsOf, newId } from '../editor/items';
import { asList, asObject, asText, type JsonObject } from '../editor/json';
import { backgroundOf, rounded } from '../editor/places';
import { addStop, alignPicture, pictureCorners, placeStop, stopKinds } from '../editor/placing';
import { cluesToReview } from '../editor/review';

/** Corners of the town, which is about a kilometer wide: upright, moved, and turned and enlarged. */
const ALIGNMENTS = [
  [47.21, 8.5, 47.21, 8.51, 47.2, 8.5],
  [47.213, 8.504, 47.213, 8.514, 47.203, 8.504],
  [47.21, 8.49, 47.215, 8.51, 47.195, 8.497],
].map((degrees) => [0, 2, 4].map((i) => ({ lat: degrees[i]!, lon: degrees[i + 1]! })));

const FRACTIONS = [0, 0.2, 0.5, 0.7, 1];
const FEATURES = FRACTIONS.flatMap((x) => FRACTIONS.map((y) => ({ x, y })));
const PICTURES = ['a', 'b', 'c'].map((digit) => `![](media:${digit.repeat(64)})`);

const isPlan = (document: JsonObject) => !!backgroundOf(document).image && !pictureCorners(document);

/** The latest alignment is the right one. */
const whereIs = (document: JsonObject, feature: PlanPoint) =>
  rounded(onGround(pictureCorners(document) ?? ALIGNMENTS[0]!, feature));

const tapOn = (document: JsonObject, feature: PlanPoint) => (isPlan(document) ? feature : whereIs(document, feature));

function meaning(document: JsonObject, id: string, meta: JsonObject): JsonObject {
  return withChanged(document, 'clues', id, (clue) => ({ ...clue, meta: { ...asObject(clue.meta), ...meta } }));
}

function place(document: JsonObject, clue: JsonObject, feature: PlanPoint): JsonObject {
  return meaning(placeStop(document, idOf(clue), tapOn(document, feature)), idOf(clue), { ...feature });
}

const lacksWord = (clue: JsonObject) => asList(clue.answers).includes('');

function answer(document: JsonObject, clue: JsonObject): JsonObject {
  if (!lacksWord(clue)) return document;
  const answered = withChanged(document, 'clues', idOf(clue), (old) => ({ ...old, answers: ['oak'] }));
  return meaning(answered, idOf(clue), { kind: 'question' });
}

const align = (document: JsonObject, corners = ALIGNMENTS[0]!) =>
  backgroundOf(document).image ? alignPicture(document, corners) : document;

const WALK_EDITS: Record<string, Edit> = {
  ...EDITS,
  answer,
  align: (document, _, { pick }) => align(document, pick(ALIGNMENTS)),
  place: (document, clue, { pick }) => place(document, clue, pick(FEATURES)),
  tap(document, _, { pick }) {
    const kind = pick(stopKinds(document, isPlan(document)).filter((each) => each !== 'photo'));
    const [id, feature] = [newId('clue', 8), pick(FEATURES)];
    return meaning(addStop(document, { id }, kind, tapOn(document, feature)), id, { kind, ...feature });
  },
  illustrate(document, clue, { pick, text }) {
    const picture = pick(PICTURES);
    return meaning(withTask(document, idOf(clue), 'en', `${text()}\n\n${picture}`), idOf(clue), { picture });
  },
  reword: (document, clue, { text }) =>
    withTask(document, idOf(clue), 'en', `${text()} ${asText(asObject(clue.meta).picture)}`),
};

/** Returns the clues at which the editor asks for something: those with a mark, and those with an empty answer. */
const unfinished = (document: JsonObject) => [
  ...cluesToReview(document),
  ...itemsOf(document, 'clues').filter(lacksWord),
];

/** Returns the code on the sheet that is printed for a clue. */
function sheetOf(document: JsonObject, clue: JsonObject): string | undefined {
  const { station, value } = asObject(asList(clue.answers).find((each) => asObject(each).kind === 'code'));
  const shared = asList(document.stations).find((each) => asObject(each).id === station);
  return usesSheets(document) ? asText(asObject(shared).code ?? value) : undefined;
}

function moveAt(document: JsonObject, clue: JsonObject): Move {
  const { kind, x, y } = asObject(clue.meta);
  if (kind === 'question') return { answer: 'oak' };
  if (kind === 'code' || kind === 'shared') return { scan: sheetOf(document, clue) };
  return { position: whereIs(document, { x: Number(x), y: Number(y) }) };
}

/** Returns the play of the clues at which the editor asks for nothing. */
function playOf(document: JsonObject): Play {
  const asked = unfinished(document);
  const clues = itemsOf(document, 'clues').filter((clue) => !asked.includes(clue));
  const moves = Object.fromEntries(clues.map((clue) => [idOf(clue), moveAt(document, clue)]));
  return { document: { ...document, clues }, moves };
}

function expectOwnSheets(document: JsonObject, history: string) {
  // Only a shared station may serve several clues. Any other sheet would solve a clue at another place.
  const ownSheets = itemsOf(document, 'clues')
    .filter(({ meta }) => asObject(meta).kind !== 'shared')
    .flatMap((clue) => sheetOf(document, clue) || []);
  expect(new Set(ownSheets).size, history).toBe(ownSheets.length);
}

/** Does what the editor asks for. */
function finish(document: JsonObject): JsonObject {
  const step = (latest: JsonObject, clue: JsonObject) =>
    clue.review && !clue.location ? place(latest, clue, FEATURES[7]!) : answer(latest, clue);
  const done = unfinished(document).reduce(step, document);
  return saved(isPlan(done) ? align(done) : done);
}

const slow = { timeout: JUDGE_TIMEOUT };

test.each<[string, JsonObject]>([
  ['a street map', { tiles: 'https://example.org/{z}/{x}/{y}.png' }],
  ['a drawing', { image: 'd'.repeat(64) }],
])('a walk on %s can be played after each random edit, or the editor says what is missing', slow, (_, map) => {
  // These are the clues that the importer makes of a list of stops without coordinates.
  const clues = ['Gate', 'Well', 'Mill'].map((prompt) => ({
    id: prompt.toLowerCase(),
    prompt,
    review: 'no_place',
    answers: [{ kind: 'code' }],
    meta: { kind: 'checkIn' },
  }));
  const walk = { id: 'walk', occasion: 'walk', languages: ['en'], map, clues };

  const plays = [];
  for (let seed = 1; seed <= 40; seed++) {
    for (const { document, history } of randomEdits(walk, WALK_EDITS, seed, 25)) {
      expectOwnSheets(document, history);
      plays.push({ ...playOf(document), history });

      const finished = finish(document);
      expect(unfinished(finished), history).toEqual([]);
      expectOwnSheets(finished, `${history}, finished`);
      plays.push({ ...playOf(finished), history: `${history}, finished` });
    }
  }

  const withClues = plays.filter(({ document }) => itemsOf(document, 'clues').length > 0);
  for (const { document, history, error, unsolved, tasks } of judged(withClues)) {
    expect(error, history).toBeUndefined();
    expect(unsolved, history).toEqual([]);

    for (const clue of itemsOf(document, 'clues')) {
      for (const [language, shown] of Object.entries(tasks)) {
        expect(shown[idOf(clue)], `${history}, in ${language}`).toContain(asText(asObject(clue.meta).picture));
      }
    }
  }
});

test('the judge reports a check-in that misses, and the clues that it keeps locked', slow, () => {
  const gate = { id: 'gate', prompt: 'Gate', answers: [{ kind: 'geo', lat: 47.2, lon: 8.5 }] };
  const clues = [gate, { id: 'oak', prompt: 'Oak', answers: ['oak'] }];
  const playAt = (lat: number) => ({
    document: { id: 'walk', order: 'fixed', clues },
    moves: { gate: { position: { lat, lon: 8.5 } }, oak: { answer: 'Oak!' } },
  });

  expect(judged([playAt(47.2), playAt(47.3)]).map(({ unsolved }) => unsolved)).toEqual([[], ['gate', 'oak']]);
});
