import { expect, test, vi } from 'vitest';
import { format } from '../../i18n';
import { errorMessage } from './errors';

test('a feature that awaits finalizing is told apart from other conflicts', () => {
  const detail = 'a lantern needs feature level 6, but the cluster is at level 5: do without it';
  const pending = errorMessage({ code: 'conflict', reason: 'upgrade_pending', detail });
  expect(pending).toMatch(/new feature.*Ask an admin.*\nThe feature is a lantern\.$/);
  expect(errorMessage({ code: 'conflict', detail: 'the hunt is closed' })).toBe('The hunt is closed.');
});

test('the server’s translation is preferred to its detail', () => {
  const problem = { code: 'conflict', detail: 'clue c7 has closed', localized_detail: 'clue “Tower” has closed' };
  expect(errorMessage(problem)).toBe('Clue “Tower” has closed.');
});

test('the times in an error are shown as on the pages, with seconds only if they have any', () => {
  const detail = 'the time 2020-05-08T02:00:00.000000Z is before the team was added at 2020-05-08T13:56:15.574693Z';
  format.setZone('Europe/Berlin');
  const shown = errorMessage({ code: 'invalid', detail });
  format.setZone(undefined);

  expect(shown).toMatch(/^The time May 8, 2020\D+4:00\sAM.* is before the team was added at May 8, 2020\D+3:56:15\sPM/);
});

test('in another language, an untranslated detail is below a sentence for its code', async () => {
  vi.resetModules();
  vi.doMock('../../i18n', async (original) => ({ ...(await original<object>()), language: 'de' }));
  const inGerman = await import('./errors');
  const lines = inGerman.errorMessage({ code: 'too_large', detail: 'the command is 9 bytes' }).split('\n');
  expect(lines).toEqual([expect.stringContaining('limit of the server'), 'The command is 9 bytes.']);
});

test('a route that an older node lacks means that the upgrade is not finished', () => {
  const message = errorMessage({ code: 'not_found', detail: 'no route matches this path; see /docs' });

  expect(message).toBe(errorMessage({ code: 'conflict', reason: 'upgrade_pending' }));
});
