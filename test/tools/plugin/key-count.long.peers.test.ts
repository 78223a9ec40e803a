/**
 * `status` takes the number of keys from a metric. On a real etcd, it must equal the count of a range over all keys.
 */
import { expect, test } from '@jest/globals';
import { etcdVersions } from '../../../hack/kubernetes/parts.ts';
import { readKeyCount } from '../../../src/tools/plugin/member-metrics.ts';
import { writeHistory } from '../../archives/state/random-history.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { patientClient } from '../../etcd/client.ts';
import { clusterOf } from '../../operator/resources/objects.ts';
import { until } from '../../setup/until.ts';

test.each(etcdVersions)('the count of etcd %s holds after deletions, compactions and restarts', async (version) => {
  await using stack = new AsyncDisposableStack();
  const pods = stack.adopt(await Pods.of({ version }), (one) => one.close());
  await pods.form(1);
  const { url } = pods.endpoint('e-0');
  const client = stack.adopt(patientClient({ endpoints: [url] }), (one) => one.close());
  // In place of the API server's proxy.
  const stream = async ({ path }: { path: string }) =>
    (await fetch(path.replace(/.*e-0(:\d+)\/proxy/, `http://${new URL(url).hostname}$1`))).body;
  const session = { signal: new AbortController().signal, transport: { stream } };
  const compare = async () => {
    const { count } = await until(() => client.range({ key: Buffer.of(0), rangeEnd: Buffer.of(0), countOnly: true }));
    expect(count).toBeGreaterThan(0);
    expect(await readKeyCount(session as never, clusterOf('e', {}, { leader: 'e-0' }))).toBe(count);
  };
  const compareAroundRestart = async () => {
    await compare();
    await pods.kill('e-0');
    await pods.start('e-0');
    await pods.ready('e-0');
    await compare();
  };
  await writeHistory(client, { seed: 1, steps: 300, compactAfter: [100] });
  await compareAroundRestart();

  // A compaction at a deletion keeps the tombstone of a key, but not its value.
  const key = Buffer.from('gone');
  await client.put({ key });
  await client.compact((await client.deleteRange({ key })).header!.revision, true);
  await compareAroundRestart();
  await client.put({ key });
  await compareAroundRestart();
});
