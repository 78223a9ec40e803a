/** The rule for memory and disk, beside a real etcd whose log is far larger than its data. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { sizeMember } from '../../../src/operator/resources/pods/sizing.ts';
import { patientClient } from '../../etcd/client.ts';
import { clusterOf } from '../../operator/resources/objects.ts';
import { until } from '../../setup/until.ts';
import { Pods } from './pods.ts';

test('an etcd that rewrites one large key stays within the memory and disk of the rule', async () => {
  const engine = { type: 'Etcd', quotaBytes: 2 ** 25 } as const;
  const pods = await Pods.of({ engine });
  const endpoint = pods.endpoint('e-0');
  const client = patientClient({ endpoints: [endpoint.url] });
  try {
    await pods.form(1);
    for (let n = 1; n <= 3000; n++) {
      const { header } = await client.put({ key: Buffer.from('k'), value: Buffer.alloc(200_000, n) });
      if (n % 20 === 0) await client.compact(header!.revision, true);
    }
    const valueBytes = await pods.engine.readValueBytes(endpoint, 1000, new AbortController().signal);
    expect(valueBytes).toBe(200_001);
    const { memory, disk } = sizeMember(clusterOf('e', { engine }).spec, { valueBytes });
    const peak = 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pods.pid('e-0')}/status`, 'utf8'))![1]);
    expect(peak).toBeLessThan(memory.bytes);
    expect(peak).toBeGreaterThan(memory.bytes - memory.logBytes);
    const measureDisk = () =>
      readdirSync(pods.disk('e-0'), { recursive: true, encoding: 'utf8' })
        .map((file) => statSync(join(pods.disk('e-0'), file), { throwIfNoEntry: false })?.size ?? 0)
        .reduce((sum, size) => sum + size);
    await until('etcd to delete its old log, as it does every 30 seconds', () => measureDisk() < disk.bytes);
    expect(measureDisk()).toBeGreaterThan(disk.bytes / 2);
  } finally {
    client.close();
    await pods.close();
  }
});
