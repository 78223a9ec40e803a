/**
 * Updates with a real API server and controller-manager, with real members on a stand-in node, and clients that write.
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { pods, statefulSets } from '../../../src/kube/kinds.ts';
import { BEFORE_VERSION } from '../../../src/operator/resources/labels.ts';
import { podReady } from '../../../src/operator/resources/pods/pods.ts';
import { Clients } from '../../clients/clients.ts';
import { until } from '../../setup/until.ts';
import { everythingOf } from '../resources/data.ts';
import { createSettledPolicy, type Ground, kinds, type Plane, plane, small, volumeStore } from '../resources/plane.ts';
import { restore } from '../restores/changes/archiving.ts';
import { write } from '../restores/new-cluster/losing.ts';

let server: Plane;
beforeAll(async () => {
  server = await plane('controllers-update');
});
afterAll(async () => {
  await server?.stop();
});

const names = ['c-0', 'c-1', 'c-2'];

/**
 * A cluster of three with clients that write all the time. In the end every member must have all acknowledged writes.
 */
async function underLoad(name: string, work: (ground: Ground, clients: Clients) => Promise<void>): Promise<void> {
  const ground = await server.ground(name);
  try {
    await ground.create(kinds.cluster, 'c', small);
    await calm(ground);
    const endpoints = () => names.map((each) => ground.node.endpoint(each));
    const clients = new Clients({ endpoints, seed: name, writers: 2, paceMs: 20, attemptMs: 5_000 });
    try {
      await clients.more(20, 120_000);
      await work(ground, clients);
      await clients.more(20, 120_000);
    } finally {
      await clients.stop();
    }
    const compared = await Promise.all(names.map((each) => clients.compare(ground.node.endpoint(each))));
    expect(compared.flatMap(({ wrong }) => wrong)).toEqual([]);
    expect(new Set(compared.map(({ digest }) => digest)).size).toBe(1);
  } finally {
    await ground.stop();
  }
}

async function calm(ground: Ground): Promise<void> {
  await ground.until(
    kinds.cluster,
    'c',
    (one) =>
      one?.status?.observedGeneration === one?.metadata.generation &&
      isTrue(one?.status?.conditions, 'Ready') &&
      one?.status?.operation === undefined &&
      one?.status?.leader !== undefined &&
      one.status.conditions?.find(({ type }) => type === 'Progressing')?.reason === 'UpToDate',
  );
}

const change = ({ client, namespace }: Ground, spec: object) =>
  client.patch(kinds.cluster, { namespace, name: 'c' }, { spec });

async function uids({ client, namespace }: Ground): Promise<Map<string, string>> {
  const { items } = await client.listAll(pods, { namespace });
  return new Map(
    items.filter(({ metadata }) => names.includes(metadata.name)).map(({ metadata }) => [metadata.name, metadata.uid]),
  );
}

/** Waits until all members have been replaced. Returns their order, and the smallest number of ready members. */
async function replaced(ground: Ground): Promise<{ order: string[]; fewest: number }> {
  const before = await uids(ground);
  const order: string[] = [];
  let fewest = names.length;
  await until(async () => {
    const { items } = await ground.client.listAll(pods, { namespace: ground.namespace });
    const members = items.filter(({ metadata }) => names.includes(metadata.name));
    fewest = Math.min(fewest, members.filter(podReady).length);
    for (const { metadata } of members)
      if (before.get(metadata.name) !== metadata.uid && !order.includes(metadata.name)) order.push(metadata.name);
    return order.length === names.length;
  });
  return { order, fewest };
}

test.concurrent('an update replaces one member at a time, the leader last and after it has handed over; no acknowledged write is lost', () =>
  underLoad('order', async (ground) => {
    const leader = (await ground.get(kinds.cluster, 'c'))!.status!.leader!;
    await change(ground, { podTemplate: { metadata: { annotations: { change: 'one' } } } });
    const { order, fewest } = await replaced(ground);
    const followers = names.filter((name) => name !== leader).toReversed();
    expect(order).toEqual([...followers, leader]);
    expect(fewest).toBe(2);
    await calm(ground);
    await until(async () => (await ground.events('c')).includes('MovingLeader'));
  }));

