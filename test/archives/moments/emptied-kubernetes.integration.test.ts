/**
 * A real kube-apiserver whose etcd starts again without its folder, as the kubelet would start it.
 *
 * @needs root conda go
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { startCluster } from '../../../hack/kubernetes/cluster.ts';
import type { StartStorage } from '../../../hack/kubernetes/control-plane-parts.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { cachedInside, inside } from '../../../hack/kubernetes/places.ts';
import { runInside, startPart } from '../../../hack/kubernetes/sandbox.ts';
import { toArchivesPrefix } from '../../../src/archives/changes/change-keys.ts';
import { readPast } from '../../../src/archives/moments/cluster-past.ts';
import { readTraits } from '../../../src/archives/moments/read-traits.ts';
import { newFolder } from '../../setup/folder.ts';
import { atEnd, placeFor, useStore } from '../../tools/changes/following.ts';
import { find, last } from './find.ts';

useStore();

test('the Job names the Kubernetes as kubectl and its archive do, and last passes over what it writes into an empty etcd', async () => {
  let loseData = async (): Promise<unknown> => undefined;
  const storage: StartStorage = async (sandbox, folder) => {
    const [url, data, pid] = ['http://127.0.0.1:2379', `${inside.state}/etcd/m0`, `${inside.state}/etcd.pid`];
    const etcd = `${cachedInside(await tool('etcd'))} --unsafe-no-fsync --data-dir=${data} --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=${url}`;
    const script = `for life in 1 2; do rm -rf ${data}; ${etcd} & echo $! >${pid}; wait; done`;
    loseData = () => runInside(sandbox, ['sh', '-c', `kill -9 $(cat ${pid})`]);
    return { endpoints: [url], flags: [], parts: [startPart(sandbox, folder, 'member', ['sh', '-c', script])] };
  };
  const cluster = await startCluster(`emptied-${process.pid}`, { depth: 'control-plane', ephemeral: true, storage });
  atEnd(() => cluster.stop());
  const folder = newFolder();
  const kubectl = async (...args: string[]) => {
    const flags = [`--kubeconfig=${cluster.kubeconfig}`, `--cache-dir=${folder}`];
    return (await promisify(execFile)(await cluster.programs.path('kubectl'), [...flags, ...args])).stdout;
  };
  // Without replicas, it has no pod.
  await kubectl('create', 'deployment', 'shop', '--image=none', '--replicas=0');
  const id = await kubectl('get', 'namespace', 'kube-system', '--output=jsonpath={.metadata.uid}');
  const place = await placeFor({ engine: 'Etcd', endpoints: [`http://${cluster.addresses.node}:2379`] });
  const follower = await place.follow();
  const { folder: first } = await follower.says('a folder', (one) => one.archivedRevision !== undefined);
  await place.save();

  const [prefix, options] = [toArchivesPrefix(place.cluster.prefix), { signal: new AbortController().signal }];
  const history = (await readPast(place.store, prefix, options)).histories[0]!;
  const snapshot = history.snapshots[0]!;
  expect(snapshot.kubernetesId).toBe(id);
  const unnoted = { ...history, snapshots: [{ ...snapshot, kubernetesId: undefined }] };
  expect(await readTraits(place.store, unnoted, options)).toEqual({ id, hasDeployments: true });

  await loseData();
  await follower.says('writes in a new folder', (one) => one.folder !== first && (one.archivedRevision ?? 0) > 1);
  const passedOver = { base: snapshot.key, notes: expect.arrayContaining([expect.stringContaining('began empty')]) };
  expect(await find(place, last, { prefix })).toMatchObject(passedOver);
  await place.save();
  expect(await find(place, last, { prefix })).toMatchObject(passedOver);
});
