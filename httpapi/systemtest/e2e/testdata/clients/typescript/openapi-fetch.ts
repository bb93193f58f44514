/** Plays a hunt with the types of openapi-typescript and the client of openapi-fetch. */

import { readFileSync } from 'node:fs';
import createClient from 'openapi-fetch';
import type { components, paths } from './schema.js';
import { fromLines, readEvents, toLines } from './streams.js';

type Schemas = components['schemas'];

const [baseUrl, adminToken, hunt, picturePath] = process.argv.slice(2);
const picture = readFileSync(picturePath);

function connect(token?: string) {
  const headers = token ? { Authorization: `Bearer ${token}` } : {};
  return createClient<paths, 'application/json' | 'application/problem+json'>({ baseUrl, headers });
}

async function ok<T>(request: Promise<{ data?: T; error?: unknown }>): Promise<T> {
  const { data, error } = await request;
  if (data === undefined) throw new Error(JSON.stringify(error));
  return data;
}

const admin = connect(adminToken);
const params = { path: { hunt } };
const created = await ok(
  admin.POST('/v1/hunts', {
    body: {
      id: hunt,
      clues: [
        { id: 'gate', points: 10, answers: ['iron'] },
        { id: 'pose', answers: [{ kind: 'photo' }] },
      ],
    },
  }),
);
console.log('create:', created.document?.clues?.length);

const owls = await ok(admin.POST('/v1/hunts/{hunt}/teams', { params, body: { id: 'owls', name: 'Owls' } }));
const joined = await ok(connect().POST('/v1/hunts/{hunt}/join', { params, body: { code: owls.team.join_code! } }));
console.log('join:', joined.team?.id);

const team = connect(joined.token);
const guess = (key: string, body: Schemas['NewSubmission']) =>
  team.POST('/v1/hunts/{hunt}/teams/{team}/submissions', {
    params: { path: { hunt, team: 'owls' }, header: { 'Idempotency-Key': key } },
    body,
  });
console.log('guess:', (await ok(guess('k1', { clue: 'gate', answer: 'iron' }))).verdict);
console.log('error:', (await guess('k1', { clue: 'gate', answer: 'wood' })).error?.code);

// openapi-fetch encodes and parses every body as JSON, unless a request has other options.
const batch = {
  params,
  headers: { 'Content-Type': 'application/x-ndjson' },
  bodySerializer: (text: string) => text,
  parseAs: 'text',
} as const;
const newTeams = toLines<Schemas['NewTeam']>([
  { id: 'larks', name: 'Larks' },
  { id: 'wrens', name: 'Wrens' },
]);
const teams = await ok(admin.POST('/v1/hunts/{hunt}/teams:batch', { ...batch, body: newTeams }));
console.log('teams:', ...fromLines<Schemas['TeamLine']>(teams).map((line) => line.status));

const guesses = toLines<Schemas['BatchLine']>([
  { key: 'b1', team: 'larks', clue: 'gate', answer: 'wood' },
  { key: 'b2', team: 'absent', clue: 'gate', answer: 'iron' },
]);
const results = await ok(admin.POST('/v1/hunts/{hunt}/submissions:batch', { ...batch, body: guesses }));
const lines = fromLines<Schemas['Submission'] | Schemas['BatchError']>(results);
console.log('batch:', ...lines.map((line) => ('error' in line ? line.error.code : line.verdict)));

// openapi-typescript gives a file the type string, so the serializer supplies the bytes.
const media = await ok(
  team.POST('/v1/hunts/{hunt}/media', {
    params,
    headers: { 'Content-Type': 'application/octet-stream' },
    body: '',
    bodySerializer: () => picture,
  }),
);
console.log('upload:', (await ok(guess('k2', { clue: 'pose', media: media.id }))).verdict);
const copy = await ok(
  team.GET('/v1/hunts/{hunt}/media/{media}', { params: { path: { hunt, media: media.id } }, parseAs: 'arrayBuffer' }),
);
console.log('download:', picture.equals(Buffer.from(copy)));

const strong = { params: { ...params, query: { consistency: 'strong' } } } as const;
const { leaderboard } = await ok(admin.GET('/v1/hunts/{hunt}/leaderboard', strong));
console.log('leaderboard:', leaderboard[0].team, leaderboard[0].score);
const { standings } = await ok(admin.GET('/v1/hunts/{hunt}/leaderboard/ctftime', strong));
console.log('feed:', standings[0].team, standings[0].score);

const stream = await ok(
  team.GET('/v1/hunts/{hunt}/events', { params: { ...params, query: { last_event_id: '0' } }, parseAs: 'stream' }),
);
let state, verdict, leader;
for await (const { event, data } of readEvents<Schemas['ServerEvent']>(stream!)) {
  if (event === 'hunt') state = data.state;
  if (event === 'team') verdict ??= data.verdict;
  if (event === 'leaderboard') leader = data.leaderboard[0]?.team;
  if (state && verdict && leader) break;
}
console.log('events:', state, verdict, leader);
