import { Eraser } from 'lucide-preact';
import { useState } from 'preact/compat';
import { results } from '../../i18n/admin/results';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { api, body, LONG_TIMEOUT, useHunt, withTimeout } from '../data';
import { Checkbox, ConfirmAction, Panel, toast } from '../ui';

const t = results.erase;

export function Erasure({ running }: { running: boolean }) {
  const [open, setOpen] = useState(false);
  return (
    <Panel title={t.title} hint={t.help}>
      <Button variant="danger" icon={Eraser} onClick={() => setOpen(true)}>
        {t.open}
      </Button>
      {open && <EraseDialog running={running} onClose={() => setOpen(false)} />}
    </Panel>
  );
}

function EraseDialog({ running, onClose }: { running: boolean; onClose: () => void }) {
  const { id: hunt } = useHunt();
  const [photos, setPhotos] = useState(true);
  const [positions, setPositions] = useState(true);
  const [teams, setTeams] = useState(0);

  async function erase() {
    const sum = { teams: 0, photos: 0, submissions: 0, delayed: false };
    let page_token: string | undefined;
    try {
      do {
        const request = { params: { path: { hunt } }, body: { photos, positions, page_token } };
        const step = await body(api.POST('/v1/hunts/{hunt}/erase', { ...request, ...withTimeout(LONG_TIMEOUT) }));
        for (const count of ['teams', 'photos', 'submissions'] as const) sum[count] += step[count];
        sum.delayed ||= !!step.delayed;
        setTeams(sum.teams);
        page_token = step.next_page_token;
      } while (page_token);
    } finally {
      setTeams(0);
    }
    toast(t.done(sum.photos, sum.submissions) + (sum.delayed ? ` ${t.delayed}` : ''));
  }

  return (
    <ConfirmAction
      title={t.dialog}
      action={t.action}
      danger
      phrase={hunt}
      disabled={!photos && !positions}
      onSubmit={erase}
      onClose={onClose}
    >
      <div>
        <Checkbox label={t.photos} hint={t.photosHelp} value={photos} onChange={setPhotos} />
        <Checkbox label={t.positions} hint={t.positionsHelp} value={positions} onChange={setPositions} />
      </div>
      <Callout tone="bad" title={t.warning}>
        {t.warningHelp} {running && t.running}
      </Callout>
      {teams > 0 && <p role="status">{t.progress(teams)}</p>}
    </ConfirmAction>
  );
}
