/** What users do, at any moment. */
import {
  raftCluster,
  raftCompaction,
  raftRecovery,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
} from '../../../src/api/kinds.ts';
import { isPutBack } from '../../../src/api/restore.ts';
import { configMaps, jobs, persistentVolumeClaims, statefulSets } from '../../../src/kube/kinds.ts';
import { controllerOf } from '../../../src/kube/objects.ts';
import { CONFIRMED, NO_EXTRA_MEMBER, REPLACE, RESTART } from '../../../src/operator/resources/labels.ts';
import { clusterNames } from '../../../src/operator/resources/names.ts';
import type { Chance } from '../soak/random.ts';
import { listFollowJobs, POLICY_NAME } from './checks/changes.ts';
import { hasEnded, recordKinds } from './records.ts';
import { type Scene, SMALL_QUOTA_BYTES } from './scene.ts';
import { DAY, HOUR, MINUTE, SECOND } from './time.ts';
import { CLUSTER, STORE } from './world.ts';

/** Each deed has its own chance, so that it stays the same when others are left out. */
export type Deed = (scene: Scene, chance: Chance) => void;

/** A flag that no engine takes: the operator refuses the spec. */
export const MISTYPED_FLAG = 'max-txn-opps';

/** For how long a fault or a pause lasts. Short ones meet the steps of a restore, and long ones its deadlines. */
export const pickDuration = (chance: Chance): number => chance.pick([5 * SECOND, 40 * SECOND, 3 * MINUTE, 15 * MINUTE]);

export const pickAny = <T>(chance: Chance, all: readonly T[]): T | undefined => all[chance.below(all.length)];

function restore(scene: Scene, chance: Chance, source: object): void {
  const safety = chance.next() < 0.15 ? { safetyStoreName: STORE } : {};
  const cluster = { name: CLUSTER, undoHours: chance.pick([1, 720]), ...safety };
  scene.createRecord(raftRestore, { source, target: { cluster } });
}

function pickRecord({ world: { api } }: Scene, chance: Chance, kindCount: number) {
  const all = recordKinds.slice(0, kindCount).flatMap((kind) => api.all(kind).map((record) => ({ kind, record })));
  return pickAny(chance, all);
}

/** Calls `act` as soon as `holds` does. */
function when({ world }: Scene, holds: () => boolean, act: () => void): void {
  const look = () => (holds() ? act() : world.time.after(2 * SECOND, look));
  world.time.after(2 * SECOND, look);
}

export function takeSnapshot(scene: Scene): void {
  scene.createRecord(raftSnapshot, { clusterName: CLUSTER, storeName: STORE });
}

export function recover(scene: Scene): void {
  const isUnderway = scene.world.api.all(raftRecovery).some((one) => !hasEnded(one) && one.status?.state !== 'Growing');
  if (!isUnderway) scene.createRecord(raftRecovery, { clusterName: CLUSTER });
}

export function compact(scene: Scene): void {
  scene.createRecord(raftCompaction, { clusterName: CLUSTER });
}

export function setUsers(scene: Scene, enabled: boolean): void {
  const { engine, hasTls, hasClients } = scene.setting;
  if (hasClients) scene.setting = { ...scene.setting, users: { enabled } };
  if (hasTls) scene.editCluster({ spec: { engine: { [engine.toLowerCase()]: { users: { enabled } } } } });
}

export const enableUsers = (scene: Scene): void => setUsers(scene, true);

