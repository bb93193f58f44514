import { useState } from 'preact/compat';
import { api, asApiError, body } from '../data/api';
import { huntPath } from '../data/page';
import { t } from '../i18n';
import { Button } from '../ui/Button';
import { Alert } from '../ui/Callout';
import { Field } from '../ui/Field';
import { Form } from '../ui/Form';

const errors: Partial<Record<string, string>> = {
  not_found: t.home.wrongCode,
  invalid: t.home.wrongCode,
  rate_limited: t.errors.rate_limited,
};

/** A link to a player app. Its host may differ from the page's, as when a server has a public and a local address. */
const LINK = /^https?:\/\/[^#]*\/h\/([a-z0-9][a-z0-9._-]*)([/?#].*)?$/;

/** Takes a player who has only a team's code, or has pasted its link, to the page that joins the team. */
export function CodeForm() {
  const [code, setCode] = useState('');
  const [state, setState] = useState<{ busy?: boolean; error?: string }>({});

  async function find() {
    const link = LINK.exec(code.trim());
    if (link) return location.assign(huntPath(link[1]) + (link[2] ?? ''));

    setState({ busy: true });
    try {
      const { hunt } = await body(api.POST('/v1/hunts:find', { body: { code } }));
      location.assign(`${huntPath(hunt)}/join#${encodeURIComponent(code.trim())}`);
      setState({}); // the back button may show this page again as it was left
    } catch (error) {
      setState({ error: errors[asApiError(error).code] ?? t.home.unreachable });
    }
  }
  return (
    <section className="card home-join">
      <Form onSubmit={find}>
        <h2>{t.join.title}</h2>
        <Field
          verbatim
          required
          className="code"
          autoCapitalize="characters"
          enterKeyHint="go"
          label={t.join.code}
          hint={t.join.codeHint}
          placeholder={t.join.codePlaceholder}
          value={code}
          onChange={setCode}
        />
        <Alert>{state.error}</Alert>
        <Button type="submit" variant="primary" busy={state.busy}>
          {t.join.continue}
        </Button>
      </Form>
    </section>
  );
}
