import { describe, expect, test } from '@jest/globals';
import type { Member } from '../../../../../src/engines/engine.ts';
import { ownedBy } from '../../../../../src/kube/objects.ts';
import {
  type ClusterInput,
  clusterObjects,
} from '../../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { memberTemplate, withLineageOf } from '../../../../../src/operator/clusters/managed/objects/member-template.ts';
import { DEFRAGMENT_TIMEOUT_MS } from '../../../../../src/operator/compaction/compaction-plan.ts';
import { RESTORE_TEMPLATE, TEMPLATE } from '../../../../../src/operator/resources/labels.ts';
import { expectGolden } from '../../../resources/golden.ts';
import { checksumHex, clusterOf, settings, storeOf } from '../../../resources/objects.ts';

function input(spec: object = {}, more: Partial<ClusterInput> = {}): ClusterInput {
  const cluster = clusterOf('demo', spec);
  return {
    cluster,
    owner: ownedBy(cluster),
    settings,
    token: 'default-demo-uid',
    formed: false,
    size: cluster.spec.replicas,
    ...more,
  };
}

const store = storeOf('s', true, {
  s3: { bucket: 'snaps', endpoint: 'http://s3:9000', credentialsSecret: { name: 'cred' } },
});
const bootstrap = { store: store.spec, key: 'default/c/n.snap', checksum: checksumHex };
const hashes = (given: ClusterInput) => memberTemplate(given).metadata.annotations;

