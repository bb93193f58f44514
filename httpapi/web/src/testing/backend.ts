/**
 * The server as the player app sees it: a session, a team's state on a socket, and verdicts. It knows no rules of the
 * game. A test says which verdict each guess gets, and a guess without a verdict fails the test.
 */

import { afterEach, beforeEach, expect, vi } from 'vitest';
import type { Changes, Clue, Hunt, Problem, Row, Schemas, Submission, Team, TeamEvent } from '../data/model';
import { advance, at, HOUR, SECOND } from './clock';
import { example, json, networkError, problem, server } from './server';

export const JOIN_CODE = '4QYA-WKRT-B5BD';

/** The id of every uploaded photo. */
export const PHOTO = 'ab'.repeat(32);

/** Returns an open clue with a typed answer. The clue "gate" has the title "The gate". */
export function clue(id: string, fields: Partial<Clue> = {}): Clue {
  const { points = 10 } = fields;
  const progress = { state: 'open', attempts: 0, solved: 0, unlocked_at: at(-HOUR) } as const;
  return { id, title: `The ${id}`, kinds: ['text'], points, value: points, hints: [], ...progress, ...fields };
}

/** Returns an open clue that the code of a station solves. */
export function station(id: string, fields: Partial<Clue> = {}): Clue {
  return clue(id, { kinds: ['code'], ...fields });
}

/** Returns a row of a leaderboard. The id of the team "Otters" is "otters". */
export function row(name: string, fields: Partial<Row> = {}): Row {
  return { team: name.toLowerCase(), name, score: 0, solves: 0, ...fields };
}

export const HUNT: Hunt = {
  id: 'old-town',
  title: 'Harbor Walk',
  state: 'open',
  version: 1,
  public: true,
  frozen: false,
  ranking: ['points'],
  rounds: [],
  registration: 'closed',
};

const TEAM: Team = {
  id: 'otters',
  name: 'Otters',
  kind: 'normal',
  status: 'active',
  created_at: at(-HOUR),
  score: 0,
  solves: 0,
  join_code: JOIN_CODE,
};

/** A change of the team's state. `hunt` and `team` list only the fields that change. Other fields are replaced. */
export interface Update extends Pick<Changes, 'clues' | 'timeline' | 'notices' | 'offers' | 'intro' | 'ending'> {
  hunt?: Partial<Hunt>;
  team?: Partial<Team>;
  /** The watched leaderboard, whatever its division. */
  standings?: Omit<Schemas['LeaderboardChanges'], 'watch' | 'teams' | 'ranks'>;
}

type Guess = Schemas['NewSubmission'];
type Result = Schemas['SubmitResult'];

/** The verdicts that the server records in the timeline although it rejects the guess. */
const MISSES = ['not_there', 'poor_fix'];

class Backend {
  hunt = HUNT;
  team = TEAM;
  clues: Clue[] = [];
  timeline: TeamEvent[] = [];
  /** Whether the browser has the team's cookie, and the cookie is valid. */
  signedIn = true;
  /** Whether requests reach the server. See `phone.setOnline`. */
  reachable = true;
  /** The error with which the server rejects all of the team's requests, such as hunt_paused in the trash. */
  rejection?: Problem;
  /** The guesses that have reached the server, on a socket or in a request, oldest first. */
  readonly guesses: (Guess & { key: string })[] = [];
  readonly sockets = new Set<Socket>();
  /** The guesses for which the test had no verdict. */
  readonly unexpected: Guess[] = [];
  /** The verdicts for the next guesses. */
  readonly verdicts: ((key: string, guess: Guess) => Result)[] = [];
  private others: Omit<Update, 'hunt' | 'team' | 'clues' | 'timeline'> = {};
  private version = 1;

  /** Changes the team's state, and sends it on the open sockets. */
  set({ hunt, team, clues = this.clues, timeline = this.timeline, ...others }: Update): void {
    this.hunt = { ...this.hunt, ...hunt };
    this.team = { ...this.team, ...team };
    this.clues = clues;
    this.timeline = timeline;
    this.others = { ...this.others, ...others };
    this.version++;
    for (const socket of this.sockets) socket.update();
  }

