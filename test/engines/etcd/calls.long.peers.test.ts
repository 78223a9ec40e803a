/** Tests the engine's calls to real etcds that do not concern data: test writes, downgrades and keepalives. */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import type { DowngradeAction, Endpoint } from '../../../src/engines/engine.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { collect } from '../../archives/format/samples.ts';
import { patientClient } from '../../etcd/client.ts';
import { SecuredEtcd, type SecuredOptions } from './secured.ts';

const MiB = 1024 * 1024;

async function withEtcd(options: SecuredOptions, use: (etcd: SecuredEtcd, client: EtcdClient) => Promise<void>) {
  const etcd = await SecuredEtcd.start(options);
  const [{ tls }] = etcd.as('somebody') as [ReturnType<SecuredEtcd['as']>[0]];
  const client = patientClient({ endpoints: etcd.urls, tls: tls! });
  try {
    await use(etcd, client);
  } finally {
    client.close();
    await etcd.close();
  }
}

test.concurrent('a test write is refused if there is no space, although it writes nothing', async () => {
  await withEtcd({ flags: [`--quota-backend-bytes=${4 * MiB}`] }, async (etcd, client) => {
    const endpoints = etcd.as('somebody');
    const revision = async () => (await client.status()).header?.revision;
    const before = await revision();
    await etcd.engine.proveWrite(endpoints);
    expect(await revision()).toBe(before);
    const fill = async () => {
      for (let at = 0; ; at++) await client.put({ key: Buffer.from(`${at}`), value: Buffer.alloc(MiB, at) });
    };
    await expect(fill()).rejects.toMatchObject({ code: 'ETCD_NO_SPACE' });
    const full = await revision();
    await expect(etcd.engine.proveWrite(endpoints)).rejects.toMatchObject({
      code: 'ENGINE_REFUSED',
      message: expect.stringMatching(/database space exceeded/),
    });
    expect(await revision()).toBe(full);
  });
});

test.concurrent('a downgrade by one minor version can be enabled once, and cancelled any number of times', async () => {
  await withEtcd({ version: versions.etcd }, async (etcd) => {
    const endpoints = etcd.as('somebody');
    const downgrade = (action: DowngradeAction, to = '3.5') => etcd.engine.downgrade(endpoints, action, to);
    await downgrade('validate');
    await expect(downgrade('validate', '3.4')).rejects.toMatchObject({ code: 'ENGINE_REFUSED' });
    await downgrade('enable');
    await expect(downgrade('enable')).rejects.toMatchObject({ code: 'ENGINE_BUSY' });
    await downgrade('cancel');
    await downgrade('cancel');
    await downgrade('validate');
  });
});

test.concurrent('a stream is not ended for too many keepalives while its reader pauses', async () => {
  await withEtcd({}, async (_, client) => {
    for (let at = 0; at < 8; at++) await client.put({ key: Buffer.from(`${at}`), value: Buffer.alloc(MiB, at) });
    const { chunks, sizeBytes } = await client.snapshot();
    const slowly = async function* (): AsyncGenerator<Uint8Array> {
      let first = true;
      for await (const chunk of chunks) {
        yield chunk;
        // Four keepalives and their answers fit into this time. etcd disconnects a client at the third one that comes
        // too soon.
        if (first) await delay(30_000);
        first = false;
      }
    };
    expect((await collect(slowly())).length).toBe(sizeBytes);
  });
});

test.concurrent('a client certificate that a member rejects is reported as a refusal, and a member certificate that the client rejects is not', async () => {
  await withEtcd({}, async (etcd) => {
    const [{ url, tls }] = etcd.as('somebody') as [Required<Endpoint>];
    const stranger = newAuthority('stranger');
    const { certificate, key } = issue(stranger, { commonName: 'somebody' });
    const foreign = { ...tls, cert: Buffer.from(certificate), key: Buffer.from(key) };
    await expect(etcd.engine.status({ url, tls: foreign })).rejects.toMatchObject({
      code: 'ENGINE_FORBIDDEN',
      reason: 'tls',
    });
    const distrusting = { ...tls, ca: Buffer.from(stranger.certificate) };
    await expect(etcd.engine.status({ url, tls: distrusting })).rejects.toMatchObject({
      code: 'ENGINE_UNAVAILABLE',
      reason: 'tls',
    });
  });
});
