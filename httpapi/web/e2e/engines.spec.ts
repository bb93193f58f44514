/** The main paths of all pages, in each of the three engines. */

import { expect } from './fixtures';
import { createHunt, verdicts } from './player';
import { DESKTOP, PHONE, test } from './user';

const place = { lat: 47.2, lon: 8.5, show: 'exact' };
const clues = [
  { id: 'gate', title: 'The gate', points: 10, prompt: 'Speak and enter.\n\nאמור חבר, והיכנס.', answers: ['friend'] },
  { id: 'pier', title: 'The pier', points: 20, location: place, answers: ['kelp'] },
  { id: 'well', title: 'The well', points: 40, answers: [{ kind: 'code', value: 'WELL-CODE-1234' }] },
];

/** Runs in the page. Keeps the app's next transaction on the outbox open, as a slow disk would, and exclusive. */
function prolongTransaction(): void {
  const original = IDBDatabase.prototype.transaction;
  IDBDatabase.prototype.transaction = function (stores, mode) {
    if (stores !== 'outbox') return original.call(this, stores, mode);
    IDBDatabase.prototype.transaction = original;
    const tx = original.call(this, stores, 'readwrite');
    const read = () => void (tx.objectStore('outbox').get('').onsuccess = read);
    read();
    document.documentElement.dataset.prolonged = 'true';
    return tx;
  };
}

test.describe('in each engine', { tag: '@engines' }, () => {
  test('a team joins despite a failed script, and plays on offline', async ({ cluster, user }) => {
    const code = await createHunt(cluster, { id: 'walk', clues, clock: { start: 'hunt', limit: '10h' } });
    const phone = await user(PHONE);
    cluster.proxy.failing = /assets\/common-.*\.js/; // a browser may request it twice: as a script, and as an import
    await phone.open(`/h/walk/join#${code}`);
    await phone.expect('document.readyState', 'complete');
    await phone.expect('innerWidth', PHONE.width);
    await phone.fits('loading');
    cluster.proxy.failing = undefined;
    await phone.leavePage(() => phone.click('reload this page'));
    await phone.click('Join team');

    await phone.click('The gate');
    await phone.expect(`[...document.querySelectorAll('.markdown p')].map((p) => getComputedStyle(p).direction)`, [
      'ltr',
      'rtl',
    ]);
    await phone.type('Your answer', 'friend');
    await phone.click('Submit');
    await phone.see('Correct!');
    await phone.fits('solved');

    await phone.expect(`caches.match('${phone.link.url}/h/walk', { ignoreVary: true }).then(Boolean)`, true);
    phone.link.setConnected(false);
    await phone.click('Map');
    await phone.click('The pier', '//section');
    await phone.type('Your answer', 'kelp');
    await phone.click('Submit');
    await phone.see('Offline, 1 to send');
    await phone.driver.evaluate(`(${prolongTransaction})()`);
    await phone.expect('document.documentElement.dataset.prolonged', 'true');
    await phone.open('/h/walk');
    await phone.see('Offline, 1 to send');
    await phone.driver.evaluate('(document.documentElement.style.fontSize = "200%")');
    await phone.fits('large-clues');
    phone.link.setConnected(true);
    await phone.see(/kelp The pier .* Correct!/);
    expect(await verdicts(cluster, 'walk')).toEqual(['correct', 'correct']);
    await phone.see('30 pts'); // the new state follows the verdict, and reorders the clues
    await phone.fits('large-sent');

    await phone.click('The pier');
    await phone.see('Your team’s guesses');
    await phone.fits('large-clue');
    await phone.click('Team');
    await phone.see('Add a phone');
    await phone.fits('large-team');
    await phone.click('Ranks');
    await phone.see(/Otters You 2 solved scored in [\d:]+ 30.*The top ten/);
    await phone.fits('large-ranks');

    await phone.open('/h/walk/team?lang=ar');
    await phone.see('إضافة هاتف');
    await phone.fits('arabic-team');
  });

  test('an organizer builds and starts a hunt, and the big screen follows', async ({ cluster, user }) => {
    const name = 'town-trail';
    const { token } = await cluster.api<{ token: string }>('POST', '/tokens', { role: 'organizer' });
    const desktop = await user(DESKTOP);
    await desktop.open(`/admin/new/more#token=${token}`);
    await desktop.type('Name of the hunt', name);
    await desktop.driver.type('//textarea', 'Walk on, and on. '.repeat(6));
    await desktop.expect(`document.querySelector('textarea').clientHeight > 50`, true); // it has grown by a line
    await desktop.fits('new-hunt');
    await desktop.driver.click('//ol//button');
    await desktop.click('Make my hunt');
    await desktop.see('No clues yet');
    await desktop.click('Clue');
    await desktop.type('Text', 'lime');
    await desktop.click('Save');
    await desktop.see('Saved');
    await desktop.fits('editor');
    const { hunts } = await cluster.api<{ hunts: { id: string }[] }>('GET', '/hunts');
    const hunt = hunts.find((each) => each.id.includes(name))!.id;

    await desktop.click('Live');
    await desktop.click('Start now');
    await desktop.see('A rehearsal cannot tell'); // which moves the dialog's buttons
    await desktop.click('Start now', '//dialog');
    await desktop.see('Freeze');
    const { teams } = await cluster.api<{ teams: { id: string }[] }>('GET', `/hunts/${hunt}/teams`);
    const team = `/hunts/${hunt}/teams/${teams[0]!.id}`;
    const { clues } = await cluster.api<{ clues: { id: string }[] }>('GET', `${team}/clues`);
    await cluster.api('POST', `${team}/submissions`, { clue: clues[0]!.id, answer: 'lime' });
    await desktop.expect(`document.querySelector('main').textContent.includes(': Solved')`, true);
    await desktop.fits('live');

    await desktop.open(`/h/${hunt}/board`);
    await desktop.see(/Foxes.*1 solved/);
    await desktop.expect(`document.querySelector('.screen-graph svg').clientHeight > innerHeight / 4`, true);
    await desktop.fits('board');
  });
});

// LINK_KBITS=400 and LINK_RTT=2000 (milliseconds) slow the link, for the times that this prints.
test('a first visit transfers little, and is never blank', async ({ cluster, user }) => {
  const code = await createHunt(cluster, { id: 'first', clues });
  const phone = await user(PHONE);
  phone.link.kilobitsPerSecond = Number(process.env.LINK_KBITS ?? Infinity);
  phone.link.roundTripMilliseconds = Number(process.env.LINK_RTT ?? 0);
  const began = Date.now();
  const report = (screen: string) => console.log(`${screen}: ${Date.now() - began} ms, ${phone.link.bytes} bytes`);
  await phone.open(`/h/first/join#${code}`);
  await phone.expect(`performance.getEntriesByName('first-contentful-paint').length`, 1);
  report('first paint');
  await phone.see('Join team');
  report('join');
  // The limit is that of budget_test.go, which has the reason. Here it also covers headers and API responses.
  expect(phone.link.bytes, '10 s at 160 kbit/s').toBeLessThan((10 * 160_000) / 8);
  await phone.expect('navigator.serviceWorker.getRegistrations().then((all) => all.length)', 0);
  await phone.click('Join team');
  await phone.see('The gate');
  report('clues');
});
