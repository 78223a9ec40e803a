/** A policy that archives the changes of a cluster, and the pod that does it. */
import { CHANGES_ARCHIVED, type ChangesStatus } from '../../src/api/changes.ts';
import { isTrue } from '../../src/api/conditions.ts';
import { apiVersion } from '../../src/api/meta.ts';
import type { RaftSnapshotPolicy } from '../../src/api/policy.ts';
import { parseFollowReport, REPORT_PATH } from '../../src/archives/contract/follow-report.ts';
import { progressPort } from '../../src/engines/member-containers.ts';
import { EtcdError } from '../../src/etcd/errors.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { processesOf } from './live-cluster.ts';
import type { Target } from './target.ts';

/**
 * The policy has the cluster's name. Its schedule is the leap day unless `more` has another, so it takes only the
 * snapshots that changes need.
 */
export function policyWithChanges(clusterName: string, everySeconds: number, more: object = {}): string {
  const spec = { clusterName, storeName: 'backups', schedule: '0 0 29 2 *', changes: { everySeconds }, ...more };
  return JSON.stringify({ apiVersion, kind: 'RaftSnapshotPolicy', metadata: { name: clusterName }, spec });
}

async function readPolicyStatus(kubectl: Kubectl, cluster: string): Promise<RaftSnapshotPolicy['status']> {
  return ((await kubectl.get('raftsnapshotpolicy', cluster)) as RaftSnapshotPolicy | undefined)?.status;
}

/**
 * Waits until the policy says that moments can be restored, and `holds` returns true. Its figures can be a minute old.
 */
export function untilArchived(
  kubectl: Kubectl,
  cluster: string,
  holds: (changes: ChangesStatus) => boolean = () => true,
): Promise<ChangesStatus> {
  const look = async () => {
    const { changes, conditions } = (await readPolicyStatus(kubectl, cluster)) ?? {};
    return isTrue(conditions, CHANGES_ARCHIVED) && changes?.anyMomentSince !== undefined && holds(changes) && changes;
  };
  const seen = async () =>
    `${await kubectl.run(['describe', 'raftsnapshotpolicy', cluster])}\n${await kubectl.run(['get', 'raftsnapshots,jobs,pods'])}`;
  return until(`the changes of ${cluster} to be archived`, look, { everyMs: 1_000, seen });
}

export interface FollowPod {
  readonly name: string;
  readonly processes: readonly number[];
}

/** Waits until the pod that archives the changes of this cluster runs. */
export function findFollowPod(kubectl: Kubectl, cluster: string): Promise<FollowPod> {
  const look = async () => {
    const job = (await readPolicyStatus(kubectl, cluster))?.changes?.job;
    const pods = job === undefined ? [] : await kubectl.list('pods', `--selector=job-name=${job}`);
    return pods
      .filter(({ metadata }) => !('deletionTimestamp' in metadata))
      .map(({ metadata }) => ({ name: metadata.name, processes: processesOf(metadata.uid) }))
      .find(({ processes }) => processes.length > 0);
  };
  const seen = () => kubectl.run(['get', 'raftsnapshotpolicies,jobs,pods']);
  return kubectl.until(`the pod that follows ${cluster}`, patienceMs, look, seen);
}

/** Whether the members have dropped this revision from their history. */
export async function isCompacted({ url, tls }: Target, revision: number): Promise<boolean> {
  const client = patientClient({ endpoints: [url], tls });
  try {
    await client.range({ key: Uint8Array.of(0), revision });
    return false;
  } catch (error) {
    if (error instanceof EtcdError && error.code === 'ETCD_COMPACTED') return true;
    throw error;
  } finally {
    client.close();
  }
}

/** Asks the pod how far it has archived. The policy's status says that up to a minute later. */
export async function watchArchiving(kubectl: Kubectl, cluster: string) {
  const pod = await kubectl.forward(`pod/${(await findFollowPod(kubectl, cluster)).name}`, progressPort);
  const readArchived = async () =>
    parseFollowReport(await (await fetch(pod.url + REPORT_PATH)).text())?.clusters[0]?.archivedRevision ?? 0;
  const untilStored = (revision: number) =>
    until(`revision ${revision} in the store`, async () => (await readArchived()) >= revision);
  return { readArchived, untilStored, close: pod.close };
}

/** Rewrites eight keys with this many bytes, and compacts as a Kubernetes does, but only what is in the store. */
export async function rewriteKeys(kubectl: Kubectl, cluster: string, { url, tls, user }: Target, bytes: number) {
  const pod = await watchArchiving(kubectl, cluster);
  const client = patientClient({ endpoints: [url], tls, user });
  const [valueBytes, putsOfRound] = [250_000, 24];
  try {
    for (let puts = 0, revision = 0; puts * valueBytes < bytes;) {
      for (const end = puts + putsOfRound; puts < end; puts++) {
        const item = { key: Buffer.from(`/busy/${puts % 8}`), value: Buffer.alloc(valueBytes, `${puts} `) };
        revision = (await until('a write', () => client.put(item))).header!.revision;
      }
      await pod.untilStored(revision);
      await client.compact(revision, true);
    }
  } finally {
    client.close();
    pod.close();
  }
}
