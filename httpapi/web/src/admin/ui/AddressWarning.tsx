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
  const url = shareUrl(hunt);
  const problem = addressProblem(url);
  if (!problem) return null;

  const isPlayable = problem === 'insecure' && hunt.occasion !== 'walk';
  return (
    <Callout tone={isPlayable ? 'neutral' : 'warn'} icon={isPlayable ? Wifi : undefined}>
      {text.address[problem]({ host: new URL(url).host })} <GoOnline />
    </Callout>
  );
}

/** Returns the server's warning that phones cannot play a walk at its address, if a validation has that warning. */
export function addressWarningOf(check?: { warnings: { path?: string; detail: string }[] }): string | undefined {
  return check?.warnings.find(({ path }) => path === 'occasion')?.detail;
}

export function NeedsPublicAddress({ warning }: { warning: string }) {
  return (
    <Callout tone="warn">
      {warning} <GoOnline />
    </Callout>
  );
}

export function GoOnline() {
  if (useStaff().role === 'admin') return <Link to="online">{text.sections.online}</Link>;
  return (
    <a href={helpUrl('online')} target="_blank">
      {text.address.more}
    </a>
  );
}
