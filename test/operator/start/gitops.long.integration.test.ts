/** What people and tools see that wait for our objects, on a real API server, with the real kubectl. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import type { RaftCluster } from '../../../src/api/cluster.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import type { Live, ResourceType } from '../../../src/kube/objects.ts';
import { pageOf } from '../../e2e/pages.ts';
import { newFolder } from '../../setup/folder.ts';
import { type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { kstatus } from './kstatus.ts';

const run = promisify(execFile);
let server: Plane;
let program: string;

beforeAll(async () => {
  program = await tool('kubectl');
  server = await plane('gitops');
}, 1_200_000);

afterAll(async () => {
  await server?.stop();
});

const kubectl = async ({ namespace }: Ground, ...args: string[]): Promise<string> =>
  (await run(program, ['--kubeconfig', server.kubeconfig, '--namespace', namespace, ...args])).stdout;

describe('a run that fails', () => {
  test('ends every wait for its end, and the wait for success fails', () =>
    server.on('waited', async (ground) => {
      const target = { newCluster: { name: 'd', spec: { ...small, replicas: 0 } } };
      const ended = ['wait', '--timeout=30s', 'raftrestore/r'];
      await ground.create(kinds.restore, 'r', { source: { archive: { storeName: 's', key: 'a.snap' } }, target });
      const waits = [
        kubectl(ground, ...ended, '--for=jsonpath={.status.completionTime}'),
        kubectl(ground, ...ended, '--for=condition=Failed'),
        kubectl(ground, ...ended, '--for=condition=Stalled'),
      ];
      for (const said of await Promise.all(waits)) expect(said).toContain('condition met');
      await expect(kubectl(ground, 'wait', '--for=condition=Complete', 'raftrestore/r', '--timeout=0')).rejects.toThrow(
        'condition not met',
      );
      expect(kstatus((await ground.get(kinds.restore, 'r'))!)).toBe('Failed');
    }));
});

describe('a run that has ended', () => {
  test('stays current when its manifest is replaced, or its spec is changed', () =>
    server.on('replaced', async (ground) => {
      const { client, namespace } = ground;
      await ground.create(kinds.cluster, 'c', { ...small, storage: { size: '1Gi' }, replicas: 1 });
      await volumeStore(ground);
      await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
      await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
      const spec = { source: { snapshotName: 'n' }, target: { cluster: { name: 'c' } } };
      const file = join(newFolder(), 'restore.json');
      const save = (spec: object) =>
        writeFileSync(file, JSON.stringify({ apiVersion, kind: 'RaftRestore', metadata: { name: 'r' }, spec }));
      save(spec);
      await kubectl(ground, 'create', '-f', file);
      const before = await ground.condition(kinds.restore, 'r', 'Complete', { status: 'True' });

      // kubectl does not try again if the operator writes at the same moment.
      await ground.stopOperator();
      save({ ...spec, acknowledge: 'late' });
      await kubectl(ground, 'replace', '-f', file);
      await ground.startOperator();
      const after = await ground.until(kinds.restore, 'r', (one) => kstatus(one!) === 'Current');
      expect(after?.metadata.generation).toBeGreaterThan(before.metadata.generation!);
      expect(after?.status?.completionTime).toBe(before.status?.completionTime);
      // kubectl ignores a condition of an earlier generation.
      await kubectl(ground, 'wait', '--for=condition=Complete', 'raftrestore/r', '--timeout=0');

      // The specs of snapshots and compactions cannot change.
      await ground.create(kinds.recovery, 'v', { clusterName: 'c' });
      const ended = await ground.until(kinds.recovery, 'v', (one) => one?.status?.completionTime !== undefined);
      await client.patch(kinds.recovery, { namespace, name: 'v' }, { spec: { acknowledge: 'late' } });
      const changed = await ground.until(kinds.recovery, 'v', (one) => one?.status?.observedGeneration === 2);
      expect(kstatus(changed!)).toBe(kstatus(ended!));
    }));
});

describe('a cluster', () => {
  /** The type, status and last transition of each condition. */
  const transitions = (cluster: Live<RaftCluster>) =>
    cluster.status?.conditions?.map(
      ({ type, status, lastTransitionTime }) => `${type} ${status} ${lastTransitionTime}`,
    );

  test('is in progress before an operator has seen it, current when it serves and when it hibernates; a restart of the operator changes nothing', () =>
    server.on('life', async (ground) => {
      const { client, namespace } = ground;
      await volumeStore(ground);
      await ground.stopOperator();
      await ground.create(kinds.cluster, 'c', { ...small, replicas: 1 });
      await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
      expect(kstatus((await ground.get(kinds.cluster, 'c'))!)).toBe('InProgress');
      expect(kstatus((await ground.get(kinds.snapshot, 'n'))!)).toBe('InProgress');
      await ground.startOperator();
      const serves = await ground.until(kinds.cluster, 'c', (one) => one !== undefined && kstatus(one) === 'Current');
      expect(serves?.status?.membersReady).toBe('1/1');
      await kubectl(ground, 'wait', '--for=jsonpath={.status.completionTime}', 'raftsnapshot/n', '--timeout=60s');
      expect(kstatus((await ground.get(kinds.snapshot, 'n'))!)).toBe('Current');

      const before = (await ground.get(kinds.cluster, 'c'))!;
      // The store counts its archives, so its status changes with the order below.
      const versions = async () => [
        (await ground.get(kinds.store, 'archives'))?.status?.conditions,
        (await ground.get(kinds.snapshot, 'n'))?.metadata.resourceVersion,
      ];
      const written = await versions();
      await ground.stopOperator();
      await ground.startOperator();
      // When the operator has completed this order it has reconciled every object.
      await ground.create(kinds.snapshot, 'later', { clusterName: 'c', storeName: 'archives' });
      await ground.condition(kinds.snapshot, 'later', 'Complete', { status: 'True' });
      expect(transitions((await ground.get(kinds.cluster, 'c'))!)).toEqual(transitions(before));
      expect(await versions()).toEqual(written);

      await client.patch(kinds.cluster, { namespace, name: 'c' }, { spec: { replicas: 0 } });
      const asleep = await ground.until(
        kinds.cluster,
        'c',
        (one) => one?.status?.observedGeneration === one?.metadata.generation && kstatus(one!) === 'Current',
      );
      expect(asleep?.status).toMatchObject({ membersReady: '0/0', replicas: 0 });
      await kubectl(ground, 'wait', '--for=condition=Ready', 'raftcluster/c', '--timeout=5s');
    }));
});

