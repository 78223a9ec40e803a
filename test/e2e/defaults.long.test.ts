/** A cluster and a policy that set nothing optional keep serving, and keep their backups. */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { digest, readData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, ready, removeNamespace } from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';
import { onCluster } from './target.ts';

const QUOTA_BYTES = 32 << 20;
/** Five minutes fill 47 % of the quota. */
const VALUE_BYTES = 52_000;
const KEYS = 20;
const FLOW_MS = 1_800_000;

async function applyFiles(type: string): Promise<Kubectl> {
  const kubectl = await newNamespace(`e2e-defaults-${type.toLowerCase()}`);
  const spec = { clusterName: 'demo', storeName: 'backups', schedule: '*/2 * * * *' };
  const files = [
    example('cluster.yaml', { 'spec:\n': `spec:\n  engine: {type: ${type}, quotaBytes: ${QUOTA_BYTES}}\n` }),
    example('store-s3.yaml'),
    JSON.stringify({ apiVersion, kind: 'RaftSnapshotPolicy', metadata: { name: 'often' }, spec }),
  ];
  await kubectl.apply(files.join('\n---\n'));
  return kubectl;
}

/** One write a second. The client repeats a write whose leader has moved, but none that is refused. */
async function overwriteQuota(kubectl: Kubectl): Promise<void> {
  const cluster = await LiveCluster.of(kubectl, 'demo');
  await cluster.calm(3);
  const client = patientClient({ endpoints: await cluster.urls(), ...cluster.connection() });
  try {
    const began = Date.now();
    for (let n = 0; n * VALUE_BYTES < 1.05 * QUOTA_BYTES; n++) {
      await delay(Math.max(0, began + n * 1000 - Date.now()));
      await client.put({ key: Buffer.from(`again/${n % KEYS}`), value: Buffer.alloc(VALUE_BYTES, `${n} `) });
    }
  } finally {
    client.close();
    await cluster.close();
  }
}

test.concurrent.each(['Embedded', 'Etcd'])(
  '%s: no write fails beyond the quota, and the keys outlast the deletion of all objects and of the namespace',
  async (type) => {
    const kubectl = await applyFiles(type);
    await overwriteQuota(kubectl);
    const before = await onCluster(kubectl, 'demo', readData);
    await kubectl.until('a snapshot of the last write', patienceMs, async () =>
      (await kubectl.list('raftsnapshots')).some(({ status }) => Number(status?.['revision']) >= before.revision),
    );
    await kubectl.run(['delete', 'raftsman', '--all', `--timeout=${patienceMs}ms`]);
    await removeNamespace(kubectl);

    await applyFiles(type);
    const user = await newPluginUser(kubectl);
    const command = await until(
      'the command',
      async () => /kubectl raftsman (restore .*)/.exec(await user.type('status demo'))?.[1],
      { everyMs: 2_000 },
    );
    expect(await kubectl.list('pods', '--selector=app.kubernetes.io/component=member')).toEqual([]);
    await user.answer(command, 'y');
    await ready(kubectl, 'demo');
    const { items } = await onCluster(kubectl, 'demo', readData);
    expect([items.length, digest(items)]).toEqual([KEYS, digest(before.items)]);
    await removeNamespace(kubectl);
  },
  FLOW_MS,
);
