/**
 * Undeletes beside a real kube-apiserver, and a controller manager that has seen the deletion.
 *
 * @needs root conda go
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { apiVersion } from '../../../../src/api/meta.ts';
import type { LiveKeys } from '../../../../src/engines/live-keys.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { archive } from '../../archive/run.ts';
import {
  type AnyObject,
  formatNames,
  objectPath,
  ownedBy,
  type RealKubernetes,
  startKubernetes,
} from './real-kubernetes.ts';
import { claimSpec, createDatabase, createShop, describeVolume, podTemplate, readShop } from './shop.ts';

let kubernetes: RealKubernetes;
/** Long enough for the garbage collector to delete what it is going to delete. */
const settleMs = 10_000;
const untouched = { kept: [], goneAgain: [], changedByOthers: [] };

beforeAll(async () => {
  kubernetes = await startKubernetes(`undelete-${process.pid}`);
  await kubernetes.define('Database');
  await kubernetes.runOperator();
  await kubernetes.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'stays', namespace: 'default' } });
  await untilCollected('Database');
});
afterAll(() => kubernetes?.stop());

const untilListed = () => until('a list of every kind', () => kubernetes.listEveryKind().then(() => true));

/** Jest runs no `afterEach` for concurrent tests. */
function story(title: string, tell: () => Promise<void>): void {
  test.concurrent(title, async () => {
    await tell();
    await untilListed();
  });
}

/** The garbage collector learns of a new kind within 30 s. */
async function untilCollected(kind: string): Promise<void> {
  const metadata = { name: `probe-${kind.toLowerCase()}`, namespace: 'default' };
  const gone = { apiVersion: 'shop.test/v1', kind, metadata: { name: 'gone', uid: 'gone' } };
  const probe = await kubernetes.create({ ...gone, metadata: { ...metadata, ...ownedBy(gone) } });
  await until(`the collector to know ${kind}`, async () => !(await kubernetes.get(probe)));
}

async function expectShop(namespace: string, wanted: object): Promise<void> {
  const isBack = async () => isDeepStrictEqual(await readShop(kubernetes, namespace), wanted);
  await until(isBack, { withinMs: 60_000, everyMs: 1000 }).catch(() => {});
  expect(await readShop(kubernetes, namespace)).toEqual(wanted);
}

const readKey = async (key: string) => {
  for await (const one of kubernetes.live.read({ key })) return one;
  throw new Error(`there is no ${key}`);
};

/** Calls `after` when a transaction has been committed, and before its sender knows. */
function interceptWrites(after: (key: string) => unknown): LiveKeys {
  const { live } = kubernetes;
  return {
    revision: () => live.revision(),
    readQuotaUsage: () => live.readQuotaUsage(),
    read: (...given) => live.read(...given),
    async change(changes) {
      const changed = await live.change(changes);
      if (changed.found[0]!.isWritten) await after(changes[0]!.key);
      return changed;
    },
  };
}

for (const run of [1, 2, 3])
  story(`a deleted namespace comes back with all uids, passwords and claims: run ${run}`, async () => {
    const name = `shop-${run}`;
    const namespace = await createShop(kubernetes, name);
    const before = await readShop(kubernetes, name);
    const revision = await kubernetes.live.revision();
    await kubernetes.remove(namespace);

    const plan = await kubernetes.plan({ namespaces: [name] }, revision);
    expect(formatNames(plan.comesBack)).toEqual([...Object.keys(before), `Namespace/${name}`].sort());
    expect(formatNames(plan.leftOut)).toEqual(
      expect.arrayContaining(['Lease/leader DescribesPresent', 'Pod/bare PodWithoutOwner', 'Pod/db-0 Generated']),
    );
    expect(new Set(plan.warnings.map(({ reason }) => reason))).toEqual(
      new Set(['OwnersUnknown', 'NodePortUnreserved']),
    );
    const done = await plan.write(undefined, settleMs);
    expect(done).toMatchObject({ ...untouched, count: plan.comesBack.length });
    await expectShop(name, before);
    expect((await kubernetes.get(namespace)).metadata.uid).toBe(namespace.metadata.uid);
    const listApps = async () => (await kubernetes.list('v1', 'Pod', name)).map(({ metadata }) => metadata.labels.app);
    await until('new pods, and none of the finished Job', async () => `${await listApps()}` === 'db,web,web');
    console.info(`${done.count} of ${plan.comesBack.length} objects in ${done.seconds.toFixed(1)} s`);
  });

