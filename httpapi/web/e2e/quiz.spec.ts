import { expect, test } from './fixtures';
import { button, join } from './player';

const question = (id: string, title: string) => ({
  id,
  title,
  points: 10,
  solution: 'Count them.',
  choices: ['Six', 'Eight'].map((text) => ({ id: text.toLowerCase(), text })),
  answers: [{ kind: 'choice', value: 'eight' }],
});

test('a quiz is tried from its lobby to its end, and goes back to draft', async ({ cluster, organizer, device }) => {
  await cluster.api('POST', '/hunts', {
    id: 'legs',
    title: 'Legs',
    state: 'draft',
    public: true,
    order: 'fixed',
    solutions: 'on_solve',
    clock: { limit: '1h' },
    attempts: { limit: 1, then: 'continue' },
    clues: [question('spider', 'The spider'), question('octopus', 'The octopus')],
  });
  const otters = await cluster.addTeam('legs', { id: 'otters', name: 'Otters' });
  for (const name of ['Gulls', 'Seals']) await cluster.addTeam('legs', { id: name.toLowerCase(), name });
  const desk = await organizer('/h/legs/live');
  const confirm = (name: string) => desk.page.getByRole('dialog').getByRole('button', { name, exact: true }).click();
  const counts = desk.page.getByRole('region', { name: 'State of the hunt' });

  await expect(desk.page.getByText('0 of 3 teams have joined')).toBeVisible();
  const phone = await device('quiz');
  await join(phone, 'legs', otters.join_code);
  await expect(desk.page.getByText('1 of 3 teams have joined')).toBeVisible();
  await desk.audit('live-lobby');

  await button(desk.page, 'Start now').click();
  await confirm('Start now');
  await expect(counts).toContainText(/playing1not joined2/);
  await expect(counts.getByRole('timer')).toHaveText(/^(59:\d\d|1:00:00)$/);
  const screen = await device('quiz-screen');
  await screen.open('/h/legs/board');
  await expect(screen.page.getByRole('timer')).toContainText('59:');

  await phone.open('/h/legs/clues/spider');
  await phone.page.getByRole('radio', { name: 'Six' }).check();
  await button(phone.page, 'Submit choice').click();
  await expect(phone.page.getByText('Count them.')).toBeVisible();
  await phone.audit('quiz-spent');
  await phone.page.getByRole('link', { name: 'Next clue' }).click();
  await phone.page.getByRole('radio', { name: 'Eight' }).check();
  await button(phone.page, 'Submit choice').click();
  await expect(phone.page.getByRole('link', { name: /results/i }).first()).toBeVisible();
  await phone.audit('quiz-done');
  await expect(counts).toContainText(/finished1not joined2/);
  await expect(desk.page.getByRole('button', { name: /^The spider: Wrong/ })).toBeVisible();

  await cluster.api('POST', '/hunts/legs/teams/otters/requests', { text: 'Do arms count?' });
  await expect(desk.page).toHaveTitle(/^\(1\) /);
  await desk.audit('live-quiz');

  await button(desk.page, 'Back to draft').click();
  await expect(desk.page.getByRole('dialog')).toContainText('teams have sent 2 guesses');
  await desk.audit('back-to-draft');
  await confirm('Back to draft');
  await expect(desk.page.getByText('1 of 3 teams have joined')).toBeVisible();
  await expect(desk.page).not.toHaveTitle(/^\(/);
  expect(await cluster.api('GET', '/hunts/legs/teams/otters')).toMatchObject({ score: 0 });
});