describe("the manual's Kustomization for Flux", () => {
  test('waits for nothing that a failing store holds back', () =>
    server.on('flux', async (ground) => {
      const manifest = pageOf('examples/gitops/flux-clusters.yaml');
      const { wait, healthChecks } = parse(manifest).spec as { wait?: boolean; healthChecks: { kind: string }[] };
      await ground.create(kinds.cluster, 'demo', { ...small, replicas: 1 });
      await ground.condition(kinds.cluster, 'demo', 'Ready', { status: 'True' });
      await ground.create(kinds.store, 'demo', { volume: { claimName: 'deleted' } });
      await ground.create(kinds.policy, 'demo', { clusterName: 'demo', storeName: 'demo', schedule: '0 0 * * *' });
      await ground.condition(kinds.store, 'demo', 'Ready', { reason: 'ClaimNotFound' });
      await ground.condition(kinds.policy, 'demo', 'Ready', { reason: 'StoreNotReady' });
      await ground.condition(kinds.cluster, 'demo', 'BackedUp', { reason: 'StoreNotReady' });

      const applied = [kinds.cluster, kinds.store, kinds.policy] as ResourceType[];
      const judge = (types: readonly ResourceType[]) =>
        Promise.all(types.map(async (type) => kstatus((await ground.get(type, 'demo'))!)));
      expect((await judge(applied)).map((verdict) => verdict === 'Current')).toEqual([true, false, false]);
      // With `wait`, Flux ignores `healthChecks`, and waits for all that it has applied.
      const awaited = applied.filter(({ kind }) => wait || healthChecks.some((check) => check.kind === kind));
      expect(await judge(awaited)).toEqual(['Current']);
    }));
});
