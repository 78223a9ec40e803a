import { expect, test } from '@jest/globals';
import { markOf } from '../../src/archives/format/changed-leases.ts';
import { listMarked, revokeMarked } from '../../src/engines/marked-leases.ts';
import { methods } from '../../src/etcd/methods.ts';
import { patientClient } from '../etcd/client.ts';
import { startSingle } from '../etcd/single.ts';

test('a call that is interrupted leaves no mark without its lease', async () => {
  const single = await startSingle();
  const client = patientClient({ endpoints: [single.url] });
  try {
    const ids = Array.from({ length: 300 }, (_, at) => `${at + 1}`);
    await Promise.all([...ids, ...ids.map(markOf)].map((ID) => client.call(methods.leaseGrant, { ID, TTL: 3600 })));
    const stop = new AbortController();
    const interrupted = revokeMarked(client, new Set(ids), { signal: stop.signal });
    stop.abort();
    await expect(interrupted).rejects.toThrow();
    await revokeMarked(client, new Set(await listMarked(client, {})), {});
    expect((await client.call(methods.leaseLeases, {})).leases).toEqual([]);
  } finally {
    client.close();
    await single.close();
  }
});