story('a namespace that is stuck in Terminating comes back, also from a plan of its first second', async () => {
  const namespace = await createShop(kubernetes, 'stuck');
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'files', namespace: 'stuck' } };
  await kubernetes.patch(claim, { metadata: { finalizers: ['kubernetes.io/pvc-protection', 'shop.test/never'] } });
  const before = await readShop(kubernetes, 'stuck');
  const revision = await kubernetes.live.revision();
  await kubernetes.call('DELETE', objectPath(namespace));
  const plan = await kubernetes.plan({ names: ['ns/stuck'] }, revision);
  expect(formatNames(plan.warnings)).toContain('Namespace/stuck NamespaceTerminating');
  await until(async () => (await kubernetes.get(claim)).metadata.deletionTimestamp);

  expect(await plan.write(undefined, settleMs)).toMatchObject(untouched);
  await expectShop('stuck', before);
  expect(await kubernetes.get(namespace)).toMatchObject({
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  });
});

/** Commits one object, and fails before its sender knows. */
function dieAfterOneWrite(): LiveKeys {
  const dying = interceptWrites((key) => key.includes('collector-probe') || Promise.reject(new Error('died')));
  let last: Promise<unknown> = Promise.resolve();
  return {
    ...dying,
    change(changes) {
      const changed = last.then(() => dying.change(changes));
      last = changed;
      return changed;
    },
  };
}

story('a run that dies after each transaction ends with the whole namespace', async () => {
  const namespace = await createShop(kubernetes, 'dying');
  const before = await readShop(kubernetes, 'dying');
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(namespace);
  const plan = await kubernetes.plan({ namespaces: ['dying'] }, revision);
  for (const _each of plan.comesBack) await expect(plan.write(dieAfterOneWrite())).rejects.toThrow('died');
  expect(await plan.write(undefined, settleMs)).toMatchObject({ ...untouched, count: 0 });
  await expectShop('dying', before);
});

story('a new plan finishes what an abandoned run has left, and proves its owners too', async () => {
  const namespace = await createShop(kubernetes, 'half');
  const before = await readShop(kubernetes, 'half');
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(namespace);
  const dying = interceptWrites((key) => key.includes('/databases/') && Promise.reject(new Error('died')));
  await expect((await kubernetes.plan({ namespaces: ['half'] }, revision)).write(dying)).rejects.toThrow('died');
  const plan = await kubernetes.plan({ namespaces: ['half'] }, revision);
  let probes = '';
  const recording: LiveKeys = {
    ...interceptWrites(() => {}),
    change(changes) {
      if (changes[0]!.key.includes('collector-probe')) probes += changes[0]!.value;
      return kubernetes.live.change(changes);
    },
  };
  const [database] = await kubernetes.list('shop.test/v1', 'Database', 'half');
  expect(await plan.write(recording, settleMs)).toMatchObject({ ...untouched, warnings: [] });
  expect(probes.includes(database.metadata.uid)).toBe(true);
  await expectShop('half', before);
});

story('a claim and a CRD that are still being deleted stay, with all their objects', async () => {
  const definition = await kubernetes.define('Gizmo');
  const { make } = await kubernetes.namespace('held');
  const held = { finalizers: ['shop.test/never'] };
  await kubernetes.create(describeVolume('held', 'files', 'Delete'));
  const claim = await make('v1', 'PersistentVolumeClaim', 'files', { spec: claimSpec }, held);
  const gizmos = [await make('shop.test/v1', 'Gizmo', 'held', {}, held), await make('shop.test/v1', 'Gizmo', 'free')];
  await until(async () => (await kubernetes.get(claim)).status.phase === 'Bound');
  const revision = await kubernetes.live.revision();
  for (const one of [claim, definition]) await kubernetes.call('DELETE', objectPath(one));
  await until(async () => !(await kubernetes.get(gizmos[1])));

  const plan = await kubernetes.plan({ namespaces: ['held'], names: ['pvc/files', 'crd/gizmos.shop.test'] }, revision);
  expect(await plan.write(undefined, settleMs)).toMatchObject({ ...untouched, count: 4 });
  for (const one of [claim, definition, ...gizmos]) {
    const { uid, deletionTimestamp } = (await kubernetes.get(one)).metadata;
    expect([uid, deletionTimestamp]).toEqual([one.metadata.uid, undefined]);
  }
  expect((await kubernetes.get(claim)).status.phase).toBe('Bound');
  await make('shop.test/v1', 'Gizmo', 'new');
});

