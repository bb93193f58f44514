import { MapPinOff, QrCode } from 'lucide-preact';
import { useState } from 'preact/compat';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { editHunt, useAction, useHunt, type Schemas } from '../data';
import { clueTitle } from '../teams/shared';
import { getsCode, removeLocation } from './withoutLocation';

const t = live.needsLocation;

/** Reports whether a finding is about a clue that cannot be played at the server's address. */
export function needsLocation({ code, clue }: Schemas['Finding']): boolean {
  return code === 'needs_https' && !!clue;
}

interface Props {
  /** Those of a rehearsal of the stored hunt. */
  findings: Schemas['Finding'][];
  onChanged: () => void;
}

/** Names the clues that need a location, which plain HTTP does not allow, and changes them all with one press. */
export function NeedsLocation({ findings, onChanged }: Props) {
  const hunt = useHunt();
  const action = useAction();
  const [toPrint, setToPrint] = useState(false);
  const ids = findings.filter(needsLocation).map(({ clue }) => clue);
  const clues = hunt.document?.clues?.filter(({ id }) => ids.includes(id)) ?? [];
  const withCodes = clues.some(getsCode);

  async function change() {
    await editHunt(hunt.id, (document) => {
      for (const clue of document.clues ?? []) if (ids.includes(clue.id)) removeLocation(document, clue);
    });
    setToPrint(withCodes);
    onChanged();
  }

  // The dialog's SheetsReminder has the button that prints them.
  if (toPrint) {
    return (
      <div role="status">
        <Callout tone="info" icon={QrCode}>
          {t.changed}
        </Callout>
      </div>
    );
  }
  if (clues.length === 0) return null;
  return (
    <Callout tone="warn" icon={MapPinOff} title={t.title({ n: clues.length })}>
      <div className="stack tight">
        <p>{t.help}</p>
        <ul className="plain stack tight">
          {clues.map((clue) => (
            <li key={clue.id}>
              <strong dir="auto">{clueTitle(hunt, clue.id)}</strong>{' '}
              <div className="muted small">{getsCode(clue) ? t.getsCode : t.anywhere}</div>
            </li>
          ))}
        </ul>
        <Button busy={action.busy} onClick={() => action.run(change)}>
          {withCodes ? t.useCodes : t.allowAnywhere}
        </Button>
        <Alert>{action.error}</Alert>
      </div>
    </Callout>
  );
}
