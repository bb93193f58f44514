import { CheckCheck, Inbox, Undo2 } from 'lucide-preact';
import { useEffect, useRef, useState } from 'preact/compat';
import { inbox as text } from '../../i18n/console';
import { Empty } from '../../ui/Empty';
import { Segmented } from '../../ui/Segmented';
import { mayDiscardText } from '../../ui/unsaved';
import { useHunt, useNow, useQuery, type Schemas } from '../data';
import { Loaded, Page, Select, useToastedAction } from '../ui';
import './inbox.css';
import { ItemView } from './ItemView';
import { decide, fileUrl, foreignClaim, listItems, type Item, type Kind, type View } from './items';
import { KeyButton } from './KeyButton';
import { Queue } from './Queue';

const PAGE_SIZE = 100;
const MAX_PAGE_SIZE = 1000;

const options = <T extends string>(labels: Record<T, string>) =>
  (Object.keys(labels) as T[]).map((value) => ({ value, label: labels[value] }));

/** The item on screen. It stays until the judge moves on, so that a key never hits an item that has just appeared. */
interface Selection {
  item: Item;
  /** The judge chose it. Otherwise it is passed over if another judge claims it first. */
  chosen: boolean;
}

export default function InboxPage() {
  const hunt = useHunt().id;
  const [view, setView] = useState<View>('open');
  const [kind, setKind] = useState<Kind>('all');
  const [size, setSize] = useState(PAGE_SIZE);
  const [selection, setSelection] = useState<Selection>();
  const [last, setLast] = useState<Item>();
  const list = useQuery(`${hunt} ${view} ${kind} ${size}`, () => listItems(hunt, view, kind, size), { on: ['inbox'] });

  const filter =
    <T,>(set: (value: T) => void) =>
    (value: T) => {
      if (!mayDiscardText()) return;
      set(value);
      setSize(PAGE_SIZE);
      setSelection(undefined);
    };

  function reopened(item: Item) {
    setLast(undefined);
    setView('open');
    setSelection({ item, chosen: true });
  }
  const undoing = useToastedAction();
  const undo = () =>
    mayDiscardText() && undoing.run(async (key) => reopened(await decide(hunt, last!.id, { action: 'reopen' }, key)));

  const subtitle = (
    <p className="inbox-subtitle">
      {list.data && text.waiting({ n: list.data.open })}
      <bdi role="status">
        {last &&
          text.decided[last.state as keyof typeof text.decided]?.({ team: last.team_name, form: last.form ?? 'photo' })}
      </bdi>
    </p>
  );
  return (
    <Page title={text.title} subtitle={subtitle} wide>
      <div className="inbox-toolbar">
        <Segmented label={text.view} options={options(text.views)} value={view} onChange={filter(setView)} />
        <Select compact label={text.kind} options={options(text.kinds)} value={kind} onChange={filter(setKind)} />
        <KeyButton shortcut="u" className="inbox-undo" icon={Undo2} disabled={!last} busy={undoing.busy} onClick={undo}>
          <span>{text.undo}</span>
        </KeyButton>
      </div>
      <Loaded query={list}>
        {(page) => (
          <Workspace
            {...{ view, page, selection }}
            onSelect={setSelection}
            onDecided={(item) => (item.decision ? setLast(item) : reopened(item))}
            onMore={size < MAX_PAGE_SIZE ? () => setSize(size + PAGE_SIZE) : undefined}
          />
        )}
      </Loaded>
    </Page>
  );
}

interface WorkspaceProps {
  view: View;
  page: Schemas['Inbox'];
  selection?: Selection;
  onSelect: (selection?: Selection) => void;
  onDecided: (item: Item) => void;
  onMore?: () => void;
}

/** The queue and the item on screen. Without a selection, it takes the oldest item that is free. */
function Workspace({ view, page, selection, onSelect, onDecided, onMore }: WorkspaceProps) {
  const hunt = useHunt().id;
  const now = useNow(5000);
  const [skipped, setSkipped] = useState<string[]>([]);
  // Items that are known to be taken or closed, although the list does not show it yet.
  const [outdated, setOutdated] = useState({ page, ids: [] as string[] });
  const unavailable = outdated.page === page ? outdated.ids : [];
  // A list that was read before a decision can arrive after it, so a decided item is passed over until a list omits it.
  const [decided, setDecided] = useState<string[]>([]);
  useEffect(() => setDecided((ids) => ids.filter((id) => page.inbox.some((item) => item.id === id))), [page]);

  const isFree = (item: Item) =>
    ![...skipped, ...unavailable, ...decided].includes(item.id) && !foreignClaim(item, now);
  const next = page.inbox.find((item) => isFree(item) && item.id !== selection?.item.id);
  useEffect(() => void (!selection && next && onSelect({ item: next, chosen: false })));
  useEffect(
    () => void (next?.media && !next.form && (new Image().src = fileUrl(hunt, next.id, next.media))),
    [next?.id],
  );

  const hasLeft = useRef(false);
  function leave(skip = false) {
    hasLeft.current = true;
    const { id } = selection!.item;
    if (skip) setSkipped([...skipped, id]);
    else setOutdated({ page, ids: [...unavailable, id] });
    onSelect(undefined);
  }

  if (page.inbox.length === 0 && !selection) {
    return (
      <div className="panel empty-state">
        <Empty icon={Inbox} title={text.empty[view]}>
          {text.emptyHelp[view]}
        </Empty>
      </div>
    );
  }
  return (
    <div className="inbox-layout">
      {selection ? (
        <ItemView
          key={`${selection.item.id} ${selection.item.state}`}
          listed={selection.item}
          follows={hasLeft.current}
          onNext={() => mayDiscardText() && leave(true)}
          onClaim={(held) => selection.chosen || (held ? onSelect({ ...selection, chosen: true }) : leave())}
          onDecided={(item) => {
            leave();
            setDecided((ids) => (item.decision ? [...ids, item.id] : ids.filter((id) => id !== item.id)));
            onDecided(item);
          }}
        />
      ) : (
        <div className="panel inbox-item empty-state">
          {!next && (
            <Empty icon={CheckCheck} title={text.allTaken}>
              {text.allTakenHelp}
            </Empty>
          )}
        </div>
      )}
      <Queue
        {...{ view, page, onMore }}
        current={selection?.item.id}
        onSelect={(item) => (item.id === selection?.item.id || mayDiscardText()) && onSelect({ item, chosen: true })}
      />
    </div>
  );
}
