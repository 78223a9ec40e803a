/**
 * The order in which a restore's plan is carried out, and the requests to the server before a restore fails for good.
 */
import { expect, test } from '@jest/globals';
import type { RaftCluster } from '../../../src/api/cluster.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { RaftRestore, RaftRestoreStatus } from '../../../src/api/restore.ts';
import { ApiError } from '../../../src/kube/errors.ts';
import { type KubeObject, keyOf, type Live } from '../../../src/kube/objects.ts';
import { OUTCOME } from '../../../src/operator/resources/conditions/outcome.ts';
import { restoreController } from '../../../src/operator/restores/restore-controller.ts';
import { contextOf, fakeDependencies } from '../resources/fake-dependencies.ts';
import {
  archiveResult,
  clusterOf,
  completeJob,
  condition,
  endedPod,
  jobOf,
  ownerOf,
  restoreOf,
  storeOf,
  view,
} from '../resources/objects.ts';

interface Around {
  readonly jobs?: readonly Live[];
  readonly pods?: readonly Live[];
  /** A cluster that the server has and no cache contains yet. */
  readonly unseen?: Live<RaftCluster>;
  readonly cached?: readonly Live<RaftCluster>[];
  /** The first request that the server refuses. */
  readonly fails?: string;
  /** The errors for creations, in order. Later ones succeed. */
  readonly refusals?: readonly Error[];
  readonly looks?: number;
}

/** Reconciles `times` times. Returns the requests in order, and the restore afterwards. */
async function look(restore: Live<RaftRestore>, around: Around = {}) {
  const { jobs = [], pods = [], cached = [], unseen, fails, refusals = [], looks = 1 } = around;
  const sent: string[] = [];
  const send = (what: string) => {
    sent.push(what);
    if (what === fails) throw new Error('the connection broke');
  };
  const restores = view(restore);
  const refused = [...refusals];
  /** The server refuses a write that is based on an older version. */
  const next = ({ metadata }: KubeObject): Live['metadata'] => {
    const { resourceVersion, ...held } = restores.get(keyOf(restore))!.metadata;
    if (metadata.resourceVersion !== resourceVersion) throw new ApiError('PUT raftrestores', 409);
    return { ...held, resourceVersion: `${Number(resourceVersion) + 1}` };
  };
  const deps = fakeDependencies({
    client: {
      replace: async (_: unknown, object: KubeObject) => {
        send('status');
        return { ...object, metadata: next(object) };
      },
      patch: async (type: KubeObject, _: unknown, patch: unknown) => {
        const isOutcome = JSON.stringify(patch).includes(OUTCOME);
        send(isOutcome ? 'outcome' : `${type.kind} patch`);
        return isOutcome ? restores.get(keyOf(restore)) : jobs[0];
      },
      create: async (type: KubeObject, object: KubeObject) => {
        send(`${type.kind} create`);
        const refusal = refused.shift();
        if (refusal) throw refusal;
        return object;
      },
      find: async () => unseen,
    },
    views: {
      restores,
      clusters: view(...cached),
      stores: view(storeOf()),
      jobs: view(...jobs),
      pods: view(...pods),
    },
  });
  const { definition, close } = restoreController(deps);
  for (let each = 0; each < looks; each++) await definition.reconcile(keyOf(restore), contextOf(deps)).catch(() => {});
  close();
  return { sent, status: (restores.get(keyOf(restore)) as Live<RaftRestore>).status };
}

const source = { archive: { storeName: 's', key: archiveResult.key } };
const verified: RaftRestoreStatus = {
  archive: { storeName: 's', key: archiveResult.key, revision: 7, keys: 5, hash: '0badcafe', engine: 'Embedded' },
  conditions: [condition('Verified', 'True', 'ArchiveWhole')],
};

test('the result of a verification is recorded before its Job may be deleted', async () => {
  const job = jobOf('r-verify', ownerOf('RaftRestore', 'r'), completeJob);
  const around = { jobs: [job], pods: [endedPod(job, JSON.stringify(archiveResult))] };
  expect((await look(restoreOf(source, {}), around)).sent).toEqual(['status', 'Job patch']);
  expect((await look(restoreOf(source, {}), { ...around, fails: 'status' })).sent).toEqual(['status']);
});

test('a cluster is created only from a recorded archive', async () => {
  expect((await look(restoreOf(source, {}))).sent).toEqual(['status', 'Job create']);
  expect((await look(restoreOf(source, {}), { fails: 'status' })).sent).toEqual(['status']);
  expect((await look(restoreOf(source, verified))).sent).toEqual(['RaftCluster create']);
});

test('a cluster that Kubernetes refuses for now is tried again, and an invalid one ends the restore', async () => {
  const refusals = [new ApiError('POST raftclusters', 403), new ApiError('POST raftclusters', 422)];
  const { sent, status } = await look(restoreOf(source, verified), { refusals, looks: 2 });
  expect(sent).toEqual(['RaftCluster create', 'status', 'RaftCluster create', 'outcome', 'status']);
  expect(findCondition(status?.conditions, 'Complete')).toMatchObject({ reason: 'Rejected' });
});

test('a cluster that no cache contains yet is not taken for deleted, which would end the restore for good', async () => {
  const restore = restoreOf(source, { ...verified, clusterName: 'c2' });
  const annotations = { 'raftsman.dev/restore-uid': restore.metadata.uid };
  const there = await look(restore, { unseen: clusterOf('c2', {}, undefined, { annotations }) });
  expect(there.status?.completionTime).toBeUndefined();
  const gone = await look(restore);
  expect(gone.status?.completionTime).toBeDefined();
  expect(gone.sent).toEqual(['outcome', 'status']);
});

test('a restore that has the lock goes on only if the API server still has its cluster', async () => {
  const operation = { type: 'Restore', holder: 'RaftRestore/r', since: '2026-11-22T02:13:00Z' } as const;
  const { spec, ...rest } = restoreOf(source, { ...verified, orderedFor: { uid: 'uid-of-c', lineage: 1 } });
  const restore = {
    ...rest,
    spec: { ...spec, target: { ...spec.target, cluster: { name: 'c' } } },
  } as Live<RaftRestore>;
  const cluster = clusterOf('c', {}, { operation });
  const sentWith = async (unseen?: Live<RaftCluster>) => (await look(restore, { cached: [cluster], unseen })).sent;
  expect(await sentWith(cluster)).toContain('status');
  expect(await sentWith()).toEqual([]);
  expect(await sentWith(clusterOf('c', {}, {}, { uid: 'next' }))).toEqual([]);
});
