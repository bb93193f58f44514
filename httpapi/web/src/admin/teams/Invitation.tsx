import { Printer } from 'lucide-preact';
import { QrCode } from '../../charts/QrCode';
import { teams as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { useHunt, type Team } from '../data';
import { CopyButton } from '../ui';
import { joinLink, openSheets } from './shared';

/** The ways in which a phone joins a team. */
export function Invitation({ team }: { team: Team }) {
  const hunt = useHunt();
  if (!team.join_code) return <p className="muted">{text.invite.expired}</p>;
  const link = joinLink(hunt, team);
  return (
    <div className="stack invitation">
      <QrCode text={link} label={text.invite.qr({ team: team.name })} />
      <div className="center">
        <p className="mono invitation-code">{team.join_code}</p>
        <p className="muted small">{text.invite.help}</p>
      </div>
      <div className="pair">
        <CopyButton label={text.invite.copy} value={link} />
        <Button icon={Printer} onClick={() => openSheets(hunt, 'cards', { team: team.id })}>
          {text.print.card}
        </Button>
      </div>
    </div>
  );
}
