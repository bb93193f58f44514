import type { Schemas } from '../src/data/model';
import type { Device } from './device';
import { expect, test } from './fixtures';
import { button, createHunt, join, verdicts } from './player';

test.use({ clusterOptions: { nodes: 3 } });

async function solve({ page }: Device, clue: string): Promise<void> {
  await page.getByRole('link', { name: 'Clues', exact: true }).click();
  await page.getByRole('link', { name: new RegExp(`^${clue}`) }).click();
  await page.getByLabel('Your answer').fill(clue);
  await button(page, 'Submit').click();
}

test('teammates on different nodes see each other’s play through the loss of their leader', async ({
  cluster,
  device,
}) => {
  const clues = ['gate', 'well', 'tower'].map((id) => ({ id, title: id, points: 10, answers: [id] }));
  const code = await createHunt(cluster, { id: 'walk', clues });

  async function leaderOfTheTeam() {
    const { partitions } = await cluster.api<Schemas['Partitions']>('GET', '/cluster/partitions');
    const { nodes } = await cluster.api<Schemas['Nodes']>('GET', '/cluster/nodes');
    const leader = partitions.find(({ teams }) => teams > 0)?.leader;
    return cluster.urlOf(nodes.find(({ id }) => id === leader)?.name);
  }
  await expect.poll(leaderOfTheTeam).toBeDefined();

  // Ann's node leads the team. When it dies, she moves to the node that Bob does not use.
  const first = (await leaderOfTheTeam())!;
  const [second, third] = cluster.proxy.upstreams.filter((node) => node !== first) as [string, string];
  cluster.proxy.routes.set('ann', [first, third]).set('bob', [second]);
  const [ann, bob] = [await device('ann'), await device('bob')];
  for (const phone of [ann, bob]) await join(phone, 'walk', code);

  const nodeOf = ({ name }: Device) =>
    cluster.proxy.log.findLast(({ agent, request }) => agent === name && request.includes('/socket'))?.upstream;
  async function expectScore(points: number): Promise<void> {
    for (const { page } of [ann, bob]) await expect(page.locator('.score strong')).toHaveText(String(points));
  }

  await solve(ann, 'gate');
  await expectScore(10);
  expect([nodeOf(ann), nodeOf(bob)]).toEqual([first, second]);

  // Bob answers while the partition has no leader.
  await cluster.kill(first);
  await solve(bob, 'well');
  await expectScore(20);

  await solve(ann, 'tower');
  await expectScore(30);
  await expect.poll(() => [nodeOf(ann), nodeOf(bob)]).toEqual([third, second]);
  expect(await verdicts(cluster, 'walk')).toEqual(['correct', 'correct', 'correct']);
});
