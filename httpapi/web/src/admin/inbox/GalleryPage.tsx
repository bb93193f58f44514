import { Check, Download, Images, X } from 'lucide-preact';
import { useState } from 'preact/compat';
import { locale } from '../../i18n';
import { frame, inbox as text } from '../../i18n/console';
import { PHOTO_SIDES } from '../../player/device/photo';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Empty } from '../../ui/Empty';
import { Field } from '../../ui/Field';
import { Thumbnail } from '../../ui/Picture';
import { Segmented } from '../../ui/Segmented';
import { downloadUrl, useAction, useHunt, useQuery, useStaff, type Hunt } from '../data';
import { usesPhotos, sharesPhotos } from '../data/uses';
import { Loaded, NumberInput, Page, Panel, Select, toast } from '../ui';
import { MAX_MESSAGE } from './forms';
import './gallery.css';
import { awaitsJudge, fileUrl, overrule, readGallery, type Item, type Verdict } from './items';
import { LatePhotos } from './LatePhotos';
import { describe, StateChip, subjectOf } from './Queue';
import { PhotoSharing, SharingSwitches } from './Sharing';

type Grouping = 'clue' | 'team';

const words = text.gallery;
const nameBy = { clue: subjectOf, team: (item: Item) => item.team_name };
const states = [
  { value: '', label: words.all },
  ...(['open', 'accepted', 'rejected'] as const).map((value) => ({ value, label: text.states[value] })),
];

/** To an organizer, a photo that is shared at once has been accepted. */
const shownState = (hunt: Hunt, item: Item) =>
  item.state === 'open' && !awaitsJudge(hunt, item) ? 'accepted' : item.state;

function groupsOf(items: Item[], by: Grouping) {
  const groups = new Map<string, { id: string; name: string; items: Item[] }>();
  for (const item of items) {
    const id = item[by]!;
    if (!groups.has(id)) groups.set(id, { id, name: nameBy[by](item), items: [] });
    groups.get(id)!.items.push(item);
  }
  return [...groups.values()].sort((a, b) => a.name.localeCompare(b.name, locale, { numeric: true }));
}

/** All photos, videos and open answers, of which many can be judged at once. */
export default function GalleryPage() {
  const current = useHunt();
  const { id: hunt, privacy, document } = current;
  const organizer = useStaff().role !== 'judge';
  const groupings = (['clue', 'team'] as const).map((value) => ({ value, label: words.groups[value] }));
  const [by, setBy] = useState<Grouping>('clue');
  const [state, setState] = useState('');
  const [pages, setPages] = useState(1);
  const list = useQuery(`${hunt} ${pages}`, () => readGallery(hunt, pages), {
    on: ['inbox'],
    spacing: 1000 * pages,
    keep: true,
  });
  const items = list.data?.items.filter((item) => !state || shownState(current, item) === state) ?? [];
  // An item leaves the selection when its state changes, so that a colleague's new decision is not overruled unseen.
  const [selection, setSelection] = useState<Record<string, Item['state'] | undefined>>({});
  const isSelected = (item: Item) => selection[item.id] === item.state;
  const select = (which: Item[], on: boolean) =>
    setSelection((old) => ({
      ...old,
      ...Object.fromEntries(which.map(({ id, state }) => [id, on ? state : undefined])),
    }));

  function selectWaiting(among: Item[]) {
    const waiting = among.filter((item) => awaitsJudge(current, item));
    return (
      waiting.length > 0 && (
        <Button onClick={() => select(waiting, true)}>{words.selectWaiting({ n: waiting.length })}</Button>
      )
    );
  }
  const zipUrl = (only = {}) => downloadUrl(`/v1/hunts/${hunt}/photos.zip`, only);
  const download = organizer && items.length > 0 && (
    <a className="button secondary" href={zipUrl()} download>
      <Download /> {words.download}
    </a>
  );
  return (
    <Page
      title={frame.sections.gallery}
      subtitle={[
        sharesPhotos(privacy) && !privacy?.at_once && words.shared,
        usesPhotos(document) && words.size({ pixels: PHOTO_SIDES[current.photo_size ?? 'screen'] }),
      ]
        .filter(Boolean)
        .join(' ')}
      actions={download}
      wide
    >
      {organizer && current.occasion === 'photos' && <LatePhotos />}
      {usesPhotos(document) && <SharingSwitches />}
      <div className="gallery-toolbar row wrap">
        <Segmented label={words.groupBy} options={groupings} value={by} onChange={setBy} />
        <Select compact label={text.view} options={states} value={state} onChange={setState} />
        {selectWaiting(items)}
      </div>
      <Loaded query={list}>
        {() =>
          items.length === 0 && (
            <div className="panel empty-state">
              <Empty icon={Images} title={words.empty}>
                {words.emptyHelp}
              </Empty>
            </div>
          )
        }
      </Loaded>
      {groupsOf(items, by).map(({ id, name, items }) => (
        <Panel
          key={id}
          title={name}
          actions={
            <>
              {selectWaiting(items)}
              {organizer && (
                <a
                  className="button quiet square"
                  href={zipUrl({ [by]: id })}
                  aria-label={words.downloadGroup({ name })}
                  download
                >
                  <Download />
                </a>
              )}
            </>
          }
        >
          <ul className="gallery plain">
            {items.map((item) => (
              <Tile
                key={item.id}
                item={item}
                caption={nameBy[by === 'clue' ? 'team' : 'clue'](item)}
                selected={isSelected(item)}
                onSelect={(on) => select([item], on)}
              />
            ))}
          </ul>
        </Panel>
      ))}
      {list.data?.more && <Button onClick={() => setPages(pages + 1)}>{words.more}</Button>}
      <Verdicts items={items.filter(isSelected)} onDeselect={(which) => select(which, false)} />
    </Page>
  );
}

