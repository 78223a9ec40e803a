/** One world with its checks, and what its users remember. Deeds act on it. */

import type { EngineType } from '../../../src/api/engine.ts';
import { raftCluster, raftSnapshotPolicy, raftSnapshotStore } from '../../../src/api/kinds.ts';
import type { ResourceType } from '../../../src/kube/objects.ts';
import { Acknowledged } from './checks/acknowledged.ts';
import { addBurstPolicies, checkBursts } from './checks/bursts.ts';
import { ChangesCheck, POLICY_NAME } from './checks/changes.ts';
import { ComeBacks } from './checks/come-backs.ts';
import { checkFirstStarts } from './checks/first-start.ts';
import { checkLock } from './checks/lock.ts';
import { addQuotaPolicy } from './checks/near-quota.ts';
import { checkCopies } from './checks/new-disks.ts';
import { Orders } from './checks/orders.ts';
import { Promises } from './checks/promises.ts';
import { checkPutBacks } from './checks/put-backs.ts';
import { checkLastingCredentials, checkOpenWatches, checkRaftClients } from './checks/raft-clients.ts';
import { Clients } from './clients.ts';
import type { Saved } from './come-back.ts';
import { RETENTION_FLAG } from './members/members.ts';
import { narrate } from './narrate.ts';
import { SECOND } from './time.ts';
import { CLUSTER, STORE, TENANT, World } from './world.ts';

/** What a cluster has whose clients write in bursts. */
export interface Bursts {
  /** Its members compact by themselves. 0: they do not. */
  readonly retentionSeconds: number;
  /** A policy defragments it, and has these other fields. */
  readonly policy?:
    | { readonly keepRevisions?: number; readonly nearQuota?: { readonly keepSeconds: number } }
    | undefined;
  /** A policy takes snapshots, and archives no changes. */
  readonly hasSnapshots: boolean;
}

/** The cluster with which a run begins. */
export interface Setting {
  readonly engine: EngineType;
  readonly size: number;
  /** It has certificates, so its users can be turned on. */
  readonly hasTls: boolean;
  /** A few large writes fill its quota. */
  readonly hasSmallQuota: boolean;
  /** It has a maintenance window that never opens during a run. */
  readonly hasWindow: boolean;
  /** A policy archives its changes. */
  readonly hasChanges: boolean;
  /** A policy compacts it near its quota. Alone: only `rewriteKeys` happens. */
  readonly quotaPolicy?: 'Alone' | 'AmongOthers';
  /** Only `burstDeeds` happen. */
  readonly bursts?: Bursts;
  /** The mode of its `spec.autoRestore`. */
  readonly autoRestore?: 'Automatic' | 'Confirm';
  /** Applications have RaftClients, also in another namespace. */
  readonly hasClients?: boolean;
  /** What its manifest says of users by now, if it has RaftClients. */
  readonly users?: { readonly enabled: boolean };
}

export const SMALL_QUOTA_BYTES = 64 << 20;

export class Scene {
  readonly world: World;
  readonly orders: Orders;
  readonly acknowledged: Acknowledged;
  readonly promises: Promises;
  readonly comeBacks: ComeBacks;
  /** A user is about to delete the Secret of this RaftClient. */
  readonly excuseClient: (name: string) => void;
  readonly clients: Clients;
  /** Absent without a policy. */
  readonly changes: ChangesCheck | undefined;
  /** What the user wants now. The cluster has this size unless it hibernates. */
  setting: Setting;
  /** The user has deleted the cluster, and creates it again once it is gone. */
  isRecreating = false;
  /** The objects of the namespace are lost, and have not all come back. Users wait for that. */
  isAway = false;
  /** The objects of the namespace as they were before the first deed. */
  firstBackup: readonly Saved[] = [];
  /** Faults do not end early before this time of the monotonic clock. */
  lastsUntil = 0;
  /** What ends each fault, pause or hibernation that still lasts. */
  readonly #endings = new Set<() => void>();
  #names = 0;

  constructor(seed: number, setting: Setting) {
    const world = new World(seed);
    narrate(world);
    this.world = world;
    this.setting = setting;
    this.orders = new Orders(world);
    checkLock(world);
    this.comeBacks = new ComeBacks(world);
    this.acknowledged = new Acknowledged(world, this.orders, checkFirstStarts(world));
    this.promises = new Promises(world);
    checkCopies(world, this.promises);
    if (setting.hasClients) checkRaftClients(world, this.orders);
    checkOpenWatches(world, this.orders);
    this.excuseClient = checkLastingCredentials(world);
    this.clients = new Clients(world, this.acknowledged);
    world.writePlan = checkPutBacks(world, () => this.clients.writeAsJob());
    world.api.create(raftSnapshotStore, { metadata: { name: STORE }, spec: { s3: { bucket: 'archives' } } });
    if (setting.quotaPolicy) {
      addQuotaPolicy(world, setting.quotaPolicy === 'Alone');
      // A restore may fail because its moment is compacted.
      this.orders.hasFault = true;
    }
    if (setting.bursts) {
      addBurstPolicies(world, setting.bursts);
      checkBursts(world, setting.bursts);
    }
    if (!setting.hasChanges) return;
    this.changes = new ChangesCheck(world);
    const spec = { clusterName: CLUSTER, storeName: STORE, schedule: '0 0 29 2 *', changes: {} };
    world.api.create(raftSnapshotPolicy, { metadata: { name: POLICY_NAME }, spec });
  }

  createCluster(): void {
    const { engine: type, size, hasTls, hasSmallQuota, hasWindow, autoRestore, hasClients, users } = this.setting;
    const { retentionSeconds = 0 } = this.setting.bursts ?? {};
    const spec = {
      replicas: size,
      engine: {
        type,
        ...(hasSmallQuota && { quotaBytes: SMALL_QUOTA_BYTES }),
        ...(retentionSeconds > 0 && { flags: { [RETENTION_FLAG]: `${retentionSeconds}s` } }),
        ...(users && { [type.toLowerCase()]: { users } }),
      },
      tls: { mode: hasTls ? 'Managed' : 'Disabled' },
      storage: { size: '1Gi' },
      ...(hasWindow && { maintenanceWindow: { schedule: '0 3 31 12 *' } }),
      ...(autoRestore && { autoRestore: { storeName: STORE, mode: autoRestore } }),
      ...(hasClients && { allowedClients: [{ namespace: TENANT, prefix: '/shop/', permission: 'ReadWrite' }] }),
    };
    this.world.api.create(raftCluster, { metadata: { name: CLUSTER }, spec });
  }

  /** A merge patch. Does nothing while there is no cluster. */
  editCluster(patch: object): void {
    if (this.world.cluster()) this.world.api.patch(raftCluster, CLUSTER, patch);
  }

  createRecord(type: ResourceType, spec: object, name = `${type.kind.slice(4).toLowerCase()}${++this.#names}`): void {
    this.world.story.say(`>   ${name}: ${JSON.stringify(spec)}`);
    this.world.api.create(type, { metadata: { name }, spec });
  }

  /** Calls `end` after this time, or when all faults end. */
  endAfter(ms: number, what: string, end: () => void): void {
    const ending = (): void => {
      if (this.isAway) return void this.world.time.after(SECOND, ending);
      if (!this.#endings.delete(ending)) return;
      this.world.story.say(`> end of ${what}`);
      end();
    };
    this.#endings.add(ending);
    this.world.time.after(ms, ending);
  }

  endFaults(): void {
    for (const ending of [...this.#endings]) ending();
  }
}
