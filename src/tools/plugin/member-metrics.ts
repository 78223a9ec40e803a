/** Reads a member's metrics through the API server, which needs no certificate of the cluster. */
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { type AnyCluster, isOwn } from '../../api/cluster.ts';
import { ports } from '../../engines/member-flags.ts';
import { namedAs } from '../../operator/health/cluster-state.ts';
import type { Named } from '../../operator/health/shown.ts';
import type { Session } from './session.ts';

/** A firewall drops the proxy's packets without a word. */
const PROXY_MS = 3_000;
/** `status` can do without the count, so it waits less. */
const COUNT_MS = 1_000;

export const askMetrics = (
  { transport }: Session,
  { namespace, name }: Named,
  signal: AbortSignal,
  repeatable = true,
): Promise<IncomingMessage> =>
  transport.stream({
    method: 'GET',
    path: `/api/v1/namespaces/${namespace}/pods/${name}:${ports.metrics}/proxy/metrics`,
    headers: { accept: '*/*' },
    timeoutMs: PROXY_MS,
    repeatable,
    signal,
  });

/**
 * Both engines keep this count, so no member walks through its keys. Undefined if the leader does not answer, or the
 * user may not ask.
 */
export async function readKeyCount(session: Session, cluster: AnyCluster): Promise<number | undefined> {
  const { leader } = cluster.status ?? {};
  if (!isOwn(cluster) || !leader) return undefined;
  const signal = AbortSignal.any([session.signal, AbortSignal.timeout(COUNT_MS)]);
  const metrics = await askMetrics(session, { ...namedAs(cluster), name: leader }, signal, false)
    .then(text)
    .catch(() => '');
  const keys = Number(/^etcd_debugging_mvcc_keys_total (\S+)/m.exec(metrics)?.[1]);
  return keys >= 0 ? keys : undefined;
}
