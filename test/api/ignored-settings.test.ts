import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { parse, parseAllDocuments } from 'yaml';
import { findIgnoredInCluster, findIgnoredInPolicy } from '../../src/api/ignored-settings.ts';
import { raftCluster, raftSnapshotPolicy, withDefaults } from '../../src/api/kinds.ts';
import { recordHealth } from '../../src/operator/health/health.ts';
import { formedStatus } from '../operator/resources/objects.ts';

const toManifest = (kind: string, spec: string) => ({
  apiVersion: '',
  kind,
  metadata: { name: 'c', namespace: 'shop' },
  spec: parse(`{${spec}}`),
});
const toCluster = (spec: string) => withDefaults(raftCluster, toManifest('RaftCluster', spec));
const external = 'external: {endpoints: ["http://a:2379"]}';

test.each([
  ['engine: {etcd: {users: {enabled: true}}}', 'engine.etcd.users.enabled'],
  ['engine: {type: Etcd, embedded: {electionMilliseconds: 5000}}', 'engine.embedded.electionMilliseconds'],
  ['engine: {embedded: {users: {enabled: true}}, etcd: {users: {enabled: true}}}', ''],
  ['networkPolicy: {enabled: false, clients: []}', 'networkPolicy.clients'],
  ['tls: {mode: CertManager, managed: {caGeneration: 2}}', 'tls.managed.caGeneration'],
  ['engine: {type: Etcd}, log: {snapshotPeriodSeconds: 5}', 'log.snapshotPeriodSeconds'],
  ['log: {snapshotPeriodSeconds: 5}', ''],
  [`${external}, engine: {type: Etcd}, tls: {mode: Disabled}`, ''],
  [
    `${external}, engine: {etcd: {users: {enabled: true}}}, networkPolicy: {clients: []}`,
    'engine.etcd.users.enabled networkPolicy.clients',
  ],
  ['external: {endpoints: ["http://a:2379"], serverName: a}', 'external.serverName'],
  [
    'external: {engine: Consul, endpoints: [], verification: {unsealSecretName: a}}',
    'external.verification.unsealSecretName',
  ],
  ['external: {engine: Nomad, endpoints: [], verification: {unsealSecretName: a}}', ''],
])('a cluster with %s ignores: %s', (spec, fields) => {
  expect(
    findIgnoredInCluster(toCluster(spec))
      .map(({ field }) => field.slice(5))
      .join(' '),
  ).toBe(fields);
});

test.each([
  ['', 'storage: {size: 1Gi}', ['spec.verification.storage.size']],
  ['', 'mode: Restore, timeoutMinutes: 5, expect: [{key: a}]', []],
  [
    'external: {engine: Vault, endpoints: []}',
    'mode: Restore, storage: {size: 1Gi}',
    ['spec.verification.storage.size'],
  ],
])('for a cluster {%s}, a policy that verifies with %s ignores %j', (cluster, verification, fields) => {
  const policy = withDefaults(raftSnapshotPolicy, toManifest('RaftSnapshotPolicy', `verification: {${verification}}`));
  expect(findIgnoredInPolicy(policy, toCluster(cluster)).map(({ field }) => field)).toEqual(fields);
});

test('users under the wrong engine need you, ahead of a missing backup', () => {
  const cluster = toCluster('engine: {etcd: {users: {enabled: true}}}');
  expect(recordHealth(cluster, formedStatus, { runs: [], policies: [] }, 0).status.health).toEqual({
    state: 'NeedsYou',
    summary: 'spec.engine.etcd.users.enabled has no effect',
    command: 'kubectl edit raftcluster c -n shop',
  });
});

test('no example has such a setting', () => {
  const files = globSync(join(import.meta.dirname, '../../examples/*.yaml'));
  const all = files.flatMap((file) => parseAllDocuments(readFileSync(file, 'utf8')).map((one) => one.toJS()));
  const clusters = all.filter(({ kind }) => kind === 'RaftCluster');
  expect(clusters.length).toBeGreaterThan(3);
  expect(clusters.flatMap((one) => findIgnoredInCluster(withDefaults(raftCluster, one)))).toEqual([]);
});
