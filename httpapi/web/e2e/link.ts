import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** The bytes that a connection sends before another connection gets its turn. */
const SEGMENT = 1400;

/** One phone's connection to the proxy: a TCP relay on a port of its own, which can be cut or slowed. */
export class Link {
  /** The public URL through this link. */
  url = '';
  /** The bytes that the link has carried in both directions. */
  bytes = 0;
  /** The rate that all connections and both directions share. */
  kilobitsPerSecond = Infinity;
  /** The delay of a round trip. A new connection needs one for its handshake. */
  roundTripMilliseconds = 0;
  private readonly server = createServer((phone) => this.relay(phone));
  private readonly sockets = new Set<Socket>();
  private connected = true;
  private busyUntil = 0;

  constructor(private readonly target: string) {}

  async listen(): Promise<void> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    const url = new URL(this.target);
    url.port = String((this.server.address() as AddressInfo).port);
    this.url = url.href;
  }

  setConnected(connected: boolean): void {
    this.connected = connected;
    if (!connected) for (const socket of this.sockets) socket.destroy();
  }

  close(): void {
    this.server.close();
    this.setConnected(false);
  }

  private relay(phone: Socket): void {
    if (!this.connected) return void phone.destroy();
    const proxy = connect(Number(new URL(this.target).port), '127.0.0.1');
    void this.copy(phone, proxy);
    void this.copy(proxy, phone);
  }

  private async copy(from: Socket, to: Socket): Promise<void> {
    this.sockets.add(from);
    from.on('error', () => to.destroy());
    try {
      await sleep(this.roundTripMilliseconds);
      for await (const chunk of from as AsyncIterable<Buffer>) {
        for (let i = 0; i < chunk.length; i += SEGMENT) await this.send(chunk.subarray(i, i + SEGMENT), to);
      }
      this.deliver(() => to.end());
    } catch {
      to.destroy();
    }
    this.sockets.delete(from);
  }

  private async send(segment: Buffer, to: Socket): Promise<void> {
    const now = performance.now();
    this.busyUntil = Math.max(this.busyUntil, now) + (segment.length * 8) / this.kilobitsPerSecond;
    if (this.busyUntil > now) await sleep(this.busyUntil - now);
    this.bytes += segment.length;
    this.deliver(() => to.write(segment));
  }

  private deliver(arrive: () => void): void {
    if (this.roundTripMilliseconds > 0) setTimeout(arrive, this.roundTripMilliseconds / 2);
    else arrive();
  }
}
