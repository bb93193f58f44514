import { Printer } from 'lucide-preact';
import { QrCode } from '../../charts/QrCode';
import { invitationUrl } from '../../data/page';
import { teams as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { useHunt } from '../data';
import { CopyButton } from '../ui';
import { openSheets } from './shared';

/** The link with which players create their own teams. It contains the registration code, if the hunt has one. */
export function OpenInvitation() {
  const hunt = useHunt();
  const code = (hunt.document as { registration_code?: string } | undefined)?.registration_code;
  const link = invitationUrl(hunt, code);
  return (
    <section className="card row wrap teams-open" aria-labelledby="open-invitation">
      <QrCode text={link} label={text.openInvitation.qr} />
      <div className="stack">
        <h2 id="open-invitation">{text.openInvitation.title}</h2>
        <p>{text.openInvitation.help}</p>
        <p className="mono small">{link}</p>
        <div className="row wrap">
          <Button icon={Printer} onClick={() => openSheets(hunt, 'cards', { poster: 'true' })}>
            {text.print.poster}
          </Button>
          <CopyButton label={text.invite.copy} value={link} />
          {code && <span className="muted small">{text.openInvitation.code({ code })}</span>}
        </div>
      </div>
    </section>
  );
}
