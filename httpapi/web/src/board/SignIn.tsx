import { useState, type FormEvent } from 'preact/compat';
import { asApiError } from '../data/api';
import { t } from '../i18n';
import { Button } from '../ui/Button';
import { Alert } from '../ui/Callout';
import { Field } from '../ui/Field';
import { Mark } from '../ui/Mark';
import { displayTokenIn, signIn } from './session';

/** Shown for a private hunt, and equally for one that does not exist. The token is exchanged for a cookie. */
export function SignIn() {
  const [token, setToken] = useState('');
  const [error, setError] = useState<string>();

  async function submit(event: FormEvent) {
    event.preventDefault();
    try {
      await signIn(displayTokenIn(token) ?? token);
      location.reload();
    } catch (failure) {
      setError(asApiError(failure).transient ? t.home.unreachable : t.bigScreen.wrongToken);
    }
  }

  return (
    <main className="sign-in brand">
      <Mark size={64} />
      <form className="card stack" onSubmit={submit}>
        <h1>{t.bigScreen.hidden}</h1>
        <p>{t.bigScreen.hiddenHelp}</p>
        <Field label={t.bigScreen.token} type="password" required verbatim value={token} onChange={setToken} />
        <Alert>{error}</Alert>
        <Button type="submit" variant="primary">
          {t.bigScreen.signIn}
        </Button>
      </form>
    </main>
  );
}
