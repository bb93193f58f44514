import type { Page } from '@playwright/test';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture } from './player';

const clues = [{ id: 'pose', answers: [{ kind: 'photo' }] }];

/** Sends a photo, waits until the app shows it, and returns its URL. */
async function sendPhoto(phone: Device, hunt: string): Promise<string> {
  await phone.open(`/h/${hunt}/clues/pose`);
  await chooseFile(phone.page, 'Choose a picture', await picture(phone.page, 'image/jpeg', 100, 100));
  await button(phone.page, 'Send photo').click();
  const image = phone.page.locator('.thumbnail img');
  await expect(image).toHaveJSProperty('naturalWidth', 100);
  return (await image.getAttribute('src'))!;
}

/** Returns the places from which the browser can still get a photo or its id. */
function tracesOf(page: Page, url: string): Promise<string[]> {
  return page.evaluate(async (url) => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const db = await result(indexedDB.open('cairn'));
    const read = (store: string) => result(db.transaction(store).objectStore(store).getAll());
    const id = url.split('/').at(-1)!;
    const found = {
      page: document.body.innerHTML.includes(id),
      http: (await fetch(url, { cache: 'force-cache' })).ok,
      worker: !!(await caches.match(url, { ignoreVary: true })),
      state: JSON.stringify(await read('state')).includes(id),
      outbox: (await read('outbox')).length > 0,
      photos: (await read('photos')).length > 0,
    };
    db.close();
    return Object.entries(found).flatMap(([place, has]) => (has ? [place] : []));
  }, url);
}

for (const id of ['sign-out', 'erasure', 'expiry']) {
  test(`a phone keeps no photo after ${id}`, async ({ cluster, device }) => {
    const code = await createHunt(cluster, {
      id,
      public: false,
      ends_at: '2100-01-01T00:00:00Z',
      privacy: { retain: '1s' },
      clues,
    });
    const phone = await device('team');
    const { page } = phone;
    await join(phone, id, code);
    const url = await sendPhoto(phone, id);
    await expect.poll(() => tracesOf(page, url)).toEqual(['page', 'http', 'state', 'outbox', 'photos']);

    if (id === 'erasure') {
      await cluster.api('POST', `/hunts/${id}/erase`, { teams: ['otters'] });
      await expect(page.locator('.thumbnail')).toHaveCount(0);
      await expect(page.getByRole('list', { name: 'Your team’s guesses' })).toContainText('Photo');
    } else if (id === 'expiry') {
      await cluster.api('POST', `/hunts/${id}/state`, { state: 'closed' });
      await expect(page.getByText('You were signed out')).toBeVisible();
    } else {
      await phone.open(`/h/${id}/team`);
      await button(page, 'Sign out').click();
      await page.getByRole('dialog').getByRole('button', { name: 'Sign out' }).click();
      await expect.poll(() => page.evaluate(() => Object.keys(localStorage))).toEqual([]);
    }
    await expect.poll(() => tracesOf(page, url)).toEqual([]);
  });
}

test('players read the notice before joining, and organizers see the date', async ({ cluster, device, organizer }) => {
  const notice = 'Ask **Ms. Okafor** about your data.';
  await createHunt(cluster, { id: 'notice', public: false, registration: 'open', privacy: { notice }, clues });
  const code = await createHunt(cluster, { id: 'week', public: false, privacy: { retain: '7d' }, clues });
  const phone = await device('team');
  const shown = phone.page.getByRole('region', { name: 'Privacy' });
  await phone.open('/h/notice');
  await button(phone.page, 'Create a team').click();
  await expect(shown).toContainText('Ask Ms. Okafor');
  await phone.open(`/h/week/join#${code}`);
  await expect(shown).toContainText(/erased 7\sdays after/);
  await expect(phone.page.getByRole('heading', { level: 1 })).toHaveText('Harbor Walk');
  await phone.audit('privacy-notice');

  await cluster.api('POST', '/hunts/week/state', { state: 'closed' });
  const desk = await organizer('/h/week/results');
  await expect(desk.page.getByText('personal data will be erased from')).toBeVisible();
  await desk.page.getByText('Automatic erasure:').scrollIntoViewIfNeeded();
  await desk.audit('privacy-results');
  await desk.page.setViewportSize({ width: 390, height: 844 });
  await desk.open('/admin/h/week/teams/otters');
  await button(desk.page, 'Erase…').click();
  await desk.audit('privacy-team');
  await desk.open('/admin');
  await expect(desk.page.getByRole('listitem').filter({ hasText: 'week' })).toContainText('Erasure:');
  await desk.audit('privacy-hunts');
});
