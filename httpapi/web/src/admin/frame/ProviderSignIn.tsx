import { useEffect, useState } from 'preact/compat';
import { frame } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Loading } from '../../ui/Empty';
import { Mark } from '../../ui/Mark';
import { href, useLocation } from '../../ui/router';
import { useAction, type Schemas } from '../data';
import { finishSignIn, huntOf, startSignIn, takeAttempt } from '../data/sso';

const text = frame.sso;

/** Signs in at the identity provider, accepts the invitation if there is one, and returns to this page. */
export function ProviderButton({ invitation }: { invitation?: string }) {
  const { path, search } = useLocation();
  const { busy, error, run } = useAction({ savesNothing: true });
  const start = () => run(() => startSignIn({ path: path + search, invitation }));
  return (
    <>
      <Button variant="primary" busy={busy} onClick={start}>
        {invitation ? text.accept : text.action}
      </Button>
      <Alert>{error}</Alert>
    </>
  );
}

/** Loads the console again, so that nothing of an earlier session remains. */
const enter = (path: string) => location.replace(href(path));

/** The page to which the provider sends the browser back. */
export function ProviderCallback() {
  const [attempt] = useState(takeAttempt);
  const [choice, setChoice] = useState<Schemas['SignedIn']>();
  const { error, run } = useAction({ savesNothing: true });

  async function finish() {
    const staff = await finishSignIn(attempt);
    if (!staff.hunt || staff.hunt === huntOf(attempt.path)) enter(attempt.path);
    else if (staff.hunts?.length === 1) enter(`h/${staff.hunt}`);
    else setChoice(staff);
  }
  function choose(hunt: string) {
    if (hunt === choice?.hunt) enter(`h/${hunt}`);
    else void run(() => startSignIn({ path: `h/${hunt}` })); // a session is for one hunt
  }
  useEffect(() => void run(finish), []);

  if (!error && !choice) return <Loading />;
  return (
    <main className="console-sign-in brand">
      <Mark size={64} className="stacking" />
      <div className="card stack">
        <h1>{choice ? text.choose : text.failed}</h1>
        <Alert>{error}</Alert>
        {choice ? (
          choice.hunts?.map((hunt) => (
            <Button key={hunt} onClick={() => choose(hunt)}>
              {hunt}
            </Button>
          ))
        ) : (
          <>
            <Button variant="primary" onClick={() => run(() => startSignIn(attempt, true))}>
              {text.again}
            </Button>
            <Button onClick={() => enter(attempt.path)}>{text.back}</Button>
          </>
        )}
      </div>
    </main>
  );
}
