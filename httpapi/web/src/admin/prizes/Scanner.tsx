import { CircleCheck, CircleX, CloudOff, ScanLine, TriangleAlert, Undo2, type LucideIcon } from 'lucide-preact';
import { useState, type ReactNode } from 'preact/compat';
import { format, t } from '../../i18n';
import { prizes as text } from '../../i18n/console';
import Viewfinder from '../../player/device/Viewfinder';
import { perform } from '../../ui/action';
import { Button } from '../../ui/Button';
import { Alert, type Tone } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Loading } from '../../ui/Empty';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import {
  api,
  asApiError,
  body,
  errorMessage,
  newKey,
  refresh,
  useAction,
  useHunt,
  type ApiError,
  type Schemas,
} from '../data';
import { toast } from '../ui';
import { Warnings } from './Winners';

const words = text.scan;

type Collection = Schemas['Collection'];

/** The keys of tickets whose outcome is unknown. With a new key, a retry would say that the prize was already collected. */
const unsettled = new Map<string, string>();

async function redeem(hunt: string, ticket: string): Promise<Collection> {
  if (!unsettled.has(ticket)) unsettled.set(ticket, newKey());
  const params = { path: { hunt }, header: { 'Idempotency-Key': unsettled.get(ticket)! } };
  const collection = await body(api.POST('/v1/hunts/{hunt}/prizes:redeem', { params, body: { ticket } }));
  unsettled.delete(ticket);
  return collection;
}

const focus = (element: HTMLElement | null) => element?.focus();

/** Reads winners' tickets, one after another, and says whether to hand the prize over. */
export function Scanner({ onClose }: { onClose: () => void }) {
  const hunt = useHunt();
  /** The text of the field that replaces the camera, if any. A handheld scanner types into it. */
  const [typed, setTyped] = useState<string>();
  const [scan, setScan] = useState<{ ticket: string; collection?: Collection; error?: ApiError }>();

  async function submit(ticket: string) {
    setScan({ ticket });
    const redeemed = async () => setScan({ ticket, collection: await redeem(hunt.id, ticket) });
    await perform(redeemed, (cause) => setScan({ ticket, error: asApiError(cause) }));
    setTyped((text) => text && '');
    refresh();
  }

  if (scan) {
    const { ticket, collection, error } = scan;
    return (
      <Dialog key="result" persistent title={words.open} onClose={onClose}>
        {collection ? <Collected {...collection} /> : error ? <Failed error={error} /> : <Loading />}
        {error?.transient && <Button onClick={() => submit(ticket)}>{t.common.retry}</Button>}
        {(collection || error) && (
          <Button ref={focus} variant="primary" icon={ScanLine} onClick={() => setScan(undefined)}>
            {words.next}
          </Button>
        )}
        {collection && !collection.already_collected && <Undo ticket={ticket} onDone={onClose} />}
      </Dialog>
    );
  }
  if (typed === undefined) {
    return (
      <Dialog key="camera" full title={words.open} onClose={onClose}>
        <Viewfinder onText={(ticket) => void submit(ticket)} onType={() => setTyped('')} typeLabel={words.handheld} />
      </Dialog>
    );
  }
  return (
    <Dialog key="field" persistent title={words.open} onClose={onClose}>
      <Form onSubmit={() => submit(typed.trim())}>
        <Field verbatim required autoFocus label={words.ticket} value={typed} onChange={setTyped} />
        <Button type="submit" variant="primary">
          {text.collect.action}
        </Button>
      </Form>
    </Dialog>
  );
}

/** Undoes this desk's collection. It then closes the scanner, whose camera would read the same ticket again. */
function Undo({ ticket, onDone }: { ticket: string; onDone: () => void }) {
  const hunt = useHunt().id;
  const { busy, error, run } = useAction();
  async function undo(key: string) {
    const params = { path: { hunt }, header: { 'Idempotency-Key': key } };
    await api.POST('/v1/hunts/{hunt}/prizes:unredeem', { params, body: { ticket } });
    onDone();
    toast(text.collect.undone);
  }
  return (
    <>
      <Button icon={Undo2} busy={busy} onClick={() => void run(undo)}>
        {text.collect.undo}
      </Button>
      <Alert>{error}</Alert>
    </>
  );
}

function Collected({ title, winner, already_collected }: Collection) {
  const subject = (
    <>
      <strong dir="auto">{title}</strong>
      <bdi>{winner.team_name ?? winner.team}</bdi>
    </>
  );
  return already_collected ? (
    <Result tone="bad" icon={TriangleAlert} title={words.already}>
      {subject}
      <p>{words.alreadyHelp({ time: format.exactTime(winner.collected_at!) })}</p>
    </Result>
  ) : winner.warnings ? (
    <Result tone="warn" icon={TriangleAlert} title={words.check}>
      {subject}
      <Warnings {...winner} />
      <p>{words.checkHelp}</p>
    </Result>
  ) : (
    <Result tone="good" icon={CircleCheck} title={words.handOver}>
      {subject}
    </Result>
  );
}

function Failed({ error }: { error: ApiError }) {
  const reasons: Partial<Record<string, string>> = { not_found: words.invalid, conflict: words.revoked };
  return error.transient ? (
    <Result tone="warn" icon={CloudOff} title={words.unknown}>
      <p>{words.unknownHelp}</p>
    </Result>
  ) : (
    <Result tone="bad" icon={CircleX} title={words.rejected}>
      <p>{reasons[error.code] ?? errorMessage(error)}</p>
    </Result>
  );
}

function Result(props: { tone: Tone; icon: LucideIcon; title: string; children: ReactNode }) {
  return (
    <div className={`prize-result tone-${props.tone}`} role="alert">
      <props.icon />
      <h3>{props.title}</h3>
      {props.children}
    </div>
  );
}
