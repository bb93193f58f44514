import { useState, type ReactNode } from 'preact/compat';
import { online as text, frame } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout, type Tone } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { api, body, useAction, useQuery, UserError, type Schemas } from '../data';
import { ConfirmAction, CopyButton, Loaded, Page, Panel } from '../ui';
import './online.css';
import { RentedServer } from './RentedServer';

type Site = Schemas['Site'];

/** How often the page looks for a tunnel, in milliseconds. */
const NOTICE_INTERVAL = 3000;

const tones = {
  computer: 'warn',
  network: 'info',
  insecure: 'info',
  temporary: 'warn',
  internet: 'good',
} satisfies Record<string, Tone>;

const update = (patch: Schemas['SitePatch']) => api.PATCH('/v1/cluster/site', { body: patch });

export default function OnlinePage() {
  const query = useQuery('site', () => body(api.GET('/v1/cluster/site')), { interval: NOTICE_INTERVAL });
  return (
    <Page title={frame.sections.online} subtitle={text.subtitle}>
      <Loaded query={query}>
        {(site) => (
          <div className="stack online">
            <Status site={site} />
            <Panel title={text.need.title}>
              <p>{text.need.no}</p>
              <p>{text.need.yes}</p>
              <p>{text.need.first}</p>
            </Panel>
            <Way title={text.hosted.title} hint={text.hosted.hint}>
              <ol className="online-steps">
                <li>{text.hosted.ask}</li>
                <li>{text.move}</li>
              </ol>
            </Way>
            <Way title={text.tunnel.title} hint={text.tunnel.hint} open={site.noticed.length > 0}>
              {site.fixed ? <p>{text.fixed}</p> : <Tunnel site={site} />}
            </Way>
            <Way title={text.rent.title} hint={text.rent.hint}>
              <RentedServer />
            </Way>
            {site.address_search && <AddressSearch />}
          </div>
        )}
      </Loaded>
    </Page>
  );
}

/** Says where links and printed codes lead now. */
function Status({ site }: { site: Site }) {
  const [removing, setRemoving] = useState(false);
  const reach = site.reach as keyof typeof tones;
  return (
    <div role="status">
      <Callout tone={tones[reach]} title={text.now({ url: site.url })}>
        <div className="stack tight">
          <p>{text.reach[reach]}</p>
          {site.public_url && !site.fixed && (
            <div>
              <Button onClick={() => setRemoving(true)}>{text.remove.action}</Button>
            </div>
          )}
        </div>
      </Callout>
      {removing && (
        <ConfirmAction
          title={text.remove.title}
          action={text.remove.action}
          onSubmit={() => update({ public_url: '' })}
          onClose={() => setRemoving(false)}
        >
          <p>{text.remove.help}</p>
        </ConfirmAction>
      )}
    </div>
  );
}

interface WayProps {
  title: string;
  hint: string;
  open?: boolean;
  children: ReactNode;
}

/** One way to go online, with its steps folded away. */
function Way({ title, hint, open, children }: WayProps) {
  return (
    <Panel title={title} hint={hint}>
      <details className="disclosure" open={open}>
        <summary>{text.steps}</summary>
        {children}
      </details>
    </Panel>
  );
}

function Tunnel({ site }: { site: Site }) {
  const [chosen, setChosen] = useState<string>();
  const [typed, setTyped] = useState('');
  const port = new URL(site.network_url ?? location.href).port || '8080';
  const command = `tailscale funnel ${port}`;

  function chooseTyped() {
    const address = typed.trim();
    setChosen(address.includes('://') ? address : `https://${address}`);
  }
  async function confirm() {
    await update({ public_url: chosen }).catch((error) => {
      throw error.code === 'invalid' ? new UserError(text.tunnel.invalid) : error;
    });
    setTyped('');
  }

  return (
    <>
      <ol className="online-steps">
        <li>
          <p>{text.tunnel.install({ port })}</p>
          <div className="online-command">
            <code className="mono">{command}</code>
            <CopyButton compact label={text.tunnel.copy} value={command} />
          </div>
        </li>
        <li>
          <p>{text.tunnel.visit}</p>
          <div className="stack tight" aria-live="polite">
            {site.noticed.length === 0 && <p className="muted small">{text.tunnel.none}</p>}
            {site.noticed.map(({ url, reach }) => (
              <div key={url} className="online-noticed">
                <div className="grow">
                  <strong className="mono">{url}</strong>
                  {reach === 'temporary' && <p className="small">{text.reach.temporary}</p>}
                </div>
                <Button variant="primary" onClick={() => setChosen(url)}>
                  {text.tunnel.use}
                </Button>
              </div>
            ))}
            {site.noticed_more && <Callout tone="warn">{text.tunnel.flood}</Callout>}
          </div>
          <Form onSubmit={chooseTyped}>
            <Field verbatim required data-unsent label={text.tunnel.type} value={typed} onChange={setTyped}>
              <Button type="submit">{text.tunnel.next}</Button>
            </Field>
          </Form>
        </li>
      </ol>
      {chosen && (
        <ConfirmAction
          title={text.tunnel.confirm}
          action={text.tunnel.use}
          onSubmit={confirm}
          onClose={() => setChosen(undefined)}
        >
          <strong className="mono online-address">{chosen}</strong>
          <p>{text.tunnel.compare}</p>
          <p>{text.tunnel.reprint}</p>
        </ConfirmAction>
      )}
    </>
  );
}

/** The editor turns address search on, where it is needed. This is where it is turned off. */
function AddressSearch() {
  const { busy, error, run } = useAction();
  const turnOff = (
    <Button busy={busy} onClick={() => run(() => update({ address_search: false }))}>
      {text.search.off}
    </Button>
  );
  return (
    <Panel title={text.search.title} actions={turnOff}>
      <p>{text.search.on}</p>
      <Alert>{error}</Alert>
    </Panel>
  );
}
