import { expect, test } from 'vitest';
import type { GameState } from '../data/model';
import type { Output } from './engine-protocol';
import { merge } from './merge';

test('points stop falling in a pause that the engine does not know of', () => {
  const stopped = { id: 'a', state: 'open', hints: [], value: 750, time_decay: { over: '20s', to: 500 } };
  const falling = { ...stopped, value: 1000, time_decay: { ...stopped.time_decay, counts_from: '2026-05-01T09:00Z' } };
  const server = { team: { clock: { state: 'paused' } }, clues: [stopped], rounds: [], timeline: [] };
  const local = { team: { clock: { state: 'running' } }, clues: { clues: [falling], rounds: [] }, timeline: [] };

  expect(merge(server as unknown as GameState, local as unknown as Output).clues).toEqual([stopped]);
});
