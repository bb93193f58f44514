/** In a player's first minutes, the next step is on the screen without scrolling. */

import type { Locator } from '@playwright/test';
import { expect, test } from './fixtures';
import { button, createHunt } from './player';

/** Checks that all of an element is on the unscrolled screen, and that the tabs do not cover it. */
async function expectOnScreen(element: Locator): Promise<void> {
  const page = element.page();
  await expect(element).toBeInViewport({ ratio: 1 });
  expect(await page.evaluate('scrollY')).toBe(0);
  const { y, height } = (await element.boundingBox())!;
  for (const tabs of await page.locator('.tabs').all()) expect(y + height).toBeLessThan((await tabs.boundingBox())!.y);
}

const paragraphs = (n: number, text: string) => Array(n).fill(text).join('\n\n');

test('each first screen shows the next step, and a solve and the finish are celebrated', async ({
  cluster,
  device,
}) => {
  const story = 'Long ago, Captain Redbeard sailed into this garden, and buried all that he owned under a full moon.';
  const code = await createHunt(cluster, {
    id: 'pirates',
    title: 'Emma’s Great Pirate Birthday Adventure',
    description: paragraphs(2, 'Stay in the garden, and stay together.'),
    privacy: {
      notice: paragraphs(5, 'We keep your nickname and your answers until the party is over, and no longer.'),
    },
    intro: `${paragraphs(6, story)}\n\nHis parrot knows the way.`,
    ending: 'The treasure is yours.',
    clues: [
      {
        id: 'keys',
        title: 'The parrot’s riddle',
        points: 10,
        prompt: 'I have keys, but open no door.\n\nI have pedals, but go nowhere.\n\nWhat am I?',
        location: { lat: 47.2, lon: 8.5 },
        answers: ['piano'],
      },
      { id: 'chest', title: 'The chest', points: 20, unlock: 'keys', prompt: 'How many candles?', answers: ['8'] },
      { id: 'flag', title: 'The flag', unlock: 'chest', answers: [{ kind: 'code', value: 'FLAG-CODE-1234' }] },
    ],
  });
  const phone = await device('emma');
  const { page } = phone;
  const answer = page.getByRole('textbox', { name: 'Your answer' });
  const confetti = page.locator('.confetti');
  await phone.moveTo(47.199, 8.5);
  await page.addInitScript('window.signals = 0; navigator.vibrate = () => signals++');

  await phone.open(`/h/pirates/join#${code}`);
  await expectOnScreen(button(page, 'Join team'));
  await expect(page.getByRole('region', { name: 'Privacy' })).toBeInViewport();
  await phone.audit('first-join');
  await button(page, 'Join team').click();

  const clue = page.getByRole('link', { name: 'The parrot’s riddle' });
  await expectOnScreen(clue);
  await expectOnScreen(button(page, 'Read on'));
  await phone.audit('first-clues');
  await button(page, 'Read on').click();
  await page.getByText('His parrot knows the way.').click({ trial: true });

  await clue.click();
  await expect(page.getByText('110 m north')).toBeVisible();
  await expectOnScreen(answer);
  await expectOnScreen(button(page, 'Submit'));
  await phone.audit('first-clue');

  // With reduced motion, nothing flies.
  await answer.fill('piano');
  await button(page, 'Submit').click();
  await expect.poll(() => page.evaluate('signals')).toBe(1);
  expect(await confetti.isVisible()).toBe(false);
  expect(await page.evaluate(() => document.getAnimations().length)).toBe(0);
  await phone.audit('first-solved');

  await page.getByRole('link', { name: 'Next clue' }).click();
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await answer.fill('8');
  await button(page, 'Submit').click();
  await expect(confetti).toBeVisible();
  await page.getByRole('link', { name: 'Next clue' }).click();
  await page.getByRole('textbox', { name: 'Station code' }).fill('FLAG-CODE-1234');
  await button(page, 'Submit').click();
  await page.getByRole('link', { name: 'Show results' }).click();
  await expect(confetti).toHaveAttribute('data-of', 'finish');

  // The finish is celebrated once.
  await page.reload();
  await expect(page.getByRole('heading', { name: 'You made it!' })).toBeVisible();
  expect(await confetti.count()).toBe(0);
});

test('a new team sees its code above its first clue', async ({ cluster, device }) => {
  const clues = [{ id: 'gate', title: 'The gate', answers: ['friend'] }];
  await createHunt(cluster, { id: 'club', public: false, registration: 'open', clues });
  const phone = await device('club');
  const { page } = phone;

  await phone.open('/h/club');
  await button(page, 'Create a team').click();
  await expectOnScreen(button(page, 'Create team'));
  await page.getByRole('textbox', { name: 'Team name' }).fill('Foxes');
  await button(page, 'Create team').click();

  await expectOnScreen(page.getByText(/^\w{4}-\w{4}-\w{4}$/));
  await expectOnScreen(page.getByRole('link', { name: 'The gate' }));
  await phone.audit('new-team');
});

test('a narrow phone shows a wrong answer’s solution, and breaks no word', async ({ cluster, device }) => {
  const attempts = { limit: 1, then: 'continue' };
  const clues = [
    { id: 'cell', prompt: 'Was trägt den Sauerstoff?', answers: ['Blutkörperchen'], attempts },
    { id: 'organ', prompt: 'Was pumpt das Blut?', answers: ['Herz'], solution: 'Das Herz', attempts },
  ];
  const code = await createHunt(cluster, { id: 'bio', occasion: 'lesson', solutions: 'on_solve', clues });
  const phone = await device('pupil', { viewport: { width: 320, height: 568 }, locale: 'de-DE' });
  const { page } = phone;
  await phone.open(`/h/bio/join#${code}`);
  await button(page, 'Mitspielen').click();
  await expect(button(page, 'Verbunden')).toBeVisible();

  for (const clue of ['cell', 'organ']) {
    await phone.open(`/h/bio/clues/${clue}`);
    await page.getByLabel('Deine Antwort', { exact: true }).fill('Blutkörperchen');
    await button(page, 'Senden').click();
    await expect(page.getByRole('list', { name: 'Deine Antworten' })).toContainText(/Richtig|Leider falsch/);

    const lines = await page
      .getByText('Blutkörperchen', { exact: true })
      .evaluateAll((elements) => elements.map((element) => element.getClientRects().length));
    expect(Math.max(...lines), `the lines of the word in ${clue}`).toBe(1);
  }

  await expect(page.getByRole('link', { name: 'Ergebnis zeigen' })).toBeVisible();
  await expect(page.getByText('Das Herz', { exact: true })).toBeInViewport({ ratio: 1 });
});
