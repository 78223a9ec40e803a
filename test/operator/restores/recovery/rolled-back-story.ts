/**
 * No API takes Kubernetes back in time, so the story makes the state that a rollback leaves: it writes the earlier
 * objects, and deletes the newer pods and claims behind the operator's back.
 */
import { deepEqual, equal, match } from 'node:assert/strict';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { configMaps, persistentVolumeClaims, pods, statefulSets } from '../../../../src/kube/kinds.ts';
import type { Manifest, ResourceType } from '../../../../src/kube/objects.ts';
import { endsOf } from '../../../../src/operator/resources/pods/pods.ts';
import { until } from '../../../setup/until.ts';
import { podNetwork } from '../../ipv6/pods.ts';
import { clientOf, everythingOf, put } from '../../resources/data.ts';
import { type Ground, kinds, plane, small, volumeStore } from '../../resources/plane.ts';

const restarts = process.argv[2] === 'restarts';
const engines = { embedded: { type: 'Embedded' }, etcd: { type: 'Etcd', version: versions.etcd } };
type Name = keyof typeof engines;
const names = Object.keys(engines) as Name[];
const forEach = <T>(work: (name: Name) => Promise<T>) => Promise.all(names.map(work));
const done = { status: 'True' } as const;

const awaitSize = (ground: Ground, name: Name, size: number) =>
  ground.until(kinds.cluster, name, (one) => {
    const { size: pods, readyReplicas, operation, observedGeneration } = one?.status ?? {};
    return observedGeneration === one?.metadata.generation && pods === size && readyReplicas === size && !operation;
  });

async function growToThree(ground: Ground, name: Name): Promise<void> {
  await ground.client.patch(kinds.cluster, { namespace: ground.namespace, name }, { spec: { replicas: 3 } });
  await awaitSize(ground, name, 3);
}

const written = { embedded: {} as Record<string, string>, etcd: {} as Record<string, string> };

/** Writes through the first member, which has applied each write when it answers. */
async function write(ground: Ground, name: Name, prefix: string, count: number): Promise<void> {
  const client = clientOf(ground, name, 1);
  for (let at = 0; at < count; at++) {
    await put(client, `${prefix}-${at}`, `value ${at}`);
    written[name][`${prefix}-${at}`] = `value ${at}`;
  }
  client.close();
}

/** A recovery raises the revisions, so only the values are compared. */
async function expectAllData(ground: Ground, name: Name, ordinal: number): Promise<void> {
  const data = Object.entries(await everythingOf(ground, `${name}-${ordinal}`));
  deepEqual(Object.fromEntries(data.map(([key, value]) => [key, value.replace(/ @\d+$/, '')])), written[name]);
}

/** Resolves to a function that takes the cluster's objects back to now. */
async function rememberMoment(ground: Ground, name: Name) {
  const { client, namespace } = ground;
  const remember = async (kind: object, object: string) => {
    const type = kind as ResourceType<Manifest>;
    const earlier = await client.get(type, { namespace, name: object });
    return async (options = {}) => {
      const { resourceVersion } = (await client.get(type, { namespace, name: object })).metadata;
      await client.replace(type, { ...earlier, metadata: { ...earlier.metadata, resourceVersion } }, options);
    };
  };
  const cluster = await remember(kinds.cluster, name);
  const others = [await remember(configMaps, `${name}-config`), await remember(statefulSets, name)];
  return async () => {
    for (const putBack of [cluster, ...others]) await putBack();
    await cluster({ subresource: 'status' });
    for (const member of [`${name}-1`, `${name}-2`]) {
      await ground.until(pods, member, (pod) => pod === undefined);
      await client.delete(persistentVolumeClaims, { namespace, name: `data-${member}` });
      await ground.until(persistentVolumeClaims, `data-${member}`, (claim) => claim === undefined);
    }
  };
}

