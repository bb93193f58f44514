import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { repository } from '../e2e/cluster';

const binary = join(repository, 'cairn');

/** The address in the pictures. The browser resolves it to the node. */
export const HOST = 'hunt.example.org';

/** One node that serves HTTPS with a self-signed certificate. */
export class Server {
  readonly dir = mkdtempSync(join(tmpdir(), 'cairn-screenshots-'));
  port = '';
  token = '';
  private process?: ChildProcess;

  async start(): Promise<void> {
    const certificate = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=cairn -addext subjectAltName=IP:127.0.0.1';
    execFileSync('openssl', `${certificate} -keyout key.pem -out cert.pem`.split(' '), {
      cwd: this.dir,
      stdio: 'pipe',
    });
    const flags = [
      '--data=data --partitions=2 --http=127.0.0.1:0 --cluster=127.0.0.1:0 --ready-file=ready --admin-token-file=token',
      `--backup-to=none --tls-cert=cert.pem --tls-key=key.pem --public-url=https://${HOST}`,
    ];
    this.process = spawn(binary, ['serve', ...flags.join(' ').split(' ')], { cwd: this.dir, stdio: 'ignore' });
    await expect.poll(() => existsSync(join(this.dir, 'ready')), { timeout: 60_000 }).toBe(true);
    this.port = new URL(JSON.parse(this.read('ready')).http).port;
    this.token = this.read('token').trim();
  }

  async stop(): Promise<void> {
    if (this.process?.kill('SIGKILL')) await once(this.process, 'exit');
    rmSync(this.dir, { recursive: true, force: true });
  }

  edit(file: string, change: (text: string) => string): void {
    writeFileSync(join(this.dir, file), change(this.read(file)));
  }

  private read(file: string): string {
    return readFileSync(join(this.dir, file), 'utf8');
  }

  /** Runs the command line as the admin, and returns its output. */
  cli(args: string[], input = ''): string {
    const env = { CAIRN_ADDR: `https://127.0.0.1:${this.port}`, CAIRN_TOKEN: this.token, CAIRN_CA_CERT: 'cert.pem' };
    return execFileSync(binary, args, { cwd: this.dir, env, input, encoding: 'utf8', stdio: 'pipe' });
  }
}
