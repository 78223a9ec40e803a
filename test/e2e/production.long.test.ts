/**
 * Follows the manual from an installed operator to production, repairs wrong values, loses the region, and a busy
 * namespace. Also under a rule that demands a label.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parse, parseAllDocuments, stringify } from 'yaml';
import type { Cluster } from '../../hack/kubernetes/cluster.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import type { RaftSnapshot } from '../../src/api/snapshot.ts';
import { type S3Server, startS3 } from '../archives/stores/s3/versitygw.ts';
import { patientClient } from '../etcd/client.ts';
import { newFolder } from '../setup/folder.ts';
import { mainFile } from '../setup/program.ts';
import { until } from '../setup/until.ts';
import { demandLabel } from './admission.ts';
import { newKubernetes, registry } from './anew.ts';
import { rewriteKeys, untilArchived, watchArchiving } from './archiving.ts';
import { differences, digest, readData, type Written, writeData } from './data.ts';
import { condition, Kubectl } from './kubectl.ts';
import {
  archiveKey,
  example,
  kubeconfig,
  newNamespace,
  productionEngine,
  productionOnOneNode,
  ready,
  removeNamespace,
} from './namespace.ts';
import { pageOf, Reader, recipe } from './pages.ts';
import { newPluginUser } from './plugin-user.ts';
import { image } from './setup.ts';
import { asOperator, onCluster, type Target } from './target.ts';
import { localNode } from './theirs/local.ts';
import { testUpkeepRecipes } from './upkeep-recipes.ts';

/** Twice `everySeconds`, and time for the copy. */
const MAX_LOST_MS = 30_000;

let kubectl: Kubectl;
let firstBucket: S3Server | undefined;
let secondBucket: S3Server;
let secondRegion: Cluster | undefined;
/** The file that the recipe for a second region has saved. */
let savedSecrets: string;

beforeAll(async () => {
  const address = localNode(kubeconfig()).addresses.host;
  firstBucket = await startS3({ address });
  secondBucket = await startS3({ address });
  kubectl = await newNamespace('e2e-production');
});

afterAll(async () => {
  await secondRegion?.stop();
  if (await kubectl.get('namespace', kubectl.namespace)) await removeNamespace(kubectl);
  await Promise.all([firstBucket?.close(), secondBucket.close()]);
});

/** A reader who has put this bucket into the pages' commands and into production.yaml. */
async function newReader({ kubeconfig, namespace }: Kubectl, { bucket, endpoint, credentials }: S3Server, more = {}) {
  const file = join(newFolder(), 'production.yaml');
  const edits = {
    'mycompany-backups': bucket,
    '# endpoint: https://s3.example.com': `endpoint: ${endpoint}`,
    '# forcePathStyle': 'forcePathStyle',
    ...more,
  };
  writeFileSync(file, productionOnOneNode(edits));
  const reader = await Reader.of(kubeconfig!, {
    REGISTRY: registry,
    NAMESPACE: namespace,
    BUCKET: bucket,
    PREFIX: 'raftsman',
    REGION: 'us-east-1',
    ENDPOINT: endpoint,
    'ACCESS-KEY': credentials.accessKeyId,
    'SECRET-KEY': credentials.secretAccessKey,
    'examples/production.yaml': file,
    'kubectl raftsman': `${process.execPath} ${mainFile}`,
  });
  await reader.type(`kubectl config set-context --current --namespace ${namespace}`);
  return reader;
}

/** Adds the context of another kubeconfig under a name. */
function addContext(file: string, name: string, from: string): void {
  const [own, other] = [file, from].map((one) => parse(readFileSync(one, 'utf8')));
  own.clusters.push({ ...other.clusters[0], name });
  own.users.push({ ...other.users[0], name });
  own.contexts.push({ name, context: { cluster: name, user: name } });
  writeFileSync(file, stringify(own));
}

/** Writes five new keys a second. Returns when each revision was acknowledged. */
async function writeSteadily({ url, tls }: Target, forMs: number) {
  const client = patientClient({ endpoints: [url], tls });
  const writes: { revision: number; at: number }[] = [];
  try {
    for (const end = Date.now() + forMs; Date.now() < end; await sleep(200)) {
      const key = Buffer.from(`/orders/${writes.length}`);
      const { header } = await until('a write', () => client.put({ key, value: key }));
      writes.push({ revision: header!.revision, at: Date.now() });
    }
    return writes;
  } finally {
    client.close();
  }
}

/** For flows in which a second namespace opens the archives of the first. */
const withKnownKey = () => recipe('apply-production').replace('$(openssl rand -base64 32)', archiveKey);

