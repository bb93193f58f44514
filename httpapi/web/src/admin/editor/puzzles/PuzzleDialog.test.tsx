import { beforeEach, expect, test } from 'vitest';
import { expectAccessible, networkError, screen, server } from '../../../testing';
import { field, press } from '../../../testing/console';
import { openEditor, save, stored, type, type HuntDocument } from '../../../testing/editor';

const UPLOAD = 'POST /v1/hunts/{hunt}/media';
const MEDIA = 'ab'.repeat(32);
const TEXT = 'Word or short sentence';

async function openMaker(answers: unknown[]) {
  await openEditor({ id: 'old-town', clues: [{ id: 'gate', answers }] } as HuntDocument, 'clue=gate');
  await press('Make a puzzle');
}

beforeEach(() => server.on(UPLOAD, { id: MEDIA, size: 1, type: 'image/svg+xml' }));

test('a word becomes the task, the hint and the answer of a new clue', async () => {
  await openMaker(['']);
  await type(TEXT, 'melon');
  await expectAccessible();
  await press('Anagram');
  await save();

  expect(stored().clues![0]).toMatchObject({
    prompt: expect.stringContaining(`](media:${MEDIA})`),
    hints: [{ text: 'It begins with MEL…' }],
    answers: ['melon'],
  });
});

test('a station must still be scanned', async () => {
  await openMaker([{ kind: 'code' }]);
  await type(TEXT, 'under the bed');
  await press('Morse code');
  await save();

  expect(stored().clues![0]!.answers).toEqual([{ kind: 'code' }]);
});

test('a failed upload keeps the text, and changes no clue', async () => {
  server.on(UPLOAD, networkError);
  await openMaker(['melon']);
  await press('Pigpen cipher');

  expect(field(TEXT)).toHaveValue('melon');
  expect(screen.getByText('Saved')).toBeInTheDocument();
});

test('says what to do if no kind suits the text', async () => {
  await openMaker(['2+2']);

  expect(screen.getByText(/spell out symbols/)).toBeVisible();
});
