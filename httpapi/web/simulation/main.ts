/**
 * Runs phones with the app's data layer for the tests in httpapi/systemtest/properties, which own the server, the
 * network and the time. Each line of the standard input is a Step. Once the phones have done all that they can do
 * without a response or a later time, one line of the standard output reports their state.
 */

import { setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { build, type Rolldown } from 'vite';
import { instantiate } from '../src/offline/engine-module';
import { Browser, type HttpRequest, type HttpResponse, type Machine } from './browser';
import { Player, type Command } from './player';

interface Step {
  /** In milliseconds. Timers that are due fire at this time, as after a phone has slept. */
  now: number;
  responses?: HttpResponse[];
  phone?: string;
  command?: Command;
  /** Discards all phones. */
  reset?: boolean;
}

/** Returns the app as one script, so that each phone can have an instance of its own. */
async function bundle(): Promise<string> {
  const [result] = (await build({
    configFile: false,
    logLevel: 'error',
    plugins: [
      {
        name: 'no-urls', // Browser provides the engine and its worker
        enforce: 'pre',
        load: (id) => (/[?&]url$/.test(id) ? 'export default "engine"' : undefined),
      },
    ],
    build: { write: false, minify: false, lib: { entry: 'simulation/app.ts', formats: ['iife'], name: 'app' } },
  })) as Rolldown.RolldownOutput[];
  return result!.output[0].code;
}

/** Resolves once nothing runs or is scheduled, apart from the phones' timers and requests. */
async function settle(machine: Machine): Promise<void> {
  for (let idle = 0; idle < 3; idle++) {
    if (machine.work.size > 0) {
      await Promise.allSettled(machine.work);
      idle = 0;
    }
    await new Promise(setImmediate);
    // IndexedDB takes its steps in immediates. One is that of the line above.
    if (process.getActiveResourcesInfo().filter((name) => name === 'Immediate').length > 1) idle = 0;
  }
}

export async function main(): Promise<void> {
  setMaxListeners(0); // browsers have no such limit
  const script = await bundle();
  const engine = await instantiate(readFileSync('src/offline/generated/engine.wasm'));
  const machine: Machine = { now: 0, engine, work: new Set(), requests: [], canceled: [], lastRequest: 0 };
  const phones = new Map<string, Player>();

  for await (const line of createInterface({ input: process.stdin })) {
    const { now, responses = [], phone, command, reset }: Step = JSON.parse(line);
    machine.now = now;
    if (reset) phones.clear();

    // Responses come before timers, so that a step in time does not look like a timeout.
    for (const { browser } of phones.values()) responses.forEach((response) => browser.receive(response));
    await settle(machine);
    if (phone && command) {
      if (!phones.has(phone)) phones.set(phone, new Player(new Browser(phone, machine), script));
      phones.get(phone)!.run(command);
    }
    do await settle(machine);
    while ([...phones.values()].some((player) => player.confirmFinish() || player.browser.fireTimer()));

    const requests: HttpRequest[] = machine.requests.splice(0);
    const states = Object.fromEntries([...phones].map(([name, player]) => [name, player.state()]));
    console.log(JSON.stringify({ requests, canceled: machine.canceled.splice(0), phones: states }));
  }
  process.exit(0);
}
