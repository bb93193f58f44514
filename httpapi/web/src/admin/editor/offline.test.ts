import { expect, test } from 'vitest';
import { withRemedy } from './offline';

test('generating the codes of a clue keeps its other answers, and the codes of other clues', () => {
  const other = { id: 'b', answers: [{ kind: 'code', value: 'ELM' }] };
  const hunt = (code?: string) => ({
    stations: [
      { id: 's', code },
      { id: 't', code: 'ASH' },
    ],
    clues: [{ id: 'a', arrive: { station: 's' }, answers: ['acorn', { kind: 'code', value: code }] }, other],
  });
  expect(withRemedy(hunt('OAK'), 'a', 'chosen_code')).toEqual({ ...hunt(), replace_old_codes: true });
});
