/** Plays a hunt with the client of oazapfts. */

import { ok } from '@oazapfts/runtime';
import { readFileSync } from 'node:fs';
import * as api from './api.js';
import { fromLines, readEvents, toLines } from './streams.js';

const [baseUrl, adminToken, hunt, picturePath] = process.argv.slice(2);
const picture = readFileSync(picturePath);

const as = (token?: string) => ({ baseUrl, headers: { Authorization: `Bearer ${token}` } });

/**
 * Returns the unread response of a call. oazapfts reads a whole response as text if any of the operation's errors is
 * JSON, which corrupts a file and never ends for a stream. It also parses a batch as one JSON value.
 */
async function raw(call: (options: { fetch: typeof fetch }) => Promise<unknown>): Promise<Response> {
  let response!: Response;
  await call({
    fetch: async (url, init) => {
      response = await fetch(url, init);
      return new Response();
    },
  });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

const admin = as(adminToken);
const clues: api.DocumentClue[] = [
  { id: 'gate', points: 10, answers: ['iron'] },
  { id: 'pose', answers: [{ kind: 'photo' }] },
];
const created = await ok(api.createHunt({ huntDocument: { id: hunt, clues } }, admin));
console.log('create:', created.document?.clues?.length);

const owls = await ok(api.createTeam({ hunt, newTeam: { id: 'owls', name: 'Owls' } }, admin));
const joined = await ok(api.joinTeam({ hunt, join: { code: owls.team.join_code! } }, { baseUrl }));
console.log('join:', joined.team?.id);

const team = as(joined.token);
const guess = (idempotencyKey: string, newSubmission: api.NewSubmission) =>
  api.submitGuess({ hunt, team: 'owls', idempotencyKey, newSubmission }, team);
console.log('guess:', (await ok(guess('k1', { clue: 'gate', answer: 'iron' }))).verdict);
const reused = await guess('k1', { clue: 'gate', answer: 'wood' });
console.log('error:', reused.status === 422 && reused.data.code);

const newTeams = toLines<api.NewTeam>([
  { id: 'larks', name: 'Larks' },
  { id: 'wrens', name: 'Wrens' },
]);
const teams = await raw((options) => api.importTeams({ hunt, body: newTeams }, { ...admin, ...options }));
console.log('teams:', ...fromLines<api.TeamLine>(await teams.text()).map((line) => line.status));

const guesses = toLines<api.BatchLine>([
  { key: 'b1', team: 'larks', clue: 'gate', answer: 'wood' },
  { key: 'b2', team: 'absent', clue: 'gate', answer: 'iron' },
]);
const results = await raw((options) => api.importSubmissions({ hunt, body: guesses }, { ...admin, ...options }));
const lines = fromLines<api.Submission | api.BatchError>(await results.text());
console.log('batch:', ...lines.map((line) => ('error' in line ? line.error.code : line.verdict)));

const media = await ok(api.uploadMedia({ hunt, body: new Blob([new Uint8Array(picture)]) }, team));
console.log('upload:', (await ok(guess('k2', { clue: 'pose', media: media.id }))).verdict);
const copy = await raw((options) => api.downloadMedia({ hunt, media: media.id }, { ...team, ...options }));
console.log('download:', picture.equals(Buffer.from(await copy.arrayBuffer())));

const { leaderboard } = await ok(api.getLeaderboard({ hunt, consistency: 'strong' }, admin));
console.log('leaderboard:', leaderboard[0].team, leaderboard[0].score);
const { standings } = await ok(api.getCtFtimeFeed({ hunt, consistency: 'strong' }, admin));
console.log('feed:', standings[0].team, standings[0].score);

const stream = await raw((options) => api.streamEvents({ hunt, lastEventId: '0' }, { ...team, ...options }));
let state, verdict, leader;
for await (const { event, data } of readEvents<api.ServerEvent>(stream.body!)) {
  if (event === 'hunt') state = data.state;
  if (event === 'team') verdict ??= data.verdict;
  if (event === 'leaderboard') leader = data.leaderboard[0]?.team;
  if (state && verdict && leader) break;
}
console.log('events:', state, verdict, leader);
