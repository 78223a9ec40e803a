/** Restores across a change of the operator's version: what a release began is finished and undone, and it takes the clusters back. */

import { afterEach, expect, test } from '@jest/globals';
import { patienceMs } from '../setup/until.ts';
import { digest, readData } from './data.ts';
import { install, operatorReady } from './install.ts';
import type { Kubectl } from './kubectl.ts';
import type { LiveCluster } from './live-cluster.ts';
import { example, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { localValues, release, withoutRaftsman } from './operator.ts';
import { Reader, recipe } from './pages.ts';
import { beforeChanges, beforeInterim, bringReleased, pinnedEngine, type Released, released } from './released.ts';
import { expectData, keepPods, newCluster, orderRestore, outcomeOf, runRestore, writeBatch } from './restoring.ts';
import { image } from './setup.ts';
import { onCluster } from './target.ts';

let kubectl: Kubectl;
let old: Released;
const clusters: LiveCluster[] = [];

async function downgrade(): Promise<void> {
  const reader = await Reader.of(kubeconfig(), { 'OLDER-CHART': old.chart, 'OLDER-TAG': old.image.split(':')[1]! });
  await reader.type(recipe('downgrade'));
  await operatorReady(kubectl, patienceMs);
}

afterEach(async () => {
  await Promise.all(clusters.splice(0).map((cluster) => cluster.close()));
  if (kubectl) await removeNamespace(kubectl);
});

/** The steps of one cluster. Between two of them the operator is changed. */
async function* story(type: string) {
  const name = type.toLowerCase();
  const cluster = await newCluster(kubectl, name, type);
  clusters.push(cluster);
  const succeeded = { reason: 'Succeeded' };

  const first = await writeBatch(cluster, 'a');
  const beforeEnded = await writeBatch(cluster, 'b');
  expect(await runRestore(cluster, `${name}-ended`, first.source)).toMatchObject(succeeded);
  const second = await writeBatch(cluster, 'c');
  const beforeBegun = await writeBatch(cluster, 'd');
  const letPodsGo = await keepPods(cluster);
  try {
    await orderRestore(cluster, `${name}-begun`, second.source);
    await cluster.until('to take up the restored data', patienceMs, ({ status }) => status?.lineage === 3);
    yield;
  } finally {
    await letPodsGo();
  }

  expect(await outcomeOf(cluster, `${name}-begun`)).toMatchObject(succeeded);
  await expectData(cluster, second);
  expect(await runRestore(cluster, `${name}-undo-begun`, { undoOf: `${name}-begun` })).toMatchObject(succeeded);
  await expectData(cluster, beforeBegun);
  const undo = `${name}-undo-ended`;
  expect(await runRestore(cluster, undo, { undoOf: `${name}-ended` })).toMatchObject({
    reason: 'NeedsAcknowledgement',
  });
  const acknowledge = await kubectl.run(['get', 'raftrestore', undo, '--output=jsonpath={.status.acknowledge}']);
  await kubectl.run([
    'patch',
    'raftrestore',
    undo,
    '--type=merge',
    `--patch=${JSON.stringify({ spec: { acknowledge } })}`,
  ]);
  await kubectl.untilCondition('raftrestore', undo, { type: 'Complete', status: 'True' }, patienceMs);
  await expectData(cluster, beforeEnded);
  const last = await writeBatch(cluster, 'e');
  const complete = { type: 'Complete', status: 'True' } as const;
  await kubectl.apply(example('snapshot.yaml', { 'demo-first': name, 'clusterName: demo': `clusterName: ${name}` }));
  await kubectl.untilCondition('raftsnapshot', name, complete, patienceMs);
  yield;

  // The operator does not replace members of etcd for the image of their init container.
  await cluster.until(`to have ${old.image} for new pods`, patienceMs, async () =>
    (await kubectl.run(['get', 'statefulset', name, '--output=jsonpath={..image}'])).includes(old.image),
  );
  if (type === 'Etcd') await kubectl.run(['rollout', 'restart', `statefulset/${name}`]);
  await cluster.until(`to run ${old.image}`, patienceMs, async () =>
    (await cluster.pods()).every(({ spec }) => JSON.stringify(spec).includes(old.image)),
  );
  await expectData(cluster, last);
  const { digests } = await writeBatch(cluster, 'f');
  expect(digests).toEqual(Array(3).fill(digests[0]));

  // The release restores an archive of the present version.
  const [copy, spec] = [`${name}-copy`, `replicas: 1\n        engine: ${JSON.stringify(pinnedEngine(type))}`];
  await kubectl.apply(example('restore.yaml', { 'demo-restored': copy, 'demo-first': name, 'replicas: 3': spec }));
  await kubectl.untilCondition('raftrestore', copy, complete, patienceMs);
  expect(digest((await onCluster(kubectl, copy, readData)).items)).toBe(last.digests[0]);
}

test.each([released, beforeInterim, beforeChanges])(
  'a restore that $version has begun is finished, its restores are undone, and $version then serves the same data',
  async (from) => {
    [old] = await Promise.all([bringReleased(from), withoutRaftsman()]);
    await install({ ...release(), ...old, values: localValues }, patienceMs);
    kubectl = await newNamespace(`e2e-upgrade-restores-${from.commit}`);
    const stories = ['Embedded', 'Etcd'].map(story);
    const goOn = () => Promise.all(stories.map((one) => one.next()));
    try {
      await goOn();
      await install({ ...release(), image, values: localValues }, patienceMs);
      await kubectl.apply(example('store-s3.yaml'));
      await goOn();
      await downgrade();
      await goOn();
    } finally {
      await Promise.allSettled(stories.map((one) => one.return()));
    }
  },
  1_800_000,
);
