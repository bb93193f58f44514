import { Gift, ScanLine } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { format } from '../../i18n';
import { frame, prizes as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { api, body, updates, useHunt, useQuery, useStaff, type Schemas } from '../data';
import { clueTitle } from '../teams/shared';
import { FormDialog, Loaded, NumberInput, Page, Panel, Stat, Stats } from '../ui';
import { GiveDialog } from './Give';
import { FOLLOW_PRIZES, Held } from './Held';
import './prizes.css';
import { Scanner } from './Scanner';
import { DownloadWinners, Winners } from './Winners';

type Prize = Schemas['Prize'];

export default function PrizesPage() {
  const hunt = useHunt();
  const isJudge = useStaff().role === 'judge';
  const params = { path: { hunt: hunt.id } };
  const read = () => body(api.GET('/v1/hunts/{hunt}/prizes', { params }));
  // Each of the user's own changes starts a new query, whose first read does not wait for the spacing.
  const [changes, setChanges] = useState(0);
  useEffect(() => updates.subscribe(({ type }) => type === 'reset' && setChanges((n) => n + 1)), []);
  const query = useQuery(String(changes), read, {
    ...FOLLOW_PRIZES,
    lag: isJudge ? 2000 : 0, // a judge gets a count that nodes cache for a second
    keep: true,
  });
  const [scanning, setScanning] = useState(false);
  return (
    <Page
      title={frame.sections.prizes}
      subtitle={text.subtitle}
      actions={
        <Button variant="primary" icon={ScanLine} onClick={() => setScanning(true)}>
          {text.scan.open}
        </Button>
      }
    >
      <Loaded query={query}>
        {({ prizes }) => prizes.map((prize) => <PrizePanel key={prize.id} prize={prize} />)}
      </Loaded>
      {scanning && <Scanner onClose={() => setScanning(false)} />}
    </Page>
  );
}

function PrizePanel({ prize }: { prize: Prize }) {
  const hunt = useHunt();
  const [giving, setGiving] = useState(false);
  const { title, clue, by_staff, count, left, won = 0, collected = 0, winners = [] } = prize;
  const remaining = left !== undefined && text.leftOf({ left, count });
  const canGive = !!left && !prize.suspended;
  const isOnFinish = !!clue && clue === hunt.document?.finish_clue;
  if (useStaff().role === 'judge') return <Panel title={title}>{remaining && `${text.left}: ${remaining}`}</Panel>;
  return (
    <Panel
      flush
      title={title}
      hint={by_staff ? text.byStaff : text.forClue({ clue: clueTitle(hunt, clue) })}
      actions={
        <>
          {canGive && (
            <Button icon={Gift} onClick={() => setGiving(true)}>
              {text.give.action}
            </Button>
          )}
          {winners.length > 0 && <DownloadWinners prize={prize} />}
        </>
      }
    >
      <div className="prize-summary stack">
        {prize.suspended && <Suspension prize={prize} />}
        {count === 0 && <Callout tone="warn">{text.empty}</Callout>}
        {isOnFinish && <Callout tone="warn">{text.onFinish}</Callout>}
        {prize.per_address && <Held prize={prize} />}
        <Stats>
          {remaining && <Stat label={text.left}>{remaining}</Stat>}
          <Stat label={text.won}>{format.number(won)}</Stat>
          <Stat label={text.collected}>{format.number(collected)}</Stat>
        </Stats>
      </div>
      {winners.length > 0 && <Winners prize={prize} onRevoked={() => setGiving(!prize.has_codes || !!left)} />}
      {giving && canGive && <GiveDialog prize={prize} onClose={() => setGiving(false)} />}
    </Panel>
  );
}

function Suspension({ prize }: { prize: Prize }) {
  const words = text.resume;
  const params = { path: { hunt: useHunt().id, prize: prize.id } };
  const [open, setOpen] = useState(false);
  // It has no default, because zero may give one code to two teams.
  const [skip, setSkip] = useState<number>();
  const resume = () => api.POST('/v1/hunts/{hunt}/prizes/{prize}/resume', { params, body: { skip: skip! } });
  return (
    <Callout tone="warn" title={words.suspended}>
      <p>{prize.by_staff ? words.whyByStaff : words.why}</p>
      <Button onClick={() => (setSkip(undefined), setOpen(true))}>{words.action}</Button>
      {open && (
        <FormDialog
          title={prize.title}
          action={words.action}
          disabled={!Number.isInteger(skip)}
          onSubmit={resume}
          onClose={() => setOpen(false)}
        >
          <NumberInput
            max={prize.left}
            label={words.skip}
            hint={prize.has_codes ? words.codesHelp : words.countHelp}
            onChange={setSkip}
          />
        </FormDialog>
      )}
    </Callout>
  );
}
