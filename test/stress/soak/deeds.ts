/** Everyday operations and faults for the clusters of the soak. Each leaves all data on a majority of the disks. */
import { execFile } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { s3 } from '../../../hack/kubernetes/s3.ts';
import { findFollowPod } from '../../e2e/archiving.ts';
import { operatorReady, systemNamespace } from '../../e2e/install.ts';
import { LiveCluster, processesOf, signalProcesses } from '../../e2e/live-cluster.ts';
import { patientClient } from '../../etcd/client.ts';
import type { Life } from './life.ts';

/** For the snapshots of deeds. Some are deleted again, so archived changes must not build on them. */
export const OTHER_STORE = 'by-hand';

export interface Deed {
  readonly name: string;
  readonly weight: number;
  /** The smallest cluster that survives this deed. */
  readonly atLeast: number;
  /** Only for clusters of this engine. */
  readonly engine?: 'Etcd';
  /** Clients cannot write during this deed, so their pause is not measured. */
  readonly outage?: true;
  /** The deed uses or disturbs the store or the follow pod. Both clusters share these, so such deeds take turns. */
  readonly withStore?: true;
  readonly run: (life: Life) => Promise<unknown>;
}

/** The name of a random member's pod. */
async function someMember({ cluster, chance }: Life): Promise<string> {
  return chance.pick(await cluster.pods()).metadata.name;
}

async function scaleTo(life: Life, sizes: readonly number[]): Promise<void> {
  const { spec } = await life.cluster.get();
  const to = life.chance.pick(sizes.filter((size) => size !== spec.replicas));
  await life.cluster.scale(to);
}

const deeds: readonly Deed[] = [
  { name: 'scale', weight: 4, atLeast: 1, run: (life) => scaleTo(life, [3, 5]) },
  { name: 'scale to one', weight: 1, atLeast: 3, run: (life) => scaleTo(life, [1]) },
  {
    name: 'scaled up and down at once',
    weight: 1,
    atLeast: 3,
    run: async (life) => {
      await scaleTo(life, [3, 5]);
      await delay(life.chance.below(5000));
      await scaleTo(life, [3, 5]);
    },
  },
  {
    name: 'update',
    weight: 2,
    atLeast: 3,
    run: ({ cluster, chance }) =>
      cluster.edit({ podTemplate: { metadata: { annotations: { 'example.org/soak': `${chance.below(2 ** 30)}` } } } }),
  },
  {
    name: 'pod deleted',
    weight: 3,
    atLeast: 1,
    run: async (life) => life.kubectl.run(['delete', 'pod', await someMember(life), '--wait=false']),
  },
  {
    name: 'pod gone without a farewell',
    weight: 2,
    atLeast: 1,
    run: async (life) =>
      life.kubectl.run(['delete', 'pod', await someMember(life), '--grace-period=0', '--force', '--wait=false']),
  },
  {
    name: 'kill -9',
    weight: 3,
    atLeast: 1,
    run: async (life) => life.cluster.signal(await someMember(life), 'SIGKILL'),
  },
  {
    name: 'kill -9 of all',
    weight: 1,
    atLeast: 1,
    outage: true,
    run: async ({ cluster }) => {
      for (const { metadata } of await cluster.pods()) await cluster.signal(metadata.name, 'SIGKILL');
    },
  },
  {
    name: 'stopped for a while',
    weight: 3,
    atLeast: 3,
    run: async (life) => {
      const member = await someMember(life);
      await life.cluster.signal(member, 'SIGSTOP');
      try {
        await delay(500 + life.chance.below(15_000));
      } finally {
        // The kubelet may have restarted the container meanwhile.
        await life.cluster.signal(member, 'SIGCONT').catch(() => {});
      }
    },
  },
  {
    name: 'disk deleted',
    weight: 2,
    atLeast: 3,
    run: async (life) => {
      const member = await someMember(life);
      await life.kubectl.run(['delete', `pvc/data-${member}`, `pod/${member}`, '--wait=false']);
    },
  },
  {
    name: 'data damaged',
    weight: 1,
    atLeast: 3,
    run: async (life) => life.cluster.rot(await someMember(life), life.engine.damage),
  },
  {
    name: 'hibernated',
    weight: 1,
    atLeast: 1,
    outage: true,
    run: async ({ cluster }) => {
      const { spec } = await cluster.get();
      await cluster.scale(0);
      await cluster.until('to have no pods', 120_000, async () => (await cluster.pods()).length === 0);
      await cluster.scale(spec.replicas);
    },
  },
  {
    name: 'operator killed in the middle of a scaling',
    weight: 2,
    atLeast: 3,
    run: async (life) => {
      await scaleTo(life, [3, 5]);
      await delay(life.chance.below(4000));
      const operator = ['delete', 'pod', '-l', 'app.kubernetes.io/name=raftsman', '--grace-period=0', '--force'];
      await life.kubectl.in(systemNamespace).run(operator);
    },
  },
  {
    name: 'history compacted',
    weight: 1,
    atLeast: 1,
    run: (life) => compact(life),
  },
  { name: 'operator blinded', weight: 2, atLeast: 3, run: (life) => blinded(life) },
  { name: 'users turned on or off', weight: 2, atLeast: 1, engine: 'Etcd', run: (life) => turnUsers(life) },
  { name: 'record created anew', weight: 2, atLeast: 1, withStore: true, run: (life) => createdAnew(life) },
  { name: 'snapshot', weight: 1, atLeast: 1, withStore: true, run: (life) => snapshot(life) },
  {
    name: 'restore into another cluster',
    weight: 1,
    atLeast: 1,
    withStore: true,
    run: (life) => restoreSnapshot(life),
  },
  { name: 'moment restored into another cluster', weight: 1, atLeast: 1, withStore: true, run: restoreMoment },
  disturbArchiving('follow pod deleted', async ({ kubectl, cluster }) => {
    const { name } = await findFollowPod(kubectl, cluster.name);
    await kubectl.run(['delete', 'pod', name, '--wait=false', '--ignore-not-found']);
  }),
  disturbArchiving('follow pod: kill -9', async (life) => signalProcesses(await findFollower(life), 'SIGKILL')),
  disturbArchiving('follow pod stopped for a while', async (life) =>
    whileStopped(await findFollower(life), () => delay(500 + life.chance.below(30_000))),
  ),
  disturbArchiving('history compacted while the follow pod is dead', async (life) => {
    const follower = await findFollower(life);
    await whileStopped(follower, async () => {
      await life.clients.more(50, 60_000);
      await compact(life);
      signalProcesses(follower, 'SIGKILL');
    });
  }),
  disturbArchiving('store away for a while', (life) =>
    whileStoreIsAway(life, () => delay(500 + life.chance.below(45_000))),
  ),
  disturbArchiving('history compacted while the store is away', (life) =>
    whileStoreIsAway(life, async () => {
      await life.clients.more(200, 60_000);
      await compact(life);
    }),
  ),
  disturbArchiving('store stopped for a while', async ({ kubectl, chance }) => {
    const pods = await kubectl.in(s3.namespace).list('pods');
    const processes = pods.flatMap(({ metadata }) => processesOf(metadata.uid));
    await whileStopped(processes, () => delay(500 + chance.below(45_000)));
  }),
];