  /** Like `set`, and waits until the app shows the change. It stands for what teammates and organizers do. */
  async change(update: Update): Promise<void> {
    this.set(update);
    await advance(SECOND);
  }

  /** Returns the team's timeline with one more event, which happens now. */
  timelineWith(event: Partial<TeamEvent> & Pick<TeamEvent, 'type'>): TeamEvent[] {
    const defaults = { seq: this.timeline.length + 1, at: new Date().toISOString(), points: 0, score: this.team.score };
    return [...this.timeline, { ...defaults, ...event }];
  }

  /** Returns the team's clues, with some fields of one clue replaced. */
  cluesWith(id: string, fields: Partial<Clue>): Clue[] {
    return this.clues.map((clue) => (clue.id === id ? { ...clue, ...fields } : clue));
  }

  /**
   * Gives the next guess a verdict, and records the guess in the timeline. A correct guess solves its clue, and adds the
   * clue's value to the score. A code needs `clue`, because the app sends a code without a clue. `effects` returns what
   * else the guess changes.
   */
  willJudge(verdict: Submission['verdict'], fields: Partial<Submission> = {}, effects?: () => Update): void {
    this.verdicts.push((key, guess) => {
      const { answer, media } = guess;
      const { clue = guess.clue } = fields;
      const now = new Date().toISOString();
      const points = verdict === 'correct' ? this.clues.find(({ id }) => id === clue)!.value : 0;

      this.set({ timeline: this.timelineWith({ type: 'submission', clue, answer, media, verdict, points }) });
      if (verdict === 'pending') this.set({ clues: this.cluesWith(clue!, { state: 'pending' }) });
      if (verdict === 'correct') {
        const team = { score: this.team.score + points, solves: this.team.solves + 1 };
        this.set({ team, clues: this.cluesWith(clue!, { state: 'solved', solved_at: now }) });
      }
      if (effects) this.set(effects());

      const { score, solves } = this.team;
      const usual = example('POST /v1/hunts/{hunt}/teams/{team}/submissions', { prizes: undefined, unlocked: [] });
      return { key, submission: { ...usual, key, verdict, clue, at: now, points, score, solves, ...fields } };
    });
  }

  /** Rejects the next guess with an error of the game's rules, such as cooldown. */
  willReject(code: string, fields: Partial<Problem> = {}): void {
    this.verdicts.push((key, { clue, answer }) => {
      const isMiss = MISSES.includes(code);
      if (isMiss) this.set({ timeline: this.timelineWith({ type: 'submission', clue, answer, verdict: code }) });
      return { key, problem: conflict(code, fields) };
    });
  }

  /** Ends the session, as a new token for the team does. */
  endSession(): void {
    this.signedIn = false;
    this.closeSockets();
  }

  /** Delays what the app sends on its open sockets, as a weak signal does. The returned function delivers it. */
  holdMessages(): () => void {
    const held: (() => void)[] = [];
    for (const socket of this.sockets)
      socket.send = (data) => held.push(() => Socket.prototype.send.call(socket, data));
    return () => held.splice(0).forEach((deliver) => deliver());
  }

  closeSockets(): void {
    for (const socket of this.sockets) socket.onclose?.();
  }

  judge(key: string, guess: Guess): Result {
    if (this.rejection) return { key, problem: this.rejection };
    this.guesses.push({ key, ...guess });
    const verdict = this.verdicts.shift();
    if (!verdict) this.unexpected.push(guess);
    return verdict?.(key, guess) ?? { key, problem: conflict('invalid') };
  }

  /** Returns the whole state, in the form of changes to any earlier state. */
  changes(): Changes {
    const { hunt, team, clues, timeline } = this;
    const { standings: _, notices = [], ...others } = this.others;
    return {
      ...others,
      version: String(this.version),
      hunt,
      team,
      clues,
      clue_ids: clues.map(({ id }) => id),
      notices,
      notice_ids: notices.map(({ id }) => id),
      timeline,
    };
  }

