import { RotateCw } from 'lucide-preact';
import { useEffect, useRef, useState } from 'preact/compat';
import { api, body, newKey } from '../../data/api';
import { sleep } from '../../data/browser';
import { backoff } from '../../data/task';
import { serverClock } from '../../data/time';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Loading } from '../../ui/Empty';
import { isOpen } from '../clues/summary';
import { asApiError, asShown, useGame, type Clue, type Game, type Schemas } from '../data';
import { locator } from '../device/position';
import { problemMessage } from '../errors';
import { FinishDialog } from '../guess/Finish';
import { needsOf } from '../guess/needs';
import { usePlay } from '../usePlay';
import { failure, PageState, type Versioned } from './bridge';
import { PageFrame } from './PageFrame';

const PATH = '/v1/hunts/{hunt}/teams/{team}/clues/{clue}/page';

/** The page of an interactive clue. An edit of its files loads it again. */
export default function CluePage({ clue }: { clue: Clue }) {
  const [loads, setLoads] = useState(0);
  const reload = () => setLoads(loads + 1);
  const { guess, dialog } = useGuess(clue);
  return (
    <div className="stack tight">
      <Connected key={`${loads} ${clue.page?.bundle}`} clue={clue} guess={guess} onExpired={reload} />
      <div className="row page-tools">
        <Button variant="quiet" icon={RotateCw} onClick={reload}>
          {t.common.reload}
        </Button>
      </div>
      {dialog}
    </div>
  );
}

interface Props {
  clue: Clue;
  guess: ReturnType<typeof useGuess>['guess'];
  onExpired(): void;
}

function Connected({ clue, guess, onExpired }: Props) {
  const game = useGame();
  const { hunt, team } = usePlay();
  const [page, setPage] = useState<{ url: string; expires: number; state: PageState }>();
  const [error, setError] = useState<string>();
  const announced = clue.page?.version ?? 0;

  async function load() {
    const path = { hunt: hunt.id, team: team.id, clue: clue.id };
    const read = () => body(api.GET(PATH, { params: { path } }));
    function write(next: Versioned) {
      const params = { path, header: { 'Idempotency-Key': newKey() } };
      return game.persistently(() => body(api.PUT(`${PATH}/state`, { params, body: next })));
    }
    const { url, expires_at, state, version } = await read();
    setPage({ url, expires: Date.parse(expires_at), state: new PageState({ state, version }, { read, write }) });
  }

  async function synchronize(stopped: AbortSignal) {
    for (let failures = 1; !stopped.aborted; failures++) {
      try {
        await (page ? page.state.follow(announced) : load());
        return setError(undefined);
      } catch (cause) {
        setError(problemMessage(asApiError(cause).code));
        await sleep(backoff(failures), stopped);
      }
    }
  }

  useEffect(() => {
    const stop = new AbortController();
    void synchronize(stop.signal);
    return () => stop.abort();
  }, [page, page && announced]);

  useEffect(() => {
    // A single long timer would not count the time that the phone sleeps.
    const timer = setInterval(() => page && serverClock.now() > page.expires && onExpired(), 5000);
    return () => clearInterval(timer);
  }, [page]);

  const context = { language: hunt.language ?? document.documentElement.lang, solved: clue.state === 'solved' };
  return (
    <>
      {page && <PageFrame url={page.url} title={clue.title} state={page.state} context={context} guess={guess} />}
      {!page && !error && <Loading />}
      <Alert>{error}</Alert>
    </>
  );
}

/** Sends a page's guesses through the outbox, one at a time, so the clue's own form shows their verdicts. */
function useGuess(clue: Clue) {
  const game = useGame();
  const busy = useRef(false);
  const [question, setQuestion] = useState<{ answer(confirmed: boolean): void }>();

  async function send(answer: string) {
    const guess = { clue: clue.id, answer };
    const needs = needsOf(guess, [clue]);
    if (needs.confirmation) {
      const confirmed = await new Promise((answer) => setQuestion({ answer }));
      setQuestion(undefined);
      if (!confirmed) throw failure('would_finish');
    }
    const locate = () => locator.acquire(needs.maxAccuracy).catch(() => Promise.reject(failure('poor_fix')));
    const position = needs.position === 'none' ? undefined : await locate();
    return outcome(game, await game.submit({ ...guess, position, mayFinish: needs.confirmation }));
  }

  async function guess(answer: string) {
    if (!isOpen(clue)) throw failure('clue_closed');
    if (busy.current) throw failure('rate_limited');
    busy.current = true;
    return send(answer).finally(() => (busy.current = false));
  }

  // The dialog closes just before it confirms.
  const dialog = question && (
    <FinishDialog
      onConfirm={() => question.answer(true)}
      onClose={() => queueMicrotask(() => question.answer(false))}
    />
  );
  return { guess, dialog };
}

/** Waits until a guess in the outbox is judged, rejected or removed by the player. */
function outcome(game: Game, key: string): Promise<Schemas['Submission']> {
  return new Promise((resolve, reject) => {
    function check() {
      const stored = game.outbox.get().entries.find((entry) => entry.key === key);
      const entry = stored && asShown(stored);
      if (entry?.status === 'queued') return;
      unsubscribe();
      if (entry?.result) resolve(entry.result);
      else reject(failure(entry?.problem?.code ?? 'offline'));
    }
    const unsubscribe = game.outbox.subscribe(check);
    check();
  });
}
