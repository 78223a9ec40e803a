import { describe, expect, test } from '@jest/globals';
import type { NewClusterSpec } from '../../../../src/api/cluster.ts';
import { defaultQuotaBytes } from '../../../../src/member/flags/node-options.ts';
import { phrasesOfNew } from '../../../../src/operator/restores/new-cluster/new-cluster-plan.ts';
import {
  type ArchiveHoldings,
  findIncompatibility,
  listRestoreWarnings,
  restoredSpec,
} from '../../../../src/operator/restores/source/archive-fits.ts';
import { restoreOf } from '../../resources/objects.ts';

const MiB = 1024 ** 2;
const GiB = 1024 ** 3;

function specOf(spec: object = {}): NewClusterSpec {
  const { target } = restoreOf({ snapshotName: 'n' }, undefined, { storage: { size: '100Gi' }, ...spec } as never).spec;
  return target.newCluster!.spec;
}

const into = (spec: NewClusterSpec) => ({ name: 'c2', spec, phrases: phrasesOfNew });
const managed = { mode: 'Managed', managed: {} };
const etcd = (engine: object = {}, more: object = {}) => specOf({ engine: { type: 'Etcd', ...engine }, ...more });
const embedded = (engine: object = {}, more: object = {}) => specOf({ engine, ...more });

describe('a spec that cannot work is refused before anything is created, with both values', () => {
  test.each<[string, NewClusterSpec, ArchiveHoldings, string[]]>([
    [
      'data above the quota',
      embedded({ quotaBytes: 16 * MiB }),
      { stateBytes: 30_000_000 },
      ['spec.target.newCluster.spec.engine.quotaBytes is 16777216', '30000000 bytes', 'Set it to 45088768 or more'],
    ],
    [
      'a database of etcd above its quota, however much of it is free',
      etcd({ quotaBytes: 16 * MiB }),
      { stateBytes: 30_000_000, dbSizeInUse: 5_000_000 },
      ['engine.quotaBytes is 16777216'],
    ],
    [
      'data above the members’ default quota',
      etcd(),
      { stateBytes: 3 * GiB },
      [`engine.quotaBytes is not set, which means ${defaultQuotaBytes} (2.0 GiB)`, '3221225472 bytes (3.0 GiB)'],
    ],
    [
      'data above the disk',
      embedded({}, { storage: { size: '64Mi' } }),
      { stateBytes: 100 * MiB },
      ['spec.target.newCluster.spec.storage.size is 64Mi', '104857600 bytes', 'Set it to 1Gi or more'],
    ],
    ['data that the version cannot read', etcd({ version: '3.6.18' }), { engineVersion: '3.7.5' }, ['3.7.5', '3.6.18']],
    [
      'the version by the tag of an image',
      etcd({ image: 'registry.example.org/etcd:v3.6.18' }),
      { engineVersion: '3.7.5' },
      ['3.7.5', '3.6.18'],
    ],
  ])('%s', (_, spec, held, said) => {
    const reason = findIncompatibility(into(spec), held);
    for (const words of said) expect(reason).toContain(words);
  });
});

describe('a spec that may work is accepted', () => {
  test.each<[string, NewClusterSpec, ArchiveHoldings]>([
    ['an archive that a Job of an older release describes only in part', embedded({ quotaBytes: 16 * MiB }), {}],
    ['a later version, but of another engine', etcd(), { engine: 'Embedded', engineVersion: '4.0.0' }],
    [
      'data that just fit, since their header does not count for the quota',
      embedded({ quotaBytes: 16 * MiB }),
      { stateBytes: 16 * MiB + 9 },
    ],
    ['a raised quota', etcd({ quotaBytes: 4 * GiB }), { stateBytes: 3 * GiB }],
    ['an image that does not show its version', etcd({ image: 'etcd@sha256:ab' }), { engineVersion: '3.7.5' }],
    ['a newer version', etcd({ version: '3.7.5' }), { engineVersion: '3.6.18' }],
    ['an image of the embedded engine', embedded({ image: 'raftsman:1' }), { engineVersion: '3.6.0' }],
    ['users that are turned off', etcd(), { users: { enabled: false, root: [] } }],
    ['users without the operator', etcd({}, { tls: managed }), { users: { enabled: true, root: ['root'] } }],
  ])('%s', (_, spec, held) => {
    expect(findIncompatibility(into(spec), held)).toBeUndefined();
  });

  test('warns of a disk without room for snapshots and log, and of an operator that is no user', () => {
    const said = (spec: NewClusterSpec, held: ArchiveHoldings) => listRestoreWarnings(into(spec), held);
    expect(said(embedded({}, { storage: { size: '64Mi' } }), { stateBytes: 40 * MiB })).toEqual([
      expect.stringContaining('the data take 40.0 MiB and members should have 768Mi'),
    ]);
    const tight = etcd({}, { storage: { size: '220Mi' } });
    expect(said(tight, { stateBytes: 40 * MiB })).toEqual([expect.stringContaining('should have 768Mi')]);
    expect(listRestoreWarnings(into(tight), { stateBytes: 40 * MiB }, true)).toEqual([]);
    const unknown = { enabled: true, root: ['root'] };
    expect(said(etcd({}, { tls: managed }), { users: unknown })).toEqual([]);
    const [line] = said(etcd({}, { tls: { ...managed, mode: 'CertManager' } }), { users: unknown });
    expect(line).toContain('etcdctl user add raftsman-operator --no-password');
    expect(line).toContain('Secret "c2-root"');
    expect(said(etcd(), { users: unknown })).toEqual([
      expect.stringContaining('Secret "c2-root" must have root\'s password'),
    ]);
    const known = { enabled: true, root: ['raftsman-operator', 'root'] };
    expect(said(etcd({}, { tls: managed }), { stateBytes: 40 * MiB, users: known })).toEqual([]);
  });
});

