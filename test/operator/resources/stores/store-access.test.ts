import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { apiVersion } from '../../../../src/api/meta.ts';
import type { RaftSnapshotStoreStatus } from '../../../../src/api/store.ts';
import type { Verb } from '../../../../src/archives/contract/job-requests.ts';
import { parseStoreSpec } from '../../../../src/archives/stores/store-spec.ts';
import { snapshotObstacle } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { planSnapshot } from '../../../../src/operator/backups/snapshot/snapshot-plan.ts';
import { readCheck } from '../../../../src/operator/backups/store/store-check.ts';
import { readTrust } from '../../../../src/operator/backups/store/store-look.ts';
import { planStore } from '../../../../src/operator/backups/store/store-plan.ts';
import { jobManifest } from '../../../../src/operator/resources/jobs/job-manifest.ts';
import { readJob } from '../../../../src/operator/resources/jobs/job-state.ts';
import {
  storeEnvironment,
  storeMounts,
  storeVolumes,
  whyUnreadable,
} from '../../../../src/operator/resources/stores/store-access.ts';
import { asChecked, isReadable, isUsable } from '../../../../src/operator/resources/stores/store-readiness.ts';
import { fakeDependencies } from '../fake-dependencies.ts';
import { requests } from '../jobs/requests.ts';
import {
  clusterOf,
  endedPod,
  failedJob,
  formedStatus,
  jobOf,
  jobPod,
  now,
  ownerOf,
  policyOf,
  settings,
  snapshotOf,
  storeOf,
} from '../objects.ts';

const s3 = { bucket: 'snaps', prefix: 'backups' };

describe('the archives of a RaftSnapshotStore', () => {
  test('are available to any namespace by default', () => {
    const store = storeOf('s', true, { s3 });
    expect(store.spec.archives).toBe('AnyNamespace');
    expect(whyUnreadable(store, 'other/demo/a.snap')).toBeUndefined();
    // A store that was created before the field existed has no value for it.
    const { archives: _, ...spec } = store.spec;
    expect(whyUnreadable({ ...store, spec: spec as typeof store.spec }, 'other/demo/a.snap')).toBeUndefined();
    expect(storeEnvironment(store.spec)).toEqual([
      { name: 'RAFTSMAN_STORE', value: JSON.stringify({ s3: store.spec.s3 }) },
    ]);
  });

  test('are available only to the namespace in which they were taken, if the store says so, under both forms of their keys', () => {
    for (const place of [{ s3 }, { volume: { claimName: 'c', path: 'backups' } }]) {
      const store = storeOf('s', true, { ...place, archives: 'OwnNamespace' });
      expect(whyUnreadable(store, 'default/demo/a.snap')).toBeUndefined();
      expect(whyUnreadable(store, 'backups/default/demo/a.snap')).toBeUndefined();
      for (const key of ['other/demo/a.snap', 'backups/other/demo/a.snap', 'default-2/demo/a.snap'])
        expect(whyUnreadable(store, key)).toContain(
          `"${key}" was not taken in namespace "default", and RaftSnapshotStore "s" gives no others`,
        );
    }
  });

  test('are limited in the same way in its pods, which know their namespace', () => {
    const [namespace, told] = storeEnvironment(storeOf('s', true, { s3, archives: 'OwnNamespace' }).spec) as {
      name: string;
      value: string;
    }[];
    expect(namespace).toEqual({
      name: 'RAFTSMAN_NAMESPACE',
      valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } },
    });
    // The kubelet replaces this variable.
    const value = told!.value.replace('$(RAFTSMAN_NAMESPACE)', 'default');
    expect(parseStoreSpec(JSON.parse(value))).toMatchObject({ namespace: 'default', s3 });
  });
});

test('the keys of encrypted archives are a folder in its pods, and another key does not replace a member that restores', () => {
  const encryption = { secretName: 'archive-keys', keyId: '2' };
  for (const place of [{ s3 }, { volume: { claimName: 'c' } }]) {
    const { spec } = storeOf('s', true, { ...place, encryption, compression: 'Zstd' });
    const folder = { name: 'store-keys', mountPath: '/store-keys', readOnly: true };
    expect(storeMounts(spec, true).at(-1)).toEqual(folder);
    expect(storeVolumes(spec).at(-1)).toEqual({
      name: 'store-keys',
      secret: { secretName: 'archive-keys', optional: true },
    });
    const told = (isMember: boolean) => JSON.parse((storeEnvironment(spec, isMember)[0] as { value: string }).value);
    expect(told(false)).toMatchObject({ encryption, compression: 'Zstd' });
    expect(told(true)).toMatchObject({ encryption: { secretName: 'archive-keys' } });
    expect(told(true)).not.toHaveProperty('compression');
    expect(told(true)).not.toHaveProperty('encryption.keyId');
  }
});

test('a store whose spec has changed is not ready until it was checked again', () => {
  const store = storeOf('s', true, { s3 });
  expect(asChecked(store)).toBe(store);
  const changed = { ...store, metadata: { ...store.metadata, generation: 2 } };
  expect(asChecked(changed).status?.conditions).toBeUndefined();
});