  leaderboard(watch: Schemas['Watch']): Schemas['LeaderboardChanges'] {
    const { rows = [], ...rest } = this.others.standings ?? {};
    return { watch, rows, teams: rows.map(({ team }) => team), ...rest };
  }
}

export function conflict(code: string, fields: Partial<Problem> = {}): Problem {
  return { type: `urn:cairn:problem:${code}`, title: code, status: 409, code, ...fields };
}

/** The team's WebSocket. */
class Socket {
  onopen?: () => void;
  onclose?: () => void;
  onmessage?: (event: { data: string }) => void;
  private watch: Schemas['Watch'] = { size: 0 };

  constructor() {
    setImmediate(() => {
      if (!backend.reachable || !backend.signedIn || backend.rejection) return this.onclose?.();
      backend.sockets.add(this);
      this.onopen?.();
      this.update();
    });
  }

  send(data: string): void {
    const { submit, watch }: Schemas['ClientMessage'] = JSON.parse(data);
    if (submit) this.deliver({ result: backend.judge(submit.key, submit.guess as Guess) });
    if (watch) {
      this.watch = watch;
      this.update();
    }
  }

  close(): void {
    backend.sockets.delete(this);
  }

  update(): void {
    const leaderboard = this.watch.size > 0 ? backend.leaderboard(this.watch) : undefined;
    this.deliver({ state: backend.changes(), leaderboard });
  }

  private deliver(message: Schemas['ServerMessage']): void {
    const data = JSON.stringify(message);
    setImmediate(() => this.onmessage?.({ data }));
  }
}

/** Each test has a new backend. */
export let backend: Backend;

const unauthenticated = () => problem(401, 'unauthenticated');

function serveSession(): void {
  server.on('GET /v1/whoami', () =>
    backend.signedIn ? { role: 'team', token_id: 'tk-team', hunt: HUNT.id, team: backend.team.id } : unauthenticated(),
  );
  server.on('GET /v1/hunts/{hunt}', () => backend.hunt);
  server.on('POST /v1/hunts/{hunt}/runs:find', problem(404, 'not_found'));

  server.on('POST /v1/hunts/{hunt}/join', ({ headers, body }) => {
    if (body.code.toUpperCase() !== backend.team.join_code) return problem(404, 'not_found');
    backend.signedIn ||= !body.dry_run;
    const state = headers.has('Cairn-State') ? backend.changes() : undefined;
    return { team: backend.team, title: backend.hunt.title, privacy: backend.hunt.privacy, state };
  });
  server.on('DELETE /v1/session', () => void backend.endSession());
}

function servePlay(): void {
  // The app polls when a handshake fails. Here that happens only if the poll fails too.
  server.on('GET /v1/hunts/{hunt}/teams/{team}/changes', () => {
    if (!backend.signedIn) return unauthenticated();
    return backend.rejection ? json(backend.rejection, backend.rejection.status) : networkError();
  });

  server.on('POST /v1/hunts/{hunt}/teams/{team}/submissions', ({ headers, body }) => {
    if (!backend.signedIn) return unauthenticated();
    const { submission, problem } = backend.judge(headers.get('Idempotency-Key')!, body);
    return submission ?? json(problem, problem!.status);
  });
  server.on('POST /v1/hunts/{hunt}/media', { id: PHOTO, type: 'image/jpeg', size: 4 });
  server.allow('GET /v1/hunts/{hunt}/leaderboard/history');
}

beforeEach(() => {
  backend = new Backend();
  backend.set({ timeline: backend.timelineWith({ type: 'registered', at: TEAM.created_at }) });
  serveSession();
  servePlay();

  vi.stubGlobal('WebSocket', Socket);
  vi.stubGlobal('fetch', async (...request: Parameters<typeof server.fetch>) =>
    backend.reachable ? server.fetch(...request) : networkError(),
  );
});

afterEach(() => {
  expect(backend.unexpected, 'guesses that the test did not expect').toEqual([]);
  expect(backend.verdicts, 'verdicts that no guess got').toHaveLength(0);
});
