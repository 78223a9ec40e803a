/**
 * The story of the demo, on any Kubernetes: a cluster, data, an on-demand and a scheduled snapshot, a disaster, and the
 * same manifest again, which brings back every key. Each step throws if something is wrong.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { condition, type Kubectl, type Printed } from '../../test/e2e/kubectl.ts';
import { onCluster } from '../../test/e2e/target.ts';
import { compareKeys, writeKeys } from './keys.ts';
import type { Steps } from './steps.ts';

const examples = join(import.meta.dirname, '../../examples');

/** The store may outlive the demo. With the name of an earlier run, the cluster would start with that one's data. */
export const clusterName = `demo-${Date.now().toString(36).slice(-5)}`;

const example = (file: string) => readFileSync(join(examples, file), 'utf8').replaceAll(/\bdemo\b/g, clusterName);

export interface Story {
  readonly kubectl: Kubectl;
  readonly steps: Steps;
  /** A manifest with the RaftSnapshotStore `backups` and the objects that it needs. */
  readonly store: string;
  /** Where the archives are, for the output: `bucket raftsman`. */
  readonly storeName: string;
}

function bytes(count: number): string {
  return count < 10_240
    ? `${count} B`
    : count < 10 * 1048576
      ? `${(count / 1024).toFixed(1)} KiB`
      : `${(count / 1048576).toFixed(1)} MiB`;
}

function progressOf(object: Printed): string {
  const at = object.status?.['progress'] as { percent?: number; bytes?: number } | undefined;
  const complete = condition(object, 'Complete');
  return `${complete?.reason ?? 'Pending'}${at?.percent === undefined ? '' : ` ${at.percent} % (${bytes(at.bytes ?? 0)})`}`;
}

/** The policy's first complete snapshot. */
async function scheduledSnapshot(kubectl: Kubectl, policy: string, timeoutMs: number): Promise<Printed> {
  return kubectl.until(
    `a snapshot by the schedule of ${policy}`,
    timeoutMs,
    async () => {
      const made = (await kubectl.list('raftsnapshots')).filter((one) => one.metadata.name.startsWith(`${policy}-`));
      const failed = made.find((one) => condition(one, 'Complete')?.reason === 'Failed');
      if (failed) throw new Error(`${failed.metadata.name} failed: ${condition(failed, 'Complete')?.message}`);
      return made.find((one) => condition(one, 'Complete')?.status === 'True');
    },
    () => kubectl.run(['describe', 'raftsnapshotpolicy', policy]),
  );
}

/** Deletes a cluster with its pods and disks. */
export async function destroy(kubectl: Kubectl, cluster: string): Promise<void> {
  await kubectl.run(['delete', 'raftcluster', cluster, '--wait=true']);
  // Kubernetes' garbage collector would do this, but it learns of new CRDs only every 30 s.
  await kubectl.run(['delete', 'statefulset', cluster, '--ignore-not-found']);
  const members = `raftsman.dev/cluster=${cluster},app.kubernetes.io/component=member`;
  await kubectl.run(['wait', '--for=delete', 'pod', '-l', members, '--timeout=60s']);
  await kubectl.run(['delete', 'persistentvolumeclaim', '-l', `raftsman.dev/cluster=${cluster}`, '--wait=true']);
  const left = await kubectl.list('pods,persistentvolumeclaims', '-l', members);
  if (left.length > 0) throw new Error(`${left.map((one) => one.metadata.name).join(', ')} should be gone`);
}

/** Resolves to the number of restored keys. */
export async function tell({ kubectl, steps, store, storeName }: Story): Promise<number> {
  const manifest = `${example('cluster.yaml')}  autoRestore: {storeName: backups}\n`;
  await steps.run('three members start: examples/cluster.yaml, with autoRestore', async (note) => {
    await kubectl.apply([manifest, store, example('policy.yaml')].join('---\n'));
    const cluster = await kubectl.untilCondition(
      'raftcluster',
      clusterName,
      { type: 'Ready', status: 'True' },
      120_000,
    );
    note(`RaftCluster ${clusterName} runs: three members with a disk each, led by ${cluster.status?.['leader']}`);
  });

  const keys = await steps.run('writing keys', (note) =>
    onCluster(kubectl, clusterName, (target) => writeKeys(target, note)),
  );

  await steps.run('a snapshot: examples/snapshot.yaml', async (note) => {
    await kubectl.apply(example('snapshot.yaml'));
    const done = await kubectl.untilCondition(
      'raftsnapshot',
      `${clusterName}-first`,
      { type: 'Complete', status: 'True' },
      120_000,
      (object) => note(`a snapshot: ${progressOf(object)}`),
    );
    const revision = Number(done.status?.['revision'] ?? Number.NaN);
    if (!(revision >= keys.written.revision))
      throw new Error(`the snapshot is at revision ${revision}, older than the last write at ${keys.written.revision}`);
    note(`a snapshot of them is in ${storeName}: ${bytes(Number(done.status?.['sizeBytes']))}`);
  });

  await steps.run('the schedule takes one by itself at the full minute: examples/policy.yaml', async (note) => {
    const { metadata } = await scheduledSnapshot(kubectl, `${clusterName}-minutely`, 150_000);
    note(`the schedule took another by itself: ${metadata.name}`);
  });

  await steps.run('the disaster: the cluster and its disks are deleted', async (note) => {
    await kubectl.run(['delete', 'raftsnapshotpolicy', `${clusterName}-minutely`]);
    await destroy(kubectl, clusterName);
    note('the disaster: the cluster and all its disks are deleted');
  });

  return steps.run('the same manifest is applied again', async (note) => {
    await kubectl.apply(manifest);
    const restore = await kubectl.until(
      'the RaftRestore that the operator creates',
      120_000,
      async () => (await kubectl.list('raftrestores')).find(({ metadata }) => metadata.name.startsWith(clusterName)),
      () => kubectl.run(['describe', 'raftcluster', clusterName]),
    );
    await kubectl.untilCondition(
      'raftrestore',
      restore.metadata.name,
      { type: 'Complete', status: 'True' },
      180_000,
      (object) => note(`the cluster restores itself: ${progressOf(object)}`),
    );
    await onCluster(kubectl, clusterName, (target) => compareKeys(target, keys));
    note('the same manifest was applied again, and every key, value and revision is as it was');
    return keys.items.length;
  });
}
