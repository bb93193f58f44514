import { Printer, QrCode } from 'lucide-preact';
import { live, teams } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { useHunt } from '../data';
import { usesSheets } from '../data/uses';
import { openSheets } from '../teams/shared';

/** Says before the start that some clues cannot be solved until their codes are printed and in place. */
export function SheetsReminder() {
  const hunt = useHunt();
  if (!usesSheets(hunt.document)) return null;

  return (
    <Callout tone="info" icon={QrCode}>
      <div className="stack tight">
        <p>{live.start.sheets}</p>
        {hunt.occasion !== 'party' && (
          <Button icon={Printer} onClick={() => openSheets(hunt, 'stations')}>
            {teams.print.stations}
          </Button>
        )}
      </div>
    </Callout>
  );
}
