import { LocateFixed, MapPin, Search } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { t } from '../../../i18n';
import { editor as editorText, online } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Alert } from '../../../ui/Callout';
import { Field } from '../../../ui/Field';
import { Form } from '../../../ui/Form';
import { api, body, useAction, UserError, useStaff, type Schemas } from '../../data';
import { useLocate } from '../forms/place';
import { linkIn, parsePoint, type Point } from '../places';

/** Any fix will do to find the right town, in meters. */
const ANY_ACCURACY_M = 50_000;

const search = (q?: string) => body(api.GET('/v1/addresses', { params: { query: { q } } }));

/** Takes the map to the device's position, to coordinates or, if the server has a geocoder, to an address. */
export function FindPlace({ onFound, onClose }: { onFound: (point: Point) => void; onClose?: () => void }) {
  const here = useLocate(ANY_ACCURACY_M);
  const action = useAction();
  const [text, setText] = useState('');
  const [found, setFound] = useState<Schemas['Addresses']>();
  const { role } = useStaff();
  const enabling = useAction();
  useEffect(() => void search().then(setFound, () => {}), []);
  async function go() {
    const point = parsePoint(text);
    if (point) return onFound(point);
    if (linkIn(text)) throw new UserError(editorText.place.noPosition);
    const result = await search(text).catch(() => Promise.reject(new UserError(editorText.map.searchFailed)));
    setFound(result);
    if (result.addresses.length === 0)
      throw new UserError(result.enabled ? editorText.map.noAddress : editorText.place.unreadable);
  }
  async function enableSearch() {
    await api.PATCH('/v1/cluster/site', { body: { address_search: true } });
    setFound(await search());
    if (text.trim()) void action.run(go);
  }
  return (
    <div className="card editor-find">
      <Form onSubmit={() => void action.run(go)}>
        <h2>{editorText.map.where}</h2>
        <Button variant="primary" icon={LocateFixed} busy={here.busy} onClick={() => here.locate(onFound)}>
          {editorText.place.useMine}
        </Button>
        <Field
          verbatim
          label={found?.enabled ? editorText.map.goToAddress : editorText.map.goTo}
          placeholder={found?.enabled ? undefined : editorText.place.example}
          value={text}
          onChange={setText}
        >
          <Button type="submit" busy={action.busy}>
            {editorText.map.go}
          </Button>
        </Field>
        {!!found?.addresses.length && (
          <div className="editor-addresses" role="status">
            {found.addresses.map((address, i) => (
              <Button key={i} variant="quiet" icon={MapPin} onClick={() => onFound(address)}>
                <bdi>{address.name}</bdi>
              </Button>
            ))}
            <p className="muted small">{found.attribution}</p>
          </div>
        )}
        {found?.service && !found.enabled && role === 'admin' && (
          <div className="stack tight">
            <Button icon={Search} busy={enabling.busy} onClick={() => enabling.run(enableSearch)}>
              {online.search.turnOn}
            </Button>
            <p className="muted small">{online.search.recipient({ service: found.service })}</p>
          </div>
        )}
        <Alert>{enabling.error ?? action.error ?? here.error}</Alert>
        {onClose && <Button onClick={onClose}>{t.common.cancel}</Button>}
      </Form>
    </div>
  );
}
