import { expect, test } from 'vitest';
import { example, screen, server, textOf, user } from '../../../testing';
import { openEditor, pick, save, stored, type, upload } from '../../../testing/editor';

const PREVIEW = 'POST /v1/hunts:preview';
const SOUND = 'cd'.repeat(32);

test('a task with a recording is hidden behind a sheet, and the preview shows the way there', async () => {
  server.on('POST /v1/hunts/{hunt}/media', { id: SOUND, type: 'audio/wav', size: 4 });
  server.on(PREVIEW, ({ body: { away } }) => example(PREVIEW, { arrive: away ? { by: 'station' } : undefined }));
  const tree = { id: 'tree', title: 'The tree', prompt: 'What is it?', answers: ['oak'] };
  await openEditor({ id: 'owl', clues: [tree] }, 'clue=tree');

  const recording = new File(['RIFF'], 'hoot.wav', { type: 'audio/wav' });
  await upload(screen.getAllByRole('button', { name: 'Add audio or video' })[0]!, recording);
  expect(document.querySelector('.editor-embed audio')).toBeVisible();

  await pick('Before teams see the task', 'They must scan a sheet at the place');
  await type('Directions', 'Look behind the gym.');
  await user.click(screen.getByRole('radio', { name: 'On the way' }));
  expect(textOf(screen.getByRole('group', { name: 'What teams see' }))).toContain('Scan the code at the station');

  await save();
  const [sheet] = stored().stations!;
  expect(stored().clues).toMatchObject([
    {
      prompt: expect.stringContaining(`media:${SOUND}`),
      directions: 'Look behind the gym.',
      arrive: { station: sheet!.id },
    },
  ]);
});