export const deedsFor = (size: number, type: string): readonly Deed[] =>
  deeds.filter(({ atLeast, engine }) => size >= atLeast && (engine === undefined || engine === type));

async function compact({ cluster, clients }: Life): Promise<void> {
  // Clients that have just begun know no revision yet, and an already compacted one would be refused.
  await clients.more(1, 60_000);
  const client = patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
  try {
    await client.compact(clients.revision, true);
  } finally {
    client.close();
  }
}

/** After the disturbance, the store must get the newest write. */
function disturbArchiving(name: string, disturb: Deed['run']): Deed {
  const run = async (life: Life) => {
    await disturb(life);
    await life.changes.untilStored(life.revision);
  };
  return { name, weight: 1, atLeast: 1, withStore: true, run };
}

const findFollower = async ({ kubectl, cluster }: Life) => (await findFollowPod(kubectl, cluster.name)).processes;

async function whileStopped(processes: readonly number[], meanwhile: () => Promise<unknown>): Promise<void> {
  signalProcesses(processes, 'SIGSTOP');
  await meanwhile().finally(() => signalProcesses(processes, 'SIGCONT'));
}

async function whileStoreIsAway({ kubectl }: Life, meanwhile: () => Promise<unknown>): Promise<void> {
  const store = kubectl.in(s3.namespace);
  const deployment = `deployment/${s3.service}`;
  await store.run(['scale', deployment, '--replicas=0']);
  try {
    await store.run(['wait', '--for=delete', 'pod', '--all', '--timeout=120s']);
    await meanwhile();
  } finally {
    await store.run(['scale', deployment, '--replicas=1']);
    await store.run(['rollout', 'status', deployment, '--timeout=120s']);
  }
}

/**
 * The operator reaches no member for a while. Meanwhile an update is due, and a process ends. The operator must leave
 * all pods alone.
 */
async function blinded(life: Life): Promise<void> {
  const { cluster, chance, kubectl } = life;
  const operatorPods = () => kubectl.in(systemNamespace).list('pods', '-l', 'app.kubernetes.io/component=operator');
  // An earlier deed may have ended the operator's pod. The next one must have its process before it can be cut off.
  await operatorReady(kubectl);
  const operators = await operatorPods();
  const pods = await cluster.pods();
  const addresses = pods.flatMap(({ status }) => status?.podIP ?? []);
  const routes = (verb: 'add' | 'del') =>
    Promise.all(
      operators.flatMap(({ metadata }) =>
        processesOf(metadata.uid)
          .slice(0, 1)
          .flatMap((pid) =>
            addresses.map((address) =>
              promisify(execFile)('nsenter', [`--target=${pid}`, '--net', 'ip', 'route', verb, 'blackhole', address]),
            ),
          ),
      ),
    );
  await routes('add');
  try {
    await cluster.edit({
      podTemplate: { metadata: { annotations: { 'example.org/soak': `${chance.below(2 ** 30)}` } } },
    });
    await delay(5_000);
    await cluster.signal(await someMember(life), 'SIGKILL');
    await delay(5_000 + chance.below(30_000));
    const left = new Set((await cluster.pods()).map(({ metadata }) => metadata.uid));
    const taken = pods.filter(({ metadata }) => !left.has(metadata.uid)).map(({ metadata }) => metadata.name);
    // A deed on the other cluster may have caused a new operator pod, which reaches the members.
    const blind = new Set(operators.map(({ metadata }) => metadata.uid));
    const sees = (await operatorPods()).some(({ metadata }) => !blind.has(metadata.uid));
    if (taken.length > 0 && !sees)
      throw new Error(`the operator cannot see the members, and has replaced ${taken.join(', ')}`);
  } finally {
    await routes('del');
  }
}

