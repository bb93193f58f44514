import { KeyRound } from 'lucide-preact';
import { stored } from '../../data/stored';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { huntId } from '../data';
import { useCell } from '../storage';
import { usePlay } from '../usePlay';
import './join.css';

/** The id of the team that this phone has created, until the player has dismissed its code. */
export const registeredTeam = stored(`${huntId}/registered`, '');

/** A team that has registered itself has no card, so its code is its only way back in, and its teammates' too. */
export function NewTeamCode() {
  const { team } = usePlay();
  const [registered, setRegistered] = useCell(registeredTeam);
  if (registered !== team.id || !team.join_code) return null;
  return (
    <div className="new-team-code">
      <Callout tone="info" icon={KeyRound} title={t.register.yourCode}>
        <div className="row wrap">
          <strong dir="ltr">{team.join_code}</strong>
          <Button onClick={() => setRegistered('')}>{t.outbox.dismiss}</Button>
        </div>
        <p className="small">{t.register.yourCodeHelp}</p>
      </Callout>
    </div>
  );
}
