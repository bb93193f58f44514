import { CircleAlert, CircleCheck, KeyRound, Plus, Trash2 } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { results } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { api, body, errorMessage, NEVER, useHunt, useQuery, useStaff, type Schemas } from '../data';
import { Checkbox, CopyButton, FormDialog, Panel, toast } from '../ui';

const t = results.webhooks;

type Webhook = Schemas['Webhook'];
type EventType = keyof typeof t.types;

const types = Object.keys(t.types) as EventType[];
const defaultTypes: EventType[] = types.filter((type) => type !== 'team.changed');

const INTERVAL = 5000;
/** The milliseconds from an event until its delivery has succeeded or failed. A receiver has 15 s to respond. */
const DELIVERY_TIME = 20_000;

/** No event announces a delivery, so the list is read again while a webhook is retried or may have a backlog. */
function changesAt({ webhooks }: Schemas['Webhooks'], readAt: number): number {
  const isBusy = ({ failure, stopped, retry_at, delivered_at }: Webhook) =>
    (failure && !stopped) || retry_at || (delivered_at && readAt < Date.parse(delivered_at) + DELIVERY_TIME);
  return webhooks.some(isBusy) ? readAt + INTERVAL : NEVER;
}

export function Webhooks() {
  const { id: hunt } = useHunt();
  const read = () => body(api.GET('/v1/hunts/{hunt}/webhooks', { params: { path: { hunt } } }));
  const { data, error } = useQuery(hunt, read, { interval: INTERVAL, lag: DELIVERY_TIME, changesAt });
  const [adding, setAdding] = useState(false);
  const [secret, setSecret] = useState<string>();
  const [removing, setRemoving] = useState<Webhook>();
  const [takingOver, setTakingOver] = useState<Webhook>();

  async function takeOver({ id: webhook }: Webhook) {
    await api.POST('/v1/hunts/{hunt}/webhooks/{webhook}/takeover', { params: { path: { hunt, webhook } } });
    toast(t.takenOver);
  }

  async function remove({ id: webhook }: Webhook) {
    await api.DELETE('/v1/hunts/{hunt}/webhooks/{webhook}', { params: { path: { hunt, webhook } } });
    toast(t.removed);
  }

  return (
    <Panel title={t.title} hint={t.help} flush>
      <ul className="results-list plain">
        {data?.webhooks.map((webhook) => (
          <li key={webhook.id} className="row">
            <div className="grow">
              <span className="mono">{webhook.url}</span>
              <div className="facts">
                {[...(webhook.all_runs ? [t.allRuns] : []), ...webhook.events.map((type) => t.types[type])].join(' · ')}
              </div>
              <Delivery {...webhook} />
            </div>
            <IconButton
              variant="quiet"
              icon={KeyRound}
              label={t.takeOverLabel({ url: webhook.url })}
              onClick={() => setTakingOver(webhook)}
            />
            <IconButton
              variant="quiet"
              icon={Trash2}
              label={t.removeLabel({ url: webhook.url })}
              onClick={() => setRemoving(webhook)}
            />
          </li>
        ))}
      </ul>
      <div className="results-footer stack tight">
        <Alert>{error && !data ? errorMessage(error) : undefined}</Alert>
        <Button icon={Plus} onClick={() => setAdding(true)}>
          {t.add}
        </Button>
      </div>
      {adding && <AddDialog onAdded={setSecret} onClose={() => setAdding(false)} />}
      {secret && !adding && <SecretDialog secret={secret} onClose={() => setSecret(undefined)} />}
      {takingOver && (
        <FormDialog
          title={t.takeOverTitle}
          action={t.takeOver}
          onSubmit={() => takeOver(takingOver)}
          onClose={() => setTakingOver(undefined)}
        >
          <p className="results-secret mono">{takingOver.url}</p>
          <p>{t.takeOverHelp}</p>
        </FormDialog>
      )}
      {removing && (
        <FormDialog
          title={t.removeTitle}
          action={t.remove}
          danger
          onSubmit={() => remove(removing)}
          onClose={() => setRemoving(undefined)}
        >
          <p className="results-secret mono">{removing.url}</p>
          <p>{t.removeHelp}</p>
        </FormDialog>
      )}
    </Panel>
  );
}

function Delivery({ delivered, delivered_at, failure, failing_since, retry_at, stopped }: Webhook) {
  if (failure) {
    const state = stopped ? t.stopped : failing_since && t.failing({ time: format.time(failing_since) });
    return (
      <p className="results-delivery tone-bad small">
        <CircleAlert /> {state && `${state}: `}
        {failure}
      </p>
    );
  }
  if (retry_at) return <p className="muted small">{t.paused({ time: format.time(retry_at) })}</p>;
  if (!delivered_at) return <p className="muted small">{t.waiting}</p>;
  return (
    <p className="results-delivery tone-good small">
      <CircleCheck /> {t.delivered({ n: delivered, time: format.time(delivered_at) })}
    </p>
  );
}

function AddDialog({ onAdded, onClose }: { onAdded: (secret?: string) => void; onClose: () => void }) {
  const { id: hunt } = useHunt();
  const [url, setUrl] = useState('');
  const [events, setEvents] = useState(defaultTypes);
  const [allRuns, setAllRuns] = useState(false);
  const organizesAllRuns = !useStaff().hunt;
  async function add(key: string) {
    const request = {
      params: { path: { hunt }, header: { 'Idempotency-Key': key } },
      body: { url: url.trim(), events, all_runs: allRuns || undefined },
    };
    onAdded((await body(api.POST('/v1/hunts/{hunt}/webhooks', request))).secret);
  }
  return (
    <FormDialog title={t.add} action={t.add} disabled={events.length === 0} onSubmit={add} onClose={onClose}>
      <Field label={t.url} type="url" placeholder="https://" required verbatim value={url} onChange={setUrl} />
      <div role="group" aria-label={t.events}>
        {types.map((type) => (
          <Checkbox
            key={type}
            label={t.types[type]}
            value={events.includes(type)}
            onChange={(on) => setEvents(types.filter((other) => (other === type ? on : events.includes(other))))}
          />
        ))}
      </div>
      {organizesAllRuns && <Checkbox label={t.allRuns} hint={t.allRunsHelp} value={allRuns} onChange={setAllRuns} />}
    </FormDialog>
  );
}

function SecretDialog({ secret, onClose }: { secret: string; onClose: () => void }) {
  return (
    <Dialog title={t.secretTitle} onClose={onClose}>
      <p>{t.secretHelp}</p>
      <p className="results-secret mono">{secret}</p>
      <div className="dialog-actions">
        <CopyButton label={t.copy} value={secret} />
        <Button variant="primary" onClick={onClose}>
          {t.done}
        </Button>
      </div>
    </Dialog>
  );
}