const report = (what: string, ms: number) => process.stderr.write(`${what}: ${(ms / 1000).toFixed(1)} s\n`);

test('two Secrets and one apply give a healthy cluster with a client, encrypted backups and a passed restore test', async () => {
  const reader = await newReader(kubectl, firstBucket!);
  const start = Date.now();
  await reader.typeTwice(recipe('apply-production'));
  report('from the Secret to a passed restore test', Date.now() - start);

  const snapshots = (await kubectl.list('raftsnapshots')) as unknown as RaftSnapshot[];
  expect(snapshots.map(({ status }) => status?.verification?.mode)).toContain('Restore');
  await untilArchived(kubectl, 'demo');
  await kubectl.untilCondition('raftcompactionpolicy', 'demo', { type: 'Ready', status: 'True' }, 60_000);
  expect((await kubectl.get('raftcluster', 'demo'))?.status?.['health']).toEqual({ state: 'Healthy' });

  expect(readFileSync(join(reader.folder, 'demo-secrets.yaml'), 'utf8')).toContain('name: archive-keys');
  await kubectl.untilCondition('raftclient', 'api', { type: 'Ready', status: 'True' }, 60_000);
  const readShop = (target: Target) => readData(target, ['/shop/', '/shop0']);
  expect((await onCluster(kubectl, 'demo', readShop, 'api')).items).toEqual([]);
  await expect(onCluster(kubectl, 'demo', readShop)).rejects.toThrow('permission denied');
});

test.each([
  ['docs/recover/README.md', 'before 14:03'],
  ['docs/recover/keys.md', '10 minutes ago'],
])('the command for wrong keys in %s resets a wrong value, and keeps a later write', async (page, moment) => {
  const user = await newPluginUser(kubectl);
  const written = await asOperator(kubectl, 'demo', (target) => writeData(target, '/shop', 100));
  await until('the mistake', () => user.type('connect demo --root -- etcdctl put /shop/000001 wrong'));
  await until('a later write', () => user.type(`connect demo --root -- etcdctl put /later ${page}`));

  const [words] = /(?<=kubectl raftsman )restore [^`\n]*--prefix[^`\n]*/.exec(pageOf(page))!;
  await user.answer(words.replace(moment, `revision ${written.revision}`), 'y');

  const expected = new Map(written.expected).set('/later', Buffer.from(page).toString('hex'));
  expect(differences(expected, (await asOperator(kubectl, 'demo', readData)).items)).toEqual([]);
});

describe('the recipes for a cluster in use', () => testUpkeepRecipes(() => ({ kubectl, bucket: firstBucket! })));

test('after the loss of a region, a second Kubernetes has all but the last seconds, and backs up again', async () => {
  const owner = await newReader(kubectl, secondBucket);
  await owner.typeTwice(recipe('prepare-second-region'));
  savedSecrets = readFileSync(join(owner.folder, 'offsite-secrets.yaml'), 'utf8');
  const writes = await asOperator(kubectl, 'demo', (target) => writeSteadily(target, 1.5 * MAX_LOST_MS));
  // Copies are read from the first bucket, so a pod that ends in good order cannot save its last changes either.
  const lostAt = Date.now();
  await firstBucket!.close();
  firstBucket = undefined;
  const before = await asOperator(kubectl, 'demo', readData);
  const removed = removeNamespace(kubectl);
  removed.catch(() => {});
  secondRegion = await newKubernetes();
  await removed;

  const { namespace } = kubectl;
  const there = new Kubectl({ kubectl: await tool('kubectl'), kubeconfig: secondRegion.kubeconfig, namespace });
  const reader = await newReader(there, secondBucket, { 'name: archive-credentials': 'name: offsite-credentials' });
  writeFileSync(join(reader.folder, 'offsite-secrets.yaml'), savedSecrets);
  const start = Date.now();
  await reader.type(recipe('install-after-loss'));
  await reader.type(`kubectl create namespace ${namespace}`);
  const [apply, wait] = recipe('rebuild-in-second-region').split(/^(?=kubectl wait)/m);
  await reader.type(apply!);
  const reason = await until('a look into the bucket', async () => {
    const cluster = (await there.get('raftcluster', 'demo'))!;
    return Object.keys(cluster.status?.['autoRestore'] ?? {}).length > 0 && condition(cluster, 'Ready')?.reason;
  });
  // On a slow machine, the bucket has been quiet for long enough by now.
  if (reason === 'StoreNotQuiet') {
    const user = await newPluginUser(there);
    await user.answer(/kubectl raftsman (restore [^\n]+)/.exec(await user.type('status demo'))![1]!, 'y');
  }
  await reader.type(wait!);
  report('RTO, from helm install to the restored cluster', Date.now() - start);

  const { items } = await asOperator(there, 'demo', readData);
  const reached = Math.max(...items.map(({ modRevision }) => modRevision));
  expect(items).toEqual(before.items.filter(({ modRevision }) => modRevision <= reached));
  const lostMs = lostAt - (writes.find(({ revision }) => revision > reached)?.at ?? lostAt);
  report(`RPO, with ${items.length} keys restored`, lostMs);
  expect(lostMs).toBeLessThan(MAX_LOST_MS);

  await untilArchived(there, 'demo');
  await there.run(['wait', 'raftcluster/demo', '--for=jsonpath={.status.health.state}=Healthy', '--timeout=5m']);
  expect((await until('the data', () => asOperator(there, 'demo', readData))).items).toEqual(items);
});

