/**
 * Stalls some work, fills the database, and tries a cure. Takes a list of `Stall` as JSON, and prints a line for each.
 */
// The operator imports this when it first needs it. Loading takes real time, which must not pass in a story.
import '../../../src/operator/tls/x509.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { EngineType } from '../../../src/api/engine.ts';
import { raftCompaction, raftRestore, raftSnapshot, raftSnapshotPolicy } from '../../../src/api/kinds.ts';
import { pods } from '../../../src/kube/kinds.ts';
import { REPLACE, RESTART } from '../../../src/operator/resources/labels.ts';
import { takeSnapshot } from './deeds.ts';
import { answerQuestions } from './person.ts';
import { Scene, SMALL_QUOTA_BYTES } from './scene.ts';
import { MINUTE, SECOND } from './time.ts';
import { CLUSTER, STORE } from './world.ts';

function editWithoutRoom(scene: Scene, spec: object): void {
  scene.world.sets.maxPods = scene.setting.size;
  scene.editCluster({ spec });
}

function restoreMoment(scene: Scene, target: object): void {
  const moment = { clusterName: CLUSTER, revision: scene.acknowledged.revisions().at(-2) };
  scene.createRecord(raftRestore, { source: { moment }, target });
}

const stalls = {
  nothing() {},
  scaling: (scene) => editWithoutRoom(scene, { replicas: scene.setting.size + 2 }),
  newDisks: (scene) => editWithoutRoom(scene, { storage: { storageClassName: 'fast' } }),
  snapshotFirst(scene) {
    const { api, sets, time } = scene.world;
    sets.startsJobs = false;
    const spec = { clusterName: CLUSTER, storeName: STORE, schedule: '0 0 29 2 *' };
    api.create(raftSnapshotPolicy, { metadata: { name: 'p' }, spec });
    const replace = () =>
      scene.editCluster({ metadata: { annotations: { [`${REPLACE}${CLUSTER}-0`]: time.stamp() } } });
    time.after(5 * SECOND, replace);
  },
  update(scene) {
    scene.world.sets.maxPods = scene.setting.size - 1;
    scene.editCluster({ metadata: { annotations: { [RESTART]: 'now' } } });
  },
  growth(scene) {
    scene.world.sets.growsVolumes = false;
    scene.editCluster({ spec: { storage: { size: '2Gi' } } });
  },
  shrinking(scene) {
    const { api } = scene.world;
    const hold = (finalizers: string[]) => api.patch(pods, `${CLUSTER}-4`, { metadata: { finalizers } });
    hold(['example.com/held']);
    scene.world.time.after(4 * MINUTE, () => hold([]));
    scene.editCluster({ spec: { replicas: 3 } });
  },
  defragmentation(scene) {
    const { api, sets, time } = scene.world;
    sets.maxPods = scene.setting.size - 1;
    api.delete(pods, `${CLUSTER}-2`);
    time.after(20 * SECOND, () => compactKeeping(1)(scene));
  },
  safetySnapshot(scene) {
    const { api, sets } = scene.world;
    const target = { cluster: { name: CLUSTER, safetyStoreName: STORE } };
    scene.createRecord(raftRestore, { source: { snapshotName: 'snapshot1' }, target });
    const stall = () => {
      if (api.all(raftSnapshot).length < 2) return;
      sets.startsJobs = false;
      api.listeners.delete(stall);
    };
    api.listeners.add(stall);
  },
  snapshot(scene) {
    scene.world.sets.startsJobs = false;
    takeSnapshot(scene);
  },
  restoreOfArchive(scene) {
    scene.world.sets.startsJobs = false;
    scene.createRecord(raftRestore, { source: { snapshotName: 'snapshot1' }, target: { cluster: { name: CLUSTER } } });
  },
  restoreOfMoment(scene) {
    scene.world.sets.startsJobs = false;
    restoreMoment(scene, { cluster: { name: CLUSTER, safetyStoreName: STORE } });
  },
  putBack(scene) {
    const { api, sets, time } = scene.world;
    restoreMoment(scene, { keys: { clusterName: CLUSTER, prefix: '/shop/' } });
    api.on(raftRestore, ({ object: { metadata, status } }) => {
      if (status?.acknowledge === undefined || !sets.startsJobs) return;
      sets.startsJobs = false;
      time.after(0, () => api.patch(raftRestore, metadata.name, { spec: { acknowledge: status.acknowledge } }));
    });
  },
} satisfies Record<string, (scene: Scene) => void>;

const compactKeeping = (keepRevisions: number) => (scene: Scene) =>
  scene.createRecord(raftCompaction, { clusterName: CLUSTER, keepRevisions, defragment: {} });

const cures = {
  policy() {},
  compact: compactKeeping(1),
  compactNothing: compactKeeping(1000),
  quota: (scene) => scene.editCluster({ spec: { engine: { quotaBytes: 2 * SMALL_QUOTA_BYTES } } }),
} satisfies Record<string, (scene: Scene) => void>;

export type Stall = readonly [keyof typeof stalls, keyof typeof cures, EngineType, size: number];

async function play([stall, cure, engine, size]: Stall) {
  const setting = { engine, size, hasTls: false, hasSmallQuota: true, hasWindow: false, hasChanges: false };
  const scene = new Scene(1, { ...setting, ...(cure === 'policy' && { quotaPolicy: 'AmongOthers' }) });
  const { world, clients } = scene;
  const { api, sets, time, story } = world;
  const status = () => world.cluster()?.status;
  scene.orders.hasFault = true;
  scene.createCluster();
  world.startOperator();
  await time.run(15 * SECOND);
  takeSnapshot(scene);
  await time.run(15 * SECOND);
  stalls[stall](scene);
  await time.run(40 * SECOND);
  const lock = status()?.operation?.type;
  const advice = new Set<string | undefined>();
  api.listeners.add(() => advice.add(status()?.health?.command));
  for (let left = 40; left > 0; left--) clients.write(SMALL_QUOTA_BYTES / 32, true);
  const isFull = () => world.members.leaders().every(({ data }) => data.state.withoutSpace.length > 0);
  const wasFull = isFull();
  await time.run(5 * SECOND);
  cures[cure](scene);
  await time.run(3 * MINUTE);
  const { message } = findCondition(api.all(raftCompaction).at(-1)?.status?.conditions, 'Complete') ?? {};
  const cured = { isFull: isFull(), words: `${status()?.health?.summary}; ${status()?.health?.command}; ${message}` };
  const advisedRecovery = [...advice].some((command) => command?.includes('recover'));
  story.say('> the stall ends');
  answerQuestions(scene);
  Object.assign(sets, { maxPods: Number.POSITIVE_INFINITY, startsJobs: true, growsVolumes: true }).wake();
  await time.run(4 * MINUTE);
  world.killOperator();
  const end = findCondition(status()?.conditions, 'Progressing')?.reason;
  return { lock, wasFull, ...cured, advisedRecovery, end, failures: story.failures };
}

// The operator lets others have a turn after ten milliseconds of real work. A story must not depend on that.
performance.now = () => 0;
for (const stall of JSON.parse(process.argv[2]!) as Stall[])
  process.stdout.write(`${JSON.stringify(await play(stall))}\n`);
