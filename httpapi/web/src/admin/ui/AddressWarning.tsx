import { shareUrl } from '../../data/page';
import { frame as text } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import type { Hunt } from '../data';

/** Returns why phones will have trouble with a URL, if they will. */
export function addressProblem(url: string): 'loopback' | 'insecure' | undefined {
  const { hostname, protocol } = new URL(url);
  if (/^((.+\.)?localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1?\])$/.test(hostname)) return 'loopback';
  return protocol === 'http:' ? 'insecure' : undefined;
}

/** Warns if the address in a hunt's links and QR codes does not work well on phones. */
export function AddressWarning({ hunt }: { hunt: Hunt }) {
  const url = shareUrl(hunt);
  const problem = addressProblem(url);
  if (!problem) return null;
  const words = text.address[problem];
  return (
    <Callout tone="warn">
      <details className="address-warning">
        <summary>
          <strong>{words.title({ host: new URL(url).host })}</strong> <span>{text.address.what}</span>
        </summary>
        <div className="stack tight">
          <p>{words.help}</p>
          {problem === 'loopback' && <p>{hunt.url ? text.address.publicUrl : text.address.network}</p>}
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
