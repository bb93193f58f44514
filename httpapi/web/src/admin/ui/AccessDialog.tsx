import { useState } from 'preact/compat';
import { QrCode } from '../../charts/QrCode';
import { format } from '../../i18n';
import { frame, type inbox } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { useAction, useQuery, type Schemas } from '../data';
import { CopyButton } from './inputs';
import { Loaded } from './layout';

interface Props {
  text: typeof inbox.judges;
  /** The URL of the page that a link opens. */
  page: string;
  list: () => Promise<Schemas['Token'][]>;
  create: (name: string) => Promise<Schemas['TokenCreated']>;
  revoke: (id: string) => Promise<unknown>;
  onClose: () => void;
}

/** Lists, creates and revokes the sign-in links of a hunt's judges or screens. */
export function AccessDialog({ text, page, list, create, revoke, onClose }: Props) {
  const tokens = useQuery(page, list);
  const [name, setName] = useState('');
  const [invited, setInvited] = useState<Schemas['TokenCreated']>();
  const { busy, error, run } = useAction();

  async function invite() {
    setInvited(await create(name.trim()));
    setName('');
  }
  async function remove(id: string) {
    await revoke(id);
    if (invited?.id === id) setInvited(undefined);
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
      <div aria-live="polite">{invited && <Invitation {...invited} text={text} page={page} />}</div>
      <Loaded query={tokens}>
        {(tokens) =>
          tokens.length === 0 ? (
            <p className="muted">{text.none}</p>
          ) : (
            <ul className="plain divided" aria-label={text.title}>
              {tokens.map(({ id, name = text.unnamed, created_at }) => (
                <li key={id} className="row access-row">
                  <span className="access-name">
                    <bdi>{name}</bdi>
                    <span className="muted small">{text.invited({ time: format.time(created_at) })}</span>
                  </span>
                  <Button aria-label={frame.access.revokeLabel({ name })} onClick={() => run(() => remove(id))}>
                    {frame.access.revoke}
                  </Button>
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
      <p className="muted small">{frame.access.lifetime}</p>
    </Dialog>
  );
}

/** The token is in the fragment, which browsers do not send to servers. */
function Invitation({ name = '', token, text, page }: Schemas['TokenCreated'] & Pick<Props, 'text' | 'page'>) {
  const link = `${page}#token=${token}`;
  return (
    <div className="access-invitation stack">
      <h3>
        <bdi>{text.invitation({ name })}</bdi>
      </h3>
      <QrCode text={link} label={text.qr} />
      <Field label={frame.access.link} hint={text.invitationHelp} readOnly value={link} onChange={() => {}}>
        <CopyButton compact label={frame.access.copy} value={link} />
      </Field>
    </div>
  );
}
