import { expect, test } from './fixtures';
import { button } from './player';

test('a team chooses a division, and sees its rank in it below the listed rows', async ({ cluster, device }) => {
  const clues = [{ id: 'word', answers: ['kelp'] }];
  const divisions = [
    { id: 'adults', title: 'Adults' },
    { id: 'youth', title: 'Youth' },
  ];
  const settings = { public: true, registration: 'open', ranking: ['points'] };
  await cluster.api('POST', '/hunts', { id: 'ages', ...settings, divisions, clues });
  const award = (team: string, value: number) =>
    cluster.api('POST', `/hunts/ages/teams/${team}/adjustments`, { kind: 'points', value, reason: 'bonus' });
  for (let i = 0; i < 28; i++) {
    await cluster.api('POST', '/hunts/ages/teams', {
      id: `t${i}`,
      name: `Team ${i}`,
      division: i < 2 ? 'adults' : 'youth',
    });
    await award(`t${i}`, 10);
  }
  const phone = await device('ages');
  const { page } = phone;
  await phone.open('/h/ages');
  await button(page, 'Create a team').click();
  await expect(page.getByRole('textbox', { name: 'Team name' })).toBeFocused();
  await page.keyboard.type('Otters');
  await page.getByRole('combobox', { name: 'Division' }).selectOption('Youth');
  await phone.audit('register');
  await button(page, 'Create team').click();
  await expect(button(page, 'Live')).toBeVisible();

  const { teams } = await cluster.api<{ teams: { id: string; name: string }[] }>('GET', '/hunts/ages/teams');
  await award(teams.find(({ name }) => name === 'Otters')!.id, 1);
  await page.getByRole('link', { name: 'Ranks' }).click();
  const own = page.getByRole('listitem').filter({ hasText: 'Otters' });
  await expect(own).toContainText('Rank 27');
  await page.getByRole('radio', { name: 'All teams', exact: true }).check();
  await expect(own).toContainText('Rank 29');
});

test('a runner who was entered for the wrong course is moved, and rejudged', async ({ cluster, organizer }) => {
  const clue = (id: string, station: string, more: object) => ({ id, answers: [{ kind: 'code', station }], ...more });
  await cluster.api('POST', '/hunts', {
    id: 'woods',
    ranking: ['elapsed'],
    finish_clue: 'home',
    stations: ['a', 'b', 'f'].map((id) => ({ id, code: `post-code-${id}` })),
    divisions: ['Short', 'Long'].map((title) => ({ id: title.toLowerCase(), title, rounds: [title.toLowerCase()] })),
    rounds: ['short', 'long'].map((id) => ({ id, order: 'fixed' })),
    clues: [
      clue('s1', 'a', { title: 'The beech', round: 'short' }),
      clue('l1', 'a', { title: 'The beech', round: 'long' }),
      clue('l2', 'b', { title: 'The quarry', round: 'long' }),
      clue('home', 'f', { title: 'Finish', unlock: { any: ['s1', 'l2'] } }),
    ],
  });
  await cluster.addTeam('woods', { id: 'kim', name: 'Kim', division: 'short' });
  for (const station of 'abf') {
    await cluster.api('POST', '/hunts/woods/teams/kim/submissions', { answer: `post-code-${station}` });
  }

  const desk = await organizer('/h/woods/teams/kim');
  const { page } = desk;
  const dialog = page.getByRole('dialog');
  await button(page, 'Edit').click();
  await dialog.getByRole('combobox', { name: 'Division' }).selectOption('Long');
  await expect(dialog.getByText('Only the course of this division will count.')).toBeVisible();
  await expect(dialog.getByRole('row', { name: 'Kim' })).toContainText('Long');
  await expect(dialog.getByRole('columnheader', { name: 'Score' })).toBeHidden();
  await expect(button(dialog, 'Save')).toBeInViewport({ ratio: 1 });
  await desk.audit('team-move');
  await button(dialog, 'Save').click();

  const changes = dialog.getByRole('list', { name: 'What would change' }).getByRole('listitem');
  await expect(changes).toHaveText([/The beech/, /The quarry/, /Finish/]);
  await expect(dialog.getByRole('table', { name: 'Places that would change' })).toContainText('Kim');
  await desk.audit('team-rejudge');
  await button(dialog, 'Rejudge').click();
  await expect(page.getByText('Rejudged: 3 changes.')).toBeVisible();
  expect(await cluster.api('GET', '/hunts/woods/teams/kim')).toMatchObject({
    solves: 3,
    finished_at: expect.any(String),
  });
});

test('a stolen control is deleted and rejudged, and each course gets a prize', async ({ cluster, organizer }) => {
  const clue = (id: string, round: string) => ({
    id,
    title: `Control ${id}`,
    round,
    answers: [{ kind: 'code', station: id }],
  });
  await cluster.api('POST', '/hunts', {
    id: 'heath',
    stations: ['a', 'b', 'c'].map((id) => ({ id, title: `Post ${id}`, code: `post-code-${id}` })),
    divisions: ['short', 'long'].map((id) => ({ id, rounds: [id] })),
    rounds: ['short', 'long'].map((id) => ({ id, order: 'fixed' })),
    clues: [clue('a', 'long'), clue('b', 'long'), clue('c', 'short')],
  });
  await cluster.addTeam('heath', { id: 'kim', name: 'Kim', division: 'long' });
  await cluster.api('POST', '/hunts/heath/teams/kim/submissions', { answer: 'post-code-b' });

  const desk = await organizer('/h/heath/build?field=prizes');
  const { page } = desk;
  for (const [i, title] of ['Cup', 'Vase', 'Pin'].entries()) {
    await button(page, 'Add a prize').click();
    await page
      .getByRole('group', { name: `Prize ${i + 1}` })
      .getByLabel('What a team wins')
      .fill(title);
  }
  await button(page, 'Save').click();
  await expect(button(page, 'Saved')).toBeVisible();
  const prizes = [
    { rank: 1, division: 'short' },
    { rank: 1, division: 'long' },
    { rank: 2, division: 'short' },
  ];
  expect(await cluster.api('GET', '/hunts/heath')).toMatchObject({ document: { prizes } });

  await desk.open('/admin/h/heath/build?clue=a');
  await button(page, 'Actions for this clue').click();
  await page.getByRole('menuitem', { name: 'Delete' }).click();
  await button(page, 'Save').click();
  await button(page, 'Preview rejudge').click();
  const dialog = page.getByRole('dialog');
  await expect(dialog.getByRole('list', { name: 'What would change' })).toContainText(/Kim.*Control b/);
  await button(dialog, 'Cancel').click();

  await page.getByRole('navigation').getByRole('link', { name: 'Results' }).click();
  await button(page, 'Rejudge').click();
  await button(dialog, 'Rejudge').click();
  await expect(page.getByText('Rejudged: 1 change.')).toBeVisible();
});