story('unfinished work of Raftsman stays deleted', async () => {
  await kubernetes.create(parse(readFileSync('crds/raftcompactions.raftsman.dev.yaml', 'utf8')));
  const { self, make } = await kubernetes.namespace('working');
  const compact = (name: string) =>
    make(apiVersion, 'RaftCompaction', name, { spec: { clusterName: 'a', keepRevisions: 1 } });
  const running = await until(() => compact('running'));
  await kubernetes.patch(await compact('ended'), { status: { completionTime: '2026-12-22T14:03:00Z' } }, '/status');
  const { metadata } = parse(readFileSync('test/operator/resources/testdata/jobs/put-back.yaml', 'utf8'));
  const template = podTemplate('job', { restartPolicy: 'Never' });
  await make('batch/v1', 'Job', 'job', { spec: { template } }, { labels: metadata.labels });
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(self);
  const plan = await kubernetes.plan({ namespaces: ['working'] }, revision);
  expect(formatNames(plan.leftOut)).toEqual(
    expect.arrayContaining(['Job/job WouldActAgain', 'RaftCompaction/running WouldActAgain']),
  );
  await plan.write();
  const left = [
    ...(await kubernetes.list('batch/v1', 'Job', 'working')),
    ...(await kubernetes.list(apiVersion, running.kind, 'working')),
  ];
  expect(left.map((one) => one.metadata.name)).toEqual(['ended']);
});

story('archive put-back shows the preview, and with --yes writes a namespace from a file', async () => {
  const namespace = await createShop(kubernetes, 'typed');
  const before = await readShop(kubernetes, 'typed');
  await kubernetes.remove(namespace);
  const file = join(newFolder(), 'etcd.tar.gz');
  expect(await archive('save', '--endpoints', kubernetes.etcdUrl, file)).toMatchObject({ status: 0 });
  const words = ['put-back', file, '--in', 'typed', '--at', 'before-deletion', '--into', kubernetes.etcdUrl];
  const preview = await archive(...words);
  expect(preview.out).toMatch(/comes back +26 .*left out.*in typed: pod\/bare.*add --yes/s);
  expect(await kubernetes.get(namespace)).toBeUndefined();
  const written = await archive(...words, '--yes');
  expect(written).toMatchObject({
    status: 0,
    out: expect.stringMatching(/written +26\n.*kubectl delete namespace\/typed/s),
  });
  await expectShop('typed', before);
});

story('a prune comes back with the old passwords, though the operator is quicker', async () => {
  const { make } = await kubernetes.namespace('pruned');
  const databases = await Promise.all(['a', 'b', 'c', 'd', 'e'].map((name) => createDatabase(kubernetes, make, name)));
  const later = await make('v1', 'ConfigMap', 'later');
  const { 'ConfigMap/later': _later, ...before } = await readShop(kubernetes, 'pruned');
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(...databases);
  await until(async () => Object.keys(await readShop(kubernetes, 'pruned')).length === 3);
  const sample = { time: Date.now(), revision: await kubernetes.live.revision() };
  await kubernetes.remove(later);

  const one = await kubernetes.plan({ namespaces: ['pruned'], names: ['database/a'] }, revision);
  expect(one.comesBack.map(({ kind }) => kind).sort()).toEqual([
    'ControllerRevision',
    'Database',
    'PersistentVolumeClaim',
    'StatefulSet',
  ]);
  expect(formatNames(one.leftOut)).toContain('Secret/a-password PerhapsOwned');

  const selection = { namespaces: ['pruned'], deletedUntil: new Date(sample.time).toISOString() };
  const plan = await kubernetes.plan(selection, revision, [sample]);
  expect(formatNames(plan.leftOut)).toContain('ConfigMap/later DeletedLater');
  const password = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'a-password', namespace: 'pruned' } };
  const slow = interceptWrites((key) => key.endsWith('/databases/pruned/a') && until(() => kubernetes.get(password)));
  const done = await plan.write(slow, settleMs);
  expect(done).toMatchObject({ goneAgain: [], changedByOthers: [] });
  expect(formatNames(done.warnings)).toContain('Secret/a-password SecretReplaced');
  // With its namespace open, a StatefulSet's controller makes an equal revision of its own before the second level is
  // written.
  expect(done.kept.filter(({ kind }) => kind !== 'ControllerRevision')).toEqual([]);
  const now = await readShop(kubernetes, 'pruned');
  for (const { kind, name } of done.kept) before[`${kind}/${name}`].uid = now[`${kind}/${name}`].uid;
  await expectShop('pruned', before);
});