test.concurrent('an update that is changed midway ends with the last spec', () =>
  underLoad('back', async (ground) => {
    const before = await uids(ground);
    await change(ground, { podTemplate: { metadata: { annotations: { change: 'one' } } } });
    await until(async () => [...(await uids(ground))].some(([name, uid]) => before.get(name) !== uid));
    await change(ground, { podTemplate: null });
    await calm(ground);
    const after = await uids(ground);
    expect([...after].filter(([name, uid]) => before.get(name) === uid).length).toBeGreaterThanOrEqual(1);
    const { items } = await ground.client.listAll(pods, { namespace: ground.namespace });
    expect(items.filter(({ metadata }) => metadata.annotations?.['change'] !== undefined)).toEqual([]);
  }));

test.concurrent('an update to an image that does not exist stops after one member, with its name and the reason, and the old manifest ends it', () =>
  underLoad('image', async (ground, clients) => {
    ground.node.badImages.add('raftsman:bad');
    const before = await uids(ground);
    await change(ground, { engine: { image: 'raftsman:bad' } });
    const cluster = await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'MemberNotReady' });
    expect(JSON.stringify(cluster.status?.conditions)).toMatch(/c-\d was replaced.*raftsman:bad: not found/);
    await clients.more(100, 120_000);
    const stuck = await uids(ground);
    expect([...stuck].filter(([name, uid]) => before.get(name) === uid)).toHaveLength(2);
    await change(ground, { engine: { image: null } });
    await calm(ground);
    expect([...(await uids(ground))].filter(([name, uid]) => before.get(name) === uid)).toHaveLength(2);
  }));

const memory = (amount: string) => ({ podTemplate: { resources: { limits: { memory: amount } } } });
const quotas = { group: '', version: 'v1', kind: 'ResourceQuota', plural: 'resourcequotas', namespaced: true };

const setQuota = ({ client, namespace }: Ground, amount: string) =>
  client.apply(
    quotas,
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { namespace, name: 'team' },
      spec: { hard: { 'limits.memory': amount } },
    } as never,
    { fieldManager: 'test' },
  );

/** Waits until the present spec is refused, and all members serve again. */
async function wentBack(ground: Ground) {
  const cluster = await ground.until(kinds.cluster, 'c', (one) => {
    const { conditions, observedGeneration, health } = one?.status ?? {};
    const isRefused = findCondition(conditions, 'Progressing')?.reason === 'UpdateRefused';
    const isSeen = observedGeneration === one?.metadata.generation;
    return isSeen && isRefused && isTrue(conditions, 'Ready') && health?.state === 'NeedsYou';
  });
  return cluster!.status!;
}

async function listLimits({ client, namespace }: Ground) {
  const { items } = await client.listAll(pods, { namespace, labelSelector: 'app.kubernetes.io/component=member' });
  return items.map(({ spec }) => spec.containers?.[0]?.resources?.limits?.['memory']).sort();
}

test.concurrent('a member whose new pod is refused returns as it was, no other restarts for that, and the printed command tries again', () =>
  underLoad('refused', async (ground) => {
    await change(ground, memory('512Mi'));
    await calm(ground);
    await setQuota(ground, '2Gi');
    await change(ground, memory('1Gi'));
    const { conditions, advice } = await wentBack(ground);
    expect(findCondition(conditions, 'Progressing')?.message).toMatch(/^c-\d: .*exceeded quota: team/);
    expect(await listLimits(ground)).toEqual(['1Gi', '512Mi', '512Mi']);
    const before = await uids(ground);
    await ground.stopOperator();
    await setQuota(ground, '3Gi');
    await ground.startOperator();
    await ground.client.patch(kinds.cluster, { namespace: ground.namespace, name: 'c' }, { spec: { paused: true } });
    await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'Paused' });
    await change(ground, { paused: false });
    await wentBack(ground);
    expect(await uids(ground)).toEqual(before);
    const [, ...words] = advice!.find(({ condition }) => condition === 'Progressing')!.steps![0]!.command.split(' ');
    await promisify(execFile)(await tool('kubectl'), ['--kubeconfig', server.kubeconfig, ...words]);
    await until(async () => (await listLimits(ground)).join() === '1Gi,1Gi,1Gi');
    await calm(ground);
    await ground.until(kinds.cluster, 'c', (one) => one?.status?.lastTemplate === undefined);
  }));

