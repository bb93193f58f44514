import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from '@playwright/test';
import type { Schemas, Team } from '../src/data/model';
import { Proxy } from './proxy';

export const repository = resolve(import.meta.dirname, '../../..');
export const binary = process.env.CAIRN_BINARY ?? join(repository, 'cairn');

interface Node {
  name: string;
  process: ChildProcess;
  http: string;
  cluster: string;
}

export interface ClusterOptions {
  /** Default: 1. */
  nodes?: 1 | 3;
  /** The program that the nodes start with. Default: the build that is tested. */
  program?: string;
  /** The host that the nodes put into links and QR codes. Default: 127.0.0.1. */
  publicHost?: string;
  /** Whether those links are HTTPS, with a self-signed certificate. */
  https?: boolean;
}

/** How to wait for a node. Playwright's default intervals grow to a second, which is as long as a node takes to start. */
const STARTING = { timeout: 120_000, intervals: [50] };

/** Real nodes behind a failover proxy, under a path prefix. */
export class Cluster {
  readonly dir = mkdtempSync(join(tmpdir(), 'cairn-browser-'));
  readonly proxy = new Proxy();
  /** The proxy's URL on loopback, with the path prefix and without a trailing slash. */
  url = '';
  /** The start of the links and QR codes that the nodes make. */
  publicUrl = '';
  adminToken = '';
  env = process.env;
  private readonly nodes: Node[] = [];

  constructor(private readonly options: ClusterOptions = {}) {}

  /** `configure` returns environment variables for the nodes. It is called once the URL is known. */
  async start(configure?: () => Promise<NodeJS.ProcessEnv>): Promise<void> {
    const { nodes = 1, publicHost = '127.0.0.1', https } = this.options;
    this.url = `http://127.0.0.1:${await this.proxy.listen()}/games`;
    this.publicUrl = https
      ? `https://${publicHost}:${await this.proxy.listenWithTls(publicHost)}/games`
      : this.url.replace('127.0.0.1', publicHost);
    this.env = { ...process.env, ...(await configure?.()) };

    const [admin, invite] = [join(this.dir, 'admin.token'), join(this.dir, 'join.token')];
    const first = await this.launch([
      'serve',
      '--partitions=2',
      '--max-partitions=2',
      `--admin-token-file=${admin}`,
      `--join-token-file=${invite}`,
    ]);
    this.adminToken = readFileSync(admin, 'utf8').trim();

    const joining = ['join', first.cluster, `--token=${readFileSync(invite, 'utf8').trim()}`];
    await Promise.all(Array.from({ length: nodes - 1 }, () => this.launch(joining)));
    this.proxy.upstreams = this.nodes.map((node) => node.http);
    if (nodes > 1) await expect.poll(() => this.toleratesFailure(), { ...STARTING, intervals: [250] }).toBe(true);
  }

  /** Returns what each node has logged, by the node's name. */
  logs(): Record<string, string> {
    return Object.fromEntries(
      this.nodes.map(({ name }) => [name, readFileSync(join(this.dir, `${name}.log`), 'utf8')]),
    );
  }

  async stop(): Promise<void> {
    this.proxy.close();
    await Promise.all(this.nodes.map((node) => this.kill(node.http)));
    const logs = Object.values(this.logs());
    rmSync(this.dir, { recursive: true, force: true });

    // The pages fail over to another node, so a test could pass although a node has crashed.
    for (const log of logs) expect(log.match(/^panic: [^]{0,8000}/m)?.[0]).toBeUndefined();
  }

  /** Returns the URL of the node that has a name. */
  urlOf(name?: string): string | undefined {
    return this.nodes.find((node) => node.name === name)?.http;
  }

  /** Sends SIGKILL to the node at a URL. */
  async kill(http: string): Promise<void> {
    const { process } = this.nodes.find((node) => node.http === http)!;
    if (process.kill('SIGKILL')) await once(process, 'exit');
  }

  /** Kills some nodes, one at a time, and restarts each node with another program. Nodes are numbered from 0. */
  async replace(program: string, ...numbers: number[]): Promise<void> {
    for (const number of numbers) {
      const node = this.nodes[number]!;
      await this.kill(node.http);

      const addresses = [`--http=${new URL(node.http).host}`, `--cluster=${node.cluster}`];
      node.process = this.spawn(program, node.name, ['serve', ...addresses]);
      const isReady = async () => (await fetch(`${node.http}/readyz`).catch(() => undefined))?.ok;
      await expect.poll(isReady, STARTING).toBe(true);
    }
  }

  /** Starts a single node with the data directory that its flags name, and gives it the cluster's public address. */
  async moveTo(flags: string[]): Promise<void> {
    this.proxy.upstreams = [(await this.launch(['serve', ...flags])).http];
  }

  /** Calls the API as the admin, and repeats the call while the cluster fails over. A path is relative to /v1. */
  async api<T>(method: string, path: string, body?: unknown, more?: Record<string, string>): Promise<T> {
    const headers = { Authorization: `Bearer ${this.adminToken}`, 'Idempotency-Key': crypto.randomUUID(), ...more };
    let response!: Response;
    const send = async () => {
      response = await fetch(`${this.url}/v1${path}`, { method, headers, body: JSON.stringify(body) });
      return response.status;
    };
    await expect.poll(send, { timeout: 60_000 }).toBeLessThan(500);
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${text}`);
    return JSON.parse(text || 'null');
  }

  /** Runs the command line as the admin, and returns its output. */
  async cli(...args: string[]): Promise<string> {
    const env = { ...process.env, CAIRN_ADDR: this.proxy.upstreams.join(), CAIRN_TOKEN: this.adminToken };
    return (await promisify(execFile)(binary, args, { env })).stdout;
  }

  async addTeam(hunt: string, team: Schemas['NewTeam']): Promise<Team & { join_code: string }> {
    return (await this.api<{ team: Team & { join_code: string } }>('POST', `/hunts/${hunt}/teams`, team)).team;
  }

  private async launch(command: string[]): Promise<Node> {
    const name = `n${this.nodes.length + 1}`;
    const ready = join(this.dir, `${name}.ready`);
    const { program = binary } = this.options;
    const process = this.spawn(program, name, [
      ...command,
      `--ready-file=${ready}`,
      '--http=127.0.0.1:0',
      '--cluster=127.0.0.1:0',
    ]);
    const node = { name, process, http: '', cluster: '' };
    this.nodes.push(node);

    await expect.poll(() => existsSync(ready) || process.exitCode !== null, STARTING).toBe(true);
    if (process.exitCode !== null)
      throw new Error(`${name} exited: ${readFileSync(join(this.dir, `${name}.log`), 'utf8')}`);
    return Object.assign(node, JSON.parse(readFileSync(ready, 'utf8')));
  }

  private spawn(program: string, name: string, [command, ...args]: string[]): ChildProcess {
    const log = openSync(join(this.dir, `${name}.log`), 'a');
    const common = [`--data=${join(this.dir, name)}`, `--name=${name}`, `--public-url=${this.publicUrl}`];
    return spawn(program, [command!, ...common, ...args], { stdio: ['ignore', log, log], env: this.env });
  }

  private async toleratesFailure(): Promise<boolean> {
    const { nodes } = await this.api<Schemas['Nodes']>('GET', '/cluster/nodes');
    const { partitions } = await this.api<Schemas['Partitions']>('GET', '/cluster/partitions');
    return (
      nodes.filter((node) => node.controller !== 'non_voter').length === 3 &&
      partitions.every(({ replicas }) => replicas.filter((replica) => replica.role === 'voter').length === 3)
    );
  }
}
