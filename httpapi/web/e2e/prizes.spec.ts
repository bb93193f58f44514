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
  await form.getByRole('radio', { name: 'The first to solve a clue' }).check();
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
  await expect(staff.getByText('No team to propose.')).toBeVisible();
  await button(staff.getByRole('dialog'), 'Cancel').click();
  await expect(page.getByText('The organizers took this prize back.')).toBeVisible();
  const [download] = await Promise.all([staff.waitForEvent('download'), button(panel, 'Winners (CSV)').click()]);
  expect(readFileSync(await download.path(), 'utf8')).toMatch(/^1,otters,Otters,.+,COFFEE-100000,,true,\r$/m);
  await desk.audit('prize-winners');
});

test('prizes by rank are awarded on the big screen and on the phones', async ({ cluster, device, organizer }) => {
  const points = [30, 20, 10];
  const code = await createHunt(cluster, {
    id: 'gala',
    title: 'The Harbor Rally',
    public: true,
    ranking: ['points'],
    clues: points.map((n) => ({ id: `c${n}`, title: `Station ${n}`, answers: ['yes'], points: n })),
    prizes: [{ id: 'medal', title: 'A medal', rank: [1, 3] }],
  });
  const solve = (team: string, clue: string) =>
    cluster.api('POST', `/hunts/gala/teams/${team}/submissions`, { clue, answer: 'yes' });
  await solve('otters', 'c30');
  for (const [id, name, clue] of [
    ['owls', 'Night Owls', 'c20'],
    ['dogs', 'Sea Dogs', 'c10'],
    ['larks', 'The Larks', 'c10'],
  ] as const) {
    await cluster.addTeam('gala', { id, name });
    await solve(id, clue);
  }

  const desk = await organizer('/h/gala/build?field=prizes');
  const staff = desk.page;
  await button(staff, 'Add a prize').click();
  const form = staff.getByRole('group', { name: 'Prize 2' });
  await form.getByLabel('What a team wins').fill('Dinner for the team');
  await expect(form.getByLabel('From place')).toHaveValue('4');
  await form.getByLabel('From place').fill('1');
  await expect(form.getByLabel('To place')).toHaveValue('1');
  await button(staff, 'Save').click();
  await expect(button(staff, 'Saved')).toBeVisible();

  const phone = await device('winner');
  await join(phone, 'gala', code);
  await expect(phone.page.getByText('For 1st place at the end')).toBeVisible();
  const screen = await device('projector', { viewport: { width: 1920, height: 1080 }, hasTouch: false });
  await screen.open('/h/gala/board');

  await cluster.cli('hunt', 'close', 'gala');
  await staff.getByRole('link', { name: 'Prizes' }).click();
  await button(staff, 'Award prizes').click();
  await staff.getByLabel('Tied for place 3').selectOption('Sea Dogs');
  await desk.audit('prize-award');
  await button(staff.getByRole('dialog'), 'Award prizes').click();
  await expect(phone.page.getByRole('dialog', { name: 'You won! A medal' })).toContainText('1st place');

  // The ceremony has gone on meanwhile. A screen that is reloaded soon after the award begins it again.
  const ceremony = screen.page.getByRole('dialog', { name: 'Prizes' });
  await expect(ceremony).toBeVisible();
  await screen.page.reload();
  await button(ceremony, 'Pause').click();
  for (const [place, team] of [
    ['3rd place', 'Sea Dogs'],
    ['2nd place', 'Night Owls'],
    ['1st place', 'Otters'],
  ] as const) {
    await button(ceremony, 'Next').click();
    await expect(ceremony).toContainText(place);
    await expect(ceremony).not.toContainText(team);
    await button(ceremony, 'Next').click();
    await expect(ceremony).toContainText(team);
  }
  await expect(ceremony).toContainText('A medal + Dinner for the team');
  await screen.audit('ceremony-winner');
  await button(ceremony, 'Next').click();
  await expect(ceremony.getByRole('listitem')).toHaveCount(3);
  await screen.audit('ceremony-list');

  // A winner who is added while the ceremony is open is announced too.
  await cluster.api('POST', '/hunts/gala/prizes/medal/winners/dogs/revoke');
  await cluster.api('POST', '/hunts/gala/prizes/medal/awards', { team: 'larks' });
  await expect(ceremony).toContainText('3rd place');
  await expect(ceremony).not.toContainText('The Larks');
  await button(ceremony, 'Next').click();
  await expect(ceremony.getByRole('heading', { name: 'The Larks' })).toBeVisible();
  await button(ceremony, 'Close').click();
  await expect(ceremony).toBeHidden();

  await cluster.api('PATCH', '/hunts/gala/teams/otters', { status: 'disqualified' });
  await expect(staff.getByText('Dinner for the team: Otters no longer has a place')).toBeVisible();
  const panel = staff.getByRole('region', { name: 'Dinner for the team' });
  await expect(panel).toContainText('The team is disqualified.');
  await button(panel, 'Actions for Otters').click();
  await staff.getByRole('menuitem', { name: 'Take back' }).click();
  await button(staff, 'Take back').click();
  await expect(staff.getByRole('radio', { name: 'Night Owls' })).toBeChecked();
  await desk.audit('prize-give');
  await button(staff, 'Give the prize').click();
  await expect(panel.getByRole('link', { name: 'Night Owls' })).toBeVisible();
});

test('staff approve a win from the same address, and undo a collection', async ({ cluster, organizer }) => {
  const clues = [{ id: 'gate', answers: ['iron'] }];
  await cluster.api('POST', '/hunts', {
    id: 'school',
    clues,
    prizes: [{ id: 'pen', clue: 'gate', count: 9, per_address: 1 }],
  });
  let ticket = '';
  for (const name of ['Ada', 'Bo', 'Cy']) {
    const id = name.toLowerCase();
    const { token } = await cluster.api<{ token: string }>('POST', '/hunts/school/teams', { id, name });
    const response = await fetch(`${cluster.url}/v1/hunts/school/teams/${id}/submissions`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${token}`, 'Idempotency-Key': name },
      body: JSON.stringify({ clue: 'gate', answer: 'iron' }),
    });
    if (ticket) continue;
    ticket = (await response.json()).prizes[0].ticket;
    await cluster.api('PATCH', `/hunts/school/teams/${id}`, { status: 'disqualified' });
  }

  const desk = await organizer('/h/school/prizes');
  const staff = desk.page;
  await expect(staff.getByText('Bo and 1 other team')).toBeVisible();
  await desk.audit('prize-held');
  await button(staff, 'Approve').click();
  await expect(staff.getByRole('link', { name: 'Cy' })).toBeVisible();

  await button(staff, 'Scan a winner’s phone').click();
  await button(staff, 'Handheld scanner').click();
  await staff.getByLabel('Scan the QR code into this field').fill(ticket);
  await button(staff, 'Mark as collected').click();
  await expect(staff.getByRole('dialog')).toContainText(/Check first.*The team is disqualified/);
  await desk.audit('prize-check');
  await button(staff, 'Undo the collection').click();
  await expect(staff.getByRole('cell', { name: 'Not yet' })).toHaveCount(3);
});
