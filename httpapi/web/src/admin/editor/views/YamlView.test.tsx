import { expect, test, vi } from 'vitest';
import { expectAccessible, screen, server, textOf, user } from '../../../testing';
import { field, press } from '../../../testing/console';
import { checked, onCheck, openEditor, type, type HuntDocument } from '../../../testing/editor';

function trail(unlocks: Record<string, string> = {}): HuntDocument {
  const clue = (id: string) => ({ id, title: `The ${id}`, unlock: unlocks[id], answers: ['x'] });
  return { id: 'trail', clues: ['flags', 'pier', 'regatta', 'fountain'].map(clue) };
}

const fileOf = (document: HuntDocument) => checked(document).yaml!;
const showView = (name: string) => user.click(screen.getByLabelText(name, { selector: 'input' }));

async function openFile() {
  await openEditor(trail());
  await user.click(screen.getByRole('switch', { name: 'Advanced' }));
  await showView('File');
}

test('a file that cannot be read locks the forms, until its edit is discarded', async () => {
  await openFile();

  server.on('POST /v1/hunts:validate', ({ text }) =>
    text === 'title: [' ? { errors: [{ line: 1, detail: 'a list is not closed' }], warnings: [] } : checked(trail()),
  );
  await type('Hunt file', 'title: [');
  expect(screen.getByText(/^The hunt file could not be read/)).toBeVisible();
  expect(field('Title').closest('[inert]')).not.toBeNull();

  await press('Discard the edit of the file');
  expect(field('Hunt file')).toHaveValue(fileOf(trail()));
  expect(field('Title').closest('[inert]')).toBeNull();
});

test('faulty unlocks are listed with their lines and marked in the graph, and Undo removes them', async () => {
  const errors = [
    { path: 'clues[0].unlock', detail: 'there is no clue "ghost"', line: 7 },
    { path: 'clues[1].unlock', detail: 'has a dependency cycle: pier needs regatta needs pier', line: 15 },
    { path: 'clues[3].unlock', detail: 'can never be unlocked: it needs pier, which is unreachable', line: 31 },
  ];
  onCheck((draft) => (draft.clues![0]!.unlock ? { errors } : {}));
  await openFile();

  await user.click(field('Hunt file'));
  await user.keyboard('{Control>}a{/Control}');
  await user.paste(fileOf(trail({ flags: 'ghost', pier: 'regatta', regatta: 'pier', fountain: 'pier' })));
  await press(/^Line 7.*there is no clue "ghost"/);
  const { value, selectionStart, selectionEnd } = field('Hunt file');
  expect(value.slice(selectionStart!, selectionEnd!)).toContain('"unlock": "ghost"');

  // The graph is drawn once its pane has a size.
  vi.stubGlobal(
    'ResizeObserver',
    class {
      constructor(readonly observe: () => void) {}
      disconnect() {}
    },
  );
  await showView('Unlocks');
  expect([...document.querySelectorAll('button[data-fault]')].map(textOf).sort()).toEqual([
    'The fountain Never unlocks',
    'The pier In a cycle',
    'The regatta In a cycle',
    'ghost Does not exist',
  ]);
  await expectAccessible();

  await press('Undo');
  await showView('File');
  expect(field('Hunt file')).toHaveValue(fileOf(trail()));
});
