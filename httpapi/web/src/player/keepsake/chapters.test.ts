import { expect, test } from 'vitest';
import type { Clue, TeamEvent } from '../data';
import { chaptersOf } from './chapters';

const at = (minute: number) => `2030-05-01T10:0${minute}:00Z`;

test('chapters follow the play, without declined or replaced photos', () => {
  const clues = [{ id: 'gate', after: 'It opens.', solved_at: at(5) }, { id: 'pose' }, { id: 'rude' }] as Clue[];
  const photo = { type: 'submission', verdict: 'pending' };
  const timeline = [
    { ...photo, clue: 'pose', media: 'blurred' },
    { ...photo, clue: 'pose', media: 'sharp' },
    { ...photo, clue: 'rude', media: 'rude', item: 'x' },
    { type: 'photo_rejected', clue: 'rude', item: 'x' },
  ].map((event, seq) => ({ ...event, seq, at: at(seq) })) as TeamEvent[];
  const chapters = chaptersOf(clues, timeline).map(({ clue, sent }) => [clue.id, ...sent.map(({ media }) => media)]);
  expect(chapters).toEqual([['pose', 'sharp'], ['gate']]);
});
