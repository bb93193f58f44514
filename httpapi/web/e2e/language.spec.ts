import { expect, test } from './fixtures';
import { expectNoEnglish, messagesIn } from './language';
import { button, createHunt } from './player';

const ja = messagesIn('ja');
const ar = messagesIn('ar');

test('a phone follows the languages of a private hunt, chooses another, and keeps it offline', async ({
  cluster,
  device,
}) => {
  const code = await createHunt(cluster, {
    id: 'languages',
    public: false,
    languages: ['ja', 'ar'],
    title: { ja: '港の散歩', ar: 'جولة الميناء' },
    clues: [
      {
        id: 'gate',
        title: { ja: '門', ar: 'البوابة' },
        prompt: { ja: '上を見て。何羽いる？', ar: 'انظر إلى **الأعلى**. كم طائرًا ترى؟' },
        points: 2,
        answers: ['3'],
      },
    ],
  });
  const phone = await device('polyglot', { locale: 'fr-FR' });
  const { page } = phone;
  const html = page.locator('html');

  await phone.open(`/h/languages/join#${code}`);
  await button(page, messagesIn('fr').join.confirm).click();
  await page.getByRole('link', { name: ja.tabs.team, exact: true }).click();
  await expectNoEnglish(page);
  await page.getByLabel(ja.common.language).selectOption('العربية');
  await expect(html).toHaveAttribute('dir', 'rtl');
  await page.getByRole('link', { name: ar.tabs.clues }).click();
  await page.getByRole('link', { name: 'البوابة' }).click();
  await expect(page.getByText('نقطتان')).toBeVisible();
  await expectNoEnglish(page);

  const spoken = await page.evaluateHandle(() => {
    const calls: string[] = [];
    speechSynthesis.speak = ({ lang, text }) => calls.push(`${lang} ${text}`);
    speechSynthesis.cancel = () => calls.push('cancel');
    return calls;
  });
  await button(page, ar.clue.readAloud.silent).click();
  await phone.audit('clue-arabic');
  await button(page, ar.common.back).click();
  await expect
    .poll(() => spoken.jsonValue())
    .toEqual(['ar البوابة', 'ar انظر إلى الأعلى.', 'ar كم طائرًا ترى؟', 'cancel']);

  const storedPage = () => page.evaluate(async () => (await caches.match(location.href))?.text());
  await expect.poll(storedPage).toContain('<html lang="ar"');
  expect((await phone.cachedUrls()).join()).not.toMatch(/messages-player-(en|de|es)-/);
  await phone.setOnline(false);
  await page.reload();
  await expect(button(page, ar.status.connection.offline)).toBeVisible();
  await expect(page.getByRole('link', { name: 'البوابة' })).toBeVisible();

  await phone.setOnline(true);
  await phone.open('/h/languages?lang=ja');
  await expect(page.getByRole('link', { name: '門' })).toBeVisible();
  await expect(html).toHaveAttribute('lang', 'ja');

  await page.evaluate(() => document.body.append('3 attempts left'));
  await expect(expectNoEnglish(page)).rejects.toThrow('attempts left');
});

test('a German console shows the server’s warnings, findings and errors in German', async ({ cluster, organizer }) => {
  const de = messagesIn('de', 'console');
  await cluster.api('POST', '/hunts', {
    id: 'hof',
    defaults: 1, // a new hunt would be rejected for what is only a warning here
    title: 'Hofrallye',
    finish_clue: 'c2',
    clock: { offline_times: 'claimed' },
    clues: [
      { id: 'c1', title: 'Das Tor', attempts: { limit: 1 }, answers: ['Eisen'] },
      { id: 'c2', title: 'Der Turm', unlock: 'c1', answers: ['Glocke'] },
    ],
  });
  const { page } = await organizer('/h/hof/build', { locale: 'de-DE' });
  const dialog = page.getByRole('dialog');
  async function expectGerman(text: string) {
    await expect(dialog).toContainText(text);
    await expectNoEnglish(page, 'console');
    await page.keyboard.press('Escape');
  }

  await button(page, de.editor.problems.warnings({ n: 1 })).click();
  await expectGerman('Wirkt nur, wenn sich die Rallye ohne Empfang spielen lässt');

  await button(page, de.editor.rehearsal.label({ n: 1 })).click();
  await expectGerman('Ein Team, das seine Versuche bei „Das Tor“ aufbraucht');

  await page.getByRole('navigation').getByRole('link', { name: de.frame.sections.teams, exact: true }).click();
  await button(page, de.teams.add.open).click();
  await dialog.getByRole('textbox', { name: de.teams.fields.name }).fill('\u200b');
  await button(dialog, de.teams.add.action).click();
  await expectGerman('hat kein sichtbares Zeichen');

  await page.evaluate(() => document.body.append('The name has no visible character.'));
  await expect(expectNoEnglish(page, 'console')).rejects.toThrow('no visible character');
});