test('a rehearsal beside the running cluster has its data, and its end leaves production alone', async () => {
  const { namespace } = kubectl;
  const production = new Kubectl({ kubectl: await tool('kubectl'), kubeconfig: secondRegion!.kubeconfig, namespace });
  const { items, revision } = await asOperator(production, 'demo', async (target) => {
    await writeData(target, '/rehearsed', 20);
    return readData(target);
  });
  const pod = await watchArchiving(production, 'demo');
  await pod.untilStored(revision).finally(pod.close);
  // As for a user, the current context is production's.
  const reader = await newReader(production, secondBucket);
  addContext(reader.kubeconfig, 'rehearsal', kubeconfig());
  await reader.type('cp examples/production.yaml examples/rehearsal/kustomization.yaml .');
  const saved = parseAllDocuments(savedSecrets).find((one) => one.getIn(['metadata', 'name']) === 'archive-keys');
  writeFileSync(join(reader.folder, 'archive-keys.yaml'), `${saved}`);
  const keys = recipe('create-rehearsal-keys');
  await reader.typeTwice(keys.replace('READER', 'ACCESS-KEY'), () => kubectl.list('secrets'));
  await reader.type(recipe('apply-rehearsal-overlay'));
  await ready(kubectl, 'demo');
  expect((await until('the data', () => asOperator(kubectl, 'demo', readData))).items).toEqual(items);

  await reader.type(recipe('end-rehearsal'));
  expect(await kubectl.get('namespace', namespace)).toBeUndefined();
  expect((await asOperator(production, 'demo', readData)).items).toEqual(items);
  await production.run(['annotate', 'raftsnapshotstore/backups', 'raftsman.dev/check=after']);
  await untilArchived(production, 'demo');
  expect((await production.get('raftcluster', 'demo'))?.status?.['health']).toEqual({ state: 'Healthy' });
  await secondRegion!.stop();
  secondRegion = undefined;
});

