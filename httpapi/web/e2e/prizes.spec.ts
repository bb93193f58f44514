import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join } from './player';

test('a team wins prizes, and staff hand one over once', async ({ cluster, device, organizer }, info) => {
  const code = await createHunt(cluster, {
    id: 'fair',
    clues: [{ id: 'gate', title: 'The gate', prompt: 'What is it made of?', answers: ['iron'], points: 10 }],
    prizes: [{ id: 'compass', title: 'A brass compass', clue: 'gate', count: 3 }],
  });
  const desk = await organizer('/h/fair/build?field=prizes');
  const staff = desk.page;
  await button(staff, 'Add a prize').click();
  const form = staff.getByRole('group', { name: 'Prize 2' });
  await form.getByLabel('What a team wins').fill('A free coffee');
  await button(form, 'Add voucher codes').click();
  const codes = Array.from({ length: process.env.CAIRN_LONG ? 100_000 : 500 }, (_, i) => `COFFEE-${100_000 + i}`);
  await chooseFile(staff, 'Choose a file', Buffer.from([...codes, codes[0]].join('\r\n')), 'text/plain');
  await expect(staff.getByText('1 repeated code is left out.')).toBeVisible();
  await button(staff.getByRole('dialog'), 'Add').click();
  await button(staff, 'Save').click();
  await expect(button(staff, 'Saved')).toBeVisible();

  const phone = await device('winner', { permissions: ['clipboard-read', 'clipboard-write'] });
  const { page } = phone;
  await join(phone, 'fair', code);
  await expect(page.getByText(`of ${codes.length.toLocaleString('en')} left`)).toBeVisible();
  await page.getByRole('link', { name: 'The gate' }).click();
  await page.getByRole('textbox', { name: 'Your answer' }).fill('iron');
  await button(page, 'Submit').click();
  const compass = page.getByRole('dialog', { name: 'You won! A brass compass' });
  const coffee = page.getByRole('dialog', { name: 'You won! A free coffee' });
  await expect(page.getByRole('button', { name: 'You won!' })).toHaveCount(2);
  await button(compass, 'Close').click();
  await button(coffee, 'Copy code').click();
  await expect(button(coffee, 'Copied')).toBeVisible();
  expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(codes[0]);
  await phone.audit('prize-won');
  await button(coffee, 'Close').click();

  await cluster.cli('hunt', 'close', 'fair');
  await phone.open('/h/fair');
  await page.getByRole('button', { name: 'A brass compass' }).click();
  const screen = info.outputPath('ticket.html');
  const qr = await compass.getByRole('img', { name: 'QR code' }).evaluate((svg) => svg.outerHTML);
  writeFileSync(screen, `<div style="width: 260px">${qr}</div>`);
  await desk.pointCameraAt(screen, 'svg');
  await staff.getByRole('link', { name: 'Prizes' }).click();
  await button(staff, 'Scan a winner’s phone').click();
  await expect(staff.getByRole('alert')).toHaveText(/Hand it over.*A brass compass.*Otters/);
  await expect(compass.getByRole('status')).toHaveText('Collected');
  await button(staff, 'Next winner').click();
  await expect(staff.getByRole('alert')).toContainText('Already collected');
  await button(staff.getByRole('dialog'), 'Close').click();

  const panel = staff.getByRole('region', { name: 'A free coffee' });
  await button(panel, 'Actions for Otters').click();
  await staff.getByRole('menuitem', { name: 'Take back' }).click();
  await button(staff, 'Take back').click();
  await expect(page.getByText('The organizers took this prize back.')).toBeVisible();
  const [download] = await Promise.all([staff.waitForEvent('download'), button(panel, 'Winners (CSV)').click()]);
  expect(readFileSync(await download.path(), 'utf8')).toMatch(/^1,otters,Otters,.+,COFFEE-100000,,true\r$/m);
  await desk.audit('prize-winners');
});
