/**
 * Follows the page for a Bitnami etcd that does not start, from the members' volumes to a RaftCluster with the same
 * keys.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { parse, parseAllDocuments } from 'yaml';
import { etcdImageName } from '../../hack/kubernetes/etcd-image.ts';
import { etcdVersions } from '../../hack/kubernetes/parts.ts';
import { factsIn } from '../../src/archives/format/etcd/backend-facts.ts';
import { patientClient } from '../etcd/client.ts';
import { mainFile } from '../setup/program.ts';
import { until } from '../setup/until.ts';
import { readData, writeData } from './data.ts';
import { bringEtcd } from './etcd-images.ts';
import type { Kubectl } from './kubectl.ts';
import { processesOf } from './live-cluster.ts';
import { example, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { commandsOf, manifestOn, pageOf, Reader, recipe } from './pages.ts';
import { image } from './setup.ts';
import { onCluster } from './target.ts';
import { installBitnamiCluster } from './theirs/charts.ts';
import { upload } from './theirs/upload.ts';

const [, , version] = etcdVersions;
const pods = ['my-etcd-0', 'my-etcd-1', 'my-etcd-2'];
const [startMembers, compareMembers] = [recipe('start-bitnami-members'), recipe('compare-bitnami-members')];
const moveFile = `${manifestOn('docs/external/moving.md')}        tls: {mode: Disabled}\n`;

beforeAll(() => bringEtcd([version]));

/**
 * Leaves three pods that crash at their start. The last writes are only in the logs of the first two members, and the
 * third lacks them. `harm` gets the members' data folders. Resolves to the data before and after the very last write.
 */
async function breakEtcd(kubectl: Kubectl, harm: (folders: readonly string[]) => void) {
  // etcd then leaves writes out of its database for an hour, instead of a tenth of a second.
  const { target } = await installBitnamiCluster(kubectl, { ETCD_BACKEND_BATCH_INTERVAL: '1h' });
  const client = patientClient({ endpoints: [target.url] });
  const put = (key: string) => client.put({ key: Buffer.from(key), value: Buffer.from(`value of ${key}`) });
  const pids = await Promise.all(
    pods.map(async (pod) => processesOf((await kubectl.get('pod', pod))!.metadata.uid)[0]!),
  );
  await until('a leader', () => put('first'));
  await writeData(target, 'by-dev', 200);
  process.kill(pids[2]!, 'SIGSTOP');
  await until('a leader among the others', () => put('second'));
  for (let n = 0; n < 20; n++) await put(`late/${n}`);
  const beforeLast = await readData(target);
  await put('last');
  const all = await readData(target);
  client.close();
  for (const pid of pids) process.kill(pid, 'SIGSTOP');

  const folders = pids.map((pid) => `/proc/${pid}/root/bitnami/etcd/data`);
  for (const folder of folders) {
    const database = readFileSync(join(folder, 'member/snap/db'));
    const { revision } = await factsIn(async (position, length) => database.subarray(position, position + length));
    expect(revision).toBeLessThan(all.revision - 20);
  }
  harm(folders);
  const patch = (spec: object) => kubectl.run(['patch', 'statefulset', 'my-etcd', '-p', JSON.stringify({ spec })]);
  const env = [{ name: 'ETCD_BACKEND_BATCH_INTERVAL', $patch: 'delete' }];
  // This stands in for a start script that fails.
  const containers = [{ name: 'etcd', command: ['etcd', '--broken'], env }];
  await patch({ updateStrategy: { type: 'OnDelete' }, template: { spec: { containers } } });
  await kubectl.run(['delete', 'pod', ...pods, '--grace-period=1']);
  await until('the new pods', async () => (await kubectl.list('pods')).length === pods.length);
  await patch({ updateStrategy: { type: 'RollingUpdate' } });
  return { beforeLast, all };
}