describe('under an admission rule that demands the label team', () => {
  const DENIAL = 'the label team is missing';
  const namespaces = ['e2e-labelled', 'e2e-labelled-clone'];
  const MADE =
    'statefulset,pod,pvc,service,secret,configmap,job,pdb,networkpolicy,raftsnapshot,raftrestore,raftcompaction';
  let there: Kubectl;
  let staging: Kubectl;
  let written: Written;
  let endRule: () => Promise<unknown>;

  const oneFile = () =>
    withKnownKey().replace(
      /--from-literal.*/g,
      '$& --dry-run=client -o yaml | kubectl label --local -f - team=shop -o yaml | kubectl apply -f -',
    );
  const inherited = 'inheritedMetadata: {labels: {team: shop}, annotations: {example.com/owner: shop}}';
  const edits = {
    'metadata:\n': 'metadata:\n  labels: {team: shop}\n',
    'replicas: 3\n': `replicas: 3\n  ${inherited}\n`,
    '  access:\n': '  secretTemplate: {labels: {team: shop}}\n  access:\n',
    '  s3:\n': `  ${inherited}\n  s3:\n`,
  };
  const expectData = async (where: Kubectl, cluster: string) =>
    expect(
      differences(written.expected, (await until('the data', () => asOperator(where, cluster, readData))).items),
    ).toEqual([]);

  beforeAll(async () => {
    [there, staging] = (await Promise.all(namespaces.map(newNamespace))) as [Kubectl, Kubectl];
    endRule = await demandLabel(there, namespaces, 'team', DENIAL);
  });
  afterAll(async () => {
    await Promise.all([there, staging].map(removeNamespace));
    await endRule();
  });

  test('a cluster without inheritedMetadata names that field', async () => {
    await there.apply(example('cluster.yaml', { 'name: demo': 'name: bare\n  labels: {team: shop}' }));
    const user = await newPluginUser(there);
    await until('the advice', async () =>
      /add\s+it\s+to\s+spec.inheritedMetadata/.test(await user.type('status bare')),
    );
    await there.run(['delete', 'raftcluster', 'bare', '--cascade=foreground']);
  });

  test('a cluster from before the rule scales up once it has the field, and takes over a label that was set by hand', async () => {
    await endRule();
    await until('the rule to end', () =>
      staging.apply(example('cluster.yaml', { 'name: demo': 'name: older', 'replicas: 3': 'replicas: 1' })),
    );
    await ready(staging, 'older');
    const data = await asOperator(staging, 'older', (target) => writeData(target, '/older', 10));
    await staging.run(['label', 'raftcluster/older', 'pvc/data-older-0', 'team=by-hand']);
    endRule = await demandLabel(there, namespaces, 'team', DENIAL);
    const patch = (spec: object) =>
      staging.run(['patch', 'raftcluster/older', '--type=merge', '-p', JSON.stringify({ spec })]);
    await patch({ replicas: 3 });
    await until('the refusal', async () => JSON.stringify(await staging.get('raftcluster', 'older')).includes(DENIAL));

    await patch({ inheritedMetadata: { labels: { team: 'shop' } } });
    await staging.run(['wait', 'raftcluster/older', '--for=jsonpath={.status.membersReady}=3/3', '--timeout=4m']);
    expect((await staging.list('pvc')).map(({ metadata }) => metadata.labels?.['team'])).toEqual([
      'shop',
      'shop',
      'shop',
    ]);
    expect(differences(data.expected, (await asOperator(staging, 'older', readData)).items)).toEqual([]);
    await staging.run(['delete', 'raftcluster', 'older', '--cascade=foreground']);
  });

  test('production.yaml gets to a passed restore test', async () => {
    await (await newReader(there, secondBucket, edits)).type(oneFile());
    const snapshots = (await there.list('raftsnapshots')) as unknown as RaftSnapshot[];
    const tested = snapshots.filter(({ status }) => status?.verification?.mode === 'Restore');
    expect(tested.map((one) => condition(one as never, 'Verified')?.status)).toEqual(['True']);
    written = await asOperator(there, 'demo', (target) => writeData(target, '/shop', 100));
    await untilArchived(there, 'demo', ({ archivedRevision = 0 }) => archivedRevision >= written.revision);
  });

  test('a change reaches all objects, and restarts no member', async () => {
    const members = async () =>
      (await there.list('pods', '-l', 'app.kubernetes.io/component=member,raftsman.dev/cluster=demo')).map(
        ({ metadata, status }) => [metadata.uid, status?.['containerStatuses']],
      );
    const before = await members();
    const patch = JSON.stringify({ spec: { inheritedMetadata: { labels: { team: 'orders' } } } });
    for (const object of ['raftcluster/demo', 'raftsnapshotstore/backups'])
      await there.run(['patch', object, '--type=merge', '-p', patch]);
    const ofSecret = patch.replace('inheritedMetadata', 'secretTemplate');
    await there.run(['patch', 'raftclient/api', '--type=merge', '-p', ofSecret]);

    await until('the new label', async () => {
      const own = await there.list(MADE, '-l', 'app.kubernetes.io/managed-by=raftsman');
      expect(
        own.filter(({ metadata }) => metadata.labels?.['team'] !== 'orders').map(({ metadata }) => metadata.name),
      ).toEqual([]);
      const template = '-o=jsonpath={.spec.volumeClaimTemplates[0].metadata.labels.team}';
      return (await there.run(['get', 'statefulset', 'demo', template])) === 'orders';
    });
    await ready(there, 'demo');
    expect(await members()).toEqual(before);
  });

  test('the plugin takes a snapshot, restores it in place, and compacts', async () => {
    const user = await newPluginUser(there);
    await user.type('snapshot demo --name good');
    await until('the mistake', () => user.type('connect demo --root -- etcdctl del --prefix /shop'));
    await user.type('restore demo snapshot good --yes');
    await expectData(there, 'demo');
    await user.type('compact demo --yes');
  });

  test('a clone gets the labels, and is told to lack the annotations', async () => {
    const onlyStore = oneFile().replace(
      /^kubectl apply.*/ms,
      'kubectl apply -f examples/production.yaml -l only=store',
    );
    await (
      await newReader(staging, secondBucket, {
        ...edits,
        '{team: shop}\n  name: backups': '{team: shop, only: store}\n  name: backups',
      })
    ).type(onlyStore);
    const user = await newPluginUser(staging);
    const said = await user.type(`restore demo last moment --from-namespace ${there.namespace} --store backups`);
    expect(said).toMatch(/Left out.*inheritedMetadata.annotations/s);
    await expectData(staging, 'demo');
    expect((await staging.get('raftcluster', 'demo'))?.spec?.['inheritedMetadata']).toEqual({
      labels: { team: 'orders' },
    });
  });

  test('the nightly clone replaces what staging has written, night after night', async () => {
    const file = join(newFolder(), 'clone-nightly.yaml');
    const nightly = example('clone-nightly.yaml', {
      'raftsman:dev': image,
      '=production': `=${there.namespace}`,
      'metadata:\n  name': 'metadata:\n  labels: {team: shop}\n  name',
      'jobTemplate:\n': 'jobTemplate:\n    metadata: {labels: {team: shop}}\n',
      'template:\n': 'template:\n        metadata: {labels: {team: shop}}\n',
    });
    writeFileSync(file, nightly);
    const places = { '-n staging': `-n ${staging.namespace}`, 'examples/clone-nightly.yaml': file };
    const reader = await Reader.of(kubeconfig(), places);
    for (const night of ['/first', '/second']) {
      await asOperator(staging, 'demo', (target) => writeData(target, '/staging', 10));
      const { revision } = await asOperator(there, 'demo', (target) => writeData(target, night, 10));
      await untilArchived(there, 'demo', ({ archivedRevision = 0 }) => archivedRevision >= revision);
      await reader.type(recipe('clone-every-night'));
      const [original, clone] = await Promise.all([there, staging].map((one) => asOperator(one, 'demo', readData)));
      expect(clone!.items).toEqual(original!.items);
    }
  });

  test('nothing of these clusters was refused', async () => {
    const events = (await Promise.all([there, staging].map((one) => one.list('events')))).flat();
    const refusals = events.map((event) => JSON.stringify(event)).filter((text) => text.includes(DENIAL));
    expect(refusals.filter((text) => !/"name":"(data-)?(bare|older)/.test(text))).toEqual([]);
  });
});

describe('a busy cluster with users whose namespace is deleted and applied again without autoRestore', () => {
  const QUOTA_BYTES = 20 << 20;

  async function asRoot<T>(there: Kubectl, work: (target: Target) => Promise<T>): Promise<T> {
    const password = Buffer.from((await there.get('secret', 'demo-root'))!.data!['password']!, 'base64').toString();
    return onCluster(there, 'demo', (target) => work({ ...target, user: { name: 'root', password } }));
  }

  async function applyProduction(type: string, more = {}): Promise<Kubectl> {
    const there = await newNamespace(`e2e-busy-${type.toLowerCase()}`);
    const engine = { type, quotaBytes: QUOTA_BYTES, [type.toLowerCase()]: { users: { enabled: true } } };
    const reader = await newReader(there, secondBucket, {
      // Without TLS, the operator depends on root's password, which is lost with the namespace.
      [productionEngine]: `tls: {mode: Disabled}\n  engine: ${JSON.stringify(engine)}`,
      '  access:': '  authentication: Password\n  access:',
      'everySeconds: 10': 'everySeconds: 1',
      'autoRestore:': '# autoRestore:',
      ...more,
    });
    await reader.type(withKnownKey());
    await untilArchived(there, 'demo', ({ wantsSnapshotFor }) => wantsSnapshotFor === undefined);
    return there;
  }

  test.concurrent.each(['Embedded', 'Etcd'])(
    '%s: the command that status advises brings back every key',
    async (type) => {
      const there = await applyProduction(type);
      try {
        await asRoot(there, (target) => writeData(target, '/shop', 100));
        await asRoot(there, (target) => rewriteKeys(there, 'demo', target, 10 * QUOTA_BYTES));
        const before = await asRoot(there, readData);
        await removeNamespace(there);

        const head = 'kind: RaftCluster\nmetadata:';
        await applyProduction(type, { [head]: `${head}\n  annotations: {raftsman.dev/accept-loss: all}` });
        expect((await asRoot(there, readData)).items).toEqual([]);
        const user = await newPluginUser(there);
        const screen = await user.type('status demo');
        expect(screen).toContain('Lost history');
        await user.answer(/Lost history.*?kubectl raftsman ([^\n]+)/s.exec(screen)![1]!, 'y');

        const restored = await until('the data', () => asRoot(there, readData));
        expect([restored.items.length, digest(restored.items)]).toEqual([98, digest(before.items)]);
        const { revision } = await asRoot(there, (target) => writeData(target, '/later', 10));
        await untilArchived(there, 'demo', ({ archivedRevision = 0 }) => archivedRevision >= revision);
      } finally {
        await removeNamespace(there);
      }
    },
  );
});
