/** How pupils get into a lesson: with the code on the board, or each with a card. */

import { ClipboardPaste, IdCard, Lock, LockOpen, Users } from 'lucide-preact';
import { useState } from 'preact/compat';
import { QrCode } from '../../charts/QrCode';
import { invitationUrl, typedAddress } from '../../data/page';
import { live, teams } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { useAction, useHunt } from '../data';
import { setJoining } from '../data/hunt';
import { ReviewNotice } from '../editor/ReviewNotice';
import { PasteDialog } from '../teams/PasteDialog';
import { openSheets } from '../teams/shared';
import { AddressWarning } from '../ui';
import type { Progress } from './progress';

const t = live.joining;

export function Joining({ report, lobby }: { report?: Progress; lobby: boolean }) {
  const hunt = useHunt();
  const [pasting, setPasting] = useState(false);
  const { busy, error, run } = useAction();

  const isOpen = hunt.registration !== 'closed';
  const code = hunt.document?.registration_code;
  const address = typedAddress(hunt, code);
  const hasPupils = !!report?.totals.teams;
  // Once the class is at work, the grid needs the room. A latecomer can still type the code, or scan the board.
  const allJoined = !lobby && !!report && report.totals.teams > report.test.teams && report.absent.teams === 0;

  return (
    <>
      <ReviewNotice hunt={hunt} />
      <AddressWarning hunt={hunt} />
      <section className={allJoined ? 'live-joined' : 'card row wrap live-joining'} aria-labelledby="joining">
        {isOpen && !allJoined && <QrCode text={invitationUrl(hunt, code)} label={t.qr} />}
        <div className={allJoined ? 'row wrap' : 'stack tight'}>
          <h2 id="joining">{!isOpen ? t.closed : allJoined ? address : t.scan({ address })}</h2>
          {isOpen && code && <strong className="mono">{code}</strong>}
          {!allJoined && <p className="muted">{isOpen ? t.useCards : t.closedHelp}</p>}
          <Alert>{error}</Alert>
          <div className="row wrap">
            <Button icon={isOpen ? Lock : LockOpen} busy={busy} onClick={() => run(() => setJoining(hunt.id, !isOpen))}>
              {isOpen ? t.close : t.open}
            </Button>
            <Button icon={ClipboardPaste} onClick={() => setPasting(true)}>
              {teams.paste.open}
            </Button>
            {hasPupils && !isOpen && (
              <Button icon={IdCard} onClick={() => openSheets(hunt, 'cards')}>
                {teams.ready.print}
              </Button>
            )}
            {hasPupils && (
              <Link className="button secondary" to={`h/${hunt.id}/teams`}>
                <Users /> {teams.title}
              </Link>
            )}
          </div>
        </div>
      </section>
      {/* Cards prevent a second attempt only if the shared code stops working. */}
      {pasting && <PasteDialog closesJoining onClose={() => setPasting(false)} />}
    </>
  );
}