test.each<[number, NewClusterSpec, ArchiveHoldings]>([
  [0, etcd({ quotaBytes: 100 * MiB }), { stateBytes: 89 * MiB }],
  [1, etcd({ quotaBytes: 100 * MiB }), { stateBytes: 90 * MiB }],
  [1, etcd({ quotaBytes: 100 * MiB }), { stateBytes: 99 * MiB, dbSizeInUse: 5 * MiB }],
  [0, embedded({ quotaBytes: 100 * MiB }), { stateBytes: 99 * MiB, dbSizeInUse: 5 * MiB }],
  [1, embedded(), { stateBytes: 1.9 * GiB }],
  [0, embedded(), {}],
])('warns of data that nearly fill the quota, with the field to change: %d', (count, spec, held) => {
  const said = listRestoreWarnings(into(spec), held);
  expect(said).toHaveLength(count);
  // Clients do not write to the cluster of a proof.
  expect(listRestoreWarnings(into(spec), held, true)).toEqual([]);
  for (const words of said) expect(words).toMatch(/set spec\.engine\.quotaBytes of RaftCluster "c2" to \d+ or more$/);
});

test('a cluster without a version in its spec runs one that can read the archive', () => {
  const versionOf = (spec: NewClusterSpec, archived?: string) => restoredSpec(spec, archived).engine.version;
  expect(versionOf(etcd(), '3.7.1')).toMatch(/^3\.7\./);
  expect(findIncompatibility(into(etcd()), { engineVersion: '3.7.1' })).toBeUndefined();
  expect(versionOf(etcd({ version: '3.6.18' }), '3.5.37')).toBe('3.6.18');
  expect(versionOf(etcd({ image: 'etcd:v3.6.18' }), '3.5.37')).toBeUndefined();
  expect(versionOf(etcd())).toBeUndefined();
  expect(versionOf(embedded(), '3.6.0')).toBeUndefined();
});

test('warns that authentication is off if changes are added to the archive, unless the spec decides that', () => {
  const held = { users: { enabled: false, root: [] }, changes: { folder: 'f/', count: 1 } };
  expect(listRestoreWarnings(into(embedded()), held)).toEqual([
    expect.stringMatching(/^authentication is off.* spec\.engine\.embedded\.users\.enabled of RaftCluster "c2"/),
  ]);
  expect(listRestoreWarnings(into(embedded()), { changes: held.changes })).toHaveLength(1);
  for (const enabled of [true, false])
    expect(listRestoreWarnings(into(etcd({ etcd: { users: { enabled } } })), held)).toEqual([]);
  expect(listRestoreWarnings(into(etcd()), { users: held.users })).toEqual([]);
  expect(listRestoreWarnings({ ...into(etcd()), takesPart: true }, held)).toEqual([]);
  expect(listRestoreWarnings(into(etcd()), held, true)).toEqual([]);
});

test('with archived changes, the quota of etcd has to hold the compacted moment, and not its snapshot', () => {
  const held = { stateBytes: 30_000_000, dbSizeInUse: 5_000_000, changes: {} };
  expect(findIncompatibility(into(etcd({ quotaBytes: 16 * MiB })), held)).toBeUndefined();
  expect(findIncompatibility(into(etcd({ quotaBytes: 2 * MiB })), held)).toContain('5000000 bytes');
});
