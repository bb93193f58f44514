import { expect, test } from './fixtures';
import { button, chooseFile, picture } from './player';

test('a racer sees prices, a route past a photo, and the place or why there is none', async ({ cluster, device }) => {
  const hints = [
    { id: 'first', text: 'It is a tree.', cost: 1 },
    { id: 'second', text: 'It has acorns.', requires: 'first' },
  ];
  const post = [{ kind: 'code', station: 'post' }];
  const route = [
    { id: 'tree', title: 'The tree', answers: ['oak'], hints },
    { id: 'out', title: 'The way out', answers: post },
    { id: 'pose', title: 'The pose', answers: [{ kind: 'photo' }] },
    { id: 'back', title: 'The way back', answers: post },
  ];
  await cluster.api('POST', '/hunts', {
    id: 'race',
    title: 'Park Race',
    registration: 'open',
    clock: { limit: '1h', late_penalty: { points: 2, per: '1m', max: '30m' } },
    finish_clue: 'home',
    attempts: { cost: 5, penalty: '2m' },
    divisions: [{ id: 'u14', title: 'Under 14' }],
    stations: [{ id: 'post', code: 'POST-CODE-1234' }],
    rounds: [{ id: 'route', order: 'fixed' }],
    clues: [...route.map((clue) => ({ ...clue, round: 'route', points: 20 })), { id: 'home', answers: ['tea'] }],
  });
  await cluster.addTeam('race', { id: 'owls', name: 'Owls', division: 'u14' });
  await cluster.api('POST', '/hunts/race/teams/owls/submissions', { clue: 'home', answer: 'tea' });
  await cluster.api('POST', '/hunts/race/teams/owls/adjustments', { kind: 'points', value: 10, reason: 'Costumes' });
  const phone = await device('race');
  const { page } = phone;
  const main = page.getByRole('main');
  async function send(label: string, text: string) {
    await page.getByRole('textbox', { name: label }).fill(text);
    await button(page, 'Submit').click();
  }
  await phone.open('/h/race');
  await button(page, 'Create a team').click();
  await page.getByRole('textbox', { name: 'Team name' }).fill('Otters');
  await page.getByRole('combobox', { name: 'Division' }).selectOption('Under 14');
  await button(page, 'Create team').click();
  await expect(main).toContainText('only if it reaches the finish. A team that is more than 30 min late');

  await page.getByRole('link', { name: 'The tree' }).click();
  await expect(main).toContainText('Each wrong answer costs 5 points and 2 min of penalty time.');
  await expect(main).toContainText('after hint 1');
  await send('Your answer', 'elm');
  await expect(main).toContainText('That cost your team 5 points');
  await button(page, 'Reveal hint 1').click();
  await button(page, 'Reveal hint').click();
  await expect(button(page, 'Reveal hint 2')).toBeVisible();
  await send('Your answer', 'oak');
  await page.getByRole('link', { name: /^The way out/ }).click();
  await send('Station code', 'POST-CODE-1234');
  await page.getByRole('link', { name: /^The pose/ }).click();
  await chooseFile(page, 'Choose a picture', await picture(page, 'image/jpeg', 100, 100));
  await button(page, 'Send photo').click();
  await page.getByRole('link', { name: /^The way back/ }).click();
  await send('Station code', 'POST-CODE-1234');
  await expect(main).toContainText('Correct!');

  await cluster.api('POST', '/hunts/race/state', { state: 'closed' });
  await page.getByRole('link', { name: 'Ranks' }).click();
  await expect(page.getByRole('radio', { name: 'Under 14' })).toBeChecked();
  await expect(page.getByRole('list', { name: 'Leaderboard' }).getByRole('listitem')).toHaveText([
    /Rank 1.*Owls.*finished in/,
    /Rank –.*Otters.*Did not finish.*scored in.*54/,
  ]);
  await page.getByRole('link', { name: 'Results', exact: true }).click();
  await expect(main).toContainText('no place, because it missed the finish');

  const { teams } = await cluster.api<{ teams: { id: string; name: string }[] }>('GET', '/hunts/race/teams');
  const otters = teams.find(({ name }) => name === 'Otters')!.id;
  const at = (await cluster.api<{ last_solve_at: string }>('GET', `/hunts/race/teams/${otters}`)).last_solve_at;
  await cluster.api('POST', '/hunts/race/freeze', {});
  const repair = { kind: 'solve', clue: 'home', at, reason: 'Flat battery' };
  await cluster.api('POST', `/hunts/race/teams/${otters}/adjustments`, repair);
  await expect(main).toContainText(/Your place is not revealed yet.*counts as of/);
  await expect(main).not.toContainText('1st place');
  await page.getByRole('link', { name: 'Ranks' }).click();
  await expect(main).toContainText('The results will be revealed');
  await expect(main).not.toContainText(/Owls|still count/);
  await cluster.api('POST', '/hunts/race/reveal', {});
  await expect(main).toContainText(/Rank 1.*Otters.*Rank 2.*Owls/);
  await page.getByRole('link', { name: 'Results', exact: true }).click();
  await expect(main).toContainText(/1st place.*in Under 14.*Scored in/);
});
