/**
 * While etcd gets no writes, it reports too late how much space a compaction has freed. The engine makes it count
 * again.
 */
import { expect, test } from '@jest/globals';
import { type EtcdVersion, etcdVersions, oldestEtcd } from '../../../hack/kubernetes/parts.ts';
import { patientClient } from '../../etcd/client.ts';
import { until } from '../../setup/until.ts';
import { SecuredEtcd } from './secured.ts';

const values = 40;
const bytes = 50_000;

test.each<EtcdVersion>([oldestEtcd, ...etcdVersions])('etcd %s', async (version) => {
  const etcd = await SecuredEtcd.start({ version, isSecure: false, count: 3 });
  const members = etcd.urls.map((url) => ({ url }));
  const client = patientClient({ endpoints: etcd.urls });
  try {
    for (let at = 0; at < values; at++)
      await client.put({ key: Buffer.from('again'), value: Buffer.alloc(bytes, `${at}`) });
    await etcd.engine.compact(members, values + 1, { physical: true });
    const statuses = () => Promise.all(members.map((one) => etcd.engine.status(one)));
    await until('all have what the leader has', async () => {
      const applied = (await statuses()).map(({ appliedIndex }) => appliedIndex);
      return applied.every((index) => index === applied[0]);
    });
    await etcd.engine.countFreed(members);
    for (const { revision, sizeBytes, sizeInUseBytes } of await statuses()) {
      expect(revision).toBe(values + 1);
      expect(sizeBytes).toBeGreaterThan((values / 2) * bytes);
      expect(sizeInUseBytes).toBeLessThan((values / 4) * bytes);
    }
  } finally {
    client.close();
    await etcd.close();
  }
});