test.concurrent('the only member returns after each refused edit, also once Kubernetes drops its events, and with the data of a restore', () =>
  server.on('refused-alone', async (ground) => {
    await setQuota(ground, '2Gi');
    await volumeStore(ground);
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, ...memory('512Mi') });
    await calm(ground);
    const data = await write(ground, 'first');
    await ground.create(kinds.snapshot, 'n', { clusterName: 'c', storeName: 'archives' });
    await ground.condition(kinds.snapshot, 'n', 'Complete', { status: 'True' });
    await write(ground, 'later');
    const messages: (string | undefined)[] = [];
    // Each refusal has at least one event, and Kubernetes takes 25.
    for (let size = 8; size < 40 && !messages.at(-1)?.includes('no longer'); size++) {
      await change(ground, memory(`${size}Gi`));
      messages.push((await wentBack(ground)).lastTemplate?.refusal?.message);
      expect(await listLimits(ground)).toEqual(['512Mi']);
    }
    expect(messages[0]).toContain('requested: limits.memory=8Gi');
    expect(messages.at(-1)).toContain('its events no longer say why');
    const target = { cluster: { name: 'c' } };
    expect(await restore(ground, 'r', { snapshotName: 'n' }, target)).toMatchObject({ reason: 'Succeeded' });
    await change(ground, memory('4Gi'));
    await wentBack(ground);
    expect(await everythingOf(ground, 'c-0')).toEqual(data);
    await change(ground, memory('1Gi'));
    await calm(ground);
    expect([await listLimits(ground), await everythingOf(ground, 'c-0')]).toEqual([['1Gi'], data]);
  }));

test.concurrent('an update of the version waits for a snapshot, which is complete before the first member is replaced', () =>
  underLoad('snapshot', async (ground) => {
    const { client, namespace } = ground;
    await volumeStore(ground);
    await createSettledPolicy(ground, 'p', { clusterName: 'c', storeName: 'archives', schedule: '0 0 1 1 *' });
    const before = await uids(ground);
    await change(ground, { engine: { image: 'raftsman:next' } });
    let early = false;
    let seen = '';
    await until(
      async () => {
        const same = [...(await uids(ground))].every(([name, uid]) => before.get(name) === uid);
        const { spec } = await client.get(statefulSets, { namespace, name: 'c' });
        // Read after the members: changes that are visible there happened before the snapshot was complete.
        const { items } = await client.listAll(kinds.snapshot, { namespace });
        const first = items.find(({ metadata }) => metadata.annotations?.[BEFORE_VERSION] === 'raftsman:next');
        const complete = isTrue(first?.status?.conditions, 'Complete');
        early ||= !complete && (!same || JSON.stringify(spec['template']).includes('raftsman:next'));
        seen = JSON.stringify(first?.status);
        return complete;
      },
      { seen: () => `the snapshot is ${seen}` },
    );
    expect(early).toBe(false);
    await calm(ground);
    expect([...(await uids(ground))].filter(([name, uid]) => before.get(name) === uid)).toEqual([]);
  }));

test.concurrent('kubectl rollout restart of the StatefulSet restarts every member once, the leader last; so does the annotation of the RaftCluster', async () => {
  const ground = await server.ground('restart');
  try {
    const { namespace } = ground;
    await ground.create(kinds.cluster, 'c', small);
    await calm(ground);
    const program = await tool('kubectl');
    const kubectl = (...args: string[]) =>
      promisify(execFile)(program, [`--kubeconfig=${server.kubeconfig}`, `--namespace=${namespace}`, ...args]);
    const orders = [
      ['rollout', 'restart', 'statefulset/c'],
      ['annotate', 'raftcluster/c', 'raftsman.dev/restart=1'],
    ];
    for (const order of orders) {
      const { leader } = (await ground.get(kinds.cluster, 'c'))!.status!;
      const replacing = replaced(ground);
      await kubectl(...order);
      const { order: went, fewest } = await replacing;
      const upToDate = '--for=jsonpath={.status.conditions[?(@.type=="Progressing")].reason}=UpToDate';
      await kubectl('wait', 'raftcluster/c', upToDate, '--timeout=60s');
      expect(went).toEqual([...names.filter((name) => name !== leader).toReversed(), leader]);
      expect(fewest).toBe(2);
      await calm(ground);
      const after = await uids(ground);
      // Members are replaced once, also after a restart of the operator.
      await ground.stopOperator();
      await ground.startOperator();
      await calm(ground);
      expect(await uids(ground)).toEqual(after);
    }
  } finally {
    await ground.stop();
  }
});

