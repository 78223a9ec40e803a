import { describe, expect, test } from '@jest/globals';
import type { ChangesObserved } from '../../../src/operator/changes/changes-types.ts';
import { readRequest } from '../../../src/operator/resources/jobs/job-state.ts';
import { expectGolden } from '../resources/golden.ts';
import { restoreOf, settings, storeOf } from '../resources/objects.ts';
import {
  cluster,
  external,
  observe,
  plan,
  policy,
  readEntries,
  readPod,
  report,
  start,
  withClusters,
  withStores,
} from './observed.ts';

const s3 = (bucket: string) => ({ s3: { bucket, credentialsSecret: { name: bucket } } });
const entries = (more: Partial<ChangesObserved>) => readEntries(plan(observe(more)).created);

test('the Job for two clusters, a volume and a store for copies', () => {
  const { actions } = plan(
    observe({
      ...withStores(storeOf('s', true, { volume: { claimName: 'archives' } }), storeOf('away', true, s3('away'))),
      ...withClusters(
        cluster('c', { tls: { mode: 'Managed' }, networkPolicy: { enabled: true } }),
        cluster('d', { replicas: 1 }),
      ),
      policies: [
        policy({ lockDays: 3, copies: [{ storeName: 'away', lockDays: 30 }] }),
        policy({ clusterName: 'd' }, 'q'),
      ],
      settings: { ...settings, operatorNamespace: 'raftsman-system' },
    }),
  );
  const manifests = actions.flatMap((action) =>
    action.kind === 'createJob' ? [action.job] : action.kind === 'applyNetworkPolicy' ? [action.manifest] : [],
  );
  expectGolden('jobs/changes.yaml', manifests);
  expect(readRequest(manifests[0] as never, 'follow')?.clusters).toHaveLength(2);
});

describe('the entry of a cluster', () => {
  const copies = (lockDays?: number) => [{ storeName: 'away', lockDays }];
  const two = withStores(storeOf(), storeOf('away'));
  const held = restoreOf({ snapshotName: 'n' }, {
    archive: { changes: { folder: 'default.changes/c/cafe/' } },
  } as never);

  test.each<[string, Partial<ChangesObserved>, object]>([
    ['has the defaults', {}, { prefix: 'default.changes/c/', engine: 'Embedded', everySeconds: 10, keepDays: 7 }],
    [
      'fulfils each of two policies',
      {
        ...two,
        policies: [
          policy({ changes: { everySeconds: 2 }, lockDays: 9, copies: copies() }),
          policy({ changes: { keepDays: 30 }, lockDays: 1, copies: copies(5) }, 'q'),
        ],
      },
      { everySeconds: 2, keepDays: 30, lockDays: 9, copies: [{ store: 1, keepDays: 30, lockDays: 5 }] },
    ],
    [
      'keeps changes for as long as a suspended policy says, at the pace of the other',
      { policies: [policy(), policy({ suspend: true, changes: { keepDays: 30, everySeconds: 1 } }, 'q')] },
      { everySeconds: 10, keepDays: 30 },
    ],
    ['deletes nothing in a dry run', { policies: [policy({ retention: { dryRun: true } })] }, { keepDays: 3650 }],
    [
      'deletes nothing under unknown fields',
      { policies: [policy({}, 'p', { unknownFields: 'spec.x' })] },
      { keepDays: 3650 },
    ],
    ['names the folders that restores read', { restores: [held] }, { heldFolders: ['default.changes/c/cafe/'] }],
    ['spares changes that are older than the store', {}, { keepsBefore: '2026-11-22T00:00:00Z' }],
    [
      'has the addresses and Secrets of an external etcd',
      withClusters(
        external({ engine: 'Etcd', endpoints: ['https://etcd:2379'], secretNames: ['a', 'b'], serverName: 'etcd' }),
      ),
      {
        engine: 'Etcd',
        endpoints: ['https://etcd:2379'],
        credentialsDirs: ['/etc/raftsman/clusters/c/access/0', '/etc/raftsman/clusters/c/access/1'],
        serverName: 'etcd',
      },
    ],
  ])('%s', (_, more, expected) => {
    expect(entries(more)).toMatchObject([expected]);
  });

  test.each<[string, Partial<ChangesObserved>]>([
    ['is not ready', withStores(storeOf(), storeOf('away', false))],
    ['does not exist', {}],
    [
      'gets the changes from a Job of its own',
      { ...two, ...withClusters(cluster('c', {}, { storeNames: ['s', 'away'] })) },
    ],
  ])('has no copies into a store that %s', (_, more) => {
    expect(entries({ policies: [policy({ copies: copies() })], ...more })[0]).not.toHaveProperty('copies');
  });

  test('a store for copies that fails later causes no other Job', () => {
    const running = start(observe({ ...two, policies: [policy({ copies: copies() })] }), [report()]);
    expect(plan({ ...running, ...withStores(storeOf(), storeOf('away', false)) }).created).toBeUndefined();
  });
});

test('no store finds the credentials of another under their usual names', () => {
  const stores = withStores(storeOf('s', true, s3('home')), storeOf('away', true, s3('away')));
  const { created } = plan(observe({ ...stores, policies: [policy({ copies: [{ storeName: 'away' }] })] }));
  const names = readPod(created).containers[0]!.env.map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(['TARGET_AWS_ACCESS_KEY_ID', 'COPY1_AWS_ACCESS_KEY_ID']));
  expect(names.filter((name) => !/^(TARGET|COPY1|MALLOC)_/.test(name))).toEqual([
    'RAFTSMAN_KUBERNETES_CA',
    'RAFTSMAN_MADE_FOR_NAMESPACE',
    'RAFTSMAN_RUNS_IN_NAMESPACE',
  ]);
});

test('the name of the Job fits into a label, whatever the name of its store', () => {
  const storeName = `${'s'.repeat(45)}.${'s'.repeat(17)}`;
  const { created } = plan(observe({ storeName, ...withStores(storeOf(storeName)) }));
  expect(created?.metadata.name).toMatch(/^s{45}-changes-[0-9a-f]{8}$/);
});

test('clusters that do not fit into one argument are left out, and their policies say so', () => {
  const names = Array.from({ length: 400 }, (_, at) => `cluster-${1000 + at}`);
  const policies = names.map((name) => policy({ clusterName: name }, name));
  const { created, written } = plan(observe({ ...withClusters(...names.map((name) => cluster(name))), policies }));
  const taken = readEntries(created).length;
  expect(taken).toBeGreaterThan(250);
  expect(readPod(created).containers[0]!.args[2]!.length).toBeLessThan(128 * 1024);
  const left = written.filter(({ status }) => status.conditions?.[0]?.reason === 'TooManyClusters');
  expect(left.map(({ policy }) => policy.metadata.name)).toEqual(names.slice(taken));
});
