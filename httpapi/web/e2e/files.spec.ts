import { expect, test } from './fixtures';
import { createHunt } from './player';

const QUIZ = `Frage;Antwort 1;Antwort 2;Antwort 3;Tipp
Hauptstadt von Frankreich?;Paris;Lyon;Nizza;An der Seine
Was ist 2*3*4?;24;9;234;
`;

test('the organizer says what the unsure columns of a table are', async ({ cluster, organizer }) => {
  const desktop = await organizer('/new');
  const { page } = desktop;
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'erdkunde.csv', mimeType: 'text/csv', buffer: Buffer.from(QUIZ) });
  const column = (letter: string) => page.getByRole('combobox', { name: `What column ${letter} becomes` });
  await expect(column('A')).toHaveValue('prompt');
  await expect(column('B')).toHaveValue('ignore');
  await expect(page.getByText('Please check')).toHaveCount(3);
  await desktop.audit('import-columns');
  await page.setViewportSize({ width: 390, height: 844 });
  await desktop.audit('import-columns-phone');

  await column('B').selectOption('answer');
  await column('C').selectOption('wrong_option');
  await column('D').selectOption('wrong_option');
  await expect(page.getByText('Please check')).toHaveCount(0);
  await page.getByRole('button', { name: 'Create hunt' }).click();
  await expect(page).toHaveURL(/\/h\/erdkunde\//);

  const { document } = await cluster.api<{ document: { clues: unknown[] } }>('GET', '/hunts/erdkunde');
  expect(document.clues[0]).toMatchObject({
    title: 'Frage 1',
    choices: [{ text: 'Lyon' }, { text: 'Nizza' }, { id: 'c', text: 'Paris' }],
    answers: [{ kind: 'choice', value: 'c' }],
  });
});

test('stations are printed as labels, twelve to a page', async ({ cluster, organizer }) => {
  const clues = Array.from({ length: 13 }, (_, i) => ({
    id: `s${i}`,
    title: i === 1 ? 'The old oak behind the gardener’s shed at the end of the lawn' : `Station ${i}`,
    answers: [{ kind: 'code' }],
  }));
  await createHunt(cluster, { id: 'labels', clues });
  const desktop = await organizer('/h/labels/teams');
  const opened = desktop.context.waitForEvent('page');
  await desktop.page.getByRole('button', { name: 'Print', exact: true }).click();
  await desktop.page.getByRole('menuitem', { name: 'Station sheets' }).click();
  const sheets = await opened;
  const pages = async () => (await sheets.pdf()).toString('latin1').match(/\/Type \/Page\b/g)!.length;

  await sheets.getByLabel('Small labels').waitFor();
  expect(await pages(), 'the checklist and the stations').toBe(1 + 13);
  await sheets.getByLabel('Small labels').check();
  expect(await pages()).toBe(1 + 2);

  await sheets.evaluate(() => void (window.print = () => (document.title = 'printed')));
  await sheets.getByRole('button', { name: 'Print' }).click();
  await expect(sheets).toHaveTitle('printed');
});
