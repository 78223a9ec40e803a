/** Restores across a change of the operator's version: what the last release began is finished and undone. */

import { afterEach, expect, test } from '@jest/globals';
import { released } from '../setup/last-release.ts';
import { patienceMs } from '../setup/until.ts';
import { install } from './install.ts';
import type { Kubectl } from './kubectl.ts';
import type { LiveCluster } from './live-cluster.ts';
import { newNamespace, removeNamespace } from './namespace.ts';
import { localValues, release, withoutRaftsman } from './operator.ts';
import { bringReleased } from './released.ts';
import { expectData, keepPods, newCluster, orderRestore, outcomeOf, runRestore, writeBatch } from './restoring.ts';
import { image } from './setup.ts';

let kubectl: Kubectl;
const clusters: LiveCluster[] = [];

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
}

test(`a restore that ${released.version} has begun is finished, and its restores are undone`, async () => {
  const [old] = await Promise.all([bringReleased(), withoutRaftsman()]);
  await install({ ...release(), ...old, values: localValues }, patienceMs);
  kubectl = await newNamespace('e2e-upgrade-restores');
  const stories = ['Embedded', 'Etcd'].map(story);
  const goOn = () => Promise.all(stories.map((steps) => steps.next()));
  try {
    await goOn();
    await install({ ...release(), image, values: localValues }, patienceMs);
    await goOn();
  } finally {
    await Promise.allSettled(stories.map((steps) => steps.return()));
  }
}, 1_800_000);
