/** Listens for clients, with TLS as the flags say. */
import { readFile } from 'node:fs/promises';
import type { TLSSocket } from 'node:tls';
import type { Registry } from '@prometheus-io/client';
import type { Log } from '../../base/log.ts';
import type { Calls } from '../../etcd/call-counts.ts';
import type { Route } from '../../etcd/routes.ts';
import { type EtcdServer, serveEtcd } from '../../etcd/server.ts';
import { NodeError } from '../flags/node-error.ts';
import type { NodeOptions } from '../flags/node-options.ts';
import type { ReloadingCertificates } from '../peers/member-certificates.ts';
import { OnceLog } from '../peers/once-log.ts';
import { secureServer } from '../peers/tls-connections.ts';
import type { CertificateTroubles } from './certificate-troubles.ts';
import { ClientCertificates } from './client-certificates.ts';
import { clientPages } from './client-pages.ts';
import type { HealthSource } from './health.ts';

export interface ClientCounters {
  refusedConnections: number;
  /** Those of them that showed a certificate. */
  refusedCertificates: number;
}

export interface ServeClientsOptions {
  readonly routes: readonly Route[];
  readonly listenUrls: readonly string[];
  /** Needed for https URLs. */
  readonly certificates: ReloadingCertificates | undefined;
  readonly counters: ClientCounters;
  readonly troubles: CertificateTroubles;
  readonly log: Log;
  readonly calls: Calls;
  /** For etcd's pages: /health, /livez and /readyz, beside /version. */
  readonly health: HealthSource;
  /** Undefined: the port has no /metrics. */
  readonly metrics: Registry | undefined;
  readonly options: Pick<NodeOptions, 'limits' | 'keepalive' | 'jsonGateway' | 'cors'>;
}

/**
 * Of the files that this process may have open, how many are kept for its disk, other members and requests for metrics.
 */
const keptFiles = 150;

/**
 * As many connections as there can be open files, as in etcd. No limit if the system does not tell that as Linux does.
 */
async function maxConnections(): Promise<number> {
  const limits = await readFile('/proc/self/limits', 'utf8').catch(() => '');
  const files = /^Max open files\s+(\d+)/m.exec(limits)?.[1];
  return files === undefined ? Number.POSITIVE_INFINITY : Math.max(1, Number(files) - keptFiles);
}

/** Rejects with NODE_LISTEN_FAILED. */
export async function serveClients(options: ServeClientsOptions): Promise<EtcdServer> {
  const { routes, listenUrls, certificates, counters, troubles, log, calls, health, metrics } = options;
  const { limits, keepalive, jsonGateway, cors } = options.options;
  const complaints = new OnceLog(log);
  const onRefused = (address: string, reason: string, hasCertificate: boolean): void => {
    counters.refusedConnections++;
    if (hasCertificate) {
      counters.refusedCertificates++;
      troubles.noteRefused(address, reason);
    }
    complaints.warn('refused a client', { address, reason });
  };
  const connected = certificates?.areRequired ? new ClientCertificates(certificates, log) : undefined;
  if (connected) troubles.watchExpiring(() => connected.listExpiring());
  const watching = (serve: (socket: TLSSocket) => void) => (socket: TLSSocket) => {
    connected?.add(socket);
    troubles.noteAccepted(String(socket.remoteAddress));
    serve(socket);
  };
  const protocols = ['h2', 'http/1.1'];
  try {
    return await serveEtcd({
      routes,
      calls,
      pages: clientPages({ health, metrics }),
      listen: listenUrls,
      limits,
      maxStreams: limits.streams,
      keepalive,
      speaksJson: jsonGateway,
      cors,
      maxConnections: await maxConnections(),
      secureServer:
        certificates &&
        ((serve) => secureServer({ certificates, onConnection: watching(serve), onRefused, protocols })),
    });
  } catch (error) {
    const why = `cannot listen for clients on ${listenUrls.join(', ')}: ${(error as Error).message}`;
    throw new NodeError('NODE_LISTEN_FAILED', why, 1, error);
  }
}
