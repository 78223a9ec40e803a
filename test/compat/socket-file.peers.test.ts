import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { startMembers } from '../clients/engines.ts';
import { patientClient } from '../etcd/client.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { bytes, textOf } from '../member/members.ts';

test.each(['etcd', 'embedded'] as const)('%s serves at unix:///path, also after it was killed', async (engine) => {
  const cluster = await startMembers(engine, [], 1);
  const [member] = cluster.members;
  const url = `unix://${join(cluster.folder, 'clients.sock')}`;
  const client = patientClient({ endpoints: [url] });
  const ctl = async (...args: string[]) => etcdctl(await tool('etcdctl'), url, args);
  try {
    for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
      await member!.stop(signal);
      member!.start(`--listen-client-urls=${member!.clientUrl},${url}`);
      await member!.ready();
      expect(await ctl('put', 'a', signal)).toBe('OK\n');
      const { kvs } = await client.range({ key: bytes('a') });
      expect(kvs.map(({ value }) => textOf(value))).toEqual([signal]);
      expect((await client.status()).version).toMatch(/^3\./);
    }
  } finally {
    client.close();
    await cluster.end();
  }
});
