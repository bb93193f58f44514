import { useEffect, useState } from 'preact/compat';
import { useObservable } from '../../data/live';
import { t } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { focusOnMount } from '../../ui/focus';
import { Form } from '../../ui/Form';
import { Mark } from '../../ui/Mark';
import { useAction, useStaff } from '../data';
import { offeredLink, session, signIn, tokenIn, type Staff } from '../data/session';
import { useProvider } from '../data/sso';
import { ConfirmAction } from '../ui';
import { ProviderButton } from './ProviderSignIn';

/** The form is secondary if it stands below the identity provider's button. */
function SignInForm({ secondary }: { secondary?: boolean }) {
  const [pasted, setPasted] = useState('');
  const { busy, error, run } = useAction();
  const { state, error: linkError } = useObservable(session);
  async function submit() {
    const invitation = /#invitation=\S+/.exec(pasted);
    if (invitation) location.hash = invitation[0];
    else await signIn(tokenIn(pasted));
  }
  return (
    <Form onSubmit={() => run(submit)}>
      <Field
        ref={secondary ? undefined : focusOnMount}
        label={text.signIn.token}
        type="password"
        required
        verbatim
        value={pasted}
        onChange={setPasted}
      />
      <Alert>{error ?? linkError ?? (state === 'unreachable' ? text.signIn.unreachable : undefined)}</Alert>
      <Button type="submit" variant={secondary ? 'secondary' : 'primary'} busy={busy}>
        {text.signIn.action}
      </Button>
    </Form>
  );
}

export function SignInPage() {
  const { state } = useObservable(session);
  const provider = useProvider();
  useEffect(() => void (document.title = t.common.pageTitle({ screen: text.signIn.action, hunt: text.product })), []);
  return (
    <main className="console-sign-in brand">
      <Mark size={64} className="stacking" />
      <div className="card stack">
        <div className="stack tight">
          <h1>{text.signIn.title}</h1>
          <p className="muted">{text.signIn.intro}</p>
        </div>
        {provider && (
          <>
            <ProviderButton />
            <p className="console-sign-in-or muted small">{text.sso.or}</p>
          </>
        )}
        {(provider !== undefined || state === 'unreachable') && <SignInForm secondary={provider} />}
        <details className="disclosure">
          <summary>{text.signIn.where}</summary>
          <div className="stack tight small">
            {Object.values(text.signIn.whereHelp).map((paragraph) => (
              <p key={paragraph}>{paragraph}</p>
            ))}
          </div>
        </details>
      </div>
    </main>
  );
}

/** Covers the page after the session has ended. It can be closed, so that unsaved work can be copied. */
export function SignInAgain() {
  const provider = useProvider();
  const [open, setOpen] = useState(true);
  if (!open) {
    return (
      <div className="console-expired" role="alert">
        <Callout tone="warn">
          <div className="row wrap">
            <span className="grow">{text.signIn.expired}</span>
            <Button onClick={() => setOpen(true)}>{text.signIn.action}</Button>
          </div>
        </Callout>
      </div>
    );
  }
  return (
    <Dialog persistent title={text.signIn.expired} onClose={() => setOpen(false)}>
      <p>{text.signIn.expiredHelp}</p>
      {provider && (
        <>
          <a className="button primary" href={location.href} target="_blank">
            {text.sso.newTab}
          </a>
          <p className="console-sign-in-or muted small">{text.sso.or}</p>
        </>
      )}
      <SignInForm secondary={provider} />
    </Dialog>
  );
}

/** Asks before a sign-in link replaces the session. */
export function ReplaceSession() {
  const current = useStaff();
  const link = useObservable(offeredLink);
  if (!link) return null;
  const describe = ({ role, hunt }: Staff) =>
    text.replace.who({ role: text.roles[role], hasHunt: !!hunt, hunt: hunt ?? '' });
  return (
    <ConfirmAction
      title={text.replace.title}
      action={text.replace.action}
      onSubmit={() => signIn(link.token)}
      onClose={() => offeredLink.set(undefined)}
    >
      <p>{text.replace.help({ current: describe(current), next: describe(link.staff) })}</p>
      <Callout tone="warn">{text.replace.warning}</Callout>
    </ConfirmAction>
  );
}