describe('the objects of a RaftCluster', () => {
  test('golden: three members from nothing', () => {
    expectGolden('cluster.yaml', Object.values(clusterObjects(input())));
  });

  test('golden: one member restored from an archive in S3, with a pod template', () => {
    const spec = {
      replicas: 1,
      podTemplate: {
        metadata: { labels: { team: 'a', 'app.kubernetes.io/name': 'mine' }, annotations: { note: 'x' } },
        resources: { limits: { memory: '1Gi' } },
        topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' }],
      },
    };
    expectGolden('cluster-restored.yaml', Object.values(clusterObjects(input(spec, { bootstrap }))));
  });

  test('golden: three members of etcd restored from an archive, with certificates', () => {
    const engine = {
      type: 'Etcd',
      version: '3.5.35',
      quotaBytes: 4_294_967_296,
      flags: { 'max-request-bytes': '2097152' },
    };
    const { statefulSet } = clusterObjects(input({ engine, tls: { mode: 'Managed' } }, { bootstrap }));
    expectGolden('etcd-restored.yaml', [statefulSet]);
  });

  test('no member of etcd is restarted while a compaction waits for its defragmentation', () => {
    const [container] = memberTemplate(input({ engine: { type: 'Etcd' } })).spec.containers;
    const { livenessProbe } = container as unknown as { livenessProbe: Record<string, number> };
    // The first failing probe may begin as soon as the member stops answering.
    const shortest = (livenessProbe['failureThreshold']! - 1) * livenessProbe['periodSeconds']! * 1000;
    expect(shortest).toBeGreaterThan(DEFRAGMENT_TIMEOUT_MS + 60_000);
  });

  test('labels of the pod template never replace those that select members', () => {
    const given = input({ podTemplate: { metadata: { labels: { 'app.kubernetes.io/name': 'mine' } } } });
    expect(memberTemplate(given).metadata.labels).toMatchObject({ 'app.kubernetes.io/name': 'raftsman' });
  });

  test('labels and annotations of the RaftCluster are not copied to them, since those of GitOps tools describe objects in Git', () => {
    const labels = { 'app.kubernetes.io/instance': 'some-application' };
    const annotations = { 'argocd.argoproj.io/tracking-id': 'some-application:raftsman.dev/RaftCluster:default/demo' };
    const cluster = clusterOf('demo', {}, undefined, { labels, annotations });
    expect(JSON.stringify(clusterObjects({ ...input(), cluster }))).not.toContain('some-application');
  });

  test('pods have the PriorityClass of the pod template, or none', () => {
    const given = input({ podTemplate: { priorityClassName: 'raft-members' } });
    expect(clusterObjects(given).statefulSet['spec']).toMatchObject({
      template: { spec: { priorityClassName: 'raft-members' } },
    });
    expect(memberTemplate(input()).spec).not.toHaveProperty('priorityClassName');
    expect(hashes(given)[TEMPLATE]).not.toBe(hashes(input())[TEMPLATE]);
  });

  test('forming changes the configuration and not the pods, so no member is restarted', () => {
    const before = clusterObjects(input());
    const after = clusterObjects(input({}, { formed: true }));
    expect(before.config['data']).toMatchObject({ 'initial-cluster-state': 'new', joining: '' });
    expect(after.config['data']).toMatchObject({ 'initial-cluster-state': 'existing', joining: '' });
    expect(after.statefulSet).toEqual(before.statefulSet);
  });

  test('the archive is removed from the template once the cluster has formed, without a change of its hash', () => {
    const before = input({}, { bootstrap });
    const after = input({}, { formed: true });
    expect(hashes(before)[TEMPLATE]).toBe(hashes(after)[TEMPLATE]);
    expect(hashes(before)[RESTORE_TEMPLATE]).toBeDefined();
    expect(hashes(after)[RESTORE_TEMPLATE]).toBeUndefined();
    expect(JSON.stringify(clusterObjects(after).statefulSet)).not.toContain('restore');
  });

  test.each([
    ['an image', { engine: { image: 'other:1' } }],
    ['a flag', { log: { snapshotThreshold: 5 } }],
    ['a resource', { podTemplate: { resources: { requests: { cpu: '1' } } } }],
    ['an annotation', { podTemplate: { metadata: { annotations: { a: 'b' } } } }],
  ])('%s changes the hash of the template', (_, spec) => {
    expect(hashes(input(spec))[TEMPLATE]).not.toBe(hashes(input())[TEMPLATE]);
  });

  const member = (ordinal: number, isLearner = false): Member => ({
    id: `${ordinal}a`,
    name: `demo-${ordinal}`,
    peerUrls: [`http://demo-${ordinal}.demo-peers.default.svc:2380`],
    clientUrls: [],
    isLearner,
  });
  const maxUnavailable = (given: ClusterInput) =>
    (clusterObjects(given).disruptionBudget as { spec?: { maxUnavailable?: number } }).spec?.maxUnavailable;

  test('as many voters may be evicted as the quorum can spare; learners do not count', () => {
    expect(maxUnavailable(input())).toBe(1);
    const voters = [0, 1, 2, 3, 4].map((ordinal) => member(ordinal));
    expect(maxUnavailable(input({ replicas: 5 }, { formed: true, size: 5, list: voters }))).toBe(2);
    const learning = [...voters.slice(0, 4), member(4, true)];
    expect(maxUnavailable(input({ replicas: 5 }, { formed: true, size: 5, list: learning }))).toBe(1);
  });

  test('no disk is deleted with the StatefulSet, which a user may delete: the cluster owns the disks that are deleted with it', () => {
    const storage = { size: '1Gi', retention: { whenDeleted: 'Delete' } };
    expect(clusterObjects(input({ storage })).statefulSet['spec']).toMatchObject({
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain', whenDeleted: 'Retain' },
    });
  });

  test('disks are deleted only with the pods of removed members, not when a user scales the StatefulSet', () => {
    const storage = { size: '1Gi', retention: { whenScaled: 'Delete' } };
    const policy = (more: object) =>
      (
        clusterObjects(input({ storage }, { formed: true, size: 3, ...more })).statefulSet['spec'] as Record<
          string,
          unknown
        >
      )['persistentVolumeClaimRetentionPolicy'];
    expect(policy({ shrinks: false })).toMatchObject({ whenScaled: 'Retain' });
    expect(policy({ shrinks: true })).toMatchObject({ whenScaled: 'Delete' });
  });

  test('a hibernated cluster has no pods, and keeps its disks, whatever happens to disks when it is scaled', () => {
    const storage = { size: '1Gi', retention: { whenScaled: 'Delete' } };
    const awake = clusterObjects(input({ storage }, { formed: true, size: 3 }));
    const asleep = clusterObjects(input({ storage, replicas: 0 }, { formed: true, size: 3, shrinks: true }));
    expect(awake.statefulSet['spec']).toMatchObject({ replicas: 3 });
    expect(asleep.statefulSet['spec']).toMatchObject({
      replicas: 0,
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain', whenDeleted: 'Retain' },
    });
    // The configuration of members stays, so that they start again as they were.
    expect(asleep.config).toEqual(awake.config);
    expect(asleep.disruptionBudget['spec']).toEqual(awake.disruptionBudget['spec']);
  });

  test('a cluster without a NetworkPolicy in its spec has none', () => {
    expect(clusterObjects(input({ networkPolicy: { enabled: false } })).networkPolicy).toBeUndefined();
  });

  test('a volume store is mounted read-only while members read from it', () => {
    const volume = storeOf('v', true, { volume: { claimName: 'archives', path: 'raft' } });
    const template = memberTemplate(input({}, { bootstrap: { store: volume.spec, key: 'k' } }));
    expect(template.spec).toMatchObject({
      initContainers: [{ volumeMounts: [{ name: 'data' }, { name: 'store', mountPath: '/store', readOnly: true }] }],
      volumes: [{ name: 'raftsman-variables' }, { name: 'store', persistentVolumeClaim: { claimName: 'archives' } }],
    });
  });

  test('a volume names every ConfigMap and Secret from which the member gets variables, and takes none of their keys', () => {
    const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'one', key: 'a' } } }];
    const envFrom = [{ secretRef: { name: 'one' } }, { secretRef: { name: 'two' } }, { configMapRef: { name: 'map' } }];
    const { volumes } = memberTemplate(input({ podTemplate: { env, envFrom } })).spec;
    const { sources = [] } = volumes!.find(({ name }) => name === 'raftsman-variables')!.projected!;
    const named = (name: string) => ({
      name,
      optional: true,
      items: [expect.objectContaining({ key: 'raftsman-variables' })],
    });
    expect(sources).toEqual([
      { configMap: named('demo-config') },
      { configMap: named('map') },
      { secret: named('one') },
      { secret: named('two') },
    ]);
  });

  test('no pod gets a token of the API server, root, or a writable root file system', () => {
    const { spec } = memberTemplate(input({}, { bootstrap }));
    expect(spec).toMatchObject({ automountServiceAccountToken: false, securityContext: { runAsNonRoot: true } });
    const containers = [...spec.containers, ...(spec.initContainers ?? [])];
    expect(containers).toHaveLength(2);
    for (const { securityContext } of containers)
      expect(securityContext).toEqual({
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ['ALL'] },
      });
  });
});

test('a template that is held back gets every variable of a restore, and loses them afterwards', () => {
  const spec = { tls: { mode: 'Disabled' }, engine: { embedded: { users: { enabled: true } } } };
  const lineage = {
    number: 2,
    revision: 1e9,
    members: ['demo-0'],
    origin: { archive: { storeName: 's', key: bootstrap.key } },
  };
  const [before, during, after] = [{}, { lineage, bootstrap }, { lineage }].map((more) =>
    memberTemplate(input(spec, more)),
  );
  const names = (template: unknown) =>
    (template as { spec: { containers: { env: { name: string }[] }[] } }).spec.containers[0]!.env.map(
      ({ name }) => name,
    ).sort();
  const held = withLineageOf(during!, before!);
  expect(names(held)).toContain('RAFTSMAN_RESTORE_ROOT_PASSWORD');
  expect([names(held), names(withLineageOf(after!, held))]).toEqual([names(during), names(after)]);
});
