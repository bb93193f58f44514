import { Download } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { format } from '../../i18n';
import { cluster as all } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout, Chip } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { api, body, request, saveFile, useQuery, UserError, type Schemas } from '../data';
import { FormDialog, Loaded, Panel, Table, type Column } from '../ui';
import { bytes } from './Health';
import { shellWord } from './shell';

const text = all.backups;

type Backup = Schemas['Backup'];

const readHistory = () => body(api.GET('/v1/cluster/backups'));
const fileName = ({ id, encrypted }: Backup) => `cairn-${id}.backup${encrypted ? '.age' : ''}`;

/**
 * Takes a backup, and saves it only if the backup history has it with the same size, because a proxy may hide an
 * aborted response. It is streamed into a Blob, which the browser keeps outside the page and may move to disk. A plain
 * link would put the session's proof into a URL, and could save a truncated file.
 */
async function download(recipient: string, signal: AbortSignal, onProgress: (bytes: number) => void): Promise<Backup> {
  const response = await request('/v1/cluster/backups', {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ recipients: recipient ? [recipient] : [] }),
    signal,
  });
  let received = 0;
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, output) {
      received += chunk.length;
      onProgress(received);
      output.enqueue(chunk);
    },
  });
  const headers = { 'Content-Type': 'application/octet-stream' };
  const archive = await new Response(response.body!.pipeThrough(counter), { headers }).blob().catch(() => undefined);
  const { backups } = await readHistory();
  const entry = backups.find(({ id }) => id === response.headers.get('Cairn-Backup-Id'));
  if (!archive || entry?.size !== archive.size) throw new UserError(text.interrupted);
  signal.throwIfAborted();
  saveFile(fileName(entry), archive);
  return entry;
}

export function Backups() {
  const query = useQuery('', readHistory);
  const [creating, setCreating] = useState(false);
  const [saved, setSaved] = useState<Backup>();
  const columns: Column<Backup>[] = [
    {
      header: text.taken,
      cell: ({ started_at, encrypted, lost_files, location }) => (
        <>
          <strong>{format.time(started_at)}</strong> {encrypted && <Chip tone="good">{text.encrypted}</Chip>}{' '}
          {lost_files > 0 && <Chip tone="warn">{text.lost({ n: lost_files })}</Chip>}
          <span className="facts backup-location">{location ?? text.downloaded}</span>
        </>
      ),
    },
    { header: text.size, kind: 'number', cell: ({ size }) => bytes(size) },
  ];
  const source = saved ? shellWord(fileName(saved)) + (saved.encrypted ? ' --identity backup.key' : '') : 'FILE';
  return (
    <>
      <Panel
        title={text.title}
        actions={
          <Button variant="primary" icon={Download} onClick={() => setCreating(true)}>
            {text.create}
          </Button>
        }
      >
        <div className="stack">
          <div className="cluster-advice" role="status">
            {saved && (
              <Callout
                tone={saved.lost_files > 0 ? 'warn' : 'good'}
                title={saved.lost_files > 0 ? text.lost({ n: saved.lost_files }) : text.complete}
              >
                {text.saved({ name: fileName(saved), size: bytes(saved.size) })}
              </Callout>
            )}
          </div>
          <p>{text.contents}</p>
          <p>{text.restoreHunt}</p>
          <code className="backup-command">./cairn backup inspect {source}</code>
          <code className="backup-command">
            ./cairn backup restore-hunt {source} HUNT <span>--token TOKEN</span> <span>--addr</span>{' '}
            {shellWord(location.origin)}
          </code>
          <p>{text.restore}</p>
          <code className="backup-command">
            ./cairn backup restore {source} <span>--data restored</span> <span>--keep-webhooks</span>
          </code>
        </div>
      </Panel>
      <Loaded query={query}>
        {({ backups, verified_at: verified }) =>
          backups.length > 0 && (
            <Panel
              flush
              title={text.history}
              hint={verified ? text.verifiedHint({ time: format.time(verified) }) : text.historyHint}
            >
              <Table label={text.history} columns={columns} rows={backups} rowKey={({ id }) => id} />
            </Panel>
          )
        }
      </Loaded>
      {creating && <DownloadDialog onSaved={setSaved} onClose={() => setCreating(false)} />}
    </>
  );
}

function DownloadDialog({ onSaved, onClose }: { onSaved: (backup?: Backup) => void; onClose: () => void }) {
  const [recipient, setRecipient] = useState('');
  const [received, setReceived] = useState<string>();
  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), [closed]);
  async function submit() {
    const key = recipient.trim();
    if (key && !/^age1\w+$/.test(key)) throw new UserError(text.notPublicKey); // a private key must not be sent
    onSaved(undefined);
    setReceived(bytes(0));
    try {
      onSaved(await download(key, closed.signal, (n) => setReceived(bytes(n))));
    } finally {
      setReceived(undefined);
    }
  }
  return (
    <FormDialog title={text.create} action={text.download} onSubmit={submit} onClose={onClose}>
      <p>{text.secret}</p>
      {received ? (
        <label className="stack numeric backup-progress">
          {text.received({ size: received })}
          <progress />
        </label>
      ) : (
        <Field label={text.recipient} hint={text.recipientHint} verbatim value={recipient} onChange={setRecipient} />
      )}
    </FormDialog>
  );
}