story('a deleted CRD brings its objects, and what they owned', async () => {
  const definition = await kubernetes.define('Widget');
  const { make } = await kubernetes.namespace('widgets');
  const objects: AnyObject[] = [];
  for (let at = 0; at < 10; at++) {
    const widget = await make('shop.test/v1', 'Widget', `w${at}`);
    objects.push(widget, await make('v1', 'ConfigMap', `w${at}`, {}, ownedBy(widget)));
  }
  await untilCollected('Widget');
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(definition);
  await until(async () => (await kubernetes.list('v1', 'ConfigMap', 'widgets')).length === 1);

  const plan = await kubernetes.plan({ names: ['crd/widgets.shop.test'] }, revision);
  expect(await plan.write(undefined, 35_000)).toMatchObject({ ...untouched, count: 21 });
  for (const one of objects) expect((await kubernetes.get(one)).metadata.uid).toBe(one.metadata.uid);
});

story('the only encrypted values of a kind come back once a new one shows that the key is known', async () => {
  const { self, make } = await kubernetes.namespace('only');
  const template = await make('v1', 'PodTemplate', 'a', { template: podTemplate('a') });
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(self);
  await expect(kubernetes.plan({ namespaces: ['only'] }, revision)).rejects.toMatchObject({
    code: 'PUT_BACK_ENCRYPTION_UNPROVEN',
    message: expect.stringContaining('Create any PodTemplate'),
  });
  await kubernetes.create({ ...template, metadata: { name: 'probe', namespace: 'default' } });
  await (await kubernetes.plan({ namespaces: ['only'] }, revision)).write();
  expect((await kubernetes.get(template)).metadata.uid).toBe(template.metadata.uid);
});

story('a namespace that was made again stops an older plan, and a new plan warns of it', async () => {
  const { self, make } = await kubernetes.namespace('again');
  const config = await make('v1', 'ConfigMap', 'config');
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(self);
  const older = await kubernetes.plan({ namespaces: ['again'] }, revision);
  await kubernetes.namespace('again');
  await expect(older.write()).rejects.toMatchObject({ code: 'PUT_BACK_NAMESPACE_MADE_AGAIN' });
  expect(await kubernetes.get(config)).toBeUndefined();

  const plan = await kubernetes.plan({ namespaces: ['again'] }, revision);
  expect(formatNames([...plan.comesBack, ...plan.warnings])).toEqual([
    'ConfigMap/config',
    'Namespace/again NamespaceMadeAgain',
  ]);
  expect(await plan.write()).toMatchObject({ ...untouched, count: 1 });
});

story('objects come back while a webhook is down, and its configuration waits for a ready endpoint', async () => {
  const { self, make } = await kubernetes.namespace('hooked');
  const config = await make('v1', 'ConfigMap', 'config');
  const webhook = {
    name: 'a.shop.test',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: { service: { namespace: 'hooked', name: 'missing' } },
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'hooked' } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['configmaps'] }],
  };
  const hook = await kubernetes.create({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'hooked' },
    webhooks: [webhook],
  });
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(hook, self);
  const plan = await kubernetes.plan({ names: ['ns/hooked', 'validatingwebhookconfiguration/hooked'] }, revision);
  expect(formatNames(plan.warnings)).toEqual(['ValidatingWebhookConfiguration/hooked BackendNeeded']);
  const keys: string[] = [];
  const recording = interceptWrites((key) => keys.push(key));
  expect(formatNames((await plan.write(recording)).warnings)).toEqual([
    'ValidatingWebhookConfiguration/hooked BackendNotReady',
  ]);
  expect(await kubernetes.get(hook)).toBeUndefined();
  // The Service itself is missing, so the API server calls no address.
  const ready = { addressType: 'IPv4', endpoints: [{ addresses: ['192.0.2.1'], conditions: { ready: true } }] };
  await make('discovery.k8s.io/v1', 'EndpointSlice', 'ready', ready, {
    labels: { 'kubernetes.io/service-name': 'missing' },
  });
  expect((await plan.write(recording)).warnings).toEqual([]);
  expect(keys.slice(-2)).toEqual(['/registry/namespaces/hooked', '/registry/validatingwebhookconfigurations/hooked']);
  let tries = 0;
  await until(() =>
    make('v1', 'ConfigMap', `try-${tries++}`).then(
      () => false,
      ({ message }) => message.includes('a.shop.test'),
    ),
  );

  await kubernetes.remove(config);
  await (await kubernetes.plan({ namespaces: ['hooked'], kinds: ['cm'] }, revision)).write();
  expect((await kubernetes.get(config)).metadata.uid).toBe(config.metadata.uid);
});

