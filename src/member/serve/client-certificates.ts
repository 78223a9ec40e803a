/**
 * Watches the certificates of connected clients. TLS checks a certificate only when a connection begins. So a client
 * with old files works until some member restarts, and a client with a leaked CA would stay connected.
 */
import type { TLSSocket } from 'node:tls';
import type { Log } from '../../base/log.ts';
import { turn } from '../../base/turn.ts';
import { readClientCertificate } from '../../etcd/client-certificate.ts';
import type { ReloadingCertificates } from '../peers/member-certificates.ts';
import { BoundedLog } from './bounded-log.ts';

const hourMs = 3600_000;
const warnBeforeMs = 7 * 24 * hourMs;

interface Connected {
  /** The common name in its certificate. */
  readonly user: string;
  readonly address: string;
  readonly endsAt: number;
}

const endsSoon = (endsAt: number): boolean => endsAt - Date.now() <= warnBeforeMs;

export class ClientCertificates {
  readonly #certificates: ReloadingCertificates;
  readonly #connected = new Map<TLSSocket, Connected>();
  readonly #endings: BoundedLog;
  readonly #closings: BoundedLog;
  /** Runs while clients are connected. */
  #timer: NodeJS.Timeout | undefined;

  constructor(certificates: ReloadingCertificates, log: Log) {
    this.#certificates = certificates;
    this.#endings = new BoundedLog(log, { lines: 100, periodMs: hourMs });
    this.#closings = new BoundedLog(log, { lines: 100, periodMs: 60_000 });
    certificates.watchRemovals(() => void this.#closeUntrusted());
  }

  add(socket: TLSSocket): void {
    if (socket.destroyed) return;
    const { commonName: user = '', endsAt = Number.NaN } = readClientCertificate(socket) ?? {};
    const client = { user, address: String(socket.remoteAddress), endsAt };
    this.#connected.set(socket, client);
    this.#warnOfEnd(client);
    this.#timer ??= setInterval(() => {
      for (const each of this.#connected.values()) this.#warnOfEnd(each);
    }, hourMs).unref();
    socket.once('close', () => {
      this.#connected.delete(socket);
      if (this.#connected.size > 0) return;
      clearInterval(this.#timer);
      this.#timer = undefined;
    });
  }

  /** The address stands for a client whose certificate names no user. */
  *listExpiring(): Iterable<string> {
    for (const { user, address, endsAt } of this.#connected.values()) if (endsSoon(endsAt)) yield user || address;
  }

  #warnOfEnd({ user, address, endsAt }: Connected): void {
    if (endsSoon(endsAt))
      this.#endings.warn(
        'the certificate of a connected client ends within a week or has ended: have it read a renewed one',
        {
          user,
          address,
          expires: new Date(endsAt).toISOString(),
        },
      );
  }

  async #closeUntrusted(): Promise<void> {
    for (const [socket, { user, address }] of [...this.#connected]) {
      if (!socket.destroyed && !this.#certificates.trusts(socket)) {
        socket.destroy();
        this.#closings.warn('closed a connection whose CA is no longer trusted', { user, address });
      }
      // Checking thousands of signatures at once would hold up heartbeats.
      await turn();
    }
  }
}
