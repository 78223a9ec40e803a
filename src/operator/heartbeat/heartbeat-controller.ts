/** Sends the heartbeats of RaftSnapshotPolicies. It has workers of its own, so a URL that hangs delays no backup. */
import { findCondition, setCondition } from '../../api/conditions.ts';
import { raftCluster, raftSnapshotPolicy } from '../../api/kinds.ts';
import { type AnySnapshotPolicy, HEARTBEAT, HEARTBEAT_LABEL, isFleet } from '../../api/policy.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { secrets } from '../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live, type ResourceType } from '../../kube/objects.ts';
import { HEARTBEAT_WITHHELD } from '../resources/backups/cluster-backups.ts';
import { findRelated } from '../resources/backups/related.ts';
import { isSelected } from '../resources/backups/selected-clusters.ts';
import { allClusters, anyCluster, type Dependencies, selections } from '../resources/dependencies.ts';
import { notFound } from '../resources/words/not-found.ts';
import { messageOf } from '../runtime/event-words.ts';
import type { Latest } from '../runtime/latest.ts';
import { same } from '../runtime/manifests.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  watch,
} from '../runtime/runtime-types.ts';
import { writeStatus } from '../runtime/writes.ts';
import { explainSilence } from './heartbeat-plan.ts';
import { type HeartbeatResult, notSent, sendHeartbeat } from './send-heartbeat.ts';

const EVERY_MS = 5 * MINUTE_MS;
/** One lost call or a short trouble should not use up the grace time of the service. */
const RETRY_MS = MINUTE_MS;
/** The workers only wait for answers. */
const WORKERS = 16;

interface Attempt {
  readonly secretName: string;
  /** By the monotonic clock. */
  readonly nextAt: number;
  readonly result: HeartbeatResult;
}

export function heartbeatController({
  client,
  views,
  clock,
  namespace,
}: Dependencies): ControllerDefinition<AnySnapshotPolicy> {
  const { own } = selections(namespace);
  const kind = raftSnapshotPolicy as ResourceType<AnySnapshotPolicy>;
  const attempts = new Map<Key, Attempt>();
  const findPolicy = (key: Key) => views.policies.get(key) ?? views.fleets.get(key);

  async function reconcile(key: Key, { now, signal }: ReconcileContext): Promise<ReconcileResult> {
    const policy = findPolicy(key);
    const secretName = policy?.metadata.deletionTimestamp ? undefined : policy?.spec.heartbeat?.secretName;
    if (policy === undefined || secretName === undefined) {
      attempts.delete(key);
      await report(key, undefined);
      return {};
    }
    const clusters = listClusters(policy).map((cluster) => ({ cluster, related: findRelated(views, keyOf(cluster)) }));
    const silence = explainSilence(policy, clusters, now);
    if (silence !== undefined) {
      await report(key, notSent(HEARTBEAT_WITHHELD, silence));
      return { requeueAfterMs: RETRY_MS };
    }
    let attempt = attempts.get(key);
    if (attempt?.secretName !== secretName || attempt.nextAt <= clock.monotonic()) {
      const began = clock.monotonic();
      const ref = { namespace: policy.metadata.namespace, name: secretName };
      // Read each time: if the API server is gone, the caches still say that all is well.
      const result = await client.find(secrets, ref, { signal }).then(
        (secret) =>
          secret
            ? sendHeartbeat(secret, { signal })
            : notSent(
                'HeartbeatSecretInvalid',
                `spec.heartbeat.secretName: ${notFound('Secret', ref)}: create it with the key url and the label ${HEARTBEAT_LABEL}=true`,
              ),
        (error: unknown) => notSent('HeartbeatFailed', `Secret "${secretName}" cannot be read: ${messageOf(error)}`),
      );
      signal.throwIfAborted();
      attempt = { secretName, result, nextAt: began + (result.status === 'True' ? EVERY_MS : RETRY_MS) };
      attempts.set(key, attempt);
    }
    await report(key, attempt.result);
    return { requeueAfterMs: Math.max(1, attempt.nextAt - clock.monotonic()) };
  }

  function listClusters(policy: Live<AnySnapshotPolicy>) {
    if (!isFleet(policy)) return [anyCluster(views, keyBeside(policy, policy.spec.clusterName)) ?? []].flat();
    return allClusters(views).filter(
      (cluster) => cluster.metadata.namespace === policy.metadata.namespace && isSelected(policy, cluster),
    );
  }

  /** The condition has no time of the last call, which would cost a write every five minutes. */
  async function report(key: Key, result: HeartbeatResult | undefined): Promise<void> {
    const policy = findPolicy(key);
    const before = policy?.status?.conditions;
    // The controller of policies knows a new one by its missing status.
    if (policy === undefined || before === undefined) return;
    const observation = result && { ...result, type: HEARTBEAT, observedGeneration: policy.metadata.generation };
    const others = before.filter(({ type }) => type !== HEARTBEAT);
    // HEALTH counts from the first call that has failed, not from a silence before it.
    const wasWithheld = findCondition(before, HEARTBEAT)?.reason === HEARTBEAT_WITHHELD;
    const kept = wasWithheld && result?.reason !== HEARTBEAT_WITHHELD ? others : before;
    const conditions = observation ? [...setCondition(kept, observation, new Date(clock.now()))] : others;
    if (same(conditions, before)) return;
    const view = (isFleet(policy) ? views.fleets : views.policies) as Latest<AnySnapshotPolicy>;
    await writeStatus<AnySnapshotPolicy['status'], AnySnapshotPolicy>(client, kind, view, policy, {
      ...policy.status,
      conditions,
    });
  }

  return {
    name: 'heartbeat',
    kind,
    selector: own,
    changed: (before, after) => (before.spec.heartbeat ?? after.spec.heartbeat) !== undefined,
    watches: [
      watch({
        kind: raftCluster,
        selector: own,
        keys: (cluster) =>
          views.policies.cache
            .byIndex('cluster', keyOf(cluster))
            .filter(({ spec }) => spec.heartbeat)
            .map(keyOf),
        changed: (before, after) => !same(before.status?.health, after.status?.health),
      }),
    ],
    workers: WORKERS,
    reconcile,
  };
}