describe('a store whose check could not run', () => {
  const volume = storeOf('s', null, { volume: { claimName: 'archives' } });
  const check = (status?: object) => jobOf('store-check-1', ownerOf('RaftSnapshotStore', 's'), status);
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'untolerated taint' }];
  const late = failedJob('DeadlineExceeded', 'Job was active longer than specified deadline');
  const found = (job: ReturnType<typeof check>, pods: Parameters<typeof readJob>[1] = []) => {
    const finding = readCheck(job, readJob(job, pods, now), 'volume archives')!;
    const [action] = planStore(volume, finding, 1_000, now);
    return { ...volume, status: (action as { status: RaftSnapshotStoreStatus }).status };
  };

  test.each([
    ['while its pod fits on no node', found(check(), [jobPod(check(), { phase: 'Pending', conditions })]), 'Unknown'],
    ['after its deadline', found(check(late)), 'False'],
  ])('%s, can be read and written: other Jobs may run where that one cannot', (_, store, status) => {
    expect(findCondition(store.status.conditions, 'Ready')).toMatchObject({ status, reason: 'NotChecked' });
    expect([isReadable(store), isUsable(store)]).toEqual([true, true]);
    const cluster = clusterOf('c', {}, formedStatus);
    const observed = { snapshot: snapshotOf(), cluster, store, jobs: [], pods: [], settings };
    expect(planSnapshot(observed, now).actions.map(({ kind }) => kind)).toContain('createJob');
    expect(snapshotObstacle(policyOf(), cluster, store)).toBeUndefined();
  });

  test('is not used while the Job starts, nor after an error of the store itself', () => {
    const said = JSON.stringify({ error: { code: 'STORE_FOLDER_MISSING', message: 'no folder', permanent: true } });
    const refused = found(check(failedJob()), [endedPod(check(), said, 3)]);
    for (const store of [found(check()), refused]) expect([isReadable(store), isUsable(store)]).toEqual([false, false]);
  });
});

test.each([{}, { readOnly: true }])('all Jobs ask for the claim in the mode of the store: %j', (mode) => {
  const { spec, metadata } = storeOf('s', true, { volume: { claimName: 'archives' }, ...mode });
  const claimOf = (verb: Verb) => {
    const owner = { apiVersion, kind: 'RaftRestore', name: 'r', uid: metadata.uid };
    const job = jobManifest({
      name: 'j',
      namespace: 'default',
      owner,
      cluster: 'c',
      component: 'restore',
      labels: {},
      request: requests[verb],
      store: spec,
      settings,
    }) as unknown as { spec: { template: { spec: { volumes: { name: string; persistentVolumeClaim?: object }[] } } } };
    return job.spec.template.spec.volumes.find(({ name }) => name === 'store')?.persistentVolumeClaim;
  };
  for (const verb of ['verify', 'find', 'fetch', 'save', 'delete', 'check'] as const)
    expect([verb, claimOf(verb)]).toEqual([verb, { claimName: 'archives', ...mode }]);
});

describe('the certificates of a private CA', () => {
  const podOf = (ca: object) => {
    const { spec, metadata } = storeOf('s', true, { s3: { bucket: 'b', ca } });
    const owner = { apiVersion, kind: 'RaftSnapshotStore', name: 's', uid: metadata.uid };
    const base = { name: 'j', namespace: 'default', owner, cluster: '', component: 'snapshot', labels: {} } as const;
    const job = jobManifest({ ...base, request: requests.check, store: spec, settings }) as unknown as {
      spec: { template: { spec: { containers: { volumeMounts: object[] }[]; volumes: object[] } } };
    };
    return job.spec.template.spec;
  };

  test('are a file in every pod that uses the store; without the file the pod starts and reports it', () => {
    const content = { items: [{ key: 'root.pem', path: 'ca.crt' }], optional: true };
    const named = { name: 'company', key: 'root.pem' };
    for (const [ca, volume] of [
      [{ configMap: named }, { configMap: { name: 'company', ...content } }],
      [{ secret: named }, { secret: { secretName: 'company', ...content } }],
    ] as const) {
      const { containers, volumes } = podOf(ca);
      expect(volumes).toContainEqual({ name: 'store-ca', ...volume });
      expect(containers[0]?.volumeMounts).toContainEqual({ name: 'store-ca', mountPath: '/store-ca', readOnly: true });
    }
  });

  test('are read by the operator in every form: made with kubectl, as text or as bytes', async () => {
    const bytes = Buffer.from('-----BEGIN');
    const encoded = bytes.toString('base64');
    const objects = [
      ['ConfigMap', { data: { 'ca.crt': '-----BEGIN' } }],
      ['ConfigMap', { binaryData: { 'ca.crt': encoded } }],
      ['Secret', { data: { 'ca.crt': encoded } }],
    ] as const;
    const { signal } = new AbortController();
    for (const [kind, object] of objects) {
      const { client } = fakeDependencies({ client: { find: async () => object } });
      expect(await readTrust(client, 'default', { kind, name: 'company', key: 'ca.crt' }, signal)).toEqual(bytes);
      expect(await readTrust(client, 'default', { kind, name: 'company', key: 'other' }, signal)).toBeUndefined();
    }
  });
});
