/** What restores and clusters do and say while their archive server does not serve, or has no client. */

import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { nameServer } from '../../../src/operator/archive-server/archive-server.ts';
import { makeServerJob } from '../../../src/operator/archive-server/server-objects.ts';
import { planFirstServer } from '../../../src/operator/clusters/managed/first-archive-server.ts';
import { restoreStuck } from '../../../src/operator/health/findings/members.ts';
import { takeLock } from '../../../src/operator/resources/replacement/lock.ts';
import { planInPlace } from '../../../src/operator/restores/in-place/in-place-plan.ts';
import { afterServerStart } from '../../../src/operator/restores/in-place/served-archive.ts';
import type { RestorePlan } from '../../../src/operator/restores/restore-types.ts';
import {
  clusterOf,
  condition,
  formedStatus,
  jobPod,
  memberPod,
  meta,
  now,
  restoreOf,
  settings,
  snapshotOf,
  storeOf,
} from '../resources/objects.ts';

const ago = (seconds: number) => timestamp(new Date(now.getTime() - seconds * 1000));
const store = storeOf('s', true, { volume: { claimName: 'archives' } });
const archive = { key: 'default/c/n.snap', storeName: 's', revision: 40 };
const ordered = restoreOf({ snapshotName: 'n' }, { archive, orderedFor: { uid: 'uid-of-c', lineage: 1 } });
const restore = { ...ordered, spec: { ...ordered.spec, target: { cluster: { name: 'c' } } } };
const served = { owner: restore, cluster: clusterOf(), store, archive };
const server = { ...served, name: nameServer(served) };
const manifest = makeServerJob(server, settings);
const job = { ...manifest, metadata: { ...manifest.metadata, ...meta(server.name) }, status: {} } as never;
const withConditions = (ready: string, containers: string) => ({
  ...jobPod(job, {
    phase: 'Running',
    conditions: [
      { type: 'Ready', status: ready },
      { type: 'ContainersReady', status: containers },
    ],
  }),
  spec: { nodeName: 'node-2' },
});
const unscheduled = (message: string, seconds = 0) => ({
  phase: 'Pending' as const,
  conditions: [
    { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message, lastTransitionTime: ago(seconds) },
  ],
});
const completeIn = ({ actions }: RestorePlan) =>
  findCondition(actions.find((action) => action.kind === 'status')?.status.conditions, 'Complete');
const taint = /node node-2, which does not answer.*kubectl taint node node-2 node.kubernetes.io\/out-of-service/;

describe('a restore in place', () => {
  const seen = { restore, target: clusterOf(), store, jobs: [job], settings, disks: [], inherited: [] };
  const waitOf = (pod: object, safetySeconds: number) => {
    const safety = snapshotOf('r-before', {}, { completionTime: ago(safetySeconds) });
    return completeIn(afterServerStart({ ...seen, pods: [pod], safety } as never, now, () => ({ actions: [] })));
  };

  test('fails before it begins if its safety snapshot has aged while its Job could not start', () => {
    const stuck = jobPod(job, unscheduled('no room'));
    expect(waitOf(stuck, 599)).toMatchObject({ reason: 'JobStarting' });
    expect(waitOf(stuck, 601)).toMatchObject({
      reason: 'Failed',
      message: expect.stringMatching(/no room.*Nothing was changed/),
    });
    expect(waitOf(withConditions('False', 'False'), 601)).toMatchObject({ reason: 'JobStarting' });
  });

  test('says how to find the pod that has a ReadWriteOncePod claim', () => {
    const words =
      '1 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod';
    const { message } = waitOf(jobPod(job, unscheduled(words)), 0)!;
    expect(message).toContain('"kubectl describe pvc" names that pod');
    expect(message).not.toContain('spec.podTemplate');
  });

  test('names the dead node of its Job while clients are kept out, and so does the status of its cluster', () => {
    const replacement = {
      step: 'Replacing',
      since: ago(100),
      server: server.name,
      before: { lineage: 1 },
      lineage: { number: 2, members: ['c-0', 'c-1', 'c-2'] },
    };
    const status = { ...restore.status, replacement, conditions: [condition('Complete', 'False', 'Replacing')] };
    const { operation } = takeLock(restore, { type: 'Restore', message: '' }, now) as never;
    const target = clusterOf('c', {}, { ...formedStatus, lineage: 2, operation });
    const pods = [withConditions('False', 'True')];
    const complete = completeIn(planInPlace({ ...seen, restore: { ...restore, status }, target, pods } as never, now))!;
    expect(complete.message).toMatch(taint);
    const stuck = {
      id: restoreStuck.id,
      weight: restoreStuck.weight,
      title: '',
      message: 'of the members',
      command: '',
      about: 'RaftRestore/r',
    } as const;
    const run = { ...restore, status: { ...status, conditions: [complete] } } as never;
    expect(restoreStuck.withItsCause(stuck, [run]).message).toMatch(taint);
  });
});

test.each<[string, readonly (number | undefined)[], string, number | undefined]>([
  ['have no pods yet', [], 'createServer', undefined],
  ['have had no node for a moment', [5, 20], 'createServer', 55_000],
  ['have had no node for a minute', [60, 90], 'deleteServer', undefined],
  ['have no node but for one', [90, undefined], 'createServer', undefined],
])('if the members of a new cluster %s, its server stays or goes', (_, waits, kind, recheckMs) => {
  const pods = waits.map((seconds, at) => ({
    ...memberPod('c', at),
    ...(seconds && { status: unscheduled('no room', seconds) }),
  }));
  const serving = { jobs: [job], pods: [withConditions('True', 'True')], servers: [server.name] };
  const plan = planFirstServer(
    { cluster: clusterOf(), pods, serving, settings } as never,
    { start: { server } } as never,
    now,
  );
  expect([plan.actions.map((action) => action.kind), plan.recheckMs, plan.blocked]).toEqual([
    [kind],
    recheckMs,
    undefined,
  ]);
});
