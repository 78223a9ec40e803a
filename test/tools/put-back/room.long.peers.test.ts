import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { EtcdVersion } from '../../../hack/kubernetes/parts.ts';
import { oldestEtcd, versions } from '../../../hack/kubernetes/parts.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { archive } from '../archive/run.ts';

const mebibyte = 2 ** 20;

test.each([
  [oldestEtcd, 16 * mebibyte, 16, true],
  [oldestEtcd, 0, 2048, false],
  [oldestEtcd, -1, Number.POSITIVE_INFINITY, false],
  ['3.5.37', 16 * mebibyte, 16, true],
  [versions.etcd, 16 * mebibyte, 16, true],
  [versions.etcd, -1, Number.POSITIVE_INFINITY, false],
] as const)('an empty etcd %s with the quota %d has room for %d MiB', async (version, quota, room, isSecure) => {
  const etcd = await SecuredEtcd.start({ version, isSecure, flags: [`--quota-backend-bytes=${quota}`] });
  try {
    expect((await etcd.engine.keys(etcd.as('anybody')).readQuotaUsage()).freeBytes! / mebibyte).toBeCloseTo(room, 0);
  } finally {
    await etcd.close();
  }
});

/** An etcd that has lost its keys below /shop/, of 100 kB each, and a snapshot from before. */
async function loseShop(version: EtcdVersion, count: number) {
  const etcd = await SecuredEtcd.start({ version, isSecure: false, flags: [`--quota-backend-bytes=${16 * mebibyte}`] });
  const live = etcd.engine.keys(etcd.as(''));
  for (let at = 0; at < count; at++)
    await live.change([{ key: `/shop/${at}`, value: Buffer.alloc(100_000, `${at}`), ifModRevision: 0 }]);
  const file = join(etcd.folder, 'snapshot.db');
  await etcd.ctl('', 'snapshot', 'save', file);
  await etcd.ctl('', 'del', '--prefix', '/shop/');
  return {
    etcd,
    putBack: (into: string, ...more: string[]) =>
      archive('put-back', file, '--prefix=/shop/', `--into=${into}`, ...more),
    async addShopUser() {
      const steps = [
        'role add shop',
        'role grant-permission --prefix shop readwrite /shop/',
        'user add shop:secret',
        'user grant-role shop shop',
      ];
      for (const words of steps) await etcd.ctl('', ...words.split(' '));
      await etcd.enableByHand();
    },
    [Symbol.asyncDispose]: () => etcd.close(),
  };
}

const supported = [oldestEtcd, '3.5.37', '3.6.18', versions.etcd] as const;

test.each(supported)('a user of etcd %s with rights only on the prefix puts it back', async (version) => {
  await using shop = await loseShop(version, 2);
  await shop.addShopUser();
  const { status, out, err } = await shop.putBack(shop.etcd.urls[0]!, '--into-user=shop:secret', '--yes');
  expect({ status, err }).toMatchObject({ status: 0 });
  expect(out).not.toContain('quota');
  const values = await shop.etcd.ctl('', '--user=shop:secret', 'get', '--prefix', '/shop/', '--print-value-only');
  expect(values.trim().split('\n')).toEqual(['0'.repeat(100_000), '1'.repeat(100_000)]);
});

test.each(supported)(
  'keys that would fill etcd %s are refused, also to that user, and clients still write',
  async (version) => {
    await using shop = await loseShop(version, 100);
    const into = shop.etcd.urls[0]!;
    expect((await shop.putBack(into, '--yes')).err).toContain('PUT_BACK_NO_ROOM');
    await shop.addShopUser();
    expect((await shop.putBack(into, '--into-user=shop:secret', '--yes')).err).toContain('PUT_BACK_NO_ROOM');
    expect(await shop.etcd.ctl('', '--user=shop:secret', 'put', '/shop/next', 'value')).toContain('OK');
  },
);

test('through a port without metrics, the preview gives size and need, and says that the quota is unknown', async () => {
  await using shop = await loseShop(oldestEtcd, 100);
  await using onlyGrpc = createServer((client) =>
    client.once('data', (first) => {
      if (first.toString().startsWith('GET')) return void client.destroy();
      const server = connect(Number(new URL(shop.etcd.urls[0]!).port), '127.0.0.1');
      server.write(first);
      client
        .on('error', () => server.destroy())
        .pipe(server)
        .on('error', () => client.destroy())
        .pipe(client);
    }),
  ).listen(0, '127.0.0.1');
  await once(onlyGrpc, 'listening');
  const { out } = await shop.putBack(`http://127.0.0.1:${(onlyGrpc.address() as AddressInfo).port}`);
  expect(out).toMatch(
    /warning +The cluster's quota is unknown\. This needs about 14\.3 MiB, and the cluster uses (9|10)\.\d MiB\./,
  );
});
