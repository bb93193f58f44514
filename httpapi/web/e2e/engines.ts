/** Drives the system's WebKitGTK, Firefox and Chromium. Playwright can launch only its own builds of WebKit and Firefox. */

import { spawn, spawnSync, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { chromium, expect } from '@playwright/test';
import { findChromium, LEAN_CHROMIUM } from './device';

export interface Size {
  width: number;
  height: number;
}

/** One browser window. An action may fail while the page changes; the caller repeats it. */
export interface Driver {
  /** Begins a navigation. */
  open(url: string): Promise<unknown>;
  /** Returns the value of a JavaScript expression, once it has resolved. */
  evaluate<T>(expression: string): Promise<T>;
  click(xpath: string): Promise<unknown>;
  type(xpath: string, text: string): Promise<unknown>;
  screenshot(): Promise<Buffer>;
  /** Closes the browser as a user would, so that it writes its profile. */
  quit(): Promise<unknown>;
}

export interface Engine {
  name: string;
  /** The Debian packages that the engine needs. */
  packages: string;
  installed(): boolean;
  /** Starts a browser with a new or a used profile directory. It adds the functions that end the browser to `cleanups`. */
  launch(profile: string, size: Size, cleanups: Cleanup[]): Promise<Driver>;
}

export type Cleanup = () => unknown;

/** These timeouts, in milliseconds, only end a browser that hangs. */
const COMMAND_TIMEOUT = 20_000;
const START = { timeout: 120_000, intervals: [100] };

/** The WebDriver commands that are used, by their names in Marionette, with their paths in HTTP. */
const paths = {
  Navigate: 'url',
  ExecuteScript: 'execute/sync',
  FindElement: 'element',
  ElementClick: 'element/{id}/click',
  ElementSendKeys: 'element/{id}/value',
  TakeScreenshot: 'screenshot',
};

type Command = <T>(name: keyof typeof paths, parameters: Record<string, unknown>) => Promise<T>;

function webDriver(command: Command, quit: Driver['quit']): Driver {
  const find = async (value: string) =>
    Object.values(await command<object>('FindElement', { using: 'xpath', value }))[0];
  return {
    open: (url) => command('Navigate', { url }),
    evaluate: (expression) => command('ExecuteScript', { script: `return ${expression}`, args: [] }),
    click: async (xpath) => command('ElementClick', { id: await find(xpath) }),
    type: async (xpath, text) => command('ElementSendKeys', { id: await find(xpath), text }),
    screenshot: async () => Buffer.from(await command<string>('TakeScreenshot', { full: false }), 'base64'),
    quit,
  };
}

function succeeds(...command: [string, ...string[]]): boolean {
  return spawnSync(command[0], command.slice(1), { stdio: 'ignore' }).status === 0;
}

/** Starts a process in a group of its own, so that its children end with it. */
function start(cleanups: Cleanup[], program: string, args: string[], options: SpawnOptions): ChildProcess {
  const child = spawn(program, args, { stdio: 'ignore', detached: true, ...options });
  const exited = once(child, 'exit');
  cleanups.push(() => {
    // Xvfb removes its socket only on SIGTERM.
    if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, program === 'Xvfb' ? 15 : 9);
    return exited;
  });
  return child;
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

const webkit: Engine = {
  name: 'WebKit',
  packages: 'webkit2gtk-driver gir1.2-webkit2-4.1 python3-gi xvfb',
  installed: () =>
    succeeds('sh', '-c', 'command -v WebKitWebDriver && command -v Xvfb') &&
    succeeds('/usr/bin/python3', '-c', 'import gi; gi.require_version("WebKit2", "4.1")'),

  async launch(profile, { width, height }, cleanups) {
    const screen = ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', `${width}x${height}x24`];
    const xvfb = start(cleanups, 'Xvfb', screen, { stdio: ['ignore', 'pipe', 'ignore'] });
    const [display] = await once(xvfb.stdout!, 'data');
    const env = { ...process.env, DISPLAY: `:${String(display).trim()}`, HOME: profile, NO_AT_BRIDGE: '1' };
    let port = 0;
    async function request(path: string, body?: object, timeout = COMMAND_TIMEOUT) {
      const init = { method: body ? 'POST' : 'GET', body: JSON.stringify(body), signal: AbortSignal.timeout(timeout) };
      const response = await fetch(`http://127.0.0.1:${port}/${path}`, init);
      const { value } = await response.json();
      if (!response.ok) throw new Error(`${path}: ${JSON.stringify(value)}`);
      return value;
    }
    // The driver cannot choose its port. It exits if another process has taken the port meanwhile.
    let driver: ChildProcess | undefined;
    await expect(async () => {
      if (driver?.exitCode !== null) {
        port = await freePort();
        driver = start(cleanups, 'WebKitWebDriver', [`--port=${port}`], { env });
      }
      await request('status');
    }).toPass(START);
    const browser = { binary: join(import.meta.dirname, 'webkit.py'), args: [profile, `${width}`, `${height}`] };
    const alwaysMatch = { pageLoadStrategy: 'none', 'webkitgtk:browserOptions': browser };
    const { sessionId } = await request('session', { capabilities: { alwaysMatch } }, START.timeout);
    const command: Command = (name, { id, ...parameters }) =>
      request(
        `session/${sessionId}/${paths[name].replace('{id}', String(id))}`,
        name === 'TakeScreenshot' ? undefined : parameters,
      );
    return webDriver(command, () => fetch(`http://127.0.0.1:${port}/session/${sessionId}`, { method: 'DELETE' }));
  },
};

/**
 * Connects to Firefox's own protocol for WebDriver, because Debian has no geckodriver:
 * https://firefox-source-docs.mozilla.org/testing/marionette/Protocol.html.
 */
async function marionette(port: number) {
  const socket = connect(port, '127.0.0.1').on('error', () => {}); // a command then times out
  let received = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    while (received.includes(':')) {
      const begin = received.indexOf(':') + 1;
      const end = begin + parseInt(received.toString('utf8', 0, begin));
      if (received.length < end) return;
      const message = JSON.parse(received.toString('utf8', begin, end));
      received = received.subarray(end);
      socket.emit(Array.isArray(message) ? `response ${message[1]}` : 'greeting', message);
    }
  });
  await once(socket, 'greeting');
  let commands = 0;
  return async (name: string, parameters: object, timeout = COMMAND_TIMEOUT) => {
    const message = JSON.stringify([0, ++commands, name.includes(':') ? name : `WebDriver:${name}`, parameters]);
    socket.write(`${Buffer.byteLength(message)}:${message}`);
    const [[, , error, result]] = await once(socket, `response ${commands}`, { signal: AbortSignal.timeout(timeout) });
    if (error) throw new Error(`${name}: ${error.message}`);
    return result?.value;
  };
}