/** Until it has noticed the loss, the first member may still take itself or another one for the leader. */
async function awaitLoss(ground: Ground, name: Name): Promise<void> {
  const first = `${name}-0`;
  const { uid } = (await ground.get(pods, first))!.metadata;
  if (restarts) await ground.client.delete(pods, { namespace: ground.namespace, name: first });
  await ground.until(pods, first, (pod) => {
    const isReady = pod?.status?.containerStatuses?.[0]?.ready;
    return isReady === false && (pod?.metadata.uid !== uid) === restarts;
  });
}

async function recover(ground: Ground, name: Name): Promise<void> {
  const { client, namespace } = ground;
  // An etcd that starts without a majority does not answer, so the operator never learns of the other two.
  const isSilent = restarts && name === 'etcd';
  // A person comes later than the first start of the two empty members.
  for (const member of isSilent ? [] : [`${name}-1`, `${name}-2`])
    await ground.until(pods, member, (pod) => pod !== undefined && endsOf(pod).some(({ exitCode }) => exitCode !== 0));
  const { status } = (await ground.until(kinds.cluster, name, (one) => one?.status?.quorumLoss !== undefined))!;
  match(status!.quorumLoss!.message, /a RaftRecovery with spec/);
  if (!isSilent) equal(status!.health?.command, `kubectl raftsman recover ${name} -n ${namespace}`);
  await ground.create(kinds.recovery, name, { clusterName: name });
  if (isSilent) {
    await ground.condition(kinds.recovery, name, 'Complete', { reason: 'MembersStarting' });
    ground.clock.aheadMs += 5 * 60_000;
  }
  const asked = await ground.until(kinds.recovery, name, (one) => one?.status?.state === 'NeedsAcknowledgement');
  deepEqual(
    [asked!.status!.survivors!.map(({ member }) => member), asked!.status!.others!.map(({ stopped }) => stopped)],
    [[`${name}-0`], isSilent ? [] : ['Proven', 'Proven']],
  );
  await until(`the start of recovery ${name}`, async () => {
    const { status } = (await ground.get(kinds.recovery, name))!;
    const spec = { acknowledge: status?.acknowledge };
    if (spec.acknowledge) await client.patch(kinds.recovery, { namespace, name }, { spec });
    return status?.startTime !== undefined;
  });
  await ground.until(kinds.recovery, name, (one) => one?.status?.state === 'Complete');
  equal((await ground.get(statefulSets, name))?.spec.replicas, 1);
  await expectAllData(ground, name, 0);
}

async function story(ground: Ground): Promise<void> {
  ground.node.keepsProbing = true;
  const rollBacks = await forEach(async (name) => {
    await ground.create(kinds.cluster, name, {
      ...small,
      storage: { size: '1Gi' },
      replicas: 1,
      engine: engines[name],
    });
    await ground.condition(kinds.cluster, name, 'Ready', done);
    await write(ground, name, 'alone', 10);
    const rollBack = await rememberMoment(ground, name);
    await growToThree(ground, name);
    await write(ground, name, 'together', 10);
    return rollBack;
  });
  await ground.stopOperator();
  await Promise.all(rollBacks.map((rollBack) => rollBack()));
  await forEach((name) => awaitLoss(ground, name));
  await ground.startOperator();
  // One after the other, since they share the clock.
  for (const name of names) await recover(ground, name);

  await volumeStore(ground);
  await forEach(async (name) => {
    await write(ground, name, 'later', 1);
    await growToThree(ground, name);
    for (const ordinal of [0, 1, 2]) await expectAllData(ground, name, ordinal);
    await ground.create(kinds.snapshot, name, { clusterName: name, storeName: 'archives' });
    await ground.condition(kinds.snapshot, name, 'Complete', done);
  });
  for (const name of names)
    process.stdout.write(`${name}: ${(await ground.get(kinds.snapshot, name))?.status?.keys} keys\n`);
}

const server = await plane('rolled-back', { alone: true });
await server.on('rolled-back', story, { podNetwork: podNetwork() });
await server.stop();
