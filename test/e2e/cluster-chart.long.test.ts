/** Installs the chart of a cluster, writes, upgrades, uninstalls, installs again, and reads the same keys. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { s3 } from '../../hack/kubernetes/s3.ts';
import { patienceMs, until } from '../setup/until.ts';
import { watchArchiving } from './archiving.ts';
import { differences, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { archiveKeys, newNamespace, removeNamespace, root } from './namespace.ts';
import { recipe } from './pages.ts';
import { newPluginUser } from './plugin-user.ts';
import { onCluster, type Target } from './target.ts';

/** `client`: the Secret with which the application connects. */
async function newOwner(kubectl: Kubectl, client?: string) {
  const { reader, type } = await newPluginUser(kubectl);
  const connect = <T>(work: (target: Target) => Promise<T>, cluster = 'shop') =>
    until('an answer', () => onCluster(kubectl, cluster, work, client));
  return {
    reader,
    plugin: type,
    read: async (cluster?: string) => (await connect((to) => readData(to, ['/shop/', '/shop0']), cluster)).items,
    async write(prefix: string) {
      const { expected, revision } = await connect((target) => writeData(target, `/shop/${prefix}`, 100));
      const pod = await watchArchiving(kubectl, 'shop');
      await pod.untilStored(revision).finally(pod.close);
      return expected;
    },
    /** Then types the command in the chart's notes. */
    async install(flags = '') {
      const notes = await reader.type(`${recipe('install-cluster-chart').trim()} ${flags}`);
      await reader.type(/^ +kubectl wait .*/m.exec(notes)![0]);
    },
    async uninstall() {
      await reader.type('helm uninstall shop --wait');
      await until('the members to end', async () => !(await kubectl.run(['get', 'pods'])).match(/^shop-\d /m));
      expect(await kubectl.list('raftclusters,raftsnapshotstores,raftsnapshotpolicies,raftclients')).toEqual([]);
    },
  };
}

test('with no values, disks and archives outlive an upgrade and an uninstall', async () => {
  const kubectl = await newNamespace('e2e-cluster-chart');
  const { reader, plugin, install, uninstall, read, write } = await newOwner(kubectl);
  const listClaims = async () => (await kubectl.list('pvc')).map(({ metadata }) => metadata.uid);
  await install();
  const written = await write('first');
  const [data, claims] = [await read(), await listClaims()];
  expect(differences(written, data)).toEqual([]);
  expect(claims).toHaveLength(4);

  const memory = '--set cluster.podTemplate.resources.limits.memory=768Mi';
  await reader.type(`helm upgrade shop charts/raftsman-cluster ${memory} --wait`);
  const limits = ['get', 'pods', '--selector=app.kubernetes.io/component=member', '-o=jsonpath={..limits.memory}'];
  await until('the new limit', async () => /^768Mi( 768Mi){2,}$/.test(await kubectl.run(limits)));
  expect(await read()).toEqual(data);

  await uninstall();
  expect(await listClaims()).toEqual(claims);
  await install();
  expect([await read(), await listClaims()]).toEqual([data, claims]);
  await plugin('restore shop last moment --into from-archives');
  expect(await read('from-archives')).toEqual(data);
  await removeNamespace(kubectl);
});

test("with the values for production, the client reads its keys again, even after the disks' loss", async () => {
  const kubectl = await newNamespace('e2e-cluster-chart-production');
  const { reader, install, uninstall, read, write } = await newOwner(kubectl, 'api');
  const values = readFileSync(join(root, 'charts/raftsman-cluster/values-production.yaml'), 'utf8')
    .replace('mycompany-backups', s3.bucket)
    .replace('# endpoint: https://s3.example.com', `endpoint: http://${s3.service}.${s3.namespace}.svc:${s3.port}`)
    .replace('# forcePathStyle', 'forcePathStyle');
  writeFileSync(join(reader.folder, 'values.yaml'), values);
  await kubectl.apply(archiveKeys);
  await reader.type(
    `kubectl create secret generic archive-credentials --from-literal=AWS_ACCESS_KEY_ID=${s3.accessKeyId} --from-literal=AWS_SECRET_ACCESS_KEY=${s3.secretAccessKey}`,
  );
  const flags = '--values values.yaml --set cluster.podTemplate.topologySpreadConstraints=null --wait';
  await install(flags);
  const written = await write('first');

  await uninstall();
  await install(flags);
  expect(differences(written, await read())).toEqual([]);
  await write('second');
  const data = await read();

  await uninstall();
  await kubectl.run(['delete', 'pvc', '--selector=raftsman.dev/cluster=shop', `--timeout=${patienceMs}ms`]);
  await install(flags);
  expect(await read()).toEqual(data);
  await removeNamespace(kubectl);
});
