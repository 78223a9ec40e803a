/** `raftsman archive log` beside a real etcd, whose watch tells the same changes. */
import { expect, test } from '@jest/globals';
import { writeHistory } from '../../../archives/state/random-history.ts';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { archive } from '../run.ts';

test('lists what a watch from the last compaction on is told, by members that run and by their archive', async () => {
  const etcd = await startEtcd();
  try {
    const newest = await writeHistory(etcd.client, { seed: 4, steps: 300, compactAfter: [100] });
    const { compactRevision } = await etcd.client.hashKv(newest);
    const { status, out, err } = await archive('log', '--endpoints', etcd.url, '-o', 'json');
    expect([status, err]).toEqual([0, '']);
    const { oldestRevision, newestRevision, changes } = JSON.parse(out);
    expect([oldestRevision, newestRevision]).toEqual([compactRevision, newest]);
    // Each change, read back from the etcd at its own revision and at the one before.
    expect(new Set(changes.map(({ revision }: { revision: number }) => revision)).size).toBe(newest - compactRevision);
    for (const { revision, what, key, version, bytes, lease } of changes) {
      const at = what === 'put' ? revision : revision - 1;
      const { kvs } = await etcd.client.range({ key: Buffer.from(key), revision: at });
      const [kv] = kvs;
      expect(kv).toMatchObject({ version });
      if (what === 'put')
        expect([kv!.modRevision, kv!.value.length, BigInt(kv!.lease)]).toEqual([
          revision,
          bytes,
          BigInt(`0x${lease ?? 0}`),
        ]);
      else expect((await etcd.client.range({ key: Buffer.from(key), revision })).kvs).toEqual([]);
    }
  } finally {
    await etcd.stop();
  }
});
