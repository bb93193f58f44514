import { useState, type ReactNode } from 'preact/compat';
import { QrCode } from '../../charts/QrCode';
import { REFRESH_INTERVAL } from '../../data/query';
import { frame, type live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { NEVER, useAction, useQuery, type Schemas } from '../data';
import { CopyButton } from './inputs';
import { Loaded } from './layout';

type Created = Schemas['Token'] & { url: string };

interface Props {
  text: Omit<typeof live.screens, 'action' | 'help' | 'invited'>;
  list: () => Promise<Schemas['Token'][]>;
  create: (name: string, key: string) => Promise<Created>;
  /** Returns what is shown below a name in the list. */
  describe: (token: Schemas['Token']) => ReactNode;
  revoke: (id: string) => Promise<unknown>;
  canRevoke?: (token: Schemas['Token']) => boolean;
  onClose: () => void;
  /** What precedes the field for the name. */
  children: ReactNode;
}

/** No event announces that an invitation was accepted, so the list is read again while one is open. */
function changesAt(tokens: Schemas['Token'][], readAt: number): number {
  const pending = tokens.some(({ accept_by }) => accept_by && Date.parse(accept_by) > readAt);
  return pending ? readAt + REFRESH_INTERVAL : NEVER;
}

/** Lists, creates and revokes the sign-in links of a hunt's colleagues or screens. */
export function AccessDialog({
  text,
  list,
  create,
  describe,
  revoke,
  canRevoke = () => true,
  onClose,
  children,
}: Props) {
  const tokens = useQuery(text.title, list, { changesAt });
  const [name, setName] = useState('');
  const [invited, setInvited] = useState<Created>();
  const { busy, error, run } = useAction();

  async function invite(key: string) {
    setInvited(await create(name.trim(), key));
    setName('');
  }
  async function remove(id: string) {
    await revoke(id);
    if (invited?.id === id) setInvited(undefined);
  }
  return (
    <Dialog title={text.title} onClose={onClose}>
      {children}
      <Form onSubmit={() => run(invite)}>
        <Field label={text.name} required maxLength={40} data-unsent value={name} onChange={setName}>
          <Button type="submit" variant="primary" busy={busy}>
            {text.invite}
          </Button>
        </Field>
      </Form>
      <Alert>{error}</Alert>
      <div aria-live="polite">{invited && <Invitation {...invited} text={text} />}</div>
      <Loaded query={tokens}>
        {(tokens) =>
          tokens.length === 0 ? (
            <p className="muted">{text.none}</p>
          ) : (
            <ul className="plain divided" aria-label={text.title}>
              {tokens.map(({ name = text.unnamed, ...token }) => (
                <li key={token.id} className="row access-row">
                  <span className="access-name">
                    <bdi>{name}</bdi>
                    <span className="facts">{describe(token)}</span>
                  </span>
                  {canRevoke(token) && (
                    <Button aria-label={frame.access.revokeLabel({ name })} onClick={() => run(() => remove(token.id))}>
                      {frame.access.revoke}
                    </Button>
                  )}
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

function Invitation({ name = '', url: link, text }: Created & Pick<Props, 'text'>) {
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