/** After these, no restore may keep clients out and then fail. */
export const harmlessDeeds = {
  moment(scene, chance) {
    if (chance.next() < 0.25) {
      const time = scene.world.time.stamp(-chance.below(chance.pick([10 * SECOND, 2 * MINUTE])));
      return restore(scene, chance, { moment: { clusterName: CLUSTER, time } });
    }
    const seen = scene.acknowledged.revisions();
    const revision = pickAny(chance, chance.next() < 0.7 ? seen.slice(-3) : seen) ?? 1;
    restore(scene, chance, { moment: { clusterName: CLUSTER, revision } });
  },
  archive(scene, chance) {
    const snapshot = pickAny(chance, scene.world.api.all(raftSnapshot));
    restore(scene, chance, { snapshotName: snapshot?.metadata.name ?? 'none' });
  },
  undo(scene, chance) {
    const { all } = scene.orders;
    const order = chance.next() < 0.7 ? all[0] : pickAny(chance, all);
    if (order) restore(scene, chance, { undoOf: order.restore.metadata.name });
  },
  snapshot: takeSnapshot,
  confirm(scene, chance) {
    const kept = pickAny(chance, scene.world.cluster()?.status?.keptAside ?? []);
    const found = pickRecord(scene, chance, 2);
    const confirming = (value: string) => ({ metadata: { annotations: { [CONFIRMED]: value } } });
    const onCluster = kept !== undefined && chance.next() < 0.4;
    scene.world.story.say(`>   ${onCluster ? `lineage ${kept.lineage}` : found?.record.metadata.name}`);
    if (onCluster) scene.editCluster(confirming(`${kept.lineage}`));
    else if (found) scene.world.api.patch(found.kind, found.record.metadata.name, confirming('yes'));
  },
  deleteRecord(scene, chance) {
    const found = pickRecord(scene, chance, 3);
    scene.world.story.say(`>   ${found?.record.metadata.name}`);
    if (found) scene.world.api.delete(found.kind, found.record.metadata.name);
  },
  /** GitOps deletes a restore, and creates it again from its manifest. */
  syncRestore(scene, chance) {
    const { api } = scene.world;
    const { metadata, spec } = pickAny(chance, api.all(raftRestore)) ?? {};
    if (!metadata || !spec || metadata.deletionTimestamp !== undefined) return;
    api.delete(raftRestore, metadata.name);
    const { newCluster: _, ...target } = spec.target;
    const written = { source: spec.source, target };
    const isGone = () => !api.find(raftRestore, metadata.name);
    when(scene, isGone, () => scene.createRecord(raftRestore, written, metadata.name));
  },
  restart(scene) {
    scene.editCluster({ metadata: { annotations: { [RESTART]: scene.world.time.stamp() } } });
  },
  setFlag(scene, chance) {
    const flags = chance.pick([{}, { 'max-txn-ops': '256' }, { [MISTYPED_FLAG]: '256' }]);
    scene.world.story.say(`>   ${JSON.stringify(flags)}`);
    scene.editCluster({ spec: { engine: { flags: { 'max-txn-ops': null, [MISTYPED_FLAG]: null, ...flags } } } });
  },
  scale(scene, chance) {
    if (scene.isRecreating) return;
    scene.setting = { ...scene.setting, size: chance.pick([1, 3, 5]) };
    scene.world.story.say(`>   to ${scene.setting.size}`);
    scene.editCluster({ spec: { replicas: scene.setting.size } });
  },
  growVolumes(scene) {
    if (scene.world.cluster()?.spec.storage.size === '1Gi') scene.editCluster({ spec: { storage: { size: '2Gi' } } });
  },
  enableUsers,
  /** A client adds a role five times a second, for half a minute. */
  addRoles({ world, clients }) {
    for (let ms = 0; ms < 30 * SECOND; ms += 190) world.time.after(ms, () => clients.addRole());
  },
  /** Leases end, one after the other, for half a minute. */
  loseLeases({ world, clients }) {
    for (let ms = 0; ms < 30 * SECOND; ms += 700) world.time.after(ms, () => clients.loseLease());
  },
  writeMuch({ clients }, chance) {
    const replaces = chance.next() < 0.7;
    for (let left = 1 + chance.below(4); left > 0; left--) clients.write(SMALL_QUOTA_BYTES / 4 - 20_000, replaces);
  },
  updateOperator({ world }) {
    world.restartOperator(() => world.release++);
  },
} satisfies Record<string, Deed>;

/** The kubelets are overloaded during a restore, which must not give up for that. */
export const slowKubelet: Deed = (scene, chance) => {
  const { sets, story } = scene.world;
  const machines = sets.pods().flatMap(({ metadata }) => sets.machineOf(metadata.name) ?? []);
  const lateMs = chance.pick([40 * SECOND, machines.length === 1 ? 5 * MINUTE : 100 * SECOND]);
  story.say(`>   by ${lateMs / SECOND} s`);
  scene.orders.hasSlowKubelet = true;
  for (const machine of machines) machine.lateMs = lateMs;
  scene.endAfter(MINUTE, 'slowKubelet', () => {
    for (const machine of machines) machine.lateMs = 0;
  });
  chance.pick([harmlessDeeds.moment, harmlessDeeds.archive])(scene, chance);
};

