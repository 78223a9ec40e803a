/**
 * The commands that make encryption keys, typed twice with the real kubectl: those of the manual, and those of
 * messages.
 *
 * @needs root conda go openssl
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { secrets } from '../../../../src/kube/kinds.ts';
import { findLackOfKey } from '../../../../src/operator/backups/store/encryption-keys.ts';
import { openNamedKeys } from '../../../../src/tools/archive/named-keys.ts';
import { commandsOf, pageOf, Reader, recipe } from '../../../e2e/pages.ts';
import { serving } from '../../../tools/plugin/typing.ts';
import { kinds, type Plane, plane } from '../../resources/plane.ts';
import { Place, small } from '../../web-ui/world.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('key-recipes');
});
afterAll(() => server?.stop());

async function begin(name: string, keyId?: string) {
  const here = await Place.in(server, name);
  const { namespace } = here;
  const plugin = join(import.meta.dirname, '../../../../bin/raftsman');
  const reader = await Reader.of(server.kubeconfig, { 'kubectl raftsman': plugin });
  await reader.type(`kubectl config set-context --current --namespace ${namespace}`);
  const encryption = { secretName: 'archive-keys', keyId };
  await here.put(kinds.store, 'backups', { volume: { claimName: 'archives' }, encryption });
  return {
    here,
    reader,
    readKeys: async () => (await server.client.find(secrets, { namespace, name: 'archive-keys' }))?.data,
    async findLack() {
      const store = await server.client.find(kinds.store, { namespace, name: 'backups' });
      return (
        (await findLackOfKey(server.client, store!, async () => false, new AbortController().signal)) as {
          message?: string;
        }
      )?.message;
    },
  };
}

test.concurrent('the manual’s steps change neither a key nor its saved copy when they are typed again', async () => {
  const { here, reader, readKeys, findLack } = await begin('manual', '2026-12');
  await here.put(kinds.cluster, 'demo', small, serving('demo'));
  await here.put(kinds.policy, 'nightly', { clusterName: 'demo', storeName: 'backups', schedule: '0 2 * * *' });
  const [save] = commandsOf(pageOf('docs/back-up/encryption.md'), 'Save the key');
  const blocks = [recipe('create-key'), save!, recipe('change-key')];
  const files = ['demo-secrets.yaml', 'demo-secrets-2027-06.yaml'].map((name) => join(reader.folder, name));
  const read = async () => ({ keys: await readKeys(), saved: files.map((file) => readFileSync(file, 'utf8')) });
  for (const block of blocks) await reader.type(block);
  const first = await read();
  const saved = await (await openNamedKeys(files[1]))!.held();
  for (const id of ['2026-12', '2027-06'])
    expect(Buffer.from(saved!.get(id)!).toString('base64')).toBe(first.keys![id]);
  expect(await findLack()).toBeUndefined();

  // A user's shell continues after an error.
  for (const block of blocks) await expect(reader.type(`set +e\n${block}`)).rejects.toThrow();
  expect(await read()).toEqual(first);
});

test.concurrent.each([
  ['no-secret', '', 'first'],
  ['no-entry', 'kubectl create secret generic archive-keys', 'first'],
  ['no-key', 'kubectl create secret generic archive-keys --from-literal=a=password', 'a-new'],
])('the command in a message adds a key once, and replaces none: %s', async (name, setup, id) => {
  const { reader, readKeys, findLack } = await begin(name);
  await reader.type(setup);
  const before = await readKeys();
  const command = /(?<=: )kubectl .*/.exec((await findLack())!)![0];
  await reader.type(command);
  const after = await readKeys();
  expect(after).toEqual({ ...before, [id]: expect.any(String) });
  await expect(reader.type(command)).rejects.toThrow(/already exists|The request is invalid/);
  expect(await readKeys()).toEqual(after);
  await reader.type(
    `kubectl patch raftsnapshotstore backups --type merge -p '{"spec":{"encryption":{"keyId":"${id}"}}}'`,
  );
  expect(await findLack()).toBeUndefined();
});
