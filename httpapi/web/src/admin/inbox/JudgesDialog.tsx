import { useState } from 'preact/compat';
import { QrCode } from '../../charts/QrCode';
import { format } from '../../i18n';
import { text as inbox } from '../../i18n/admin/inbox';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { api, body, useAction, useHunt, useQuery, type Schemas } from '../data';
import { href } from '../router';
import { CopyButton, Loaded } from '../ui';

const text = inbox.judges;

/** Lists, invites and revokes the hunt's judges. */
export function JudgesDialog({ onClose }: { onClose: () => void }) {
  const hunt = useHunt().id;
  const params = { path: { hunt } };
  const judges = useQuery(hunt, () => body(api.GET('/v1/hunts/{hunt}/judges', { params })));
  const [name, setName] = useState('');
  const [invited, setInvited] = useState<Schemas['TokenCreated']>();
  const { busy, error, run } = useAction();

  async function invite() {
    setInvited(await body(api.POST('/v1/hunts/{hunt}/judges', { params, body: { name: name.trim() } })));
    setName('');
  }
  async function revoke(judge: string) {
    await api.DELETE('/v1/hunts/{hunt}/judges/{judge}', { params: { path: { hunt, judge } } });
    if (invited?.id === judge) setInvited(undefined);
  }
  return (
    <Dialog title={text.title} onClose={onClose}>
      <p className="muted">{text.help}</p>
      <Form onSubmit={() => !busy && run(invite)}>
        <Field label={text.name} required maxLength={40} value={name} onChange={setName}>
          <Button type="submit" variant="primary" busy={busy}>
            {text.invite}
          </Button>
        </Field>
      </Form>
      <Alert>{error}</Alert>
      <div aria-live="polite">{invited && <Invitation {...invited} />}</div>
      <Loaded query={judges}>
        {({ judges }) =>
          judges.length === 0 ? (
            <p className="muted">{text.none}</p>
          ) : (
            <ul className="plain divided" aria-label={text.title}>
              {judges.map(({ id, name = text.unnamed, created_at }) => (
                <li key={id} className="row inbox-judge">
                  <span className="inbox-summary">
                    <bdi>{name}</bdi>
                    <span className="muted small">{text.invited(format.time(created_at))}</span>
                  </span>
                  <Button aria-label={text.revokeLabel(name)} onClick={() => run(() => revoke(id))}>
                    {text.revoke}
                  </Button>
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
    </Dialog>
  );
}

/** The token is in the fragment, which browsers do not send to servers. */
function Invitation({ name = '', token }: Schemas['TokenCreated']) {
  const link = `${location.origin}${href('')}#token=${token}`;
  return (
    <div className="inbox-invitation stack">
      <h3>
        <bdi>{text.invitation(name)}</bdi>
      </h3>
      <QrCode text={link} label={text.qr} />
      <Field label={text.link} hint={text.invitationHelp} readOnly value={link} onChange={() => {}}>
        <CopyButton compact label={text.copy} value={link} />
      </Field>
    </div>
  );
}
