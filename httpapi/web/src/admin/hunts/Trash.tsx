/** Deleting a hunt, and the part of the list that shows deleted hunts until they are gone for good. */

import { ArchiveRestore } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format } from '../../i18n';
import { frame, hunts } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Chip } from '../../ui/Callout';
import { Link } from '../../ui/router';
import { api, body, useNow, useQuery, type Hunt, type Schemas } from '../data';
import { isOverdue } from '../frame/Retention';
import { ActionButton, ConfirmAction, Panel, toast } from '../ui';

type Trashed = Schemas['TrashedHunt'];

const text = hunts.trash;
const PAGE_SIZE = 20;

const pathOf = ({ id }: { id: string }) => ({ params: { path: { hunt: id } } });
const restore = (hunt: { id: string }) => api.POST('/v1/hunts/{hunt}/untrash', pathOf(hunt));

/** Moves a hunt to the trash, unless the user chooses to delete it at once. */
export function DeleteHunt({ hunt, onClose }: { hunt: Hunt; onClose: () => void }) {
  const [atOnce, setAtOnce] = useState(false);
  if (atOnce) return <DeleteNow hunt={hunt} exportable onClose={onClose} />;
  async function submit() {
    await api.POST('/v1/hunts/{hunt}/trash', pathOf(hunt));
    toast(text.moved({ hunt: hunt.title }), { undo: () => restore(hunt) });
  }
  return (
    <ConfirmAction
      danger
      title={hunts.delete.title({ hunt: hunt.title })}
      action={text.move}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{text.help}</p>
      {hunt.state === 'open' && <p>{text.stopsPlay}</p>}
      <div className="row">
        <Button onClick={() => setAtOnce(true)}>{text.deleteNow}</Button>
      </div>
    </ConfirmAction>
  );
}

interface DeleteNowProps {
  hunt: Hunt | Trashed;
  /** A hunt in the trash cannot be exported. */
  exportable?: boolean;
  onClose: () => void;
}

function DeleteNow({ hunt, exportable, onClose }: DeleteNowProps) {
  async function submit() {
    await api.DELETE('/v1/hunts/{hunt}', pathOf(hunt));
    toast(hunts.delete.done({ hunt: hunt.title }));
  }
  return (
    <ConfirmAction
      danger
      title={text.deleteTitle({ hunt: hunt.title })}
      action={hunts.delete.action}
      phrase={hunt.id}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{hunts.delete.help}</p>
      {exportable && (
        <p>
          <Link to={`h/${hunt.id}/results`}>{hunts.delete.export}</Link>
        </p>
      )}
    </ConfirmAction>
  );
}

async function readTrash(pages: number): Promise<{ hunts: Trashed[]; more: boolean }> {
  const found: Trashed[] = [];
  let token: string | undefined;
  do {
    const page = await body(api.GET('/v1/trash', { params: { query: { page_size: PAGE_SIZE, page_token: token } } }));
    found.push(...page.hunts);
    token = page.next_page_token;
  } while (token && --pages > 0);
  return { hunts: found, more: !!token };
}

/** Shows nothing while the trash is empty. */
export function Trash() {
  const now = useNow(60_000);
  const [pages, setPages] = useState(1);
  const [deleting, setDeleting] = useState<Trashed>();
  const { data } = useQuery(`trash ${pages}`, () => readTrash(pages), { keep: true });

  async function restoreAndReport(hunt: Trashed) {
    await restore(hunt);
    toast(text.restored({ hunt: hunt.title }));
  }
  return (
    <>
      {!!data?.hunts.length && (
        <Panel title={text.title}>
          <ul className="plain trash">
            {data.hunts.map((hunt) => (
              <li key={hunt.id}>
                <div>
                  <div className="row wrap">
                    <h3 dir="auto">{hunt.title}</h3>
                    {hunt.run && <Chip>{hunts.runs.number({ n: hunt.run })}</Chip>}
                    {isOverdue(hunt.delete_at) && <Chip tone="warn">{frame.retention.overdueShort}</Chip>}
                  </div>
                  <p className="facts">{text.keptUntil({ time: format.time(hunt.delete_at, now) })}</p>
                </div>
                <div className="row wrap" role="group" aria-label={hunt.title}>
                  <ActionButton icon={ArchiveRestore} action={() => restoreAndReport(hunt)}>
                    {text.restore}
                  </ActionButton>
                  <Button onClick={() => setDeleting(hunt)}>{text.deleteNow}</Button>
                </div>
              </li>
            ))}
          </ul>
          {data.more && <Button onClick={() => setPages(pages + 1)}>{hunts.more}</Button>}
        </Panel>
      )}
      {deleting && <DeleteNow hunt={deleting} onClose={() => setDeleting(undefined)} />}
    </>
  );
}
