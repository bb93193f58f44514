import type { Page } from '@playwright/test';
import { expect, test } from './fixtures';
import { button, chooseFile, createHunt, join, picture } from './player';

const queue = (page: Page) => page.getByRole('region', { name: /, (oldest|latest) first/ }).getByRole('listitem');

test('a team asks and sends photos, and an organizer and an invited judge decide', async ({
  cluster,
  device,
  organizer,
}) => {
  const clues = [
    { id: 'pose', title: 'The pose', points: 5, solution: 'Everybody jumps.', answers: [{ kind: 'photo' }] },
    { id: 'word', title: 'The word', prompt: 'It grows in the sea.', answers: ['kelp'] },
  ];
  const code = await createHunt(cluster, { id: 'inbox', public: false, clues });
  const [phone, boss] = [await device('team'), await organizer('/h/inbox/inbox')];
  const [player, desk] = [phone.page, boss.page];
  await expect(desk.getByText('The inbox is empty')).toBeVisible();
  await join(phone, 'inbox', code);

  await test.step('a question is answered', async () => {
    await cluster.api('POST', '/hunts/inbox/teams/otters/submissions', { clue: 'word', answer: 'coral' });
    await player.getByRole('link', { name: 'The word' }).click();
    await button(player, 'Ask the organizers').click();
    await player.getByRole('textbox', { name: 'Your question about' }).fill('Is it a plant?');
    await phone.audit('ask');
    await button(player, 'Send question').click();
    await expect(player.getByText('Waiting for an answer')).toBeVisible();

    await expect(desk.getByText('It grows in the sea.')).toBeVisible();
    await expect(desk.getByText('coral')).toBeVisible();
    await desk.getByRole('textbox', { name: 'Your answer' }).fill('Almost: an alga.');
    await boss.audit('inbox-question');
    await desk.keyboard.press('Control+Enter');
    await expect(player.getByText('Almost: an alga.')).toBeVisible();
    await phone.audit('clue-answered');
    await player.getByRole('link', { name: /Messages.*1/ }).click();
    await expect(player.getByRole('listitem').filter({ hasText: 'Almost: an alga.' })).toContainText('New');
    await phone.audit('messages-answered');
  });

  async function sendPhoto(width: number) {
    await chooseFile(player, 'Choose a picture', await picture(player, 'image/jpeg', width, 100));
    await button(player, 'Send photo').click();
  }
  await test.step('one key rejects a photo, and another undoes it', async () => {
    await phone.open('/h/inbox/clues/pose');
    await sendPhoto(100);
    await expect(desk.getByText('Everybody jumps.')).toBeVisible();
    await expect(button(desk, 'Reject')).toBeEnabled();
    await boss.audit('inbox-photo');
    await desk.keyboard.press('a');
    await expect(desk.getByText('Accepted the photo of Otters')).toBeVisible();
    await desk.keyboard.press('u');
    await expect(button(desk, 'Reject')).toBeEnabled();
    await desk.keyboard.press('1');
    await expect(player.getByText('too blurry')).toBeVisible();
  });

  await button(desk, 'Invite a colleague').click();
  await desk.getByRole('radio', { name: 'Judge' }).check();
  await desk.getByRole('textbox', { name: 'Name' }).fill('Ada');
  await button(desk, 'Create link').click();
  const link = new URL(await desk.getByRole('textbox', { name: 'Link' }).inputValue());
  await boss.audit('inbox-invite');
  await desk.keyboard.press('Escape');
  await desk.getByRole('radio', { name: 'Done' }).check();
  await expect(queue(desk)).toContainText(['Rejected', 'Answered']);

  const judge = await device('judge');
  await test.step('the judge claims the next photo, and sees only the inbox', async () => {
    await judge.page.goto(link.href);
    await expect(button(judge.page, 'Accept invitation')).toBeVisible();
    await judge.audit('invitation');
    await judge.page.reload(); // opening the link does not spend it
    await button(judge.page, 'Accept invitation').click();
    await expect(judge.page.getByLabel('Your personal link')).toHaveValue(/#token=cairn_r_/);
    await button(judge.page, 'Continue').click();
    await desk.evaluate((hash) => (location.hash = hash), link.hash);
    await expect(desk.getByText('This invitation no longer works')).toBeVisible();
    await button(desk, 'Continue').click();
    await desk.getByRole('radio', { name: 'Done' }).check();
    await judge.page.goto(link.href); // the judge can return by it
    await sendPhoto(200);
    await expect(button(judge.page, 'Accept')).toBeEnabled();
    await expect(judge.page.getByRole('link', { name: 'Teams' })).toHaveCount(0);
    await judge.audit('inbox-phone');
    const holder = async () =>
      (await cluster.api<{ inbox: { claim?: { judge: string } }[] }>('GET', '/hunts/inbox/inbox')).inbox[0]?.claim
        ?.judge;
    await expect.poll(holder).toBe('Ada');
    await desk.getByRole('radio', { name: 'Waiting' }).check();
    await queue(desk).filter({ hasText: 'Ada' }).click();
    await expect(desk.getByText('Ada is looking at this')).toBeVisible();
    await expect(button(desk, 'Accept')).toBeDisabled();
    await boss.audit('inbox-claimed');

    await judge.page.getByRole('spinbutton', { name: 'Bonus points' }).fill('2');
    await button(judge.page, 'Accept').click();
    await expect(desk.getByText('Accepted by Ada')).toBeVisible();
    await expect(player.getByRole('list', { name: 'Your team’s guesses' })).toContainText('Accepted');
    expect(await cluster.api('GET', '/hunts/inbox/teams/otters')).toMatchObject({ score: 7 });
  });

  await test.step('the app follows a reset and a deletion of its team', async () => {
    await cluster.api('POST', '/hunts/inbox/teams/otters/reset');
    await expect(player.getByText('The organizers reset your team')).toBeVisible();
    await expect(player.getByRole('list', { name: 'Your team’s guesses' })).toBeHidden();
    await expect(desk.getByText('This item no longer exists')).toBeVisible();
    await phone.audit('team-reset');
    await cluster.api('DELETE', '/hunts/inbox/teams/otters');
    await expect(player.getByText('or removed the team')).toBeVisible();
    await phone.audit('team-deleted');
  });
});

test('a photo that was erased while it waited can still be decided', async ({ cluster, device, organizer }) => {
  const code = await createHunt(cluster, { id: 'erased', clues: [{ id: 'pose', answers: [{ kind: 'photo' }] }] });
  const phone = await device('team');
  await join(phone, 'erased', code);
  await phone.open('/h/erased/clues/pose');
  await chooseFile(phone.page, 'Choose a picture', await picture(phone.page, 'image/jpeg', 100, 100));
  await button(phone.page, 'Send photo').click();
  await expect.poll(() => cluster.api('GET', '/hunts/erased/inbox')).toMatchObject({ open: 1 });
  await cluster.api('POST', '/hunts/erased/erase', { photos: true });

  const { page } = await organizer('/h/erased/inbox');
  await expect(page.getByText('The photo has been erased.')).toBeVisible();
  await button(page, 'Reject').click();
  await expect(page.getByText('The inbox is empty')).toBeVisible();
});

test('a decided item is not shown again by a list that was read before the decision', async ({
  cluster,
  organizer,
}) => {
  await createHunt(cluster, { id: 'late', clues: [{ id: 'word', answers: ['kelp'] }] });
  const ask = (text: string) => cluster.api('POST', '/hunts/late/teams/otters/requests', { text });
  await ask('First?');
  await ask('Second?');
  const { page } = await organizer('/h/late/inbox');
  await expect(page.getByRole('blockquote')).toHaveText('First?');

  // From here on, the list is the one that was read now.
  await ask('Third?');
  const json = await cluster.api<{ inbox: object[] }>('GET', '/hunts/late/inbox');
  const inbox = json.inbox.map((item) => ({ ...item, claim: undefined }));
  let reads = 0;
  await page.route(/\/inbox\?.*state=open/, (route) => route.fulfill({ json: { inbox, open: 100 + reads++ } }));
  await button(page, 'Close without an answer').click();
  await expect(page.getByRole('blockquote')).toHaveText('Second?');
  const before = reads;
  await ask('Fourth?');
  await expect.poll(() => reads).toBeGreaterThan(before);
  await expect(page.getByText(/^1\d\d waiting/)).toBeVisible();
  await button(page, 'Close without an answer').click();
  await expect(page.getByRole('blockquote')).toHaveText('Third?');
});
