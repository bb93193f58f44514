import { expect, test } from 'vitest';
import { browser, screen, server, user, within } from '../../../testing';
import { field, press } from '../../../testing/console';
import {
  expectGoldenVersions,
  onCheck,
  openEditor,
  openSection,
  pick,
  save,
  store,
  stored,
  type,
  upload,
  type HuntDocument,
} from '../../../testing/editor';

const TREE = { id: 'tree', title: 'Tree', prompt: 'Which tree is it?', answers: ['oak'] };

test('a hunt gets a second language, and the editor leads from one missing translation to the next', async () => {
  await openEditor({ id: 'walk', title: 'Harbor Walk', clues: [TREE] });
  await openSection('Languages');
  for (const language of ['English', 'German']) {
    await pick(/is written in|Another language/, language);
    await press('Add');
  }

  await pick('Language being edited', 'German (3 to do)');
  await type('Title', 'Hafenrunde');
  await press('Next to do');
  expect(field('Title')).toHaveFocus();
  expect(field('Title')).toHaveAccessibleDescription(/^Tree/);

  await type('Task', 'Welcher Baum ist es?');
  await type('Text', 'Eiche');
  expect(screen.getByLabelText('What teams see')).toHaveTextContent('Welcher Baum ist es?');
  await save();
  await expectGoldenVersions('translated');
});

test('the texts are downloaded for a spreadsheet, and its translations are imported', async () => {
  const hunt = (title: object): HuntDocument => ({
    id: 'walk',
    languages: ['en', 'de'],
    clues: [{ id: 'tree', title: { en: 'Tree', ...title }, answers: ['oak'] }],
  });
  server.on('GET /v1/hunts/{hunt}/texts', new Response('Tree,'));
  server.on('POST /v1/hunts/{hunt}/texts', () => {
    store(hunt({ de: 'Baum' }));
    return { changed: 1, version: 2, warnings: [] };
  });
  await openEditor(hunt({}));
  await pick('Language being edited', 'German (1 to do)');
  await openSection('Languages');

  await press('Download texts');
  expect(browser.downloads.map(({ name }) => name)).toEqual(['walk-texts.csv']);
  expect(await browser.downloads[0]!.blob.text()).toBe('Tree,');

  await upload(screen.getByRole('button', { name: 'Import translations' }), new File(['Tree,Baum'], 'texts.csv'));
  expect(server.last('POST /v1/hunts/{hunt}/texts').text).toBe('Tree,Baum');
  expect(screen.getByText('Imported 1 translation')).toBeVisible();
  expect(screen.queryByText('Next to do')).toBeNull();
});

test('outdated translations are marked until they are confirmed or changed', async () => {
  const prompt = { de: 'Welcher Baum ist es', en: 'Which tree is it?' };
  const clues = [{ id: 'a', prompt, answers: [{ value: { de: 'Eiche', en: 'oak' } }] }];
  await openEditor({ id: 'tree', languages: ['de', 'en'], clues }, 'clue=a');
  await type('Task', 'Welcher Baum ist es?');
  await type('Text', 'Weide');
  await save();

  // These are the marks that a real server adds to the saved version.
  const task = { id: '06ef4b6e9ec16725', row: 'clues/a/prompt', language: 'en' };
  const answer = { id: '410a01a2071c62cb', row: 'clues/a/answers/#1/value', language: 'en' };
  onCheck((draft) => {
    const translations = [];
    if (!draft.outdated_translations![0]!.checked) {
      translations.push({ path: 'clues[0].prompt', language: 'en', outdated_id: task.id });
    }
    if (JSON.stringify(draft).includes('oak')) {
      translations.push({ path: 'clues[0].answers[0].value', language: 'en', outdated_id: answer.id });
    }
    return { translations };
  });
  store({ ...stored(), outdated_translations: [task, answer] });
  await server.emit('hunt');

  await pick('Language being edited', 'English (2 to do)');
  expect(screen.getAllByText('The original has changed')).toHaveLength(2);
  await user.click(screen.getAllByRole('button', { name: 'Still correct' })[0]!);
  await type('Text', 'willow');
  expect(screen.queryByText('The original has changed')).toBeNull();

  await save();
  await expectGoldenVersions('outdated-translations');
});

test('a translation shows the picture of its original, can place it, and loses it with the original', async () => {
  const picture = `![An oak](media:${'a'.repeat(64)})`;
  const clues = [{ ...TREE, prompt: `Which tree?\n\n${picture}` }];
  await openEditor({ id: 'walk', languages: ['en', 'de'], clues }, 'clue=tree');

  await pick('Language being edited', 'German (2 to do)');
  await type('Task', 'Welcher Baum?');
  expect(within(screen.getByLabelText('What teams see')).getByAltText('An oak')).toBeVisible();
  expect(screen.getByText(/^This is shown as in the original/)).toBeVisible();

  await type('Task', '[▣1] Welcher Baum?');
  await save();
  expect(stored().clues![0]!.prompt).toMatchObject({ de: `${picture} Welcher Baum?` });

  await pick('Language being edited', 'English');
  await press('Remove [▣1]');
  await save();
  expect(JSON.stringify(stored())).not.toContain('media:');
});