async function withReader(namespace: string, work: (kubectl: Kubectl, reader: Reader) => Promise<void>): Promise<void> {
  const kubectl = await newNamespace(namespace);
  const reader = await Reader.of(kubeconfig(), {
    [`quay.io/coreos/etcd:v${version}`]: etcdImageName(version),
    'busybox:1.37': image,
    'raftsman archive': `${process.execPath} ${mainFile} archive`,
    shop: namespace,
  });
  try {
    await reader.type('kubectl config set-context --current --namespace=shop');
    await work(kubectl, reader);
  } finally {
    reader.leave();
  }
  await removeNamespace(kubectl);
}

/** Types the page's comparison until it shows, for each pod, how many containers are ready and its revision. */
async function expectShown(reader: Reader, expected: readonly unknown[]): Promise<void> {
  let said = '';
  const look = async () => {
    said = await reader.type(compareMembers!);
    const rows = [...said.matchAll(/^my-etcd-\d +(\d\/2).*\n(?: *"revision": (\d+)|unusable)/gm)];
    expect(rows.map(([, ready, revision = 'unusable']) => `${ready} ${revision}`)).toEqual(expected);
    return true;
  };
  await until('the members', look, { everyMs: 3_000, seen: () => said });
}

test.concurrent('with one member damaged and one behind, every acknowledged write arrives, also from the logs', () =>
  withReader('bitnami-majority', async (kubectl, reader) => {
    const { all } = await breakEtcd(kubectl, ([, second]) =>
      writeFileSync(join(second!, 'member/snap/db'), Buffer.alloc(16_384, 0xa5), { flag: 'r+' }),
    );
    await reader.type(startMembers!);
    await expectShown(reader, [`2/2 ${all.revision}`, '1/2 unusable', `2/2 ${all.revision}`]);

    const [describeTheirs] = commandsOf(pageOf('docs/external/README.md#a-helm-chart'), 'Tell Raftsman where it is');
    // As that page says for a chart without users.
    await reader.type(describeTheirs!.replace(/^.*(password|etcd-access).*\n/gm, ''));
    await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
    const [check] = commandsOf(pageOf('docs/external/README.md'), 'Check the connection');
    await reader.type(check!.replace('condition=Ready', 'condition=Available'));
    writeFileSync(join(reader.folder, 'move.yaml'), moveFile);
    await reader.follow('docs/external/moving.md', 'The pause', 'Stop the old etcd');
    expect((await onCluster(kubectl, 'moved', readData)).items).toEqual(all.items);
  }));

test.concurrent('two emptied members form no cluster, and the file of the third lacks at most the last write', () =>
  withReader('bitnami-survivor', async (kubectl, reader) => {
    const { beforeLast, all } = await breakEtcd(kubectl, ([, ...others]) => {
      for (const folder of others) rmSync(folder, { recursive: true });
    });
    await reader.type(startMembers!);
    // A log tells that a write was committed only together with the next one.
    const survivor = expect.stringMatching(`^1/2 (${beforeLast.revision}|${all.revision})$`);
    await expectShown(reader, [survivor, '1/2 unusable', '1/2 unusable']);

    const page = 'docs/external/moving.md#from-a-snapshot-file';
    const restore = parse(manifestOn(page));
    restore.spec.target = parseAllDocuments(moveFile)[1]!.toJS().spec.target;
    restore.spec.source.archive.key = `${kubectl.namespace}/my-etcd-0.db`;
    await upload(kubectl, restore.spec.source.archive.key, readFileSync(join(reader.folder, 'my-etcd-0.db')));
    writeFileSync(join(reader.folder, 'store.yaml'), example('store-s3.yaml', { '    prefix: demo\n': '' }));
    writeFileSync(join(reader.folder, 'restore.yaml'), JSON.stringify(restore));
    await reader.follow(page, 'Tell Raftsman where it is', 'Restore it');
    const { items } = await onCluster(kubectl, 'moved', readData);
    expect(items.filter(({ key }) => key !== 'last')).toEqual(beforeLast.items);
  }));
