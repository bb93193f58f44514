/** A whole trail without a signal, in each of the three engines. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Team } from '../src/data/model';
import type { Cluster } from './cluster';
import { expect } from './fixtures';
import { verdicts } from './player';
import { PHONE, test, type User } from './user';

/** The trail forks at the gate, and either branch leads to the summit. */
const NORTH = ['gate', 'birch', 'quarry', 'ridge', 'tower', 'summit'];
const SOUTH = ['gate', 'ford', 'mill', 'cave', 'spring', 'summit'];
const STATIONS = [...new Set([...NORTH.slice(0, -1), ...SOUTH])];
const ENDING = 'The whole valley lies below you.';

const titleOf = (station: string) => `The ${station}`;
/** A picture is recognized by its width. */
const widthOf = (station: string) => 200 + STATIONS.indexOf(station);

/** Creates the hunt, and returns the generated code of each station. */
async function createTrail(cluster: Cluster, id: string, times: string): Promise<Record<string, string>> {
  const directory = mkdtempSync(join(cluster.dir, 'trail-'));
  const clues = STATIONS.map((station, i) => {
    const size = `width="${widthOf(station)}" height="100"`;
    const picture = `<svg xmlns="http://www.w3.org/2000/svg" ${size}><rect ${size} fill="#9c9"/></svg>`;
    writeFileSync(join(directory, `${station}.svg`), picture);
    const before = [NORTH, SOUTH].flatMap((branch) => branch[branch.indexOf(station) - 1] ?? []);
    return {
      id: station,
      title: titleOf(station),
      points: 2 ** i,
      prompt: `Find this place.\n\n![A view](${station}.svg)`,
      unlock: before.length > 1 ? { any: before } : before[0],
      answers: [{ kind: 'code', station }],
    };
  });
  const hunt = {
    id,
    title: 'Forest Trail',
    offline: 'sealed',
    clock: { start: 'hunt', limit: '3h', grace: '1h', offline_times: times },
    finish_clue: 'summit',
    ending: ENDING,
    stations: STATIONS.map((id) => ({ id })),
    clues,
  };
  writeFileSync(join(directory, 'hunt.json'), JSON.stringify(hunt));
  await cluster.cli('hunt', 'create', '-f', join(directory, 'hunt.json'));
  type Stored = { document: { stations: { id: string; code: string }[] } };
  const { document } = await cluster.api<Stored>('GET', `/hunts/${id}`);
  return Object.fromEntries(document.stations.map(({ id, code }) => [id, code]));
}

/** Opens each clue from the list, looks at its picture, and types the code of its station. */
async function walk(phone: User, stations: string[], codes: Record<string, string>): Promise<void> {
  for (const station of stations) {
    await phone.click(titleOf(station));
    await phone.expect(`document.querySelector('.markdown img')?.naturalWidth`, widthOf(station));
    await phone.type('Station code', codes[station]!);
    await phone.click('Submit');
    if (station === 'summit') {
      await phone.click('Finish', '//dialog');
      await phone.click('Show results');
      await phone.see(ENDING);
    } else {
      await phone.see('Correct!');
      await phone.click('Clues', '//nav');
    }
  }
}

async function resultOf(cluster: Cluster, hunt: string, id: string) {
  const { score, solves, clues = [], clock } = await cluster.api<Team>('GET', `/hunts/${hunt}/teams/${id}`);
  const solved = clues.filter((clue) => clue.solved_at).map((clue) => clue.id);
  return { score, solves, solved, state: clock?.state };
}

/**
 * Whether the hunt believes the phones' times, and whether both phones return at once. These differences concern only
 * the server, so each engine runs one combination.
 */
const VARIANTS = {
  webkit: { times: 'claimed', together: false },
  firefox: { times: 'arrival', together: false },
  chromium: { times: 'claimed', together: true },
};

test.use({ clusterOptions: { nodes: 3 } });

test.describe('in each engine', { tag: '@engines' }, () => {
  test('two phones play a sealed trail apart, and return while a node is killed', async ({ cluster, engine, user }) => {
    const { times, together } = VARIANTS[engine];
    const hunt = 'forest';
    const codes = await createTrail(cluster, hunt, times);
    await cluster.addTeam(hunt, { id: 'herons', name: 'Herons' });
    for (const clue of STATIONS) {
      await cluster.api('POST', `/hunts/${hunt}/teams/herons/submissions`, { clue, answer: codes[clue] });
    }
    const online = await resultOf(cluster, hunt, 'herons');
    expect(online).toEqual({ score: 1023, solves: 10, solved: STATIONS, state: 'finished' });

    const { join_code } = await cluster.addTeam(hunt, { id: 'otters', name: 'Otters' });
    async function play(branch: string[], restartsAfter?: number): Promise<User> {
      const phone = await user(PHONE);
      await phone.open(`/h/${hunt}/join#${join_code}`);
      await phone.click('Join team');
      await phone.see('Ready for offline');
      phone.link.setConnected(false);
      await walk(phone, branch.slice(0, restartsAfter), codes);
      if (restartsAfter) {
        await phone.restart();
        await phone.open(`/h/${hunt}`);
        // The status appears above the list, and would move a clue away from a click.
        await phone.see('Ready for offline');
        await walk(phone, branch.slice(restartsAfter), codes);
      }
      return phone;
    }
    const [north, south] = await Promise.all([play(NORTH, 3), play(SOUTH)]);
    await north.fits('offline-ending');
    expect(await verdicts(cluster, hunt)).toEqual([]);

    // The node dies after it has applied a guess whose result the phone never gets.
    const lost = cluster.proxy.loseResponse(/POST .*\/otters\/submissions/);
    south.link.setConnected(true);
    north.link.setConnected(together);
    await cluster.kill(await lost);
    await expect.poll(() => resultOf(cluster, hunt, 'otters')).toMatchObject({ state: 'finished' });
    north.link.setConnected(true);

    // A comma after "Live" would begin the number of unsent actions.
    for (const phone of [north, south]) await phone.see(/Score 1,023 pts Live /);
    expect(await resultOf(cluster, hunt, 'otters')).toEqual(online);
    // Both phones found the gate and the summit.
    const recorded = [...Array(2).fill('already_solved'), ...Array(10).fill('correct')];
    expect((await verdicts(cluster, hunt)).sort()).toEqual(recorded);
    await north.fits('offline-returned');
  });
});