story('the check names what a tool has deleted again, and what it has replaced', async () => {
  const { make } = await kubernetes.namespace('synced');
  const configs = await Promise.all(['pruned', 'replaced', 'stays'].map((name) => make('v1', 'ConfigMap', name)));
  const revision = await kubernetes.live.revision();
  await kubernetes.remove(...configs);
  const syncing = interceptWrites(async (key) => {
    if (key.endsWith('/pruned')) await kubernetes.remove(configs[0]);
    if (key.endsWith('/replaced')) await kubernetes.remove(configs[1]).then(() => make('v1', 'ConfigMap', 'replaced'));
  });
  const { goneAgain, changedByOthers } = await (await kubernetes.plan({ namespaces: ['synced'] }, revision)).write(
    syncing,
  );
  expect([formatNames(goneAgain), formatNames(changedByOthers)]).toEqual([
    ['ConfigMap/pruned'],
    ['ConfigMap/replaced'],
  ]);
});

// Alone, since its unreadable values would make the lists of other stories fail for a moment.
test('what would do harm is left out, and every kind can still be listed', async () => {
  const definition = await kubernetes.define('Gadget', ['v1alpha1', 'v1']);
  const { make } = await kubernetes.namespace('traps');
  await make('v1', 'ConfigMap', 'exists');
  const owner = await make('v1', 'ConfigMap', 'owner');
  const child = await make('v1', 'ConfigMap', 'child', {}, ownedBy(owner));
  const going = await make('v1', 'ConfigMap', 'going', {}, { finalizers: ['shop.test/wait'] });
  await kubernetes.call('DELETE', objectPath(going));
  const service = (name: string, more = {}) =>
    make('v1', 'Service', name, { spec: { type: 'NodePort', ports: [{ port: 80 }], ...more } });
  const [ip, port] = [await service('ip'), await service('port')];
  const volumes = [
    await kubernetes.create(describeVolume('traps', 'lost', 'Delete')),
    await kubernetes.create(describeVolume('traps', 'kept')),
  ];
  const claim = (name: string) => make('v1', 'PersistentVolumeClaim', name, { spec: claimSpec });
  const claims = [await claim('lost'), await claim('kept')];
  for (const one of claims) await until(async () => (await kubernetes.get(one)).status.phase === 'Bound');
  const slice = (name: string, by: string) =>
    make(
      'discovery.k8s.io/v1',
      'EndpointSlice',
      name,
      { addressType: 'IPv4' },
      { labels: { 'endpointslice.kubernetes.io/managed-by': by } },
    );
  const plainly = [
    await make('shop.test/v1alpha1', 'Gadget', 'old'),
    await slice('generated', 'endpointslice-controller.k8s.io'),
    await slice('by-hand', 'shop.test'),
    await make('v1', 'Secret', 'old-key'),
    await make('v1', 'ConfigMap', 'damaged'),
  ];
  // These values exist for one moment only, since the API server cannot list them.
  const [secret, config] = [
    await readKey('/registry/secrets/traps/old-key'),
    await readKey('/registry/configmaps/traps/damaged'),
  ];
  await kubernetes.remove(...plainly.slice(-2));
  const underOldKey = Buffer.from(secret.value.toString('latin1').replace(':one:', ':old:'), 'latin1');
  const bad = [
    { key: secret.key, value: underOldKey, ifModRevision: 0 },
    { key: config.key, value: config.value.subarray(0, 40), ifModRevision: 0 },
  ];
  const { revision } = await kubernetes.live.change(bad);
  await kubernetes.live.change(bad.map(({ key }) => ({ key, value: undefined, ifModRevision: revision })));

  await kubernetes.patch(going, { metadata: { finalizers: null } });
  await kubernetes.remove(owner, ip, port, ...claims, ...volumes, ...plainly.slice(0, -2));
  await until(async () => !(await kubernetes.get(child)));
  await make('v1', 'ConfigMap', 'owner');
  await service('has-ip', { type: 'ClusterIP', clusterIP: ip.spec.clusterIP });
  const [alpha, stable] = definition.spec.versions;
  await kubernetes.patch(definition, {
    spec: {
      versions: [
        { ...alpha, storage: false },
        { ...stable, storage: true },
      ],
    },
  });
  await kubernetes.patch(definition, { status: { storedVersions: ['v1'] } }, '/status');
  await kubernetes.patch(definition, { spec: { versions: [{ ...stable, storage: true }] } });

  const plan = await kubernetes.plan({ namespaces: ['traps'] }, revision);
  expect(formatNames(plan.leftOut.filter(({ kind }) => kind !== 'Event'))).toEqual([
    'ConfigMap/child OwnerMissing',
    'ConfigMap/damaged Damaged',
    'ConfigMap/exists Exists',
    'ConfigMap/going WasTerminating',
    'ConfigMap/kube-root-ca.crt Exists',
    'ConfigMap/owner MadeAgain',
    'EndpointSlice/generated Generated',
    'Gadget/old VersionDropped',
    'Namespace/traps Exists',
    'PersistentVolume/traps-lost VolumeDeleted',
    'Secret/old-key EncryptionKeyUnused',
    'Service/ip AddressTaken',
    'ServiceAccount/default Exists',
  ]);
  expect(formatNames(plan.warnings)).toEqual([
    'PersistentVolumeClaim/lost ClaimLost',
    'Service/port NodePortUnreserved',
  ]);
  await service('has-port', { ports: port.spec.ports });
  const done = await plan.write();
  expect([done.count, ...formatNames(done.kept)]).toEqual([4, 'Service/port AddressTaken']);
  const phases = () => Promise.all(claims.map(async (one) => (await kubernetes.get(one)).status.phase));
  await until(async () => `${await phases()}` === 'Lost,Bound');
  await untilListed();
});

