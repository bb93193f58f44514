import { writeFileSync } from 'node:fs';
import { expect, test } from './fixtures';
import { button, createHunt, join } from './player';

test('the camera of the prize desk reads the ticket on a winner’s phone', async ({
  cluster,
  device,
  organizer,
}, info) => {
  const code = await createHunt(cluster, {
    id: 'fair',
    clues: [{ id: 'gate', answers: ['iron'] }],
    prizes: [{ id: 'compass', title: 'A brass compass', clue: 'gate', count: 3 }],
  });
  const phone = await device('winner');
  await join(phone, 'fair', code);
  await cluster.api('POST', '/hunts/fair/teams/otters/submissions', { clue: 'gate', answer: 'iron' });

  const prize = phone.page.getByRole('dialog', { name: 'You won! A brass compass' });
  const qr = await prize.getByRole('img', { name: 'QR code' }).evaluate((svg) => svg.outerHTML);
  await phone.audit('prize-won');
  const ticket = info.outputPath('ticket.html');
  writeFileSync(ticket, `<div style="width: 260px">${qr}</div>`);

  const desk = await organizer('/h/fair/prizes');
  await desk.pointCameraAt(ticket, 'svg');
  await button(desk.page, 'Scan a winner’s phone').click();
  await expect(desk.page.getByRole('alert')).toHaveText(/Hand it over.*A brass compass.*Otters/);
  await expect(prize.getByRole('status')).toHaveText('Collected');

  // The camera still sees the same ticket.
  await button(desk.page, 'Next winner').click();
  await expect(desk.page.getByRole('alert')).toContainText('Already collected');
});
