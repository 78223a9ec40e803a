/**
 * Counts the operator's requests to the API server while nothing happens. The operator's own metrics give the numbers.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { EVERYWHERE_LEASE } from '../../src/api/operator-leases.ts';
import { leases, pods } from '../../src/kube/kinds.ts';
import type { KubeObject, ResourceType } from '../../src/kube/objects.ts';
import { PATIENCE } from '../../src/operator/runtime/responsibility.ts';
import { systemNamespace } from '../../test/e2e/install.ts';
import { type Ground, Watching } from './ground.ts';

const settleMs = 15_000;
const windowMs = 60_000;

interface Count {
  readonly requests: number;
  /** Watches, and the lists before them. The server ends every watch after a few minutes. */
  readonly watching: number;
}

/**
 * The time when the Lease for all namespaces was last renewed, as a number of renewals. They are rare enough to be
 * counted by the time between them.
 */
async function renewedEverywhere(client: Ground['client']): Promise<number> {
  const { spec } = await client.get(leases, EVERYWHERE_LEASE);
  return Date.parse(spec?.renewTime ?? '') / PATIENCE.retryPeriodMs;
}

/**
 * Requests in a quiet minute, without renewals of Leases and without watches. The minute begins and ends with a
 * renewal, so that the count is exact.
 */
export async function idleRequests({ client }: Ground): Promise<number> {
  const watching = await Watching.start(client, systemNamespace, [leases] as ResourceType<KubeObject>[]);
  let renewals = 0;
  let last: string | undefined;
  const renewed = async (): Promise<void> => {
    const before = renewals;
    await watching.until('the Lease is renewed', 30_000, () => {
      const version = watching.get(leases, 'raftsman-operator')?.metadata.resourceVersion;
      if (version !== last) renewals++;
      last = version;
      return renewals > before;
    });
  };
  try {
    await delay(settleMs);
    await renewed();
    await renewed();
    const [from, fromEverywhere, begun] = [renewals, await renewedEverywhere(client), await count(client)];
    const end = performance.now() + windowMs;
    while (performance.now() < end) await renewed();
    const [toEverywhere, ended] = [await renewedEverywhere(client), await count(client)];
    const all = ended.requests - begun.requests;
    const own = renewals - from + Math.round(toEverywhere - fromEverywhere);
    return all - own - (ended.watching - begun.watching);
  } finally {
    await watching.stop();
  }
}

async function count(client: Ground['client']): Promise<Count> {
  const { items } = await client.list(pods, {
    namespace: systemNamespace,
    labelSelector: 'app.kubernetes.io/component=operator',
  });
  const ip = items.find(({ status }) => status?.podIP !== undefined)!.status!.podIP!;
  const text = await (await fetch(`http://${ip}:8080/metrics`)).text();
  const sum = (pattern: RegExp) => [...text.matchAll(pattern)].reduce((all, [, value]) => all + Number(value), 0);
  return {
    requests: sum(/^raftsman_api_requests (\d+)/gm),
    watching: sum(/^raftsman_reflector_events_total\{[^}]*event="(?:watch|list)"[^}]*\} (\d+)/gm),
  };
}
