import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { patientClient } from '../../../etcd/client.ts';
import { etcdctl } from '../../../etcd/etcdctl.ts';
import { startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archive } from '../run.ts';

const startEmbedded = () => startSingle().then((member) => ({ url: member.url, stop: () => member.close() }));

test.each([
  ['Etcd', () => startEtcd()],
  ['Embedded', startEmbedded],
])('%s: usage adds up to what etcdctl counts, and a compaction frees what it says', async (_, start) => {
  const { url, stop } = await start();
  const client = patientClient({ endpoints: [url] });
  const ctl = async (...words: string[]) => etcdctl(await tool('etcdctl'), url, words);
  const measure = async (...words: string[]) => JSON.parse((await archive('usage', ...words, '-o', 'json')).out);
  const count = async (prefix: string, ...more: string[]) => {
    const { kvs = [], count: keys = 0 } = JSON.parse(await ctl('get', '--prefix', prefix, '-w', 'json', ...more));
    const sizes: number[] = kvs.map(({ key = '', value = '' }) => atob(key).length + atob(value).length);
    return { keys, liveBytes: sizes.reduce((sum, size) => sum + size, 0) };
  };
  const readSize = async () => JSON.parse(await ctl('endpoint', 'status', '-w', 'json'))[0].Status.dbSize;
  try {
    const put = (key: string, bytes: number) =>
      client.put({ key: Buffer.from(key), value: Buffer.alloc(bytes, 'secret') });
    for (let at = 0; at < 100; at++) await put(`/shop/${at % 2 ? 'orders' : 'käufer'}/${at}`, 50 * at);
    await ctl('del', '--prefix', '/shop/orders/1');
    for (let at = 0; at < 60; at++) await put(`/config/${at % 3 ? 'routes' : 'flags'}`, 100_000);
    const file = join(newFolder(), 'snapshot.db');
    await ctl('snapshot', 'save', file);

    const before = await measure('--endpoints', url);
    expect(await measure(file)).toEqual(before);
    expect(before.total).toMatchObject({ ...(await count('')), writes: 166 });
    expect(before.prefixes.largest).toMatchObject([
      { name: '/config/', ...(await count('/config/')) },
      { name: '/shop/', ...(await count('/shop/')) },
    ]);
    expect((await measure(file, '--prefix=/shop/kä', '--at=50')).total).toMatchObject(
      await count('/shop/kä', '--rev=50'),
    );
    const { out } = await archive('usage', file);
    expect(out).toMatch(/Most rewritten keys\n +40 writes +\/config\/routes\n/);
    expect(out + JSON.stringify(before)).not.toContain('secret');

    await ctl('defrag');
    const size = await readSize();
    await ctl('compact', '--physical', `${before.revision}`);
    await ctl('defrag');
    expect((await measure('--endpoints', url)).total).toEqual({ ...before.total, historyBytes: 0, writes: 0 });
    expect((size - (await readSize())) / before.total.historyBytes).toBeCloseTo(1, 1);

    // A compaction keeps the deletions of its own revision.
    const names = (await ctl('get', '--prefix', '/shop/', '--keys-only')).replaceAll('\n', '');
    await ctl('del', '--prefix', '/shop/');
    const deleted = await measure('--endpoints', url);
    await ctl('compact', '--physical', `${deleted.revision}`);
    const left = await measure('--endpoints', url);
    expect(left.total.historyBytes).toBe(Buffer.byteLength(names));
    expect([deleted.freeableBytes, left.freeableBytes]).toEqual([
      deleted.total.historyBytes - left.total.historyBytes,
      0,
    ]);
    expect((await archive('usage', '--endpoints', url)).out).toContain('would free 0 bytes, or 0 %');
  } finally {
    client.close();
    await stop();
  }
});
