import { execFileSync } from 'node:child_process';
import type { Server } from './server';

export const HUNT = 'gull-island';

/** Minutes since the start. */
const NOW = 34;

/** Each team's guesses, as CLUE@MINUTE. A trailing "?" makes a guess wrong. */
const PLAY: Record<string, string> = {
  'Compass Roses': 'regatta@4 pier@14 flags@17 fountain@21 clock@25 list@29 bandstand@33',
  'The Puffins': 'flags@4? flags@7 regatta@20 pier@23 fountain@27 list@28? list@31',
  'Sea Dogs': 'pier@9 regatta@20 flags@22 bandstand@26 fountain@30 clock@32',
  'Salty Crew': 'regatta@2 pier@21 list@25 fountain@29 flags@32',
  'Lamp Lighters': 'flags@10 regatta@13? regatta@16 fountain@22 bandstand@28 clock@31',
  'Rock Hoppers': 'regatta@5 flags@22 pier@26 clock@28? clock@30 fountain@33',
  'Otter Nonsense': 'pier@11 flags@13 fountain@17 list@24? list@30?',
  'Map Makers': 'regatta@6 flags@9? flags@15 clock@23 pier@29',
  'Wild Gulls': 'regatta@6? regatta@8 pier@15 flags@20? flags@27?',
  'Team Starfish': 'regatta@3 flags@14? flags@21? flags@33?',
};

const WRONG: Record<string, string> = { flags: 'help', regatta: '4', clock: 'eight', list: 'campus' };
const RIGHT: Record<string, object[]> = {
  flags: [{ answer: 'kelp' }],
  regatta: [{ answer: '5' }],
  clock: [{ answer: 'four' }],
  list: [{ answer: 'rope' }, { answer: 'candle' }],
  pier: [{ position: { lat: 56.49759, lon: -2.00593, accuracy_m: 8 } }],
  bandstand: [{ position: { lat: 56.49901, lon: -1.99578, accuracy_m: 8 } }],
};

export const teamId = (name: string) => name.toLowerCase().replace(' ', '-');

/** Creates the city trail with a common start in the past, and imports the play since then. */
export function playHalfway(server: Server): void {
  const minute = (n: number) => new Date(Date.now() + (n - NOW) * 60_000).toISOString();
  server.cli(['hunt', 'init', 'trail']);
  const schedule = `starts_at: ${minute(0)}\nends_at: ${minute(60)}`;
  server.edit('trail/hunt.yaml', (text) =>
    text
      .replace(/^clock:.*/m, schedule)
      .replace('elapsed]', 'last_solve]')
      .replace('show: area', 'show: area, center: {lat: 56.4989, lon: -1.9967}'),
  );
  server.cli(['hunt', 'create', '-f', 'trail/hunt.yaml']);
  const { clues } = JSON.parse(server.cli(['hunt', 'show', HUNT, '-o', 'json'])).document;
  const code = clues.find(({ id }: { id: string }) => id === 'fountain').answers[0].value;

  const lines = Object.entries(PLAY).flatMap(([name, guesses]) => {
    server.cli(['team', 'add', HUNT, teamId(name), '--name', name]);
    return [...guesses.matchAll(/(\w+)@(\d+)(\??)/g)].flatMap(([, clue = '', at, wrong]) =>
      (wrong ? [{ answer: WRONG[clue] }] : (RIGHT[clue] ?? [{ answer: code }])).map((guess) =>
        JSON.stringify({ key: crypto.randomUUID(), team: teamId(name), clue, at: minute(Number(at)), ...guess }),
      ),
    );
  });
  server.cli(['replay', HUNT, '-'], lines.join('\n'));

  // The console counts a team's idle time from its registration at the earliest, and only an archive can backdate that.
  server.cli(['hunt', 'export', HUNT, '--results', '-f', 'game.zip']);
  execFileSync('unzip', ['game.zip', 'events.ndjson'], { cwd: server.dir });
  server.edit('events.ndjson', (text) =>
    text.replace(/^.*"type":"registered".*$/gm, (line) => line.replace(/(?<=at":")[^"]+/g, minute(0))),
  );
  execFileSync('zip', ['game.zip', 'events.ndjson'], { cwd: server.dir });
  server.cli(['hunt', 'delete', HUNT, '--yes']);
  server.cli(['hunt', 'create', '-f', 'game.zip']);
  server.cli(['replay', HUNT, 'game.zip']);
}