/** Clients continue to write. Their certificate names a user, so it is valid in both cases. */
async function turnUsers({ cluster }: Life): Promise<void> {
  const { spec } = await cluster.get();
  const enabled = spec.engine.etcd.users?.enabled !== true;
  await cluster.edit({ engine: { etcd: { users: { enabled } } } });
  await cluster.untilCondition('UsersReady', { status: 'True', reason: enabled ? 'Enabled' : 'Disabled' }, 120_000);
}

/**
 * A record that is created again without its status must report the same result for the same archive, and take no new
 * snapshot.
 */
async function createdAnew(life: Life): Promise<void> {
  const { kubectl, clients } = life;
  const { name } = await snapshot(life, 'Retain');
  const kept = JSON.parse(await kubectl.run(['get', 'raftsnapshot', name, '-o', 'json'])) as Record<string, unknown>;
  await clients.more(10, 60_000);
  await kubectl.run(['delete', 'raftsnapshot', name]);
  await kubectl.run(['create', '-f', '-'], JSON.stringify(kept));
  const again = await kubectl.untilCondition('raftsnapshot', name, { type: 'Complete', status: 'True' }, 60_000);
  const facts = (status: unknown) => {
    const { key, checksum, revision, completionTime } = status as Record<string, unknown>;
    return JSON.stringify({ key, checksum, revision, completionTime });
  };
  if (facts(again.status) !== facts(kept['status']))
    throw new Error(`${name} was ${facts(kept['status'])}, and created anew it is ${facts(again.status)}`);
  await kubectl.run(['delete', 'raftsnapshot', name]);
}

/** Takes a snapshot, and resolves to its name and revision. */
async function snapshot(
  { kubectl, cluster, chance }: Life,
  deletionPolicy: 'Delete' | 'Retain' = 'Delete',
): Promise<{ name: string; revision: number }> {
  const name = `soak-${cluster.name}-${chance.below(2 ** 31).toString(36)}`;
  await kubectl.apply(
    manifest('RaftSnapshot', name, { clusterName: cluster.name, storeName: OTHER_STORE, deletionPolicy }),
  );
  const taken = await kubectl.untilCondition('raftsnapshot', name, { type: 'Complete', status: 'True' }, 300_000);
  return { name, revision: Number(taken.status?.['revision']) };
}

async function restoreSnapshot(life: Life): Promise<void> {
  const { name: snapshotName, revision } = await snapshot(life);
  await restore(life, { snapshotName }, revision);
  await life.kubectl.run(['delete', 'raftsnapshot', snapshotName]);
}

/** The moment lies behind all snapshots and gaps. */
async function restoreMoment(life: Life): Promise<void> {
  await life.changes.untilWhole(life.revision);
  await life.clients.more(100, 60_000);
  const { revision } = life;
  await life.changes.untilStored(revision);
  await restore(life, { moment: { clusterName: life.cluster.name, storeName: 'backups', revision } }, revision);
}

/** The restored cluster must have exactly what was acknowledged up to the revision. */
async function restore(life: Life, source: object, revision: number): Promise<void> {
  const { kubectl, cluster, engine } = life;
  const name = `${cluster.name}-again`;
  const spec = { replicas: 1, engine: engine.spec, storage: { size: '1Gi' } };
  const target = { newCluster: { name, spec } };
  await kubectl.apply(manifest('RaftRestore', name, { source, target }));
  try {
    await kubectl.untilCondition('raftrestore', name, { type: 'Complete', status: 'True' }, 300_000);
    const again = await LiveCluster.of(kubectl, name, 'operator');
    try {
      await again.calm(1, 120_000);
      await life.compareWith(again, revision);
    } finally {
      await again.close();
    }
  } finally {
    await kubectl.run(['delete', `raftrestore/${name}`, `raftcluster/${name}`, '--ignore-not-found', '--wait=true']);
    const left = ['-l', `raftsman.dev/cluster=${name}`];
    await kubectl.run(['wait', '--for=delete', 'pod', ...left, '--timeout=120s']);
    await kubectl.run(['delete', 'pvc', ...left]);
  }
}

export const manifest = (kind: string, name: string, spec: object): string =>
  JSON.stringify({ apiVersion: 'raftsman.dev/v1alpha1', kind, metadata: { name }, spec }, null, 1);
