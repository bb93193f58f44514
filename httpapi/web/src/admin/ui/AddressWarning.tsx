import { Wifi } from 'lucide-preact';
import { shareUrl } from '../../data/page';
import { frame as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { useStaff, type Hunt } from '../data';
import { helpUrl } from './help';

/** Returns what limits a URL on phones, if anything does. */
export function addressProblem(url: string): 'loopback' | 'insecure' | undefined {
  const { hostname, protocol } = new URL(url);
  if (/^((.+\.)?localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(hostname)) return 'loopback';
  return protocol === 'http:' ? 'insecure' : undefined;
}

/**
 * Says what limits the address in a hunt's links and QR codes, and points to the remedy. Plain HTTP is enough for many
 * hunts, so it is only a note.
 */
export function AddressWarning({ hunt }: { hunt: Hunt }) {
  const { role } = useStaff();
  const url = shareUrl(hunt);
  const problem = addressProblem(url);
  if (!problem) return null;

  return (
    <Callout tone={problem === 'loopback' ? 'warn' : 'neutral'} icon={problem === 'loopback' ? undefined : Wifi}>
      {text.address[problem]({ host: new URL(url).host })}{' '}
      {role === 'admin' ? (
        <Link to="online">{text.sections.online}</Link>
      ) : (
        <a href={helpUrl('online')} target="_blank">
          {text.address.more}
        </a>
      )}
    </Callout>
  );
}