test.concurrent('an operator whose image breaks members takes one from two clusters and stops; the old operator repairs them, the next one reaches all', async () => {
  const settings = (image: string) => ({ image, imagePullPolicy: 'Never' as const });
  const operator = { settings: settings('raftsman:test'), clustersAtOnce: 1, settleMs: 3_000 };
  const ground = await server.ground('pace', { operator });
  const release = async (image: string) => {
    await ground.stopOperator();
    operator.settings = settings(image);
    await ground.startOperator();
  };
  const membersOf = async (image: string) => {
    const { items } = await ground.client.listAll(pods, { namespace: ground.namespace });
    const runs = (one: (typeof items)[number]) => (one.spec['containers'] as { image: string }[])[0]!.image;
    return items.filter((one) => runs(one) === image).map(({ metadata }) => metadata.name);
  };
  const progressing = (name: string, reason: string) =>
    ground.condition(kinds.cluster, name, 'Progressing', { reason });
  try {
    ground.node.badImages.add('raftsman:bad');
    const sizes = { c: 3, one: 1, two: 1 };
    for (const [name, replicas] of Object.entries(sizes))
      await ground.create(kinds.cluster, name, { ...small, replicas });
    for (const name of Object.keys(sizes)) await progressing(name, 'UpToDate');

    await release('raftsman:bad');
    await progressing('c', 'MemberNotReady');
    const waits = async (name: string) =>
      (await ground.get(kinds.cluster, name))?.status?.operatorUpdate?.state === 'Waiting';
    // Of the clusters with one member only one is tried, since the fault might be that of the first cluster alone.
    await until(async () => (await membersOf('raftsman:bad')).length === 2);
    const [last] = (await waits('one')) ? ['one'] : ['two'];
    await until(async () => {
      const { status } = (await ground.get(kinds.cluster, last))!;
      return JSON.stringify(status?.conditions).includes('do not come back');
    });
    expect(await membersOf('raftsman:bad')).toHaveLength(2);

    await release('raftsman:test');
    for (const name of Object.keys(sizes)) await progressing(name, 'UpToDate');
    expect(await membersOf('raftsman:test')).toHaveLength(5);

    await release('raftsman:next');
    await until(async () => (await membersOf('raftsman:next')).length > 0);
    // The first replaced member depends on the leader.
    expect(await membersOf('raftsman:next')).toEqual([expect.stringMatching(/^c-/)]);
    await until(() => waits('one'));
    await promisify(execFile)(await tool('kubectl'), [
      ...[`--kubeconfig=${server.kubeconfig}`, `--namespace=${ground.namespace}`],
      ...['rollout', 'restart', 'statefulset/one'],
    ]);
    await until(async () => (await membersOf('raftsman:next')).includes('one-0'));
    expect(await membersOf('raftsman:test')).toContain('two-0');
    await until(async () => (await membersOf('raftsman:next')).length === 5);
  } finally {
    await ground.stop();
  }
});

test.concurrent('an invalid version starts nothing, with the reason; once it is right the cluster starts', async () => {
  const ground = await server.ground('version');
  try {
    const { client, namespace } = ground;
    await ground.create(kinds.cluster, 'c', { ...small, replicas: 1, engine: { version: 'newest' } });
    const cluster = await ground.condition(kinds.cluster, 'c', 'Progressing', { reason: 'EngineInvalid' });
    expect(JSON.stringify(cluster.status?.conditions)).toContain('newest');
    expect(await client.find(statefulSets, { namespace, name: 'c' })).toBeUndefined();
    await change(ground, { engine: { version: null } });
    await calm(ground);
  } finally {
    await ground.stop();
  }
});
