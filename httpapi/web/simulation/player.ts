/** Operates the app of one simulated phone, as its screens would. */

import type { Guess } from '../src/data/model';
import type * as App from './app';
import type { Browser } from './browser';

export interface Command {
  kind: 'signal' | 'join' | 'start' | 'guess' | 'hint' | 'skip' | 'buy';
  signal?: boolean;
  /** The join code. */
  code?: string;
  clue?: string;
  hint?: string;
  guess?: Guess;
  /** A photo or video for the guess, in base64. */
  file?: string;
  fileType?: string;
}

export class Player {
  private readonly app: typeof App;
  private readonly game: App.Game;
  private readonly confirmed = new Set<string>();
  private busy = false;
  private error?: string;

  constructor(
    readonly browser: Browser,
    script: string,
  ) {
    this.app = browser.load(script);
    this.game = new this.app.Game('walk', new AbortController().signal);
  }

  run(command: Command): void {
    this.busy = true;
    this.error = undefined;
    this.perform(command)
      .catch((error) => (this.error = error.code ?? `unexpected: ${error.stack}`))
      .finally(() => (this.busy = false));
  }

  /** Agrees to finish if the app asks, and reports whether it did. */
  confirmFinish(): boolean {
    const { entries } = this.game.outbox.get();
    const asking = entries.find((entry) => this.app.awaitsConfirmation(entry) && !this.confirmed.has(entry.key));
    if (!asking) return false;
    this.confirmed.add(asking.key);
    void this.game.answerFinish(asking.key, true);
    return true;
  }

  state() {
    const { entries, awaitsClue } = this.game.outbox.get();
    return {
      busy: this.busy,
      error: this.error,
      session: this.game.state.get().session,
      queued: entries.filter(({ status }) => status === 'queued').length,
      resent: entries.filter(({ resent }) => resent).length,
      awaitsClue,
      evaluations: this.browser.evaluations,
      nextTimer: this.browser.nextTimer(),
      outbox: entries.map(({ claimedAt, guess, status, result, problem }) =>
        [claimedAt, guess.clue, guess.answer, status, result?.clue, result?.verdict, problem?.code].join(' '),
      ),
    };
  }

  private async perform({ kind, signal, code, clue, hint, guess, file, fileType }: Command): Promise<unknown> {
    const { game } = this;
    switch (kind) {
      case 'signal':
        return this.browser.setSignal(!!signal);
      case 'join':
        return game.join(code!, '');
      case 'start':
        return game.startClock();
      case 'hint':
        return game.takeHint(clue!, hint!);
      case 'skip':
        return game.skip(clue!);
      case 'buy':
        return game.buy(clue!);
      case 'guess': {
        const photo = file ? new Blob([Buffer.from(file, 'base64')], { type: fileType }) : undefined;
        const { confirmation } = this.app.needsOf({ ...guess, photo }, game.state.get().clues);
        return game.submit({ ...guess, photo, mayFinish: confirmation });
      }
    }
  }
}
