/** A whole event, from an empty server to the winner. */

import { readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';
import { LAN_HOST } from './device';
import { expect, test } from './fixtures';
import { print } from './paper';
import { button, paste } from './player';

// A parent's laptop has no certificate, so its pages are not a secure context.
test.use({ clusterOptions: { publicHost: LAN_HOST } });

const BIRTHDAY = `1. What has keys but opens no door? - piano
2. Roses are red, violets are blue,
the next clue is waiting inside a shoe.
3. 2*3*4 = 24
4. # of candles on the cake? | 8
5. 1984. That was when Grandma got her...? -> bicycle; bike
6. The treasure is under the trampoline`;

const field = (page: Page, name: string) => page.getByRole('textbox', { name, exact: true });

// The test calls neither the API nor the command line: all that it knows comes from screens, paper and downloads.
test('a parent pastes six clues, and the first team at the treasure wins', async ({ cluster, device }) => {
  const parent = await device('parent', { viewport: { width: 1280, height: 800 }, hasTouch: false });
  const desk = parent.page;
  let clicks = 0;
  await desk.exposeFunction('countClick', () => clicks++);
  await desk.addInitScript(`addEventListener('click', () => countClick(), true)`);

  await test.step('paste the clues', async () => {
    await desk.goto(`${cluster.publicUrl}/admin#token=${cluster.adminToken}`);
    await desk.getByRole('link', { name: 'Create your first hunt' }).click();
    await desk.getByRole('button', { name: /^More/ }).click();
    await field(desk, 'Clue 1').click();
    await paste(desk, BIRTHDAY);
    await expect(field(desk, 'Answer 5')).toHaveValue('bicycle; bike');
    await expect(desk.getByText('The text became 6 clues.')).toBeVisible();
    await parent.audit('new-hunt');
    await button(desk, 'Make my hunt').click();
  });

  const sheet = await print(button(desk, 'Print station sheets'), cluster.dir);
  const card = await print(button(desk, 'Print team cards'), cluster.dir);
  expect(clicks, 'clicks to the sheets and the cards').toBeLessThanOrEqual(8); // each page then has a button Print
  await expect(desk.getByRole('button', { name: /warning|finding/ })).toHaveCount(0);

  const foxes = (await device('foxes')).page;
  const owls = (await device('owls')).page;
  await test.step('the teams join by their cards, and the hunt starts', async () => {
    for (const [page, name] of [[foxes, 'Foxes'] as const, [owls, 'Owls'] as const]) {
      await page.goto(card(name));
      await button(page, 'Join team').click();
      await expect(button(page, 'Live')).toBeVisible();
    }
    await desk.getByRole('link', { name: 'Go to the start' }).click();
    await button(desk, 'Start now').click();
    await button(desk.getByRole('dialog'), 'Start now').click();
  });

  /** Opens the team's current clue and checks its text. Then it types the answer, or else scans the clue's sheet. */
  async function solve(page: Page, n: number, text: string, answer?: string) {
    const main = page.getByRole('main');
    const firstWords = text.split(' ').slice(0, 3).join(' '); // a clue without a title is shown by them
    await main.getByRole('link', { name: firstWords }).first().click();
    await expect.poll(() => main.innerText()).toContain(text);
    if (n < 6) await expect(main).not.toContainText('trampoline');

    if (answer) await field(page, 'Your answer').fill(answer);
    else await page.goto(sheet(`Clue ${n}`));
    await button(page, answer ? 'Submit' : 'Send code').click();
    await expect(page.getByRole('status').filter({ hasText: 'Correct!' })).toBeVisible();
  }

  await test.step('the Foxes lead until the last clue, which the Owls find first', async () => {
    for (const [page, piano, eight] of [[foxes, 'pianos', '8'] as const, [owls, 'A Piano', 'eight'] as const]) {
      await solve(page, 1, 'What has keys but opens no door?', piano);
      await solve(page, 2, 'Roses are red, violets are blue,\nthe next clue is waiting inside a shoe.');
      await solve(page, 3, '2*3*4', '24');
      await solve(page, 4, '# of candles on the cake?', eight);
      await solve(page, 5, '1984. That was when', 'bike');
    }
    await solve(owls, 6, 'The treasure is under the trampoline');
    await solve(foxes, 6, 'The treasure is under the trampoline');
  });

  await test.step('the Owls win, on the page, in the download and in the presentation', async () => {
    await desk.getByRole('navigation', { name: 'Console' }).getByRole('link', { name: 'Results' }).click();
    const standings = desk.getByRole('table', { name: 'Standings' }).getByRole('row');
    await expect(standings).toHaveText([/Rank/, /^1.*Owls.*60$/, /^2.*Foxes.*60$/]);

    const download = desk.waitForEvent('download');
    await desk.getByRole('link', { name: 'Results (CSV)' }).click();
    expect(readFileSync(await (await download).path(), 'utf8')).toMatch(/\n1,.*Owls.*,60,.*\r\n2,.*Foxes.*,60,/);

    await button(desk, 'Present').click();
    await desk.getByLabel('Begin at').selectOption('1st place');
    await desk.getByLabel('Begin at').press('Space');
    await expect(desk.getByRole('dialog').getByRole('status')).toHaveText(/1st place.*Owls.*60 points/);
    await parent.audit('results-reveal');
  });
});
