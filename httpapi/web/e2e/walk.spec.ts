/** The journey of a walk on its defaults, from New hunt to the results. */

import { LAN_HOST, type Device } from './device';
import { expect, test } from './fixtures';
import { print } from './paper';
import { button } from './player';

// Browsers treat loopback as secure even without HTTPS, so this server has another name.
test.use({ clusterOptions: { publicHost: LAN_HOST, https: true } });

const STOPS = [47.2, 47.205, 47.21].map((lat) => [lat, 8.5] as const);

async function checkIn(phone: Device, stop: number) {
  await phone.moveTo(...STOPS[stop]!);
  await expect(phone.page.locator('.direction.here')).toBeVisible();
  await button(phone.page, 'I am here').click();
  await expect(phone.page.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();
}

test('teams walk from stop to stop, with and without a signal', async ({ cluster, device, organizer }) => {
  const desktop = await organizer('/new');
  const desk = desktop.page;

  const cardOf = await test.step('the organizer adds stops, prints the cards, and starts', async () => {
    await desk.getByRole('button', { name: /^Walk/ }).click();
    await button(desk, 'Make my hunt').click();
    for (const [i, stop] of STOPS.entries()) {
      await desktop.moveTo(...stop);
      await button(desk, 'Add where I am').click();
      await expect(button(desk, `Pin of Clue ${i + 1}`)).toBeVisible();
    }
    await button(desk, 'Save').click();
    await expect(desk.getByText('Your hunt is ready')).toBeVisible();
    await expect(desk.getByRole('button', { name: /warning/ })).toHaveCount(0);
    const cards = await print(button(desk, 'Print team cards'), cluster.dir);

    await desk.getByRole('link', { name: 'Go to the start' }).click();
    await button(desk, 'Start now').click();
    await expect(desk.getByRole('dialog')).toContainText('A rehearsal cannot tell');
    await expect(desk.getByRole('dialog')).not.toContainText(/The rehearsal found|cannot be played/);
    await button(desk.getByRole('dialog'), 'Start now').click();
    return cards;
  });

  async function join(team: string, permissions: string[]) {
    const phone = await device(team, { permissions });
    await phone.page.goto(cardOf(team));
    await button(phone.page, 'Join team').click();
    return phone;
  }

  await test.step('the Foxes lose the signal, and still get each next stop', async () => {
    const phone = await join('Foxes', ['geolocation']);
    await expect(phone.page.getByRole('main')).toContainText('Ready for offline play');
    await phone.setOnline(false);

    for (const i of STOPS.keys()) {
      await phone.page
        .getByRole('link', { name: `Clue ${i + 1}` })
        .first()
        .click();
      await checkIn(phone, i);
    }
    await phone.setOnline(true);
  });

  await test.step('the Owls come late, deny their location, and then guess where the stop is', async () => {
    const phone = await join('Owls', []);
    const { page } = phone;
    await page.getByRole('link', { name: 'Clue 1' }).click();
    await button(page, 'I am here').click();
    await expect(page.getByRole('alert')).toContainText('Location is blocked');
    await phone.audit('location-denied');

    await phone.context.grantPermissions(['geolocation']);
    await phone.moveTo(...STOPS[1]!);
    await button(page, 'I am here').click();
    await expect(page.locator('.verdict')).toContainText('Not at the place');
    await expect(page.locator('.direction')).toBeInViewport({ ratio: 1 });
    await expect(page.getByRole('textbox')).toHaveCount(0);

    const inbox = desk.getByRole('navigation').getByRole('link', { name: /^Inbox/ });
    await expect(inbox).toBeHidden();
    await button(page, 'Ask the organizers').click();
    await page.getByRole('textbox').fill('Where is it?');
    await page.getByRole('button', { name: /^Send/ }).click();
    await expect(inbox).toBeVisible();
    await checkIn(phone, 0);
  });

  await desk.getByRole('link', { name: 'Results', exact: true }).click();
  const cell = (team: string, name: string) =>
    desk.getByRole('row', { name: team }).getByRole('cell', { name, exact: true });
  await expect(cell('Foxes', '30')).toBeVisible();
  await expect(cell('Owls', '10')).toBeVisible();
});