/** A restore waits for its store, and its author leaves. Clients write on, and the store is repaired much later. */
export const leaveRestore: Deed = (scene, chance) => {
  const { bucket, time } = scene.world;
  const waitMs = chance.pick([12 * MINUTE, 16 * MINUTE]);
  bucket.isAway = true;
  scene.lastsUntil = Math.max(scene.lastsUntil, time.monotonic() + 3 * MINUTE + waitMs);
  // This one fails, which makes the operator check the store.
  harmlessDeeds.archive(scene, chance);
  scene.endAfter(2 * MINUTE, 'the first try', () => {
    harmlessDeeds.archive(scene, chance);
    const [[order], { history }] = [scene.orders.all, scene.acknowledged];
    scene.endAfter(waitMs, 'leaveRestore', () => {
      order!.isLeft = bucket.isAway && scene.acknowledged.history.hash !== history.hash;
      bucket.isAway = false;
    });
  });
};

/** These are a user's right too, but a restore may fail because of them. */
export const disturbingDeeds = {
  compact,
  recover,
  hibernate(scene, chance) {
    scene.editCluster({ spec: { replicas: 0 } });
    const wake = () => scene.editCluster({ spec: { replicas: scene.setting.size } });
    scene.endAfter(pickDuration(chance), 'hibernate', wake);
  },
  pause(scene, chance) {
    scene.editCluster({ spec: { paused: true } });
    scene.endAfter(pickDuration(chance), 'pause', () => scene.editCluster({ spec: { paused: false } }));
  },
  passDays({ world }, chance) {
    const ms = chance.pick([2 * HOUR, 2 * DAY, 31 * DAY]);
    world.story.say(`>   ${ms / HOUR} hours`);
    // An operator that ran on would reckon times from its own clock, which has not moved.
    world.restartOperator(() => world.time.skip(ms));
  },
  /** Deletes the cluster, with its volumes or without, and creates it again. */
  recreate(scene, chance) {
    const { api, sets, story } = scene.world;
    const cluster = scene.world.cluster();
    if (!cluster?.status?.formed || scene.isRecreating) return;
    if ([...sets.machines.values()].some(({ isGone }) => isGone)) return;
    // Volumes fit a new cluster only if it has the members that they know.
    const isSettled = !cluster.status.operation && cluster.status.readyReplicas === scene.setting.size;
    const keepsVolumes = isSettled && chance.next() < 0.5;
    const keepsEngine = keepsVolumes || scene.setting.autoRestore !== undefined;
    const engine = keepsEngine ? scene.setting.engine : chance.pick(['Etcd', 'Embedded'] as const);
    story.say(`>   ${keepsVolumes ? 'on the same volumes' : `with new volumes and ${engine}`}`);
    scene.isRecreating = true;
    api.delete(raftCluster, CLUSTER);
    // A paused cluster has not taken back what Velero restored, so the user deletes that too:
    // docs/recover/rebuild.md#a-namespace-from-velero.
    const set = api.find(statefulSets, CLUSTER);
    if (cluster.spec.paused && set && !controllerOf(set)) {
      api.delete(statefulSets, CLUSTER);
      if (!keepsVolumes) api.delete(configMaps, clusterNames(CLUSTER).config);
    }
    const isGone = () => !scene.world.cluster() && sets.pods().length === 0;
    const create = (): void => {
      story.say('> the cluster is created again');
      scene.isRecreating = false;
      scene.setting = { ...scene.setting, engine };
      if (!keepsVolumes) scene.acknowledged.forget();
      scene.createCluster();
      // A new cluster with a refused flag would get no members at all.
      const same = { storage: cluster.spec.storage, engine: { ...cluster.spec.engine, flags: null } };
      if (keepsVolumes) scene.editCluster({ spec: same });
    };
    when(scene, isGone, () => {
      if (!keepsVolumes) for (const claim of api.all(persistentVolumeClaims)) api.delete(claim, claim.metadata.name);
      when(scene, () => keepsVolumes || api.all(persistentVolumeClaims).length === 0, create);
    });
  },
} satisfies Record<string, Deed>;

/** With this among its deeds, the cluster has `spec.autoRestore`. */
export const applyAgain: Deed = disturbingDeeds.recreate;

/** The policy is lost with the cluster, and comes back long after it. */
export const applyPolicyLate: Deed = (scene, chance) => {
  const { api, story, time } = scene.world;
  const { spec } = api.find(raftSnapshotPolicy, POLICY_NAME) ?? {};
  if (!spec || scene.isRecreating) return;
  disturbingDeeds.recreate(scene, chance);
  if (!scene.isRecreating) return;
  api.delete(raftSnapshotPolicy, POLICY_NAME);
  const lateMs = 3 * SECOND + chance.below(MINUTE);
  const apply = () => {
    story.say('> the policy is applied again');
    api.create(raftSnapshotPolicy, { metadata: { name: POLICY_NAME }, spec });
  };
  const isDue = () => !scene.isRecreating && !api.find(raftSnapshotPolicy, POLICY_NAME);
  when(scene, isDue, () => time.after(lateMs, apply));
};

