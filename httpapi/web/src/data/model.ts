/** The types that screens use: the API's bodies, and the state of the data layer. */

import type { components } from './schema';

export type Schemas = components['schemas'];
export type Hunt = Schemas['Hunt'];
export type Privacy = Schemas['Privacy'];
export type Round = Schemas['Round'];
export type Team = Schemas['Team'];
export type Clue = Schemas['Clue'];
export type Hint = Schemas['Hint'];
export type Position = Schemas['Position'];
export type Submission = Schemas['Submission'];
export type TeamEvent = Schemas['Event'];
export type Leaderboard = Schemas['Leaderboard'];
export type Row = Schemas['Row'];
export type Problem = Schemas['Problem'];
export type Notice = Schemas['Notice'];
export type History = Schemas['History'];
export type Changes = Schemas['Changes'];

/** The first rows of a leaderboard, and the team's ranks if it has any. */
export interface Standings extends Omit<Schemas['LeaderboardChanges'], 'watch' | 'rows' | 'teams' | 'ranks'> {
  rows: Row[];
}

/** live: changes are pushed. polling: only plain requests succeed. offline: the server is unreachable. */
export type Connection = 'connecting' | 'live' | 'polling' | 'offline';

/** What this browser knows of a hunt and its team. It is available offline, and never returns to an older state. */
export interface GameState extends Omit<Schemas['Clues'], 'next_change_at' | 'keys'> {
  /**
   * loading: nothing is stored and the server has not responded yet; see Game.connection.
   * anonymous: no team has joined. Then hunt is absent if the hunt is private or does not exist.
   * expired: the session is no longer valid. The team's data and guesses are kept until it joins again.
   */
  session: 'loading' | 'anonymous' | 'joined' | 'expired';
  /** Identifies the joined team's state to the server. */
  version?: string;
  hunt?: Hunt;
  /** Present if the session is joined or expired. */
  team?: Team;
  /** The nickname that is sent with this browser's guesses, or "". */
  player: string;
  /** The whole team's events, oldest first. */
  timeline: TeamEvent[];
  /** Oldest first. */
  notices: Notice[];
}

/** A guess as a screen provides it. Without a clue, the answer is a station code. */
export interface Guess {
  clue?: string;
  answer?: string;
  position?: Position;
  /** A photo or a video, already shrunk. The outbox uploads it before it sends the guess. */
  photo?: Blob;
  /** The screen on which the photo was sent said that it goes into the hunt's album. */
  album?: boolean;
  /** Likewise for the slideshow and the feed. */
  shared?: boolean;
  /** The player has agreed to finish. Otherwise a station code that would end play is rejected with would_finish. */
  mayFinish?: boolean;
  /** With `offline: all`, the outbox also carries requests for a hint of the clue, and for its skip. */
  hint?: string;
  skip?: boolean;
  /** A purchase of the clue with keys. It is never queued, except to send it again after a restore. */
  buy?: boolean;
  /** The start of the team's clock. Like a purchase, it is queued only after a restore. */
  start?: boolean;
}

/** The outcome that the phone computed and showed before the server had an action. */
export interface Provisional extends Pick<Entry, 'result' | 'problem'> {
  /** The title of its clue, which the server may not grant. */
  title?: string;
  /** The choices of that clue, without which a guess would be shown as an id. */
  choices?: Clue['choices'];
}

/** A guess in the outbox. */
export interface Entry {
  /** The idempotency key. */
  key: string;
  guess: Guess;
  /** When the guess was made, by the server's clock (RFC 3339). */
  claimedAt: string;
  /** accepted: the server judged it, whatever the verdict. rejected: it never will, under this key. */
  status: 'queued' | 'accepted' | 'rejected';
  /** The id of the photo, once it is uploaded. */
  media?: string;
  /** Present if accepted, except for a hint, a skip or a purchase. */
  result?: Submission;
  /** If rejected, the reason. If queued, why the last attempt failed: offline, cooldown, hunt_paused, and so on. */
  problem?: Problem;
  /** If queued behind a cooldown: when it will be sent, in milliseconds by the server's clock. */
  notBefore?: number;
  /** It could not be sent at once, so the player may not have seen its verdict. */
  delayed?: boolean;
  /** The server had accepted it, and lost it in a restore from a backup. It was then queued again. */
  resent?: boolean;
  /** The player has taken its photo back, and the server has not confirmed that yet. */
  recalled?: boolean;
  provisional?: Provisional;
  /** The phone is still computing its provisional outcome. This is not stored. */
  judging?: boolean;
  /** Present in a hunt with offline play. */
  origin?: Origin;
}

/** A photo or video. Until it is uploaded, it has its entry's key instead of an id. Late play may lack its clue. */
export interface SentPhoto {
  clue?: string;
  media?: string;
  key?: string;
}

/** What the phone knew when an action was made. */
export interface Origin {
  /** The server's proof of their last contact, and the id of the phone. They bound the claimed time. */
  contact?: string;
  phone: string;
  /** The time of the last event from the server, in milliseconds. */
  since: number;
}

export interface OutboxState {
  /** The photos whose withdrawal the server has rejected, until the player discards them. `entries` lacks them. */
  notWithdrawn?: Entry[];
  /** The current team's guesses from this browser, oldest first: all that are queued or rejected, and recent accepted ones. */
  entries: Entry[];
  /** False if the browser provides no storage, so that a reload would lose queued guesses. */
  durable: boolean;
  /** The oldest queued action was lost in a restore, and waits until the team has its clue again. */
  awaitsClue?: boolean;
}

/** A value that is refetched while it is shown. After an error it keeps the last data. */
export interface Live<T> {
  data?: T;
  error?: Problem;
  /** Present while standings cannot be updated: when the data was current, in milliseconds by the server's clock. */
  asOf?: number;
}
