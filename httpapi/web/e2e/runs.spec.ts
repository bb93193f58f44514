import { join as joinPath } from 'node:path';
import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

test('a shared tablet leaves the earlier run, once that has nothing left to send', async ({ cluster, device }) => {
  const clues = [{ id: 'gas', title: 'Gas', answers: ['oxygen'] }];
  const hunt = { id: 'quiz', solo: true, registration: 'open', registration_code: 'class code', clues };
  await cluster.api('POST', '/hunts', hunt);
  const tablet = await device('tablet');
  const { page, context } = tablet;
  const sessions = async () => (await context.cookies()).flatMap(({ name }) => name.split('cairn_team_')[1] ?? []);

  async function joinAs(name: string, run: string) {
    await page.goto('about:blank');
    await tablet.open(`/h/${run}#register=class+code`);
    await page.getByLabel('Your name').fill(name);
    await button(page, 'Join').click();
    await expect(button(page, 'Live')).toBeVisible();
  }
  async function runAgain(id: string) {
    await cluster.api('POST', '/hunts/quiz/runs', { id });
    await cluster.api('POST', `/hunts/${id}/state`, { state: 'open' });
  }

  // The second class scans the same poster.
  await joinAs('Ada', 'quiz');
  await cluster.api('POST', '/hunts/quiz/state', { state: 'closed' });
  await runAgain('quiz-2');
  await joinAs('Ben', 'quiz');
  await expect.poll(sessions).toEqual(['quiz-2']);

  // Ben's answer is still on the tablet when the third class joins.
  await page.getByRole('link', { name: /Gas/ }).first().click();
  await tablet.setOnline(false);
  await page.getByLabel('Your answer').fill('oxygen');
  await button(page, 'Submit').click();
  await expect(button(page, 'Offline, 1 to send')).toBeVisible();
  await page.goto('about:blank');
  await tablet.setOnline(true);
  await runAgain('quiz-3');
  await joinAs('Cleo', 'quiz-3');

  await tablet.open('/h/quiz-2');
  await expect.poll(sessions).toEqual(['quiz-3']);
  await expect(page.getByText('Ben')).toBeHidden();
  expect(await cluster.api('GET', '/hunts/quiz-2/teams')).toMatchObject({ teams: [{ name: 'Ben', solves: 1 }] });
});

test('the sheets of a deleted first run serve the next one', async ({ cluster, device }) => {
  const clue = (id: string, value: string) => ({ id, answers: [{ kind: 'code', value }] });
  const clues = [clue('oak', '7KQ4-M9XD'), clue('elm', '2222-M9XD')];
  const firstCard = await createHunt(cluster, { id: 'relay', title: 'Relay', public: false, clues });
  const sheets = joinPath(cluster.dir, 'relay.html');
  await cluster.cli('hunt', 'print', 'relay', '-f', sheets);
  const tablet = await device('tablet');
  const { page } = tablet;
  await join(tablet, 'relay', firstCard);

  await cluster.api('POST', '/hunts/relay/runs', {});
  await cluster.api('POST', '/hunts/relay-2/state', { state: 'open' });
  const team = await cluster.addTeam('relay-2', { id: 'otters', name: 'Otters' });

  // The tablet still shows the first run when the next class types its code.
  await cluster.api('DELETE', '/hunts/relay');
  await page.getByRole('textbox', { name: 'Your code' }).fill(team.join_code);
  await button(page, 'Continue').click();
  await button(page, 'Join team').click();
  await tablet.pointCameraAt(sheets, '.station[data-clue="oak"] svg.qr');
  await button(page, 'Scan a code').click();
  await expect.poll(() => verdicts(cluster, 'relay-2')).toEqual(['correct']);

  await expect
    .poll(() => tablet.cachedUrls())
    .toEqual(expect.arrayContaining([`${cluster.url}/h/relay`, `${cluster.url}/h/relay-2`]));
  await tablet.setOnline(false);
  await tablet.open('/h/relay/c#2222-M9XD');
  await button(page, 'Send code').click();
  await tablet.setOnline(true);
  await expect.poll(() => verdicts(cluster, 'relay-2')).toEqual(['correct', 'correct']);

  // A browser that has joined no run.
  const stranger = await device('stranger');
  await stranger.open('/h/relay/c#2222-M9XD');
  await expect(stranger.page).toHaveURL(/relay-2\/c#2222-M9XD/);
});