test('a dependent stays although a busy garbage collector had not come to its deletion yet', async () => {
  const { make } = await kubernetes.namespace('backlog');
  const owner = await make('v1', 'ConfigMap', 'owner');
  const dependent = await make('v1', 'ConfigMap', 'dependent', {}, ownedBy(owner));
  const revision = await kubernetes.live.revision();
  // The collector asks for each absent owner, before it comes to anything else.
  const absent = (uid: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', name: 'absent', uid });
  const ownerReferences = Array.from({ length: 500 }, (_, n) => absent(`absent-${n}`));
  await make('v1', 'ConfigMap', 'work', {}, { ownerReferences });
  await kubernetes.remove(owner, dependent);
  const plan = await kubernetes.plan({ namespaces: ['backlog'], names: ['cm/owner', 'cm/dependent'] }, revision);
  expect(await plan.write(undefined, settleMs)).toMatchObject({ ...untouched, count: 2 });
});

test('a source of another Kubernetes is refused', async () => {
  const other = await startKubernetes(`undelete-other-${process.pid}`);
  try {
    const plan = kubernetes.plan({ namespaces: ['default'] }, await kubernetes.live.revision(), [], other.live);
    await expect(plan).rejects.toMatchObject({ code: 'PUT_BACK_OTHER_KUBERNETES' });
  } finally {
    await other.stop();
  }
});

test('a watcher sees each of 1,000 objects', async () => {
  const { make } = await kubernetes.namespace('many');
  for (let from = 0; from < 1000; from += 20)
    await Promise.all(
      Array.from({ length: 20 }, (_, at) => make('v1', 'ConfigMap', `c${from + at}`, {}, { labels: { many: '' } })),
    );
  const revision = await kubernetes.live.revision();
  await kubernetes.call('DELETE', '/api/v1/namespaces/many/configmaps?labelSelector=many');
  const seen = new Map<string, string>();
  await kubernetes.watch('/api/v1/namespaces/many/configmaps', (type, { metadata }) => {
    if (type === 'ADDED' && metadata.labels) seen.set(metadata.name, metadata.resourceVersion);
  });
  const done = await (await kubernetes.plan({ namespaces: ['many'] }, revision)).write();
  await until(() => seen.size === 1000, { seen: () => `${seen.size}` });
  expect(new Set(seen.values()).size).toBe(1000);
  await untilListed();
  console.info(`${done.count} objects in ${done.seconds.toFixed(1)} s`);
});
