/** Closes connections of clients that have vanished, and finds clients that send pings too often. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

export interface Keepalive {
  /** The shortest time between two pings of a client without TLS. 0: no limit. */
  readonly minTimeMs: number;
  /** How long a client may be silent before the server sends it a ping. 0: the server sends none. */
  readonly intervalMs: number;
  /** How long the client has to answer that ping. */
  readonly timeoutMs: number;
}

/** etcd's defaults. */
export const defaultKeepalive: Keepalive = { minTimeMs: 5000, intervalMs: 7_200_000, timeoutMs: 20_000 };

/** How many pings may come too early before the connection is closed, as in gRPC. */
const maxPingStrikes = 2;
/** The shortest time between two pings while no call is open, as in gRPC: an idle client has no reason to ping. */
const idleMinTimeMs = 7_200_000;
/** The size of a PING frame, or of its acknowledgement. */
const pingBytes = 17;

/** Far more than any client needs to keep a connection alive. */
const maxPingsPerSecond = 100;

interface PingLimit {
  /** Called for each ping. `isIdle`: no call is open on the connection. False: the client pings too often. */
  accept(isIdle: boolean): boolean;
}

/**
 * etcd applies gRPC's limits only on ports without TLS. Libraries rely on that: by default, jetcd pings without an open
 * call.
 */
export const pingLimitFor = (socket: Socket, { minTimeMs }: Keepalive): PingLimit =>
  (socket as Partial<TLSSocket>).encrypted ? new PingsPerSecond(socket) : new PingStrikes(socket, minTimeMs);

/**
 * Stops only floods. A busy client measures the round trip with a ping after each answer, so an answer starts the count
 * again.
 */
class PingsPerSecond implements PingLimit {
  readonly #socket: Socket;
  #allPings = 0;
  /** The bytes that the server had sent when the count began, without acknowledgements of pings. */
  #answerBytes = 0;
  #countedSince = Number.NEGATIVE_INFINITY;
  #count = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  accept(): boolean {
    const now = performance.now();
    const answerBytes = this.#socket.bytesWritten - this.#allPings * pingBytes;
    if (answerBytes > this.#answerBytes || now - this.#countedSince >= 1000) {
      this.#answerBytes = Math.max(answerBytes, this.#answerBytes);
      this.#countedSince = now;
      this.#count = 0;
    }
    this.#allPings++;
    return ++this.#count <= maxPingsPerSecond;
  }
}

/**
 * Counts pings that one client has sent too early. When the server has sent more than acknowledgements, it starts again
 * at 0, as in gRPC.
 */
class PingStrikes implements PingLimit {
  readonly #socket: Socket;
  readonly #minTimeMs: number;
  #lastPingAt = Number.NEGATIVE_INFINITY;
  #writtenAtPing = 0;
  #strikes = 0;

  constructor(socket: Socket, minTimeMs: number) {
    this.#socket = socket;
    this.#minTimeMs = minTimeMs;
  }

  accept(isIdle: boolean): boolean {
    if (this.#minTimeMs === 0) return true;
    const now = performance.now();
    const { bytesWritten } = this.#socket;
    if (bytesWritten - this.#writtenAtPing > pingBytes) this.#strikes = 0;
    else if (now - this.#lastPingAt < (isIdle ? idleMinTimeMs : this.#minTimeMs)) this.#strikes++;
    this.#writtenAtPing = bytesWritten;
    this.#lastPingAt = now;
    return this.#strikes <= maxPingStrikes;
  }
}

interface MonitoredConnection {
  readonly socket: Socket;
  ping(): void;
}

/** What was known at the last check. */
interface Activity {
  bytesRead: number;
  bytesWritten: number;
  isPinged: boolean;
  lastReadAt: number;
}

/**
 * Closes connections whose client does not answer a ping. The kernel notices a vanished client soon only while nothing
 * is sent. Otherwise it repeats the bytes for a quarter of an hour. So a client gets a ping when it has been silent
 * since the server sent it something, or when it has been silent for `silenceMs`.
 */
export class KeepaliveMonitor {
  readonly #connections = new Map<MonitoredConnection, Activity>();
  readonly #timer: NodeJS.Timeout;
  readonly #silenceMs: number;

  constructor(timeoutMs: number, silenceMs: number) {
    this.#silenceMs = silenceMs;
    this.#timer = setInterval(() => this.#check(), timeoutMs);
    this.#timer.unref();
  }

  add(connection: MonitoredConnection): void {
    this.#connections.set(connection, {
      bytesRead: 0,
      bytesWritten: 0,
      isPinged: false,
      lastReadAt: performance.now(),
    });
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #check(): void {
    const now = performance.now();
    for (const [connection, last] of this.#connections) {
      const { socket } = connection;
      if (socket.destroyed) {
        this.#connections.delete(connection);
        continue;
      }
      const isSilent = socket.bytesRead === last.bytesRead;
      if (isSilent && last.isPinged) {
        socket.destroy();
        continue;
      }
      if (!isSilent) last.lastReadAt = now;
      const isWaitedFor =
        socket.bytesWritten - last.bytesWritten > pingBytes || now - last.lastReadAt >= this.#silenceMs;
      last.isPinged = isSilent && isWaitedFor;
      if (last.isPinged) connection.ping();
      last.bytesRead = socket.bytesRead;
      last.bytesWritten = socket.bytesWritten;
    }
  }
}
