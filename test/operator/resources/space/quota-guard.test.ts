/** What compacts a cluster near its quota. */
import { expect, test } from '@jest/globals';
import type { AnyCluster } from '../../../../src/api/cluster.ts';
import type { RaftCompactionPolicy } from '../../../../src/api/compaction.ts';
import { raftCompactionPolicy, withDefaults } from '../../../../src/api/kinds.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { VERIFIED_SNAPSHOT } from '../../../../src/operator/resources/labels.ts';
import { findQuotaGuard } from '../../../../src/operator/resources/space/quota-guard.ts';
import { clusterOf, meta, now } from '../objects.ts';

const policy = (name: string, spec: object = {}, more = {}) =>
  withDefaults(raftCompactionPolicy, {
    apiVersion,
    kind: 'RaftCompactionPolicy',
    metadata: meta(name, more),
    spec: { clusterName: 'c', schedule: '@yearly', keepSeconds: 60, ...spec },
  }) as RaftCompactionPolicy;

const own = clusterOf('c');
const external = { ...own, spec: { external: { engine: 'Etcd', endpoints: [] } } } as unknown as AnyCluster;
const withRetention = (value: string) =>
  clusterOf('c', { engine: { type: 'Etcd', flags: { 'auto-compaction-retention': value } } });
const asking = { nearQuota: {} };
const newer = { creationTimestamp: timestamp(now) };
const defragments = policy('a', { keepSeconds: undefined, defragment: {} });
const only = (nearQuota: object) => policy('a', { keepSeconds: undefined, defragment: {}, nearQuota });
const unknown = { ...own, metadata: meta('c', { unknownFields: 'spec.x' }) };

test.each<[string, AnyCluster, RaftCompactionPolicy[], string | undefined]>([
  ['no policy', own, [], 'default 80 300'],
  ['a flag', withRetention('1h'), [], 'default 80 undefined'],
  ['a flag of under an hour', withRetention('0h30m'), [], 'default 80 undefined'],
  ['a flag that is off', withRetention('0'), [], 'default 80 300'],
  ['a flag and a policy', withRetention('1h'), [policy('a')], 'a 80 60'],
  ['a policy without nearQuota', own, [policy('a')], 'a 80 60'],
  ['a policy that only defragments', own, [defragments], 'a 80 300'],
  ['that and the flag', withRetention('1h'), [defragments], 'a 80 undefined'],
  ['that, with keepSeconds near the quota', own, [only({ keepSeconds: 900, percent: 70 })], 'a 70 900'],
  ['that, with nearQuota, and one that compacts', own, [only({}), policy('b')], 'a 80 60'],
  ['that and a suspended one that compacts', own, [defragments, policy('b', { suspend: true })], 'a 80 60'],
  ['that on an external cluster', external, [only({})], 'a 80 undefined'],
  ['that on a spec with unknown fields', unknown, [defragments], 'a 80 undefined'],
  ['that and one that compacts', own, [defragments, policy('b', {}, newer)], 'b 80 60'],
  ['a suspended policy', own, [policy('a', { ...asking, suspend: true })], undefined],
  ['a policy that is being deleted', own, [policy('a', {}, { deletionTimestamp: timestamp(now) })], 'default 80 300'],
  ['a newer policy that asks for it', own, [policy('a'), policy('b', asking, newer)], 'b 80 60'],
  ['two that ask for it', own, [policy('a', asking, newer), policy('b', asking)], 'b 80 60'],
  ['an external cluster', external, [], undefined],
  ['an external cluster with a policy', external, [policy('a')], undefined],
  ['an external cluster that asks for it', external, [policy('a', asking)], 'a 80 60'],
  [
    'the cluster of a restore test',
    { ...own, metadata: meta('c', { labels: { [VERIFIED_SNAPSHOT]: 's' } }) },
    [],
    undefined,
  ],
  ['a spec with unknown fields', unknown, [], undefined],
])('%s', (_, cluster, policies, expected) => {
  const guard = findQuotaGuard(cluster, policies);
  const near = guard?.rule;
  expect(near && `${guard.policy?.metadata.name ?? 'default'} ${near.percent} ${near.keepSeconds}`).toBe(expected);
});
