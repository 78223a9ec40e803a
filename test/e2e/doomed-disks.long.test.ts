/**
 * Volumes return from different times, and claims are deleted under running members. The user types only what `status`
 * prints.
 */

import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';
import { endsOf } from '../../src/operator/resources/pods/pods.ts';
import { newFolder } from '../setup/folder.ts';
import { patienceMs } from '../setup/until.ts';
import { refuseRequests, untilDenied } from './admission.ts';
import { policyWithChanges } from './archiving.ts';
import { writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, newNamespace, removeNamespace } from './namespace.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { pinnedEngine } from './released.ts';
import { digestsOf, expectData, runRestore } from './restoring.ts';
import { image } from './setup.ts';

/** The namespace admits only such pods. */
const restricted = {
  spec: {
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers: [
      { name: 'probe', image, securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } } },
    ],
  },
};
const STORY_MS = 4 * patienceMs;
let kubectl: Kubectl;
let user: PluginUser;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-doomed-disks');
  user = await newPluginUser(kubectl);
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
}, patienceMs);

afterAll(async () => {
  user?.reader.leave();
  await removeNamespace(kubectl);
}, patienceMs);

async function create(name: string, type: string, replicas = 3) {
  const spec = { replicas, engine: pinnedEngine(type), storage: { size: '1Gi' } };
  await kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftCluster', metadata: { name }, spec }));
  const cluster = await LiveCluster.of(kubectl, name, 'operator');
  await cluster.calm(replicas);
  const remove = async () => {
    await cluster.close();
    await kubectl.run(['delete', 'raftcluster', name, '--wait=false']);
  };
  return Object.assign(cluster, { [Symbol.asyncDispose]: remove });
}

/** Resolves to the revision, and to the hash of the data after it. */
async function write(cluster: LiveCluster, batch: string) {
  const [url] = await cluster.urls();
  const { revision } = await writeData({ url: url!, ...cluster.connection() }, batch, 60);
  return { revision, digest: (await digestsOf(cluster))[0]! };
}

const untilHealth = (cluster: LiveCluster, state: string, why: RegExp, milliseconds = patienceMs) =>
  cluster.until(
    `to be ${state}: ${why}`,
    milliseconds,
    ({ status }) => status?.health?.state === state && why.test(status.health.summary ?? ''),
  );

/** The plugin ends with an error for a cluster that is not healthy. */
const read = (words: string): Promise<string> => user.type(`${words} 2>&1 || true`);

async function typePrinted({ name }: LiveCluster, verbs: readonly string[]): Promise<void> {
  const shown = await read(`status ${name}`);
  // The last lines repeat the first command.
  const commands = [...new Set(shown.match(/(?<=^ *kubectl raftsman ).*$/gm))];
  expect(commands.map((words) => words.split(' ')[0])).toEqual(verbs);
  for (const words of commands) await user.type(words);
}

const loseDisk = (member: string) => kubectl.run(['delete', '--wait=false', `pvc/data-${member}`, `pod/${member}`]);

/**
 * The last member gets the newest volume, and starts once the others have a leader. Resolves to the data of both sides.
 */
async function returnVolumes(cluster: LiveCluster) {
  const members = [0, 1, 2].map((ordinal) => `${cluster.name}-${ordinal}`);
  const copies = newFolder();
  const written = [];
  for (const member of members) {
    written.push(await write(cluster, member));
    await cluster.signal(member, 'SIGSTOP');
    execFileSync('cp', ['-a', await cluster.diskFolder(member), join(copies, member)]);
    await cluster.signal(member, 'SIGCONT');
    await cluster.calm(3);
  }
  await cluster.scale(0);
  await cluster.calm(3);
  const rule = { operations: ['CREATE'], resources: ['pods'] };
  const admit = await refuseRequests(kubectl, `late-${cluster.name}`, rule, `object.metadata.name != '${members[2]}'`);
  for (const member of members) {
    const folder = await cluster.diskFolder(member);
    execFileSync('find', [folder, '-mindepth', '1', '-delete']);
    execFileSync('cp', ['-a', `${join(copies, member)}/.`, folder]);
  }
  rmSync(copies, { recursive: true });
  await untilDenied(kubectl, ['run', members[2]!, `--image=${image}`, `--overrides=${JSON.stringify(restricted)}`]);
  await cluster.scale(3);
  await cluster.until('to serve without the last member', patienceMs, ({ status }) => status?.readyReplicas === 2);
  await admit();
  await cluster.until('to have the last pod', patienceMs, async () => {
    // After many refusals the StatefulSet waits for minutes, unless it changes.
    await kubectl.run(['annotate', '--overwrite', 'statefulset', cluster.name, `example.com/tried=${Date.now()}`]);
    return (await cluster.pods()).length === 3;
  });
  return { kept: written[1]!, newest: written[2]! };
}