const firefox: Engine = {
  name: 'Firefox',
  packages: 'firefox-esr',
  installed: () => succeeds('sh', '-c', 'command -v firefox-esr'),

  async launch(profile, size, cleanups) {
    const preferences = {
      'marionette.port': 0,
      'network.proxy.type': 0,
      'toolkit.legacyUserProfileCustomizations.stylesheets': true,
    };
    const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${value});\n`);
    writeFileSync(join(profile, 'user.js'), lines.join(''));
    // Without toolbars, the window can be as narrow as a phone, and the page fills it.
    mkdirSync(join(profile, 'chrome'), { recursive: true });
    const style = ':root { min-width: 0 !important } #navigator-toolbox { display: none !important }';
    writeFileSync(join(profile, 'chrome/userChrome.css'), style);
    const env = { ...process.env, HOME: profile, MOZ_HEADLESS_WIDTH: '1920', MOZ_HEADLESS_HEIGHT: '1080' };
    const args = ['--headless', '--marionette', '--no-remote', '--profile', profile];
    const browser = start(cleanups, 'firefox-esr', args, { env });
    const port = () => Number(readFileSync(join(profile, 'MarionetteActivePort'), 'utf8'));
    await expect(() => expect(port()).toBeGreaterThan(0)).toPass(START);
    const command = await marionette(port());
    await command('NewSession', { pageLoadStrategy: 'none' }, START.timeout);
    await command('SetWindowRect', size);
    return webDriver(command, () => Promise.all([once(browser, 'exit'), command('Marionette:Quit', {})]));
  },
};

const blink: Engine = {
  name: 'Chromium',
  packages: 'chromium',
  installed: () => true, // every browser test needs it

  async launch(profile, viewport, cleanups) {
    const options = { executablePath: findChromium(), args: LEAN_CHROMIUM, viewport, locale: 'en-US' };
    const context = await chromium.launchPersistentContext(profile, options);
    cleanups.push(() => context.close());
    context.setDefaultTimeout(COMMAND_TIMEOUT);
    const page = context.pages()[0]!;
    return {
      open: (url) => page.goto(url, { waitUntil: 'commit' }),
      evaluate: (expression) => page.evaluate(expression),
      click: (xpath) => page.locator(`xpath=${xpath}`).first().click(),
      type: (xpath, text) => page.locator(`xpath=${xpath}`).first().pressSequentially(text),
      screenshot: () => page.screenshot(),
      quit: () => context.close(),
    };
  },
};

export const engines = { webkit, firefox, chromium: blink };
