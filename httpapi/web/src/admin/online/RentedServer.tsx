import { useState } from 'preact/compat';
import { online } from '../../i18n/console';
import { Alert } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { errorMessage, useQuery } from '../data';
import { CopyButton } from '../ui';
import { userDataUrl } from '../ui/help';
import { fillUserData, newServerToken, signInLink } from './userData';

const text = online.rent;

async function readScript(): Promise<string> {
  const response = await fetch(userDataUrl);
  if (!response.ok) throw new Error(`${userDataUrl}: ${response.status}`);
  return response.text();
}

/**
 * The steps to a rented server. The browser makes that server's admin token, so it can show the sign-in link in
 * advance. The server of this console never sees the token.
 */
export function RentedServer() {
  const script = useQuery('user data', readScript, { interval: 3_600_000 });
  const [token] = useState(newServerToken);
  const [archive, setArchive] = useState('');
  const [address, setAddress] = useState('');
  const userData = script.data && fillUserData(script.data, archive.trim(), token);
  const link = signInLink(address.trim(), token);

  return (
    <ol className="online-steps">
      <li>
        <Field
          verbatim
          type="url"
          label={text.archive}
          hint={archive.trim() && script.data && !userData ? text.notArchive : text.archiveHelp}
          value={archive}
          onChange={setArchive}
        />
        <Alert>{script.error && errorMessage(script.error)}</Alert>
      </li>
      <li>
        <p>{text.order}</p>
        {userData ? (
          <>
            <textarea className="input mono" aria-label={text.text} readOnly rows={4} wrap="off" value={userData} />
            <div>
              <CopyButton label={text.copy} value={userData} />
            </div>
            <p className="muted small">{text.secret}</p>
          </>
        ) : (
          <p className="muted small">{text.waiting}</p>
        )}
      </li>
      <li>
        <Field verbatim label={text.address} hint={text.addressHelp} value={address} onChange={setAddress} />
        {link && (
          <div className="row wrap">
            <a className="button primary" href={link} target="_blank" rel="noreferrer">
              {text.open}
            </a>
            <CopyButton label={text.copyLink} value={link} />
          </div>
        )}
      </li>
      <li>
        <p>{online.move}</p>
      </li>
    </ol>
  );
}
