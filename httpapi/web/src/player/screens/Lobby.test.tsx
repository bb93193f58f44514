import { expect, test } from 'vitest';
import { at, expectAccessible, HOUR, screen } from '../../testing';
import { openApp, phone, screenText } from '../../testing/player';

const draft = { state: 'draft', uses_location: true, uses_camera: true };
const waiting = { clock: { state: 'waiting' } } as const;

test('the lobby warns if the hunt ends before the team’s time would', async () => {
  const hunt = { ends_at: at(HOUR), clock: { start: 'team', limit: '2h0m0s' } } as const;

  await openApp('', { hunt, team: { clock: { state: 'ready' } } });

  expect(screenText()).toContain('The hunt ends for all teams at');
  await expectAccessible();
});

test('the lobby offers to test the location and the camera', async () => {
  await openApp('', { hunt: draft, team: waiting });

  expect(screenText()).toContain('Check your phone');
  expect(screen.getByRole('button', { name: 'Test location' })).toBeVisible();
  expect(screen.getByRole('button', { name: 'Test camera' })).toBeVisible();
});

test('without HTTPS, the lobby offers no test', async () => {
  phone.withoutHttps();

  await openApp('', { hunt: draft, team: waiting });

  expect(screenText()).toContain('The hunt has not started yet');
  expect(screenText()).not.toContain('Check your phone');
});
