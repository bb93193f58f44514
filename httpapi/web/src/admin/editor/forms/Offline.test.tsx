import { expect, test } from 'vitest';
import type { Schemas } from '../../../data/model';
import { screen, user } from '../../../testing';
import { press } from '../../../testing/console';
import {
  expectGoldenVersions,
  onCheck,
  openEditor,
  openSection,
  save,
  type HuntDocument,
} from '../../../testing/editor';

const GORGE: HuntDocument = {
  id: 'gorge',
  clues: [
    { id: 'gate', title: 'The gate', points: 1, answers: [{ kind: 'code', value: 'PARK-2026' }] },
    {
      id: 'oak',
      title: 'The oak',
      points: 1,
      unlock: 'gate',
      location: { lat: 47, lon: 8 },
      arrive: { within_m: 30 },
      answers: [{ kind: 'code' }],
    },
    { id: 'riddle', title: 'A riddle', points: 1, answers: ['echo'] },
  ],
};

function analysis(clue: string, obstacle?: Schemas['OfflineObstacle']['code'], blocked_by?: string) {
  const obstacles = obstacle ? [{ code: obstacle, path: 'clues', text: '' }] : [];
  return { clue, reachable: !blocked_by, judged: !obstacle, blocked_by, obstacles };
}

test('each obstacle to play without a signal has a button that removes it', async () => {
  onCheck((draft) => {
    const hasChosenCode = JSON.stringify(draft).includes('PARK-2026');
    const hasCheckIn = JSON.stringify(draft).includes('within_m');
    const offline = [
      analysis('gate', hasChosenCode ? 'chosen_code' : undefined),
      analysis('oak', hasCheckIn ? 'check_in' : undefined, hasChosenCode ? 'gate' : undefined),
      analysis('riddle', 'guessable'),
    ];
    return draft.offline ? { offline } : {};
  });
  await openEditor(GORGE, 'view=preview');

  await openSection('Without a signal');
  await user.click(screen.getByLabelText(/^QR codes keep working/));
  expect(screen.getByText('Clues that work without a signal: 0 of 3')).toBeVisible();
  expect(screen.getByText('Holds up 1 later clue')).toBeVisible();

  await press('Generate the code');
  await press('Arrive by QR code');
  expect(screen.getByText('Clues that work without a signal: 2 of 3')).toBeVisible();

  await user.click(screen.getByLabelText(/^At the time that the phone reports/));
  await save();
  await expectGoldenVersions('offline-trail');
});