function putBack(scene: Scene, chance: Chance, target: object): void {
  const revision = pickAny(chance, scene.acknowledged.revisions().slice(-12)) ?? 1;
  const snapshotName = pickAny(chance, scene.world.api.all(raftSnapshot))?.metadata.name ?? 'none';
  const source = chance.next() < 0.6 ? { moment: { clusterName: CLUSTER, revision } } : { snapshotName };
  scene.createRecord(raftRestore, { source, target });
}

/** Restores of a part, and what happens to them. */
export const putBackDeeds = {
  putKeysBack(scene, chance) {
    const safety = chance.next() < 0.3 ? { safetyStoreName: STORE } : {};
    putBack(scene, chance, { keys: { clusterName: CLUSTER, prefix: '/shop/', ...safety } });
  },
  undelete: (scene, chance) => putBack(scene, chance, { objects: { clusterName: CLUSTER, namespaces: ['shop'] } }),
  /** Also with the wrong kind of target. */
  undoPutBack(scene, chance) {
    const { metadata, spec } = pickAny(chance, scene.world.api.all(raftRestore).filter(isPutBack)) ?? {};
    if (!metadata || !spec) return;
    const { newCluster: _, ...same } = spec.target;
    const target = chance.next() < 0.8 ? same : { cluster: { name: CLUSTER } };
    scene.createRecord(raftRestore, { source: { undoOf: metadata.name }, target });
  },
  deleteJob({ world: { api } }, chance) {
    const job = pickAny(
      chance,
      api.all(jobs).filter(({ metadata }) => metadata.name.includes('-put-')),
    );
    if (job) api.delete(jobs, job.metadata.name);
  },
} satisfies Record<string, Deed>;

function editPolicy({ world: { api } }: Scene, spec: object): void {
  if (api.find(raftSnapshotPolicy, POLICY_NAME)) api.patch(raftSnapshotPolicy, POLICY_NAME, { spec });
}

/** What happens to a policy that archives changes, and to its Job. */
export const changesDeeds = {
  editChanges: (scene, chance) => editPolicy(scene, { changes: { keepDays: 1 + chance.below(3) } }),
  suspendPolicy(scene, chance) {
    editPolicy(scene, { suspend: true });
    scene.endAfter(pickDuration(chance), 'suspendPolicy', () => editPolicy(scene, { suspend: false }));
  },
  compactHistory: (scene) => scene.createRecord(raftCompaction, { clusterName: CLUSTER, keepRevisions: 0 }),
  deleteFollowJob({ world, changes }, chance) {
    const job = pickAny(chance, listFollowJobs(world));
    if (!job || !changes) return;
    changes.isUserDeleting = true;
    world.api.delete(jobs, job.metadata.name);
    changes.isUserDeleting = false;
  },
  cutReports(scene, chance) {
    const { followers } = scene.world;
    followers.isCut = true;
    scene.endAfter(pickDuration(chance), 'cutReports', () => {
      followers.isCut = false;
    });
  },
} satisfies Record<string, Deed>;

/** With these, the cluster has a small quota, and a policy that watches it. */
export const quotaDeeds = {
  /** One and a half times the quota, at 1 % of it a second. */
  rewriteKeys: ({ clients }) => clients.rewrite(Math.floor(SMALL_QUOTA_BYTES * 0.03), 50),
} satisfies Record<string, Deed>;

/** Each of these gives members new disks. */
export const diskDeeds = {
  changeStorage(scene, chance) {
    const classes = ['fast', 'fast', 'fast', 'local', 'local', 'missing'].map((storageClassName) => ({
      storageClassName,
    }));
    const storage = chance.pick([...classes, { size: '900Mi' }, { size: '20Mi' }, { size: '1Gi' }]);
    // A cluster that has not formed would begin with such disks.
    if (!scene.world.cluster()?.status?.formed) return;
    scene.world.story.say(`>   ${JSON.stringify(storage)}`);
    scene.editCluster({ spec: { storage } });
  },
  replaceMember(scene, chance) {
    const annotations = {
      [`${REPLACE}${CLUSTER}-${chance.below(scene.setting.size)}`]: scene.world.time.stamp(),
      ...(chance.next() < 0.15 && { [NO_EXTRA_MEMBER]: 'true' }),
    };
    scene.world.story.say(`>   ${JSON.stringify(annotations)}`);
    scene.editCluster({ metadata: { annotations } });
  },
} satisfies Record<string, Deed>;
