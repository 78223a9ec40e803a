/** Whether all has come to rest after the faults, and whether the cluster's status is true then. */

import { findCondition } from '../../../../src/api/conditions.ts';
import { raftSnapshotPolicy } from '../../../../src/api/kinds.ts';
import { persistentVolumeClaims } from '../../../../src/kube/kinds.ts';
import { holderName } from '../../../../src/operator/resources/replacement/lock.ts';
import { findContradiction } from '../../../operator/health/screens.ts';
import { claimOf } from '../kubernetes/stateful-sets.ts';
import { takesWrites, votersOf } from '../members/state.ts';
import { completeOf, hasEnded, recordKinds, stateOf } from '../records.ts';
import type { Failure, FailureKind } from '../story.ts';
import { SECOND } from '../time.ts';
import { dataOn, type World } from '../world.ts';
import { findUnarchived } from './changes.ts';
import { findSilentPressure } from './near-quota.ts';
import { findOldDisk } from './new-disks.ts';
import type { Promises } from './promises.ts';
import { findWrongClient } from './raft-clients.ts';
import { listAround } from './screens.ts';

/** States of a record that waits for something which only a person can provide. */
const waitsForPerson = /NotFound$|^WaitingForRestore$|^VolumesTooSmall$/;

export const REST_MS = 30 * SECOND;
/** The status of a cluster follows its revision once a minute, and a store is checked now and then. */
const MAX_WRITES_AT_REST = 2;

/** Faults that stay. With them the operator cannot make the cluster whole, but must keep it serving. */
export interface Handicaps {
  readonly isSpecRefused: boolean;
  readonly isMachineGone: boolean;
}

/** What keeps the world from rest. Undefined if nothing does. */
export function findUnrest(world: World, { isSpecRefused, isMachineGone }: Handicaps): Failure | undefined {
  const { api, members, apiLink, time } = world;
  const cluster = world.cluster();
  const { operation, conditions, readyReplicas } = cluster?.status ?? {};
  const records = recordKinds.flatMap((kind) => api.all(kind));
  const holder = records.find((record) => holderName(record) === operation?.holder);
  const open = records.filter((record) => !hasEnded(record));
  const unrest = (kind: FailureKind, where?: string): Failure => {
    const lock = holder ? `${holder.kind} ${stateOf(holder)}` : (operation?.type ?? 'no lock');
    const handicaps = [...(isSpecRefused ? ['spec refused'] : []), ...(isMachineGone ? ['machine gone'] : [])];
    const words = [
      `cluster: ${findCondition(conditions, 'Ready')?.message}`,
      ...(operation ? [`lock: ${operation.message}`] : []),
      ...open.map((record) => `${record.metadata.name}: ${stateOf(record)}: ${completeOf(record)?.message}`),
    ];
    const cause = [where ?? lock, ...crashesIn(world), ...handicaps].join(', ');
    return { kind, cause, details: words.map((line) => `\n          ${line}`).join('') };
  };
  const leader = members.leaders().find(({ data }) => takesWrites(data.state));
  if (!cluster || !leader) return unrest('never-serves');
  const isHandicapped = isSpecRefused || isMachineGone;
  if (isHandicapped ? operation?.holder !== undefined : operation) return unrest('lock-kept');
  const wrongClient = findWrongClient(world, leader.data.state.users);
  if (wrongClient || isHandicapped) return wrongClient;
  const counts = [members.all(), members.groupOf(leader), votersOf(leader.data.state)].map(({ length }) => length);
  if ([readyReplicas, ...counts].some((count) => count !== cluster.spec.replicas)) return unrest('never-whole');
  // A compaction spares the history that a restore needs, also while that restore waits for a person.
  const isHistoryKept = open.some((record) => stateOf(record) === 'VolumesTooSmall');
  const mayWait = (state = '') => waitsForPerson.test(state) || (isHistoryKept && state === 'WaitingForSnapshot');
  const stuck = open.find((record) => !mayWait(stateOf(record)));
  if (stuck) return unrest('never-ends', `${stuck.kind} ${stateOf(stuck)}`);
  const oldDisk = findOldDisk(world);
  if (oldDisk) return oldDisk;
  const unarchived = findUnarchived(world);
  if (unarchived) return unarchived;
  const pressure = findSilentPressure(world);
  if (pressure) return pressure;
  const writes = apiLink.writes.filter(({ at }) => at > time.monotonic() - REST_MS);
  // The figures of archived changes have their own turn, once a minute.
  const ofPolicy = writes.find(({ what }) => what.endsWith(raftSnapshotPolicy.kind));
  const others = writes.filter((write) => write !== ofPolicy);
  const isRestless = others.length > MAX_WRITES_AT_REST || others.some(({ what }) => what === ofPolicy?.what);
  return isRestless ? unrest('never-rests', others.at(-1)!.what) : undefined;
}

/** The codes with which containers end again and again. */
function crashesIn({ sets }: World): string[] {
  const codes = sets
    .pods()
    .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
    .filter(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff')
    .map(({ lastState }) => lastState?.terminated?.message?.trimEnd().split('\n').at(-1) ?? '')
    .map((words) => /[A-Z_]{5,}|(?<="msg":")[^"]*/.exec(words)?.[0].replace(/\b1\w{7}\b/, 'ID') ?? 'killed');
  return [...new Set(codes)].sort();
}

/** Call it at rest, when the status has had time to follow. */
export function checkStatusAtRest(world: World, promises: Promises): void {
  const { story, members, sets, api } = world;
  const { lineage = 1, clusterId, keptAside = [] } = world.cluster()!.status!;
  const { data } = members.leaders().find((leader) => takesWrites(leader.data.state))!;
  if (data.lineage !== lineage || data.clusterId !== clusterId) {
    const details = `it says ${lineage} and ${clusterId}, and members have ${data.lineage} and ${data.clusterId}`;
    story.fail('untrue-status', 'the lineage or ID of the cluster', details);
  }
  const contradiction = findContradiction(world.cluster()!, listAround(world), world.time.now());
  if (contradiction) story.fail('untrue-status', 'two screens contradict each other', contradiction);
  for (const kept of keptAside.filter((each) => promises.holds(each.lineage)))
    for (const name of kept.members ?? []) {
      const claim = api.find(persistentVolumeClaims, claimOf(name));
      if (!claim || claim.metadata.creationTimestamp >= kept.since) continue;
      if (!dataOn(sets.machineOf(name)!).some((each) => each.lineage === kept.lineage))
        story.fail('untrue-status', 'data are not kept aside', `${name} lacks lineage ${kept.lineage}`);
    }
}