const allOf = ({ digest }: { readonly digest: string }) => ({ digests: [digest, digest, digest] });

async function recover(cluster: LiveCluster, question: RegExp): Promise<void> {
  const { status } = await untilHealth(cluster, 'Down', /majority is lost: .*-2 has writes/);
  expect(status?.health?.command).toContain(`recover ${cluster.name}`);
  const asked = await read(`recover ${cluster.name}`);
  expect(asked.replace(/\s+/g, ' ')).toMatch(question);
  await user.type(/kubectl raftsman (recover .*--acknowledge \S+)/.exec(asked)![1]!);
}

test.concurrent.each([
  ['Etcd', /-2 hangs/],
  ['Embedded', /-2 has writes that the others lack/],
])(
  '%s: after volumes return from different times, the printed cure ends with three equal members',
  async (type, why) => {
    await using cluster = await create(`returned-${type.toLowerCase()}`, type);
    await kubectl.apply(policyWithChanges(cluster.name, 10, { changes: undefined }));
    await user.type(`snapshot ${cluster.name}`);
    const { kept } = await returnVolumes(cluster);
    const disks = (await cluster.disks()).map(({ metadata }) => metadata.uid);
    await untilHealth(cluster, 'NeedsYou', why, 2 * patienceMs);
    expect((await cluster.disks()).map(({ metadata }) => metadata.uid)).toEqual(disks);
    const checked = await read(`check ${cluster.name}`);
    expect(checked).toMatch(/✗ a member +writes would stop/);
    await kubectl.run(['wait', `pdb/${cluster.name}`, '--for=jsonpath={.status.disruptionsAllowed}=0']);
    await typePrinted(cluster, ['replace']);
    await expectData(cluster, allOf(kept));
    await untilHealth(cluster, 'Healthy', /^/);
  },
  STORY_MS,
);

test.concurrent(
  'a restore in place goes on without a diverged member, which then joins',
  async () => {
    await using cluster = await create('restored', 'Embedded');
    const first = await write(cluster, 'first');
    await returnVolumes(cluster);
    await untilHealth(cluster, 'NeedsYou', /-2 has writes/);
    const moment = { clusterName: cluster.name, revision: first.revision };
    expect(await runRestore(cluster, cluster.name, { moment })).toMatchObject({ reason: 'Succeeded' });
    await expectData(cluster, allOf(first));
  },
  STORY_MS,
);

test.concurrent.each([
  ['a sound member, although the log of the diverged one is longer', 'sound', [0], /those of sound-1/, 'kept'],
  ['a diverged member if no other is left', 'last', [0, 1], /last-2 has diverged/, 'newest'],
] as const)(
  'a recovery goes on with %s',
  async (_, name, lost, question, side) => {
    await using cluster = await create(name, 'Embedded');
    const sides = await returnVolumes(cluster);
    await untilHealth(cluster, 'NeedsYou', /-2 has writes/);
    for (const ordinal of lost) await loseDisk(`${name}-${ordinal}`);
    // Until the new pods have found their disks empty, the facts of the question still change.
    await cluster.until('to have empty members', patienceMs, async () => {
      const pods = await Promise.all(lost.map((ordinal) => cluster.pod(`${name}-${ordinal}`)));
      return pods.every(
        (pod) => pod && endsOf(pod).some(({ message = '' }) => /NODE_(DATA_LOST|NO_ANSWER)/.test(message)),
      );
    });
    await recover(cluster, question);
    await expectData(cluster, allOf(sides[side]));
  },
  STORY_MS,
);

