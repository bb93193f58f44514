/** A rally that is made from scratch, on a server with HTTPS and a name that is not localhost. */

import type { Page } from '@playwright/test';
import { LAN_HOST, type Device } from './device';
import { expect, onEmptyServer } from './fixtures';
import { print } from './paper';
import { button, paste } from './player';

const test = onEmptyServer(LAN_HOST, { https: true });

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });
const goTo = (page: Page, name: string) => page.getByRole('navigation').getByRole('link', { name }).first().click();

const RALLY = `In which year was the town hall built? | 1887
Find the fountain https://www.google.com/maps/place/Fountain/@47.3,8.6,17z/data=!3m1!4b1!8m2!3d47.201!4d8.501
Cross the old bridge | geo:47.202,8.502;u=35
Meet us at the boathouse: N 47° 12.180' E 8° 30.180'`;
const TOWN_HALL = 'https://www.openstreetmap.org/?mlat=47.2&mlon=8.5#map=17/47.3/8.6';
const LEGS = [
  { clue: 'Clue 2', lat: 47.201, lon: 8.501 },
  { clue: 'Clue 3', lat: 47.202, lon: 8.502 },
  { clue: 'Clue 4', lat: 47.203, lon: 8.503 },
];
const TEAMS = 'Ants, Bees, Crows, Deer, Eels, Foxes, Geese, Hares, Ibises, Jays, Kites, Larks';

async function openClue({ page }: Device, title: string): Promise<void> {
  await goTo(page, 'Clues');
  await page.getByRole('main').getByRole('link', { name: title }).first().click();
}

const expectCorrect = (page: Page) => expect(page.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();

async function checkIn(phone: Device, { clue, lat, lon }: (typeof LEGS)[number]): Promise<void> {
  await phone.moveTo(lat, lon);
  await openClue(phone, clue);
  await phone.page.getByRole('button', { name: 'I am here' }).click();
  await expectCorrect(phone.page);
}

// The test calls neither the API nor the command line.
test('three of twelve teams come to a rally, and the first at the last place wins', async ({ cluster, device }) => {
  test.slow();
  const organizer = await device('organizer', { viewport: { width: 1280, height: 800 }, hasTouch: false });
  const desk = organizer.page;
  await organizer.serveTiles('https://tile.openstreetmap.org');

  const card = await test.step('paste the places, and print the cards', async () => {
    await desk.goto(`${cluster.publicUrl}/admin#token=${cluster.adminToken}`);
    await desk.getByRole('link', { name: 'Create your first hunt' }).click();
    await desk.getByRole('radio', { name: 'Outdoors' }).check();
    await field(desk, 'Clue 1').click();
    await paste(desk, RALLY);
    await expect(desk.getByText('Check-in or QR code')).toHaveText(LEGS.map(({ lat }) => new RegExp(`${lat}`)));
    await field(desk, 'Answer 5').fill('https://maps.app.goo.gl/x7Kq');
    await expect(desk.getByText('This link does not hold a position.')).toBeVisible();
    await organizer.audit('rally-list');
    await field(desk, 'Answer 5').clear();
    await field(desk, 'Teams').fill(TEAMS);
    await button(desk, 'Make my hunt').click();
    return print(button(desk, 'Print team cards'), cluster.dir);
  });

  await test.step('set a time limit, put the riddle on the map, and try it', async () => {
    await desk.getByText('Clock and finish').click();
    await field(desk, 'Time limit').fill('90m');
    await desk.getByRole('navigation', { name: 'Rounds and clues' }).getByRole('button', { name: 'Clue 1' }).click();
    await desk.locator('summary', { hasText: 'Place' }).click();
    await field(desk, 'Coordinates').fill(TOWN_HALL);
    await button(desk, 'Save').click();
    await expect(button(desk, 'Saved')).toBeVisible();
    await desk.reload();
    await expect(desk.getByLabel('Coordinates', { exact: true })).toHaveValue('47.2, 8.5');

    await button(desk, 'Play it yourself').click();
    await expect(desk.frameLocator('iframe').getByText('0 of 4 solved')).toBeVisible();
  });

  const [ants, bees, crows] = [await device('ants'), await device('bees'), await device('crows')];
  const counts = desk.getByRole('region', { name: 'State of the hunt' });
  await test.step('the lobby and the counts have only the teams that came', async () => {
    await goTo(desk, 'Live');
    await expect(desk.getByText('0 of 12 teams have joined')).toBeVisible();
    for (const [phone, name] of [[ants, 'Ants'] as const, [bees, 'Bees'] as const, [crows, 'Crows'] as const]) {
      await phone.serveTiles('https://tile.openstreetmap.org');
      await phone.moveTo(47.19, 8.49);
      await phone.page.goto(card(name));
      await button(phone.page, 'Join team').click();
    }
    await expect(desk.getByText('3 of 12 teams have joined')).toBeVisible();

    await button(desk, 'Start now').click();
    await button(desk.getByRole('dialog'), 'Start now').click();
    await expect(counts).toContainText(/playing3not joined9/);
    await expect(counts.getByRole('timer')).toHaveText(/^1:[23]\d:\d\d$/);
  });

  const [hall] = await Promise.all([
    organizer.context.waitForEvent('page'),
    desk.getByRole('link', { name: 'Big screen' }).click(),
  ]);
  await expect(hall.getByRole('timer')).toContainText(/1:[23]\d:\d\d/);

  await test.step('the Crows look the year up and stay where they are, and the Bees overtake the Ants', async () => {
    for (const phone of [crows, ants, bees]) {
      await openClue(phone, 'Clue 1');
      await field(phone.page, 'Your answer').fill('1887');
      await button(phone.page, 'Submit').click();
      await expectCorrect(phone.page);
    }
    await goTo(crows.page, 'Clues');
    await expect(crows.page.getByText('1 of 4 solved')).toBeVisible();
    await crows.audit('rally-progress');

    for (const leg of LEGS.slice(0, 2)) for (const phone of [ants, bees]) await checkIn(phone, leg);
    for (const phone of [bees, ants]) await checkIn(phone, LEGS[2]!);
    await expect(hall.locator('.ranks > li')).toContainText([/^1Bees.*40/, /^2Ants.*40/, /^3Crows.*10/]);
    await hall.close();
    await expect(counts).toContainText(/playing1finished2not joined9/);
  });

  await test.step('the map has only the places that were proved', async () => {
    await desk.getByRole('radio', { name: 'Map' }).check();
    const seen = (team: string) => desk.getByRole('listitem').filter({ hasText: team });
    await expect(seen('Bees')).toContainText('Checked in for “Clue 4”');
    await expect(seen('Crows')).toContainText('No check-in');
    await expect(seen('Deer')).toContainText('Not joined');
    await expect(desk.locator('.live-list > li').first()).toContainText('Crows');
  });

  await button(desk, 'End').click();
  await desk.getByRole('dialog').getByRole('button', { name: /^End/ }).click();
  await goTo(desk, 'Results');
  const rows = desk.getByRole('table', { name: 'Standings' }).getByRole('row');
  await expect(rows).toContainText([/^1.*Bees.*40/, /^2.*Ants.*40/, /^3.*Crows.*10/]);
});
