import { useState } from 'preact/compat';
import { serverClock } from '../../data/time';
import { format } from '../../i18n';
import { frame, hunts } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Segmented } from '../../ui/Segmented';
import { api, body, useHunt, useStaff, type Schemas } from '../data';
import { COPY_FILE, copyUrl } from '../results/downloads';
import { AccessDialog } from '../ui/AccessDialog';

const text = frame.colleagues;

type Role = Schemas['NewInvitation']['role'];

export function statusOf({ accept_by, accepted_at, created_at }: Schemas['Token']): string {
  if (!accept_by) return text.joined({ time: format.time(accepted_at ?? created_at) });
  return Date.parse(accept_by) > serverClock.now() ? text.pending({ time: format.time(accept_by) }) : text.expired;
}

export function ColleaguesDialog({ onClose }: { onClose: () => void }) {
  const path = { hunt: useHunt().id };
  const staff = useStaff();
  // An organizer of one hunt who has a name was invited, and can neither pass that role on nor revoke it.
  const roles: Role[] = staff.invited && staff.hunt ? ['judge'] : ['organizer', 'judge'];
  const [role, setRole] = useState(roles[0]!);
  const [sharesCodes, setSharesCodes] = useState(false);
  async function invite(name: string, key: string) {
    const params = { path, header: { 'Idempotency-Key': key } };
    const invitation = await body(api.POST('/v1/hunts/{hunt}/colleagues', { params, body: { name, role } }));
    setSharesCodes(!!invitation.shares_codes);
    return invitation;
  }
  return (
    <AccessDialog
      text={text}
      list={async () => (await body(api.GET('/v1/hunts/{hunt}/colleagues', { params: { path } }))).colleagues}
      create={invite}
      describe={(token) => (
        <>
          <span>{frame.roles[token.role as Role]}</span>
          <span>{statusOf(token)}</span>
        </>
      )}
      revoke={(colleague) =>
        api.DELETE('/v1/hunts/{hunt}/colleagues/{colleague}', { params: { path: { ...path, colleague } } })
      }
      canRevoke={(token) => roles.includes(token.role as Role)}
      onClose={onClose}
    >
      <Segmented
        label={text.role}
        options={roles.map((value) => ({ value, label: frame.roles[value] }))}
        value={role}
        onChange={setRole}
      />
      <p className="muted">
        {text.roles[role]} {text.sees[role]}
      </p>
      {role === 'organizer' && (
        <p className="muted">
          {text.onlyClues}{' '}
          <a href={copyUrl(path.hunt)} download={COPY_FILE}>
            {hunts.give.action}
          </a>
        </p>
      )}
      {sharesCodes && <Callout tone="warn">{text.sharesCodes}</Callout>}
    </AccessDialog>
  );
}
