/**
 * Turns a local Kubernetes into one like a cloud's: three nodes without taints, and volumes that attach to one node at
 * a time.
 */
import { until } from '../../test/setup/until.ts';
import type { Api } from './api.ts';
import { NODE_NAME } from './credentials.ts';
import { FurtherNode, running, withApi } from './further-nodes.ts';
import { clusterFolder } from './places.ts';
import type { Progress } from './progress.ts';
import {
  ATTACHED_DRIVER,
  attachedClass,
  attachedDriver,
  notDefault,
  startAttachedPlugin,
  storageClass,
} from './storage.ts';

async function hasDriver(api: Api, node: string): Promise<boolean> {
  const { status, body } = await api.request('GET', `/apis/storage.k8s.io/v1/csinodes/${node}`);
  return status === 200 && body.includes(`"name":"${ATTACHED_DRIVER}"`);
}

/**
 * Adds `node-2` and `node-3`, and makes `attached` the default StorageClass. The new nodes get only the images that are
 * loaded afterwards. With `ephemeral`, they end with this process. A second call starts only what does not run.
 */
export async function growToThreeNodes(cluster: string, ephemeral: boolean, progress: Progress): Promise<void> {
  const record = running(cluster);
  await progress.step('two more nodes, and volumes that attach', () =>
    withApi(record, async (api) => {
      for (const manifest of [attachedDriver, notDefault(storageClass), attachedClass]) await api.apply(manifest);
      if (!(await hasDriver(api, NODE_NAME)))
        await startAttachedPlugin(record.sandbox, clusterFolder(cluster), NODE_NAME);
      const further = ([2, 3] as const).map((number) => FurtherNode.ordinary(cluster, number, ephemeral));
      await Promise.all(further.map((node) => node.ensureOn()));
      for (const node of [NODE_NAME, ...further.map(({ name }) => name)])
        await until(`the driver of volumes on ${node}`, () => hasDriver(api, node), {
          withinMs: 120_000,
          everyMs: 100,
        });
    }),
  );
}
