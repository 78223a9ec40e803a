/** Types the manual's recipe for objects that a KMS has encrypted, with a real kube-apiserver. */

import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http2';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { run } from '../../../../hack/kubernetes/command.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { silent } from '../../../../hack/kubernetes/progress.ts';
import { unpackReady } from '../../../../hack/kubernetes/ready.ts';
import { commandsOf, pageOf, recipe } from '../../../e2e/pages.ts';
import { SecuredEtcd } from '../../../engines/etcd/secured.ts';
import { newFolder } from '../../../setup/folder.ts';
import { freePorts } from '../../../setup/ports.ts';

/** A plugin of KMS v2 that inverts bits. All its fields are shorter than 128 bytes. */
function createKms(keyId: () => string) {
  return createServer(async (request, response) => {
    const asked = (await buffer(request)).subarray(5);
    const inverted = asked.subarray(2, 2 + (asked[1] ?? 0)).map((byte) => ~byte);
    const answers = { Status: ['v2', 'ok', keyId()], Encrypt: [inverted, keyId()], Decrypt: [inverted] };
    const fields = answers[request.url.split('/').at(-1) as keyof typeof answers];
    const message = fields.flatMap((one, at) => [8 * (at + 1) + 2, one.length, ...Buffer.from(one)]);
    response.setHeader('content-type', 'application/grpc');
    response.addTrailers({ 'grpc-status': '0' });
    response.end(Buffer.from([0, 0, 0, 0, message.length, ...message]));
  });
}

test('a second API server reads a Secret from a snapshot, after the KMS has moved on to another key', async () => {
  const folder = newFolder();
  let keyId = 'old';
  await using kms = createKms(() => keyId).listen(join(folder, 'kms'));
  await once(kms, 'listening');
  const providers = [{ kms: { apiVersion: 'v2', name: 'own', endpoint: `unix://${folder}/kms` } }];
  const resources = [{ resources: ['*.*'], providers }];
  const encryption = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources };
  const tools = await Promise.all((['etcd', 'etcdctl', 'etcdutl'] as const).map((name) => tool(name)));
  const PATH = [
    join(import.meta.dirname, '../../../../bin'),
    ...tools.map(dirname),
    await unpackReady(silent),
    process.env['PATH'],
  ].join(':');
  const start = recipe('start-second-api-server');
  const read = commandsOf(pageOf('docs/recover/what-changed.md#look-at-any-moment'), 'Objects behind a KMS')[1]!;
  const kubectl = read.replace(/get .* yaml /, '').trim();
  const serve = async (archive: string, commands: string) => {
    const cwd = newFolder();
    writeFileSync(join(cwd, 'encryption.yaml'), JSON.stringify(encryption));
    const script = `trap 'kill -9 $(jobs -p)' EXIT
      { ${start.replace('ARCHIVE', archive)} } >&2
      until ${kubectl} get --raw /readyz >&2; do [ $SECONDS -lt 120 ]; sleep 0.5; done
      ${commands}`;
    return run('bash', ['-euc', script.replaceAll('16443', `${(await freePorts(1))[0]}`)], {
      cwd,
      env: { PATH, HOME: cwd },
    });
  };

  const [empty, full] = [join(folder, 'empty.db'), join(folder, 'full.db')];
  const etcd = await SecuredEtcd.start({ isSecure: false });
  await etcd.ctl('', 'snapshot', 'save', empty).finally(() => etcd.close());
  await serve(
    empty,
    `${kubectl} create namespace shop
    ${kubectl} create secret generic login -n shop --from-literal=password=plums-and-pears
    etcdctl --endpoints unix://copy:1 snapshot save ${full}`,
  );
  expect(readFileSync(full).includes('plums-and-pears')).toBe(false);
  keyId = 'new';
  expect(await serve(full, read)).toContain(`password: ${btoa('plums-and-pears')}`);
});
