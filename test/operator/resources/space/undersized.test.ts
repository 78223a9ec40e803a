import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import { findCondition } from '../../../../src/api/conditions.ts';
import { readAveragePut } from '../../../../src/engines/etcd-quota.ts';
import { planCluster } from '../../../../src/operator/clusters/managed/cluster-plan.ts';
import { findUndersized } from '../../../../src/operator/resources/space/undersized.ts';
import { VersionCounts } from '../../../../src/operator/resources/space/version-counts.ts';
import { manualClock } from '../../../base/manual-clock.ts';
import { running } from '../../clusters/managed/scene.ts';
import { fakeDependencies } from '../fake-dependencies.ts';
import { clusterOf, diskOf, formedStatus, memberPod, now, settings } from '../objects.ts';

const limitTo = (memory: string) => ({ resources: { limits: { memory } } });

test.each([
  ['Embedded', 0.001, 1_000, undefined, '16Mi', undefined],
  ['Embedded', 0.005, 5_000, '128Mi', '1Gi', undefined],
  ['Embedded', 2.1, 9_000_000, undefined, '10Gi', undefined],
  ['Embedded', 2.1, 500_000, '1Gi', '13Gi', undefined],
  ['Embedded', 5, 1_550_000, '1Gi', '27Gi', /^MemoryLow .*limits\.memory is 1Gi\..*Set the limit to 3Gi/],
  ['Embedded', 5, 1_550_000, '2Gi', '27Gi', undefined],
  ['Embedded', 5, 1_550_000, '2Gi', '15Gi', /^DiskLow spec\.storage\.size is 15Gi.*Set the size to 24Gi/],
  ['Etcd', 5, 1_200_000, '6Gi', '15Gi', undefined],
  ['Etcd', 5, 1_200_000, '512Mi', '15Gi', /^MemoryLow/],
  ['Etcd', 5, 1_200_000, '6Gi', '8Gi', /^DiskLow/],
  ['Etcd', 0, 0, undefined, '220Mi', /^DiskLow .*Set the size to 768Mi\. A full quota needs 6Gi/],
  ['Etcd', 0.067, 0, undefined, '1Gi', undefined],
])(
  '%s with %d GB in %i versions, a limit of %s and disks of %s: %s',
  (type, gigabytes, versions, memory, size, said) => {
    const spec = { engine: { type }, storage: { size }, ...(memory && { podTemplate: limitTo(memory) }) };
    const cluster = clusterOf('c', spec, { sizeBytes: gigabytes * 1e9 });
    const found = findUndersized({ cluster, settings, load: { versions }, disks: [diskOf('c', 0, 't', true)] });
    expect(found && `${found.reason} ${found.message}`).toEqual(said && expect.stringMatching(said));
  },
);

test.each([
  ['Etcd', 1e6, '400Mi', '1Gi', /^MemoryLow .*keeps its log in memory.*Set the limit to 3Gi/],
  ['Etcd', 1e6, '3Gi', '1Gi', undefined],
  ['Etcd', 1e6, undefined, '600Mi', /^DiskLow/],
  ['Etcd', 1e5, '400Mi', '600Mi', undefined],
  ['Embedded', 1e6, '400Mi', '600Mi', undefined],
])(
  '%s rewrites one key of %i bytes, with a limit of %s and disks of %s: %s',
  async (type, bytes, memory, size, said) => {
    const spec = { engine: { type, quotaBytes: 2 ** 25 }, storage: { size }, podTemplate: memory && limitTo(memory) };
    const cluster = clusterOf('c', spec, { sizeBytes: 23e6 });
    const clock = manualClock();
    const engine = { countVersions: async () => 1, readValueBytes: async () => bytes };
    const counts = new VersionCounts(fakeDependencies({ clock, engine }), () => {});
    const ask = () => counts.ask(cluster, [memberPod('c', 0)]);
    ask();
    await clock.advance(100);
    const found = findUndersized({ cluster, settings, load: ask(), disks: [diskOf('c', 0, 't', true)] });
    counts.close();
    expect(found && `${found.reason} ${found.message}`).toEqual(said && expect.stringMatching(said));
  },
);

