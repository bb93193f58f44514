import type { Page } from '@playwright/test';
import { expect, onEmptyServer } from './fixtures';
import { expectNoEnglish, messagesIn } from './language';
import { print } from './paper';
import { button } from './player';

const test = onEmptyServer();
const words = messagesIn('de', 'console');

/** The template's stations by id, each with the title on its sheet and what a child might type there. */
const STATIONS: Record<string, [sheet: string, answer: string]> = {
  tree: ['Der Baum', 'eine Eiche'],
  bench: ['Die Bank', 'Schaten'],
  gate: ['Das Hoftor', 'el bosque'],
  fence: ['Der Zaun', '8'],
  field: ['Das Spielfeld', '22'],
  bin: ['Der Mülleimer', '11'],
  door: ['Die Schultür', 'una regla'],
  window: ['Das Fenster', '14'],
};

/** A child at a device. Each step checks its screens for English. */
function child(page: Page, language: string) {
  const t = messagesIn(language);
  const main = page.getByRole('main');
  const tab = (name: string) => page.getByRole('navigation', { name: t.tabs.label }).getByRole('link', { name });
  return {
    page,
    t,
    main,
    tab,
    async join(card: string) {
      await page.goto(card);
      await button(page, t.join.confirm).waitFor();
      await expectNoEnglish(page);
      await button(page, t.join.confirm).click();
      await expect(main).toContainText(t.story.intro);
      await expectNoEnglish(page);
    },
    async answer(text: string) {
      await page.getByRole('textbox', { name: t.clue.answer }).fill(text);
      await expectNoEnglish(page);
      await button(page, t.clue.submit).click();
    },
  };
}

// The test calls neither the API nor the command line: all that it knows comes from screens and paper.
test('two classes play the school template, in German and Spanish', async ({ cluster, device }) => {
  const teacher = await device('teacher', { viewport: { width: 1366, height: 768 }, hasTouch: false, locale: 'de-DE' });
  const desk = teacher.page;
  const dialog = desk.getByRole('dialog');
  const goTo = (name: string) => desk.getByRole('navigation').getByRole('link', { name, exact: true }).click();
  let clicks = 0;
  await desk.exposeFunction('countClick', () => clicks++);
  await desk.addInitScript(`addEventListener('pointerdown', () => countClick(), true)`);

  async function startClass(teams: string[]) {
    await button(desk, words.teams.paste.open).click();
    await expect(dialog.getByRole('textbox')).toBeFocused();
    await desk.keyboard.insertText(teams.join('\n'));
    await button(dialog, words.teams.paste.action({ n: teams.length })).click();
    const cards = await print(button(desk, words.teams.ready.print), cluster.dir, expectNoEnglish);
    await button(desk, words.teams.ready.start).click();
    await expect(dialog).toContainText(words.editor.rehearsal.clean);
    await button(dialog, words.live.start.action).click();
    await expect(dialog).toBeHidden();
    return cards;
  }
  async function expectStandings(...rows: RegExp[]) {
    await goTo(words.frame.sections.results);
    await expect(desk.locator('tbody').getByRole('row')).toHaveText(rows);
  }

  await teacher.open(`/admin#token=${cluster.adminToken}`);
  await desk.getByRole('link', { name: words.hunts.createFirst }).click();
  await desk.getByRole('button', { name: words.editor.create.examples['school-yard'].title }).click();
  await dialog.getByRole('checkbox', { name: 'Español' }).check();
  await button(dialog, words.editor.create.submit).click();
  const sheet = await print(button(desk, words.editor.save.print), cluster.dir, expectNoEnglish);
  await goTo(words.frame.sections.teams);
  const card = await startClass(['Füchse', 'Eulen']);
  expect(clicks, 'clicks to a printed and started hunt').toBeLessThanOrEqual(12);

  const tablet = await device('tablet', { viewport: { width: 800, height: 1100 }, locale: 'de-DE' });
  const phone = await device('phone', { locale: 'es-ES' });
  const lena = child(tablet.page, 'de');
  const pablo = child(phone.page, 'es');

  /** Finds the team's next station, scans its sheet and solves its task. */
  async function solveNext({ page, t, main, tab, answer }: typeof lena) {
    await tab(t.tabs.clues).click();
    await main.getByRole('link', { name: t.arrival.kinds.station }).click();
    await expect(main).toContainText(t.arrival.help.station);
    await expect(page.getByRole('textbox', { name: t.clue.answer })).toBeHidden();
    await expectNoEnglish(page);
    const [title, text] = STATIONS[new URL(page.url()).pathname.split('/').at(-1)!]!;
    await page.goto(sheet(title));
    await answer(text);
    await expect(main).toContainText(t.verdict.correct);
    await expectNoEnglish(page);
  }

  await test.step('one team plays in two languages', async () => {
    await lena.join(card('Füchse'));
    await pablo.join(card('Füchse'));
    await expect(lena.main).toContainText('die Schulglocke verschwunden');
    await expect(pablo.main).toContainText('desapareció la campana');
    await solveNext(lena);
    await expect(pablo.main).toContainText('es inocente');
    for (let solved = 1; solved < 8; solved++) await solveNext(pablo);
    await lena.tab(lena.t.tabs.clues).click();
    await lena.main.getByRole('link', { name: 'Wer war es?' }).click();
    await lena.answer('der Igel');
  });

  await test.step('each child gets the ending and a keepsake', async () => {
    for (const [{ page, t, main, tab }, ending] of [
      [lena, 'Ihr habt die Pause gerettet!'],
      [pablo, '¡Habéis salvado el recreo!'],
    ] as const) {
      await tab(t.tabs.results).click();
      await expect(main).toContainText(ending);
      await expectNoEnglish(page);
      await page.getByRole('link', { name: t.keepsake.open }).click();
      await expect(page.getByRole('heading', { name: t.keepsake.certificate })).toBeVisible();
      await expectNoEnglish(page);
    }
    await expectStandings(/Füchse.*100/, /Eulen/);
  });

  await test.step('the next class uses the same sheets and the same tablet', async () => {
    const firstResults = desk.url();
    await button(desk, words.hunts.runs.action).click();
    await button(dialog, words.hunts.runs.create).click();
    const nextCard = await startClass(['Dachse']);
    await lena.join(nextCard('Dachse'));
    await solveNext(lena);
    await expectStandings(/Dachse.*10/);
    await desk.goto(firstResults);
    await expectStandings(/Füchse.*100/, /Eulen/);
  });
});
