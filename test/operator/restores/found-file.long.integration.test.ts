/** A file that etcd has written, in one of our stores, becomes a cluster of either engine. */
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { etcdVersions } from '../../../hack/kubernetes/parts.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { patientClient } from '../../etcd/client.ts';
import { etcdctl } from '../../etcd/etcdctl.ts';
import { everythingOf, put } from '../resources/data.ts';
import { kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';

const [, , older] = etcdVersions;

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-found');
});
afterAll(async () => {
  await server?.stop();
});

const complete = { status: 'True', reason: 'Succeeded' } as const;

test.concurrent('a file that etcdctl saved and a script put into the store is restored with all its data, in its own version and into the other engine', () =>
  server.on('found', async (ground) => {
    const theirs = await Pods.of({ version: older });
    try {
      await theirs.form(1);
      const { url } = theirs.endpoint('e-0');
      const client = patientClient({ endpoints: [url] });
      for (const value of ['one', 'two', 'three']) await put(client, 'key', value);
      await put(client, 'other', 'x'.repeat(10_000));
      const { kvs } = await client.range({ key: new Uint8Array(1), rangeEnd: new Uint8Array(1) });
      client.close();
      const store = await volumeStore(ground);
      const folder = join(store, 'backups/etcd/main/2026-01-01T00:00:00Z-000001');
      mkdirSync(folder, { recursive: true });
      const file = join(folder, 'etcd.backup');
      await etcdctl(theirs.tools.etcdctl, url, ['snapshot', 'save', file]);
      execFileSync('gzip', [file]);

      const archive = { storeName: 'archives', key: 'backups/etcd/main/2026-01-01T00:00:00Z-000001/etcd.backup.gz' };
      const into = (name: string, spec: object = {}, source: object = { archive }) => ({
        source,
        target: { newCluster: { name, spec: { ...small, replicas: 1, ...spec } } },
      });
      await ground.create(kinds.restore, 'own', into('d'));
      const engine = { type: 'Etcd' };
      await ground.create(kinds.restore, 'r', into('e', { engine }));
      const restore = await ground.condition(kinds.restore, 'r', 'Complete', complete);
      expect(restore.status).toMatchObject({
        archive: { ...archive, keys: 2, engine: 'Etcd' },
        restored: { keys: 2 },
      });
      const text = (bytes: Uint8Array) => Buffer.from(bytes).toString();
      expect(await everythingOf(ground, 'e-0')).toEqual(
        Object.fromEntries(kvs.map(({ key, value, modRevision }) => [text(key), `${text(value)} @${modRevision}`])),
      );
      expect((await ground.get(kinds.cluster, 'e'))?.spec.engine.version).toBe(older);

      // The default engine restores the file as well.
      await ground.condition(kinds.restore, 'own', 'Complete', complete);
      expect(await everythingOf(ground, 'd-0')).toEqual(await everythingOf(ground, 'e-0'));

      // It also restores a snapshot of such a cluster, which is the way to change the engine.
      await volumeStore(ground, 'ours');
      await ground.create(kinds.snapshot, 'n', { clusterName: 'e', storeName: 'ours' });
      await ground.create(kinds.restore, 'change', into('m', {}, { snapshotName: 'n' }));
      await ground.condition(kinds.restore, 'change', 'Complete', complete);
      expect(await everythingOf(ground, 'm-0')).toEqual(await everythingOf(ground, 'e-0'));
    } finally {
      await theirs.close();
    }
  }));
