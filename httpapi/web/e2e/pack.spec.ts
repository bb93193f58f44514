import { expect, test } from './fixtures';
import { button, createHunt, join, picture, recording, verdicts } from './player';

test('a team plays to the end without a signal, while an answer is edited', async ({ cluster, device }) => {
  const phone = await device('cellar');
  const { page } = phone;
  const main = page.getByRole('main');
  const code = await createHunt(cluster, { id: 'cellar', clues: [{ id: 'door', title: 'Door', answers: ['oak'] }] });
  const headers = { Authorization: `Bearer ${cluster.adminToken}` };
  const url = `${cluster.url}/v1/hunts/cellar`;
  async function upload(file: Buffer): Promise<string> {
    return (await (await fetch(`${url}/media`, { method: 'POST', headers, body: new Uint8Array(file) })).json()).id;
  }
  const image = await upload(await picture(page, 'image/png', 300, 100));
  const logo = await upload(await picture(page, 'image/png', 64, 64));
  const prompt = `![A barrel](media:${image}) ![A drip](media:${await upload(recording)}#audio)`;
  const hints = [{ id: 'h', text: 'It is red.', cost: 2 }];
  async function publish(wood: string) {
    const clues = [
      { id: 'door', title: 'The door', points: 10, answers: [wood] },
      { id: 'barrel', title: 'The barrel', points: 10, unlock: 'door', prompt, hints, answers: ['wine'] },
    ];
    const hunt = { id: 'cellar', title: 'The Cellar', offline: 'all', brand: { logo }, ending: 'Daylight!', clues };
    await cluster.api('PUT', '/hunts/cellar', hunt);
  }
  async function answer(text: string) {
    await main.getByRole('textbox').first().fill(text);
    await page.keyboard.press('Enter');
    await expect(main).toContainText('Correct!');
  }
  const cached = async () => (await phone.cachedUrls()).join();

  await publish('oak');
  await join(phone, 'cellar', code);
  await expect(main).toContainText('Ready for offline play');
  await expect.poll(() => cluster.api('GET', '/hunts/cellar/teams/otters')).toMatchObject({ pack: 'current' });
  expect(await cached()).not.toContain(image);

  await phone.setOnline(false);
  await page.getByRole('link', { name: /^The door/ }).click();
  await answer('oak');
  await expect(main).toContainText('It is confirmed when you have a signal.');
  await phone.open('/h/cellar/clues/barrel');
  await expect(main.getByAltText('A barrel')).toHaveJSProperty('naturalWidth', 300);
  await expect(main.locator('audio')).toHaveJSProperty('duration', 1);
  expect(await cached()).toContain('/brand/');
  await button(page, 'Reveal hint 1').click();
  await button(page, 'Reveal hint').click();
  await expect(main).toContainText('It is red.');
  await answer('wine');
  await button(page, 'Back').click();
  await expect(main).toContainText('Daylight!');
  await expect(main).toContainText('Your progress has not been sent yet');

  await publish('ash');
  await phone.setOnline(true);
  await expect(main).toContainText('The organizers changed the hunt');
  await expect(main).toContainText('The barrel · wine · Not counted');
  await expect(main).toContainText('Ready for offline play');
  await phone.audit('offline-differences');
  await button(page, 'Got it').click();

  // The rest of the chain counts as soon as its first step does.
  await page.getByRole('link', { name: /^The door/ }).click();
  await answer('ash');
  await expect.poll(() => verdicts(cluster, 'cellar')).toEqual(['incorrect', 'correct', 'correct']);
  expect(await cluster.api('GET', '/hunts/cellar/teams/otters')).toMatchObject({ score: 18 });

  await page.getByRole('link', { name: 'Team', exact: true }).click();
  await button(page, 'Sign out').click();
  await button(page.getByRole('dialog'), 'Sign out').click();
  await expect.poll(cached).not.toContain(image);
});
