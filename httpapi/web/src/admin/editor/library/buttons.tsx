/** The ways to clues that are already written. Their dialogs load on demand. */

import { Camera, History, Library } from 'lucide-preact';
import { lazy, Suspense, useState } from 'preact/compat';
import { language } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { session } from '../../data/session';
import { Menu, toast } from '../../ui';
import { idOf, itemsOf } from '../items';
import { asList, asNumber, asText, type JsonObject } from '../json';
import { languagesOf } from '../languages';
import type { ClueList } from '../list';
import type { ViewProps } from '../view';
import type { Copies } from './copies';
import type { Occasion } from './missions';

const MissionsDialog = lazy(() => import('./MissionsDialog'));
const EarlierDialog = lazy(() => import('./EarlierDialog'));

const words = editorText.library;

/** Adds clues to the editor's draft, in one step of Undo. */
export function LibraryMenu({ hunt, editor, document, round, select }: ViewProps) {
  const [open, setOpen] = useState<'missions' | 'earlier'>();
  const close = () => setOpen(undefined);
  const hasOtherHunts = !session.get().staff?.hunt;

  function add({ clues, stations }: Copies) {
    editor.edit((latest) => ({
      ...latest,
      clues: [...asList(latest.clues), ...clues.map((clue) => ({ ...clue, round }))],
      stations: stations.length > 0 ? [...asList(latest.stations), ...stations] : latest.stations,
    }));
    select({ list: 'clues', id: idOf(clues[0]!) }, { stay: true });
    toast(words.added({ n: clues.length }));
  }

  return (
    <div className="editor-library">
      <Menu
        icon={Library}
        label={words.title}
        items={[
          { icon: Camera, label: words.missions, onSelect: () => setOpen('missions') },
          hasOtherHunts && { icon: History, label: words.earlier, onSelect: () => setOpen('earlier') },
        ]}
      />
      <Suspense fallback={null}>
        {open === 'missions' && (
          <MissionsDialog
            languages={languagesOf(document)}
            present={itemsOf(document, 'clues').map(({ prompt }) => asText(prompt))}
            onAdd={(clues) => add({ clues, stations: [] })}
            onClose={close}
          />
        )}
        {open === 'earlier' && <EarlierDialog hunt={hunt} document={document} onAdd={add} onClose={close} />}
      </Suspense>
    </div>
  );
}

/** Adds missions to the list of a new hunt. */
export function MissionsButton({ list, onAdded }: { list: ClueList; onAdded: (occasions: Occasion[]) => void }) {
  const [open, setOpen] = useState(false);
  function add(clues: JsonObject[], occasions: Occasion[]) {
    list.append(clues.map(({ prompt, points }) => ({ task: asText(prompt), kind: 'photo', points: asNumber(points) })));
    onAdded(occasions);
  }

  return (
    <div>
      <Button icon={Library} onClick={() => setOpen(true)}>
        {words.chooseMissions}
      </Button>
      <Suspense fallback={null}>
        {open && (
          <MissionsDialog
            languages={[language]}
            present={list.rows.map(({ fields }) => fields.task)}
            onAdd={add}
            onClose={() => setOpen(false)}
          />
        )}
      </Suspense>
    </div>
  );
}
