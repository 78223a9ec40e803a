/**
 * Reads a member's quota and sizes from the metrics on its client port. Before 3.6, etcd tells the quota nowhere else.
 * Some versions tell their status only to root.
 */
import { type IncomingMessage, get as overHttp } from 'node:http';
import { get as overHttps } from 'node:https';
import { expectName } from '../base/client-tls.ts';
import { parseEndpoint } from '../etcd/endpoint.ts';
import { secureContextOf } from '../etcd/security.ts';
import type { Endpoint } from './engine.ts';

const waitMs = 5_000;
/** etcd's page has a few hundred kB. */
const MAX_BYTES = 8 * 1024 * 1024;

/** A field is undefined if the member does not tell it. */
export interface SpaceMetrics {
  /** Negative: the member has no quota. */
  readonly quotaBytes?: number | undefined;
  readonly usedBytes?: number | undefined;
  readonly compactRevision?: number | undefined;
}

export async function readSpaceMetrics(
  endpoint: Endpoint,
  signal?: AbortSignal,
  timeoutMs = waitMs,
): Promise<SpaceMetrics> {
  const read = await readMetrics(endpoint, signal, timeoutMs);
  return read
    ? {
        quotaBytes: read('etcd_server_quota_backend_bytes'),
        usedBytes: read('etcd_mvcc_db_total_size_in_use_in_bytes'),
        compactRevision: read('etcd_debugging_mvcc_compact_revision'),
      }
    : {};
}

/** A few large puts say little about the next thousands, so they are spread over `minPuts`. */
export async function readAveragePut(
  endpoint: Endpoint,
  minPuts: number,
  signal: AbortSignal,
): Promise<number | undefined> {
  const read = await readMetrics(endpoint, signal, waitMs);
  const bytes = read?.('etcd_debugging_mvcc_total_put_size_in_bytes');
  const puts = read?.('etcd_mvcc_put_total');
  return bytes && puts && bytes / Math.max(puts, minPuts);
}

async function readMetrics(endpoint: Endpoint, signal: AbortSignal | undefined, timeoutMs: number) {
  const limit = AbortSignal.timeout(timeoutMs);
  try {
    let text = '';
    for await (const part of await openMetrics(endpoint, signal ? AbortSignal.any([signal, limit]) : limit)) {
      text += part;
      if (text.length > MAX_BYTES) break;
    }
    // A proxy has the metrics too, as 0.
    return (name: string) => Number(new RegExp(`^${name} (\\S+)\n`, 'm').exec(text)?.[1]) || undefined;
  } catch {
    signal?.throwIfAborted();
    // The port may serve only gRPC.
    return undefined;
  }
}

function openMetrics({ url, tls = {} }: Endpoint, signal: AbortSignal): Promise<IncomingMessage> {
  const { host, port, path: socketPath, isSecure } = parseEndpoint(url);
  const security = isSecure && { secureContext: secureContextOf(tls, 'status'), ...expectName(tls.serverName ?? host) };
  const options = { host, port, socketPath, path: '/metrics', agent: false, signal, ...security };
  return new Promise((resolve, reject) => (isSecure ? overHttps : overHttp)(options, resolve).on('error', reject));
}
