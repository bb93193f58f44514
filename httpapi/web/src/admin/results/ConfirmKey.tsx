import { use } from 'preact/compat';
import { t as player } from '../../i18n';
import { results } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import type { Schemas } from '../data';
import type { Confirmation, Decision } from '../data/confirmation';
import { sentence } from '../data/errors';
import { CurrentHunt } from '../data/hunt';
import { useClues } from '../live/clues';
import { Changes } from '../repair/Changes';
import { tableOf } from './changes';
import { PlacesTable } from './PlacesTable';

const t = results.confirm.key;

/** Shows who would gain and lose by an edited key, and asks whether the key was wrong or has changed. */
export function ConfirmKey({ change, note, decide }: Confirmation) {
  const hunt = use(CurrentHunt);
  const { rejudge, without_revoke: other } = change;
  // On a phone the buttons appear just where the form's own button was, so a double tap must not decide.
  const choose = (decision: Decision) => (event: MouseEvent) => event.detail < 2 && decide(decision);
  return (
    <Dialog persistent className="confirm-results" title={t.title} onClose={() => decide('cancel')}>
      {other?.warning && note && <Callout tone="warn">{sentence(note)}</Callout>}
      <p>
        <strong>{t.wrong}.</strong> {rejudge!.unknown ? t.unknown : t.wrongHelp}
      </p>
      {hunt && rejudge!.total > 0 && <ClueChanges {...rejudge!} />}
      <Places {...change} />
      <p>
        <strong>{t.changed}.</strong> {t.changedHelp} {!!other?.teams && t.otherEffect}
      </p>
      {other && <Places {...other} />}
      <div className="dialog-footer">
        <div className="dialog-actions">
          <Button onClick={() => decide('cancel')}>{player.common.cancel}</Button>
          <Button onClick={choose('confirm')}>{t.changed}</Button>
          <Button variant="danger" onClick={choose('revoke')}>
            {t.wrong}
          </Button>
        </div>
      </div>
    </Dialog>
  );
}

function ClueChanges(rejudge: Schemas['Rejudged']) {
  return <Changes outcome={rejudge} titleOf={useClues().titleOf} />;
}

function Places({ places, teams }: Schemas['OtherEffect']) {
  const { rows, more } = tableOf(use(CurrentHunt) ?? {}, places, teams);
  return rows.length > 0 ? <PlacesTable rows={rows} more={more} /> : null;
}