test('a volume that is larger than its claim counts with its own size', () => {
  const cluster = clusterOf('c', { storage: { size: '1Gi' } }, { sizeBytes: 1e9 });
  const disks = [{ ...diskOf('c', 0, 't', true), status: { capacity: { storage: '10Gi' } } }];
  expect(findUndersized({ cluster, settings, disks })).toBeUndefined();
});

test.each(['Embedded', 'Etcd'])('%s: data that only an enlarged volume holds could not be rebuilt', (type) => {
  const disks = [{ ...diskOf('c', 0, 't', true), status: { capacity: { storage: '2Gi' } } }];
  const find = (size: string, sizeBytes: number) =>
    findUndersized({
      cluster: clusterOf('c', { engine: { type }, storage: { size } }, { sizeBytes }),
      settings,
      disks,
    });
  expect(find('64Mi', 80e6)).toMatchObject({
    reason: 'NewDiskTooSmall',
    message: expect.stringMatching(
      /^spec\.storage\.size is 64Mi.*a rebuild.*would be refused.*Set the size to (768Mi|1Gi)$/,
    ),
  });
  expect([find('64Mi', 64 * 2 ** 20), find('1Gi', 80e6)]).toEqual([undefined, undefined]);
});

test("the chart's limit counts too. The warning comes once, stays while no member counts, and ends with fewer keys", () => {
  const plan = (versions: number | undefined, before: RaftClusterStatus) => {
    const observed = {
      ...running({ spec: { podTemplate: limitTo('256Mi') } }),
      cluster: running({ status: before }).cluster,
      settings: { ...settings, pods: limitTo('256Mi') },
      load: versions ? { versions } : undefined,
    };
    const { actions } = planCluster(observed, now);
    const status = actions.find((action) => action.kind === 'status')?.status ?? before;
    const isTold = JSON.stringify(actions.filter(({ kind }) => kind === 'event')).includes('MemoryLow');
    return { status, isTold, reason: findCondition(status.conditions, 'Undersized')?.reason };
  };
  const { status, isTold } = plan(1e6, formedStatus);
  expect([isTold, status.health?.state, status.health?.summary]).toEqual([
    true,
    'NeedsYou',
    'Members need more memory',
  ]);
  expect(plan(undefined, status)).toMatchObject({ isTold: false, reason: 'MemoryLow' });
  expect(plan(1_000, status).reason).toBeUndefined();
});

test('members count once they have some data, also without a limit, and again when their data have grown', async () => {
  const clock = manualClock();
  let calls = 0;
  const counts = new VersionCounts(
    fakeDependencies({ clock, engine: { countVersions: async () => ++calls } }),
    () => {},
  );
  const countAt = async (sizeBytes: number, podTemplate: object = limitTo('1Gi')) => {
    const ask = () => counts.ask(clusterOf('c', { podTemplate }, { sizeBytes }), [memberPod('c', 0)]);
    ask();
    await clock.advance(100);
    return ask()?.versions;
  };
  expect([await countAt(1e6), calls]).toEqual([0, 0]);
  expect([await countAt(1e9, {}), await countAt(1e9 + 1), await countAt(1.1e9)]).toEqual([1, 1, 2]);
  counts.close();
});

test.each([
  [8, 8e6, undefined],
  [8_000, 8e9, 'MemoryLow'],
])('an etcd with a limit of 1Gi has had %i puts of %i bytes in all: %s', async (puts, bytes, reason) => {
  const metrics = `etcd_debugging_mvcc_total_put_size_in_bytes ${bytes}\netcd_mvcc_put_total ${puts}\n`;
  const server = createServer((_, response) => response.end(metrics));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const spec = { engine: { type: 'Etcd' }, storage: { size: '20Gi' }, podTemplate: limitTo('1Gi') };
  const cluster = clusterOf('c', spec, { sizeBytes: 12e6 });
  const engine = { countVersions: async () => 8, readValueBytes: readAveragePut };
  const answered = Promise.withResolvers<unknown>();
  const deps = fakeDependencies({ engine, certificates: { endpoint: () => ({ url }) } });
  const counts = new VersionCounts(deps, answered.resolve);
  const ask = () => counts.ask(cluster, [memberPod('c', 0)]);
  ask();
  await answered.promise;
  const load = ask();
  counts.close();
  server.close();
  expect(load?.valueBytes).toBeGreaterThan(0);
  expect(findUndersized({ cluster, settings, load, disks: [] })?.reason).toBe(reason);
});
