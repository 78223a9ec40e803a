/** Health, readiness, metrics and version over HTTP, in etcd's shapes. */
import { BlockList } from 'node:net';
import { version } from '../../base/version.ts';
import { NodeError } from '../flags/node-error.ts';
import { hostAndPort } from '../flags/urls.ts';
import type { StoredSnapshotMeta } from '../storage/storage-types.ts';
import type { HealthSource } from './health.ts';
import { type HttpPage, jsonPage, type PageServer, type Pages, servePages } from './http-pages.ts';
import { etcdApiVersion } from './maintenance-service.ts';
import type { NodeMetrics } from './member-metrics.ts';

/** A user, or a script, wants a snapshot now (HR-15). */
export type TakeSnapshot = () => Promise<StoredSnapshotMeta>;

export interface HttpServer {
  close(): Promise<void>;
}

export async function serveHttp(
  listenUrls: readonly string[],
  source: HealthSource,
  metrics: NodeMetrics,
  takeSnapshot: TakeSnapshot,
): Promise<HttpServer> {
  const pages: Pages = {
    'GET /health': async ({ query }) => {
      const reason = await ill(source, query);
      return jsonPage({ health: reason === '' ? 'true' : 'false', reason }, reason === '' ? 200 : 503);
    },
    'GET /readyz': () => probe('readyz', source.notReady()),
    'GET /livez': () => probe('livez', source.notAlive()),
    'GET /version': () =>
      jsonPage({
        etcdserver: etcdApiVersion,
        etcdcluster: etcdApiVersion,
        storage: etcdApiVersion,
        raftsman: version,
      }),
    'GET /metrics': async () => ({ type: metrics.registry.contentType, text: await metrics.registry.metrics() }),
    'POST /snapshot': ({ from }) => snapshotPage(from, takeSnapshot),
  };
  const servers: PageServer[] = [];
  const close = async (): Promise<void> => void (await Promise.all(servers.map((server) => server.close())));
  for (const url of listenUrls) {
    try {
      servers.push(await servePages(pages, hostAndPort(url)));
    } catch (error) {
      await close();
      throw new NodeError(
        'NODE_LISTEN_FAILED',
        `cannot listen for HTTP on ${url}: ${(error as Error).message}`,
        1,
        error,
      );
    }
  }
  return { close };
}

async function snapshotPage(from: string | undefined, takeSnapshot: TakeSnapshot): Promise<HttpPage> {
  if (!isLoopback(from)) {
    const error =
      'POST /snapshot works only from this machine or pod: ask 127.0.0.1, in a pod by kubectl port-forward; for an archive create a RaftSnapshot';
    return jsonPage({ error, code: 'SNAPSHOT_FROM_ELSEWHERE' }, 403);
  }
  try {
    const { id, index, term, size } = await takeSnapshot();
    return jsonPage({ id, index, term, sizeBytes: size });
  } catch (error) {
    const { code, message } = error as { code?: string; message: string };
    return jsonPage({ error: message, code }, statusOf(code));
  }
}

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8);
loopback.addAddress('::1', 'ipv6');

/**
 * Every client that reaches this port may read from it. Only the member's own machine or pod may cause work for its
 * disk.
 */
function isLoopback(address: string | undefined): boolean {
  return address !== undefined && loopback.check(address, address.includes(':') ? 'ipv6' : 'ipv4');
}

/** 409: not in the member's present state. 503: the process is stopping. */
function statusOf(code: string | undefined): number {
  switch (code) {
    case 'RAFT_SNAPSHOT_REFUSED':
      return 409;
    case 'SNAPSHOT_STOPPED':
      return 503;
    default:
      return 500;
  }
}

/** As in etcd: no alarm, a leader, and by default a linearizable read. */
async function ill(source: HealthSource, query: URLSearchParams): Promise<string> {
  const overlooked = query.getAll('exclude');
  const alarm = source.alarms().find((name) => !overlooked.includes(name));
  if (alarm !== undefined) return `ALARM ${alarm}`;
  if (!source.hasLeader()) return 'RAFT NO LEADER';
  if (query.get('serializable') === 'true') return '';
  try {
    await source.linearize();
    return '';
  } catch (error) {
    return `QGET ERROR:${(error as Error).message}`;
  }
}

const probe = (check: string, reason: string | undefined): HttpPage =>
  reason === undefined ? { text: 'ok\n' } : { code: 503, text: `[-]${check} failed: ${reason}\n` };
