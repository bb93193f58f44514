import { Lexer } from 'marked';
import { expect, test, vi } from 'vitest';
import { summary } from './summary';

test('an error affects only its own summary', () => {
  vi.spyOn(Lexer, 'lex').mockImplementationOnce(() => {
    throw new Error('injected');
  });
  expect(['*One*', '*Two*'].map(summary)).toEqual(['', 'Two']);
});

test('only the start of a description is parsed', () => {
  expect(summary('a'.repeat(1001))).toHaveLength(1000);
});