interface TileProps {
  item: Item;
  caption: string;
  selected: boolean;
  onSelect: (on: boolean) => void;
}

function Tile({ item, caption, selected, onSelect }: TileProps) {
  const hunt = useHunt();
  const state = shownState(hunt, item);
  return (
    <li className={state}>
      {item.media ? (
        <Thumbnail
          small
          src={fileUrl(hunt.id, item.id, item.media)}
          alt={describe(item)}
          video={item.form === 'video'}
        />
      ) : (
        <blockquote dir="auto" tabIndex={0}>
          {item.text ?? text.photoErased({ form: item.form ?? 'photo' })}
        </blockquote>
      )}
      <label className="checkbox">
        <input
          type="checkbox"
          aria-label={describe(item)}
          checked={selected}
          disabled={item.state === 'obsolete'}
          onChange={(event) => onSelect(event.currentTarget.checked)}
        />
        <bdi>{caption}</bdi>
      </label>
      <StateChip item={item} state={state} />
      {item.media && <PhotoSharing item={item} />}
    </li>
  );
}

/** Decides the selected items, one request at a time. A conflict skips one item, and an outage stops the rest. */
function Verdicts({ items, onDeselect }: { items: Item[]; onDeselect: (items: Item[]) => void }) {
  const hunt = useHunt().id;
  const [note, setNote] = useState('');
  const [bonus, setBonus] = useState<number>();
  const { busy, error, run } = useAction();
  const [shownError, setShownError] = useState(false);
  const isEmpty = items.length === 0;
  if (isEmpty && !busy && !(error && shownError)) {
    if (Number.isNaN(bonus)) setBonus(undefined); // the field goes away with its text
    return null;
  }

  async function decideAll(verdict: Verdict, key: string) {
    setShownError(true);
    const n = await overrule(hunt, items, verdict, key);
    onDeselect(items);

    const unchanged = items.length - n;
    const report = [
      n > 0 && words.done({ accepted: verdict.action === 'accept', n }),
      unchanged > 0 && words.unchanged({ n: unchanged }),
    ];
    toast(report.filter(Boolean).join(' · '));
    setNote('');
    setBonus(undefined);
  }
  const send = (verdict: Verdict) => void run((key) => decideAll(verdict, key));
  function clear() {
    onDeselect(items);
    setShownError(false);
  }

  const message = note.trim() || undefined;
  return (
    <div className="gallery-verdicts panel" data-unsent>
      <div className="row">
        <strong role="status">{words.selected({ n: items.length })}</strong>
        <Button variant="quiet" disabled={busy} onClick={clear}>
          {words.clear}
        </Button>
      </div>
      <Field label={text.note} placeholder={text.optional} maxLength={MAX_MESSAGE} value={note} onChange={setNote} />
      <NumberInput label={text.bonus} placeholder="0" initial={bonus} onChange={setBonus} />
      <Button
        variant="danger"
        icon={X}
        busy={busy}
        disabled={isEmpty}
        onClick={() => send({ action: 'reject', reason: message })}
      >
        {text.reject}
      </Button>
      <Button
        variant="primary"
        icon={Check}
        busy={busy}
        disabled={isEmpty || Number.isNaN(bonus)}
        onClick={() => send({ action: 'accept', text: message, bonus })}
      >
        {text.accept}
      </Button>
      {shownError && <Alert>{error}</Alert>}
    </div>
  );
}
