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
  await expect(dialog).toContainText('2 other clues are still open');
  await expect(dialog).toContainText('what you entered after it does not count: 1 guess');
  await phone.audit('finish-question');
  expect(await verdicts(cluster, 'finish')).toEqual([]);
  await button(dialog, 'Cancel').click();
  await expect(dialog).toBeHidden();
  await expect.poll(() => verdicts(cluster, 'finish')).toEqual(['correct']);

  await button(page, 'Send again').click();
  await button(dialog, 'Finish').click();
  await expect(page.getByRole('heading', { name: 'You made it!' })).toBeVisible();
  expect(await verdicts(cluster, 'finish')).toEqual(['correct', 'correct']);
});

test('offline guesses get their verdicts, an early code stays wrong, and a finish needs no clock', async ({
  cluster,
  device,
}) => {
  const clues = [
    { id: 'gate', title: 'The gate', answers: ['friend'] },
    { id: 'well', title: 'The well', unlock: 'gate', answers: [{ kind: 'code', value: 'WELL-CODE-1234' }] },
    { id: 'shed', title: 'The shed', answers: [{ kind: 'code', value: 'SHED-CODE-1234' }] },
  ];
  const code = await createHunt(cluster, { id: 'typo', finish_clue: 'well', clues });
  const phone = await device('typo');
  const { page } = phone;
  async function answerGate(text: string) {
    await page.getByRole('link', { name: 'The gate' }).click();
    await page.getByRole('textbox', { name: 'Your answer' }).fill(text);
    await button(page, 'Submit').click();
    await expect(page.getByRole('list', { name: 'Your team’s guesses' })).toContainText(text);
    await button(page, 'Back').click();
  }
  async function sendCode(text: string) {
    await page.getByRole('textbox', { name: 'Station code' }).fill(text);
    await button(page, 'Send code').click();
  }
  await join(phone, 'typo', code);
  await phone.setOnline(false);
  await answerGate('freind');
  await sendCode('WELL-CODE-1234');
  await expect(button(page, 'Offline, 2 to send')).toBeVisible();
  await phone.setOnline(true);

  const sent = page.getByRole('list', { name: 'Saved guesses that were sent' }).getByRole('listitem');
  await expect(sent).toHaveText([/freind.*The gate.*Not right/, /WELL-CODE-1234.*Not right/]);
  await phone.audit('delayed-guesses');
  await button(page, 'Got it').click();
  await expect(sent).toHaveCount(0);
  await answerGate('friend');
  await expect(page.getByRole('link', { name: 'The well' })).toBeVisible();
  expect(await verdicts(cluster, 'typo')).toEqual(['incorrect', 'incorrect', 'correct']);
  await sendCode('WELL-CODE-1234');

  await page.getByRole('link', { name: 'See your results' }).click();
  await expect(page.getByRole('heading', { name: 'You made it!' })).toBeVisible();
  await page.goBack();
  await sendCode('SHED-CODE-1234');
  await expect(page.getByRole('heading', { name: 'You made it!' })).toBeVisible();
});

test('a team is warned of unsent guesses before the end, and sees which did not count', async ({ cluster, device }) => {
  const clues = [{ id: 'gate', title: 'The gate', answers: ['friend'] }];
  const code = await createHunt(cluster, { id: 'limit', clock: { start: 'team', limit: '14m', grace: '5m' }, clues });
  await cluster.api('POST', '/hunts/limit/teams/otters/start', {});
  const phone = await device('limit');
  const { page } = phone;
  await join(phone, 'limit', code);
  await page.getByRole('link', { name: 'The gate' }).click();
  await phone.setOnline(false);
  await page.getByRole('textbox', { name: 'Your answer' }).fill('friend');
  await button(page, 'Submit').click();
  await expect(page.getByText('1 guess has not been sent')).toBeVisible();
  await phone.audit('unsent-warning');

  await cluster.api('POST', '/hunts/limit/state', { state: 'closed' });
  await phone.setOnline(true);
  await page.getByRole('link', { name: 'See your results' }).click();
  await expect(page.locator('section', { hasText: 'Guesses that did not count' })).toContainText(
    /friend.*Sent late.*The organizers have it/,
  );
  await phone.audit('results-not-counted');
});
