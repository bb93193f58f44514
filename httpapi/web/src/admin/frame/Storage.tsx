import { Database } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { storage as t } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Progress } from '../../ui/Progress';
import { api, body, useQuery, useStaff } from '../data';
import { FormDialog, NumberInput, Panel, toast } from '../ui';

const MIB = 1 << 20;

const inMiB = (bytes: number) => format.number(Math.ceil((bytes / MIB) * 10) / 10);

function useBudget(hunt: string) {
  const params = { path: { hunt }, query: { consistency: 'stale' } } as const;
  const read = () => body(api.GET('/v1/hunts/{hunt}/budget', { params }));
  return useQuery(hunt, read, { on: ['hunt'], spacing: 1000, interval: 60_000 }).data;
}

export function StoragePanel({ hunt }: { hunt: string }) {
  const budget = useBudget(hunt);
  if (!budget) return null;
  return (
    <Panel title={t.title} hint={t.help}>
      <Progress value={budget.percent} max={100} />
      <p>{t.used({ used: inMiB(budget.used_bytes), budget: inMiB(budget.bytes) })}</p>
      <ChangeBudget hunt={hunt} bytes={budget.bytes} />
    </Panel>
  );
}

/** A bar above every page of a hunt whose storage runs low. */
export function StorageWarning({ hunt }: { hunt: string }) {
  const budget = useBudget(hunt);
  if (!budget?.low) return null;
  return (
    <div className="console-storage">
      <span>{t.low({ percent: budget.percent })}</span>
      <ChangeBudget hunt={hunt} bytes={budget.bytes} />
    </div>
  );
}

function ChangeBudget({ hunt, bytes }: { hunt: string; bytes: number }) {
  const [open, setOpen] = useState(false);
  const [size, setSize] = useState<number>();
  const current = Math.ceil(bytes / MIB);
  if (useStaff().role !== 'admin') return <span>{t.askAdmin}</span>;

  async function save() {
    const request = { params: { path: { hunt } }, body: { bytes: size! * MIB } };
    await api.PUT('/v1/hunts/{hunt}/budget', request);
    toast(t.saved);
  }
  return (
    <>
      <Button icon={Database} onClick={() => (setSize(current), setOpen(true))}>
        {t.change}
      </Button>
      {open && (
        <FormDialog title={t.change} action={t.save} onSubmit={save} onClose={() => setOpen(false)}>
          <NumberInput required min={1} label={t.field} hint={t.fieldHelp} initial={current} onChange={setSize} />
        </FormDialog>
      )}
    </>
  );
}
