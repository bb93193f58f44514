import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** A reverse proxy that sends every request to the first node that accepts a connection. */
export class Proxy {
  /** The nodes' base URLs, in order of preference. */
  upstreams: string[] = [];
  /** The method and path of every request that reached a node, by User-Agent. */
  readonly log: { agent: string; request: string }[] = [];
  private readonly server = createServer((req, res) => void this.serve(req, res).catch(() => res.destroy()));
  private readonly open = new Map<ServerResponse, string>();
  private readonly cut = new Set<string>();
  private trap?: { pattern: RegExp; sprung(upstream: string): void };

  /** Returns the port. */
  async listen(): Promise<number> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return (this.server.address() as AddressInfo).port;
  }

  close(): void {
    this.server.close();
    this.server.closeAllConnections();
  }

  /** Drops the connections of a User-Agent, including those of its service worker, until it is connected again. */
  setConnected(agent: string, connected: boolean): void {
    if (connected) return void this.cut.delete(agent);
    this.cut.add(agent);
    for (const [res, owner] of this.open) if (owner === agent) res.destroy();
  }

  /** Adds an event to the open event streams of a User-Agent. */
  sendEvent(agent: string, type: string, data: unknown): void {
    const event = `event: ${type}\ndata: ${JSON.stringify(data)}\n\n`;
    for (const [res, owner] of this.open) if (owner === agent && res.req.url?.includes('/events')) res.write(event);
  }

  /** Replaces the next successful response to a matching request with an error page. Resolves to the node that sent it. */
  loseResponse(pattern: RegExp): Promise<string> {
    return new Promise((sprung) => (this.trap = { pattern, sprung }));
  }

  private async serve(req: IncomingMessage, res: ServerResponse): Promise<void> {
    const [agent, line] = [req.headers['user-agent'] ?? '', `${req.method} ${req.url}`];
    if (this.cut.has(agent)) return void res.destroy();
    this.open.set(res, agent);
    res.on('close', () => this.open.delete(res));
    const body = await buffer(req);
    for (const upstream of this.upstreams) {
      const out = request(upstream + req.url, { method: req.method, headers: req.headers, agent: false }).end(body);
      res.on('close', () => out.destroy());
      const reply = await new Promise<IncomingMessage | NodeJS.ErrnoException>((resolve) =>
        out.on('response', resolve).on('error', resolve),
      );
      if (reply instanceof Error && reply.code === 'ECONNREFUSED') continue;
      if (reply instanceof Error) break;
      this.log.push({ agent, request: line });
      if (reply.statusCode === 200 && this.trap?.pattern.test(line)) {
        this.trap.sprung(upstream);
        this.trap = undefined;
        break;
      }
      const { connection: _, ...headers } = reply.headers;
      res.writeHead(reply.statusCode!, headers).flushHeaders();
      return void reply.on('error', () => res.destroy()).pipe(res);
    }
    res.writeHead(502, { 'Content-Type': 'text/html' }).end('<h1>502 Bad Gateway</h1>');
  }
}
