/**
 * The commands for root's password that `status` prints, pasted into a shell with the real kubectl. With real members
 * of both engines.
 *
 * @needs root conda go
 */
import { dirname } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { authMethods } from '../../../src/etcd/methods.ts';
import { persistentVolumeClaims, pods, type Secret, secrets } from '../../../src/kube/kinds.ts';
import { status } from '../../../src/tools/plugin/inspect/status.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { start } from '../../tools/plugin/typing.ts';
import { type Ground, kinds, type Plane, plane, volumeStore } from '../resources/plane.ts';
import { restore, roomy } from '../restores/changes/archiving.ts';
import { rightsOf, use } from './clients/application.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('root-password');
});
afterAll(() => server?.stop());

async function printedCommands({ namespace }: Ground, name: string): Promise<string[]> {
  const { printed } = await start({ server, namespace }, status, `status ${name}`, { columns: 80 }).ended;
  return printed.split('\n').filter((line) => /^ {2}kubectl \w+ secret /.test(line));
}

/** Waits for advice that begins with this verb, follows it, and waits until `status` has none left. */
async function followAdvice(ground: Ground, name: string, verb: string): Promise<void> {
  const commands = await until(`the advice to ${verb}`, async () => {
    const lines = await printedCommands(ground, name);
    return lines[0]?.startsWith(`  kubectl ${verb} `) === true && lines;
  });
  const PATH = `${dirname(await tool('kubectl'))}:${process.env['PATH']}`;
  await run('sh', ['-ec', commands.join('\n')], { env: { PATH, KUBECONFIG: server.kubeconfig, HOME: newFolder() } });
  await until('no advice', async () => (await printedCommands(ground, name)).length === 0);
}

/** The certificate for clients, with root's name and this password in Base64. */
async function asRoot(ground: Ground, name: string, password: string): Promise<Secret> {
  const tls = (await ground.get(secrets, `${name}-client-tls`))!;
  const endpoints = btoa(`https://${name}-client`);
  return { ...tls, data: { ...tls.data, endpoints, username: btoa('root'), password } };
}

test.concurrent.each([{ type: 'Embedded' }, { type: 'Etcd', version: versions.etcd }])(
  '$type: the printed commands give root a password in a clone, and after an automatic restore',
  (given) =>
    server.on(`root-${given.type.toLowerCase()}`, async (ground) => {
      const { client, namespace, node } = ground;
      const passwordOf = async (name: string) => (await ground.get(secrets, `${name}-root`))!.data!['password']!;
      const opens = async (name: string, password: string) =>
        (await rightsOf(ground, await asRoot(ground, name, password), '/k', `${name}-0`)) === 'rw';
      const engine = { ...given, [given.type.toLowerCase()]: { users: { enabled: true } } };
      const spec = { ...roomy, tls: {}, engine };
      await ground.create(kinds.cluster, 'c', spec);
      await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'Enabled' });
      expect(await printedCommands(ground, 'c')).toEqual([]);
      const original = await passwordOf('c');
      await volumeStore(ground, 's');
      await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 's' });
      await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });

      const cloned = await restore(ground, 'clone', { snapshotName: 'n' }, { newCluster: { name: 'clone', spec } });
      expect(cloned.reason).toBe('Succeeded');
      await followAdvice(ground, 'clone', 'create');
      expect([await opens('clone', await passwordOf('clone')), await opens('clone', original)]).toEqual([true, false]);
      await client.delete(kinds.cluster, { namespace, name: 'clone' });

      // The saved Secret is stale.
      await client.delete(kinds.cluster, { namespace, name: 'c' });
      await ground.until(pods, 'c-0', (one) => !one);
      await client.delete(persistentVolumeClaims, { namespace, name: 'data-c-0' });
      await ground.until(persistentVolumeClaims, 'data-c-0', (one) => !one);
      node.eraseDisk('data-c-0');
      const metadata = { namespace, name: 'c-root' };
      await client.delete(secrets, metadata);
      await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: 'saved' } });
      await ground.create(kinds.cluster, 'c', { ...spec, autoRestore: { storeName: 's' } });
      await ground.condition(kinds.cluster, 'c', 'UsersReady', { reason: 'Enabled' });
      await ground.condition(kinds.cluster, 'c', 'Ready', { status: 'True' });
      expect(await opens('c', original)).toBe(true);
      await followAdvice(ground, 'c', 'annotate');
      expect([await opens('c', btoa('saved')), await opens('c', original)]).toEqual([true, false]);
      // An admission policy may keep the operator from writing a user's Secret.
      const annotated = await client.get(secrets, metadata);
      expect(annotated.metadata.annotations).toEqual({ 'raftsman.dev/set-password': 'true' });

      const change = { name: 'root', password: 'mine', hashedPassword: '' };
      await use(ground, await asRoot(ground, 'c', btoa('saved')), (etcd) =>
        etcd.call(authMethods.userChangePassword, change),
      );
      await ground.stopOperator();
      await ground.startOperator();
      await until(async () => (await printedCommands(ground, 'c')).length > 0);
      expect([await opens('c', btoa('mine')), await client.get(secrets, metadata)]).toEqual([true, annotated]);
      await followAdvice(ground, 'c', 'patch');
      expect([await opens('c', await passwordOf('c')), await opens('c', btoa('mine'))]).toEqual([true, false]);
    }),
);
