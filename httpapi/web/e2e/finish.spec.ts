import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

test('a code that was queued offline does not finish without a question', async ({ cluster, device }) => {
  const clues = ['gate', 'well', 'home'].map((id) => ({ id, answers: [{ kind: 'code', value: `${id}-code-1234` }] }));
  const code = await createHunt(cluster, { id: 'finish', clock: { start: 'team' }, finish_clue: 'home', clues });
  await cluster.api('POST', '/hunts/finish/teams/otters/start', {});
  const phone = await device('finish');
  const { page } = phone;
  await join(phone, 'finish', code);
  await phone.setOnline(false);
  for (const id of ['home', 'gate']) {
    const box = page.getByRole('textbox', { name: 'Station code' });
    await box.fill(`${id}-code-1234`);
    await button(page, 'Send code').click();
    await expect(box).toHaveValue('');
  }
  await phone.setOnline(true);

  const dialog = page.getByRole('dialog', { name: 'Finish the hunt?' });
  await expect(dialog).toContainText('a teammate’s phone has not sent yet');
  await expect(dialog).toContainText('1 other clue is still open');
  await phone.audit('finish-question');
  await button(dialog, 'Cancel').click();
  await expect(dialog).toBeHidden();
  expect(await verdicts(cluster, 'finish')).toEqual(['correct']);

  await button(page, 'Send again').click();
  await button(dialog, 'Finish').click();
  await expect(page.getByRole('heading', { name: 'You made it!' })).toBeVisible();
  expect(await verdicts(cluster, 'finish')).toEqual(['correct', 'correct']);
});
