import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:tls';

/** A reverse proxy that sends every request to the first node that accepts a connection. */
export class Proxy {
  /** The nodes' base URLs, in order of preference. */
  upstreams: string[] = [];
  /** By User-Agent, the order of the nodes for a device that has its own. */
  readonly routes = new Map<string, string[]>();
  /** If set, the node that gets all requests to the API except sockets, whichever node has served the page. */
  apiUpstream?: string;
  /** The method and path of every request that reached a node, and that node. A guess on a socket counts as its POST. */
  readonly log: { agent: string; request: string; upstream: string }[] = [];
  /** By User-Agent, the cookies cairn_node of its last WebSocket handshake. This proxy does not follow them. */
  readonly nodeCookies = new Map<string, string[]>();
  private readonly server = createServer((req, res) => void this.serve(req, res).catch(() => res.destroy()));
  private tls?: TlsServer;
  /** The User-Agent of each response and each socket that is open. */
  private readonly open = new Map<ServerResponse, string>();
  private readonly sockets = new Map<Duplex, string>();
  /** The User-Agents that have no connection. */
  private readonly cut = new Set<string>();
  /** The User-Agents whose requests and messages get neither a response nor an error. */
  readonly stalled = new Set<string>();
  /** The User-Agents whose WebSocket handshakes are rejected. */
  readonly withoutSockets = new Set<string>();
  /** By User-Agent, the requests whose connections are dropped. */
  readonly dropped = new Map<string, RegExp>();
  /** The requests of any User-Agent that get an error page. */
  failing?: RegExp;
  private trap?: { pattern: RegExp; sprung(upstream: string): void };

  /** Returns the port. */
  async listen(): Promise<number> {
    this.server.on('upgrade', (req, client) => void this.tunnel(req, client));
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return (this.server.address() as AddressInfo).port;
  }

  /** Also accepts HTTPS, with a self-signed certificate for a host. Returns the port. */
  async listenWithTls(host: string): Promise<number> {
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=${host}`;
    const pem = execFileSync('openssl', request.split(' '), { stdio: 'pipe' });
    this.tls = createTlsServer({ key: pem, cert: pem }, (socket) => this.server.emit('connection', socket));
    await once(this.tls.listen(0, '127.0.0.1'), 'listening');
    return (this.tls.address() as AddressInfo).port;
  }

  close(): void {
    this.tls?.close();
    this.server.close();
    this.server.closeAllConnections();
    for (const socket of this.sockets.keys()) socket.destroy();
  }

  /** Drops the connections of a device and of its service worker, until the device is connected again. */
  setConnected(agent: string, connected: boolean): void {
    if (connected) return void this.cut.delete(agent);
    this.cut.add(agent);
    for (const [res, owner] of [...this.open, ...this.sockets]) if (owner === agent) res.destroy();
  }

  /** Returns the bytes that the open sockets of a User-Agent have received. */
  received(agent: string): number {
    const own = [...this.sockets].filter(([, owner]) => owner === agent);
    return own.reduce((sum, [socket]) => sum + (socket as Socket).bytesWritten, 0);
  }

  /** Replaces the next successful response to a matching request with an error page. Resolves to the URL of the node. */
  loseResponse(pattern: RegExp): Promise<string> {
    return new Promise((sprung) => (this.trap = { pattern, sprung }));
  }

  /** Connects to the first node that accepts a connection. */
  private async dial(agent: string): Promise<{ upstream: string; node: Socket } | undefined> {
    for (const upstream of this.routes.get(agent) ?? this.upstreams) {
      const node = connect(Number(new URL(upstream).port), '127.0.0.1');
      if (await once(node, 'connect').catch(() => false)) return { upstream, node };
    }
    return undefined;
  }

  private async tunnel(req: IncomingMessage, client: Duplex): Promise<void> {
    const agent = req.headers['user-agent'] ?? '';
    client.on('error', () => {}).on('close', () => this.sockets.delete(client));
    this.sockets.set(client, agent);
    this.nodeCookies.set(agent, req.headers.cookie?.match(/cairn_node=[^;]*/g) ?? []);
    if (this.stalled.has(agent)) return;
    if (this.withoutSockets.has(agent)) return void client.end('HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n');

    const { upstream, node } = (await this.dial(agent)) ?? {};
    if (!node || client.destroyed || this.cut.has(agent)) return void [client, node].map((end) => end?.destroy());
    this.log.push({ agent, request: `GET ${req.url}`, upstream: upstream! });
    node.on('error', () => client.destroy()).on('end', () => client.end());
    client.on('close', () => node.destroy());
    const headers = Object.entries(req.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    node.write(`GET ${req.url} HTTP/1.1\r\n${headers.join('')}\r\n`);
    client.on('data', (chunk) => this.stalled.has(agent) || node.write(chunk)).on('end', () => node.end());

    const guess = `POST ${req.url!.replace(/socket.*/, 'submissions')}`;
    node.on('data', (chunk) => {
      if (this.stalled.has(agent)) return;
      // A result can be recognized, because a server does not mask its frames, and does not compress a small frame.
      if (chunk.includes('{"result":')) this.log.push({ agent, request: guess, upstream: upstream! });
      if (!chunk.includes('{"result":') || !this.trap?.pattern.test(guess)) return void client.write(chunk);
      this.trap.sprung(upstream!);
      this.trap = undefined;
      client.destroy();
    });
  }

  private async serve(req: IncomingMessage, res: ServerResponse): Promise<void> {
    const [agent, line] = [req.headers['user-agent'] ?? '', `${req.method} ${req.url}`];
    if (this.cut.has(agent) || this.dropped.get(agent)?.test(line)) return void res.destroy();
    this.open.set(res, agent);
    res.on('close', () => this.open.delete(res));
    if (this.stalled.has(agent)) return;

    const body = await buffer(req);
    // Browsers send Fetch Metadata to loopback, but not to other hosts without HTTPS.
    if (req.url?.endsWith('?plain-http')) delete req.headers['sec-fetch-dest'];
    const route = this.routes.get(agent) ?? this.upstreams;
    for (const upstream of this.apiUpstream && line.includes('/v1/') ? [this.apiUpstream] : route) {
      const out = request(upstream + req.url, { method: req.method, headers: req.headers, agent: false }).end(body);
      res.on('close', () => out.destroy());
      const reply = await new Promise<IncomingMessage | NodeJS.ErrnoException>((resolve) =>
        out.on('response', resolve).on('error', resolve),
      );
      if (reply instanceof Error && reply.code === 'ECONNREFUSED') continue;
      if (reply instanceof Error || this.failing?.test(line)) break;

      this.log.push({ agent, request: line, upstream });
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
