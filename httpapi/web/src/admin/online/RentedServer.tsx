import { Download } from 'lucide-preact';
import { useState } from 'preact/compat';
import { online } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { errorMessage, saveFile, useQuery } from '../data';
import { Checkbox, CopyButton } from '../ui';
import { userDataUrl } from '../ui/help';
import {
  BUCKET_FIELDS,
  fillUserData,
  isArchiveLink,
  isValid,
  newServerKeys,
  signInLink,
  type Bucket,
} from './userData';

const text = online.rent;

async function readScript(): Promise<string> {
  const response = await fetch(userDataUrl);
  if (!response.ok) throw new Error(`${userDataUrl}: ${response.status}`);
  return response.text();
}

/**
 * The steps to a rented server. The browser makes that server's admin token, so it can show the sign-in link in
 * advance. The server of this console never sees the token, the bucket's credentials or the key of the backups.
 */
export function RentedServer() {
  const script = useQuery('user data', readScript, { interval: 3_600_000 });
  const { data: keys } = useQuery('server keys', newServerKeys, { interval: 3_600_000 });
  const [archive, setArchive] = useState('');
  const [address, setAddress] = useState('');
  const [bucket, setBucket] = useState<Bucket>({ endpoint: '', name: '', accessKey: '', secretKey: '', region: '' });
  const [declined, setDeclined] = useState(false);
  const userData = script.data && keys && fillUserData(script.data, archive.trim(), keys, declined ? 'none' : bucket);
  const link = keys && signInLink(address.trim(), keys.adminToken);

  return (
    <>
      <ol className="online-steps">
        <li>
          <Field
            verbatim
            type="url"
            label={text.archive}
            hint={archive.trim() && !isArchiveLink(archive.trim()) ? text.notArchive : text.archiveHelp}
            value={archive}
            onChange={setArchive}
          />
          <Alert>{script.error && errorMessage(script.error)}</Alert>
        </li>
        <li>
          <p>{text.backups}</p>
          {!declined && <BucketFields bucket={bucket} onChange={setBucket} />}
          <Checkbox label={text.decline} value={declined} onChange={setDeclined} />
          {declined && <Callout tone="warn">{text.declined}</Callout>}
        </li>
        <li>
          <p>{text.order}</p>
          {userData ? (
            <>
              <textarea className="input mono" aria-label={text.text} readOnly rows={4} wrap="off" value={userData} />
              <div className="row wrap">
                <CopyButton label={text.copy} value={userData} />
                <Button icon={Download} onClick={() => saveFile('cairn-server.txt', new Blob([userData]))}>
                  {text.save}
                </Button>
              </div>
              {!declined && <Callout tone="warn">{text.keep}</Callout>}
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
      {!declined && (
        <Callout tone="info" title={text.lost}>
          {text.restore}
        </Callout>
      )}
    </>
  );
}

function BucketFields({ bucket, onChange }: { bucket: Bucket; onChange: (bucket: Bucket) => void }) {
  return (
    <div className="online-bucket">
      {BUCKET_FIELDS.map((field) => {
        const { label, help } = text.bucket[field];
        const invalid = bucket[field] !== '' && !isValid(bucket, field);
        return (
          <Field
            key={field}
            verbatim
            label={label}
            hint={invalid ? `${text.invalid} ${help}` : help}
            aria-invalid={invalid}
            value={bucket[field]}
            onChange={(value) => onChange({ ...bucket, [field]: value.trim() })}
          />
        );
      })}
    </div>
  );
}
