import { useState, type FormEvent } from 'preact/compat';
import { api, asApiError } from '../data/api';
import { t } from '../i18n';
import { Button } from '../ui/Button';
import { Alert } from '../ui/Callout';
import { Field } from '../ui/Field';
import { Mark } from '../ui/Mark';

/** Shown for a private hunt, and equally for one that does not exist. The token is exchanged for a cookie. */
export function SignIn() {
  const [token, setToken] = useState('');
  const [error, setError] = useState<string>();

  async function signIn(event: FormEvent) {
    event.preventDefault();
    try {
      await api.POST('/v1/session', { body: { token } });
      location.reload();
    } catch (failure) {
      setError(asApiError(failure).transient ? t.home.unreachable : t.bigScreen.wrongToken);
    }
  }

  return (
    <main className="sign-in brand">
      <Mark size={64} />
      <form className="card stack" onSubmit={signIn}>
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