test.concurrent.each([
  [3, 'Etcd'],
  [1, 'Embedded'],
])(
  'with all claims deleted under %i members of type %s, no restart loses the data, and the printed cure saves them',
  async (size, type) => {
    await using cluster = await create(`deleted${size}`, type, size);
    await kubectl.apply(policyWithChanges(cluster.name, 10, { changes: undefined }));
    const { digest } = await write(cluster, 'only');
    const readPods = async () => (await cluster.pods()).map(({ metadata }) => metadata.uid);
    const pods = await readPods();
    await kubectl.run([
      'delete',
      'pvc',
      '--wait=false',
      ...(await cluster.disks()).map(({ metadata }) => metadata.name),
    ]);
    await untilHealth(cluster, 'NeedsYou', new RegExp(`data-${cluster.name}-${size - 1} (is|are) being deleted`));
    await cluster.scale(0);
    await cluster.untilCondition('Stalled', { reason: 'ClaimDeleted', message: /hibernation/ }, patienceMs);
    await cluster.scale(size);
    if (size === 1) {
      await cluster.edit({ podTemplate: { resources: { requests: { cpu: '15m' } } } });
      await cluster.untilCondition('Stalled', { reason: 'ClaimDeleted', message: /not restarted/ }, patienceMs);
    }
    await cluster.untilCondition('Available', { status: 'True' }, patienceMs);
    expect(await readPods()).toEqual(pods);
    await typePrinted(cluster, ['snapshot', ...pods.map(() => 'replace')]);
    await cluster.calm(size);
    await untilHealth(cluster, 'Healthy', /^/);
    expect(await digestsOf(cluster)).toEqual(pods.map(() => digest));
  },
  STORY_MS,
);

test.concurrent(
  'a volume whose claim is being deleted gets a new claim, as the manual says',
  async () => {
    await using cluster = await create('rebound', 'Embedded', 1);
    const { digest } = await write(cluster, 'only');
    await kubectl.run(['delete', 'pvc', '--wait=false', 'data-rebound-0']);
    const [claim] = await cluster.disks();
    const patchVolume = (spec: object) =>
      kubectl.run(['patch', 'pv', String(claim!.spec.volumeName), `--patch=${JSON.stringify({ spec })}`]);
    await cluster.edit({ paused: true });
    await cluster.untilCondition('Progressing', { reason: 'Paused' }, patienceMs);
    await patchVolume({ persistentVolumeReclaimPolicy: 'Retain' });
    const { uid, resourceVersion, deletionTimestamp, deletionGracePeriodSeconds, ...metadata } = claim!.metadata;
    await kubectl.run(['delete', 'statefulset', 'rebound', '--cascade=orphan']);
    await kubectl.run(['delete', 'pod', 'rebound-0']);
    await cluster.until('to have no claim', patienceMs, async () => (await cluster.disks()).length === 0);
    await patchVolume({ claimRef: { uid: null, resourceVersion: null } });
    const notes = Object.entries(metadata.annotations ?? {}).filter(([key]) => !key.startsWith('pv.kubernetes.io/'));
    const annotations = Object.fromEntries(notes);
    const saved = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { ...metadata, annotations },
      spec: claim!.spec,
    };
    await kubectl.run(['create', '-f', '-'], JSON.stringify(saved));
    await cluster.edit({ paused: false });
    await cluster.calm(1);
    expect(await digestsOf(cluster)).toEqual([digest]);
  },
  STORY_MS,
);

test.concurrent.each(['Embedded', 'Etcd'])(
  '%s: an only member that loses its disk during an update is restored',
  async (type) => {
    await using cluster = await create(`lone-${type.toLowerCase()}`, type, 1);
    await kubectl.apply(policyWithChanges(cluster.name, 10, { changes: undefined }));
    const { digest } = await write(cluster, 'only');
    await user.type(`snapshot ${cluster.name}`);
    // The member waits for a node, so its disk is lost in the middle of the update.
    await cluster.edit({ podTemplate: { nodeSelector: { [`example.com/${cluster.name}`]: 'true' } } });
    await cluster.untilCondition('Stalled', { reason: 'MemberNotReady' }, patienceMs);
    await kubectl.run(['delete', 'pvc', `data-${cluster.name}-0`]);
    await kubectl.run(['delete', 'pod', `${cluster.name}-0`]);
    await kubectl.run(['label', 'nodes', '--all', `example.com/${cluster.name}=true`]);
    const { status } = await untilHealth(cluster, 'Down', /All disks are lost/);
    await user.type(`${status!.health!.command!.replace('kubectl raftsman ', '')} --yes`);
    await cluster.calm(1);
    expect(await digestsOf(cluster)).toEqual([digest]);
  },
  STORY_MS,
);
