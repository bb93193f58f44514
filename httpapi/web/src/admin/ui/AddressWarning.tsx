import { Fragment } from 'preact/compat';
import { shareUrl } from '../../data/page';
import { frame as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import type { Hunt } from '../data';
import { CopyButton } from './inputs';

/** Returns why phones will have trouble with a URL, if they will. */
export function addressProblem(url: string): 'loopback' | 'insecure' | undefined {
  const { hostname, protocol } = new URL(url);
  if (/^((.+\.)?localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(hostname)) return 'loopback';
  return protocol === 'http:' ? 'insecure' : undefined;
}

const PRIVATE_IPV4 = /^(0|10|127|169\.254|172\.(1[6-9]|2\d|3[01])|192\.168|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7]))\./;

/** Returns the host of a URL if it is a public IP address. A name does not show whether the internet can reach it. */
export function publicAddress(url: string): string | undefined {
  const { hostname } = new URL(url);
  if (/^[\d.]+$/.test(hostname)) return PRIVATE_IPV4.test(hostname) ? undefined : hostname;
  return /^\[([23][\da-f]{3}:.*)\]$/.exec(hostname)?.[1];
}

/** Warns if the address in a hunt's links and QR codes does not work well on phones. */
export function AddressWarning({ hunt }: { hunt: Hunt }) {
  const url = shareUrl(hunt);
  const problem = addressProblem(url);
  if (!problem) return null;
  const words = text.address[problem];
  const address = publicAddress(url);
  const command = `./cairn serve --data data --acme-domain ${address ?? 'ADDRESS'}`;
  return (
    <Callout tone="warn">
      <details className="address-warning">
        <summary>
          <strong>{words.title({ host: new URL(url).host })}</strong> <span>{text.address.what}</span>
        </summary>
        <div className="stack tight">
          <p>{words.help}</p>
          {problem === 'loopback' && <p>{hunt.url ? text.address.publicUrl : text.address.network}</p>}
          <p>{address ? text.address.restart : text.address.rent}</p>
          <div className="address-command">
            <code className="mono">
              {command.split(/ (?=--)/).map((part) => (
                <Fragment key={part}>
                  <span>{part}</span>{' '}
                </Fragment>
              ))}
            </code>
            <CopyButton compact label={text.address.copy} value={command} />
          </div>
          <p>{text.address.https}</p>
          <dl>
            {Object.values(text.address.flags).map(({ flag, help }) => (
              <div key={flag}>
                <dt className="mono">{flag}</dt>
                <dd>{help}</dd>
              </div>
            ))}
          </dl>
        </div>
      </details>
    </Callout>
  );
}
