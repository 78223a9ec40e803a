/** A person who does what statuses and the manual say, and nothing else. */

import { findCondition, isTrue } from '../../../src/api/conditions.ts';
import { raftCompaction, raftRecovery, raftRestore } from '../../../src/api/kinds.ts';
import { persistentVolumeClaims, pods } from '../../../src/kube/kinds.ts';
import { CONFIRMED, REPLACE } from '../../../src/operator/resources/labels.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { listAround } from './checks/screens.ts';
import { compact, harmlessDeeds, MISTYPED_FLAG, recover } from './deeds.ts';
import { hasEnded, stateOf } from './records.ts';
import { type Scene, SMALL_QUOTA_BYTES } from './scene.ts';
import { MINUTE, SECOND } from './time.ts';
import { CLUSTER } from './world.ts';

/** From now on, each question of a record gets an answer within seconds. */
export function answerQuestions(scene: Scene): void {
  const { world } = scene;
  const { api, time, story, chance } = world;

  function acknowledgeLoss(name: string): void {
    const { spec, status } = api.find(raftRecovery, name) ?? {};
    const { state, acknowledge, others = [] } = status ?? {};
    if (state !== 'NeedsAcknowledgement' || acknowledge === spec?.acknowledge) return;
    story.say(`> ${name} is acknowledged: ${acknowledge}`);
    for (const { member } of others.filter(({ stopped }) => stopped === 'Unproven')) {
      const machine = world.sets.machineOf(member);
      if (!machine || !world.members.all().some((running) => running.machine === machine)) continue;
      story.say(`>   ${machine.name} is switched off first`);
      world.setState(machine, 'Off');
      time.after(5 * MINUTE, () => world.setState(machine, 'Up'));
    }
    api.patch(raftRecovery, name, { spec: { acknowledge } });
  }

  function decideOnRestore(name: string): void {
    const restore = api.find(raftRestore, name);
    const { acknowledge } = restore?.status ?? {};
    if (stateOf(restore) !== 'NeedsAcknowledgement' || acknowledge === restore?.spec.acknowledge) return;
    const isWanted = chance.next() < 0.7;
    story.say(`> ${name} is ${isWanted ? 'acknowledged' : 'deleted'}`);
    if (isWanted) api.patch(raftRestore, name, { spec: { acknowledge } });
    else api.delete(raftRestore, name);
  }

  api.on(raftRecovery, ({ object: { metadata, status } }) => {
    if (status?.state === 'NeedsAcknowledgement')
      time.after(world.between(SECOND, 4 * SECOND), () => acknowledgeLoss(metadata.name));
  });
  api.on(raftRestore, ({ object }) => {
    if (stateOf(object) === 'NeedsAcknowledgement')
      time.after(world.between(2 * SECOND, 20 * SECOND), () => decideOnRestore(object.metadata.name));
  });
}

/** A recovery names the claim that has no room for the new data. */
function growNamedClaims(scene: Scene): void {
  const { api, story } = scene.world;
  for (const { status } of api.all(raftRecovery).filter((one) => !hasEnded(one))) {
    const { message = '' } = findCondition(status?.conditions, 'Complete') ?? {};
    const [, claim] = /make it larger \(kubectl edit pvc (\S+)\)/.exec(message) ?? [];
    if (claim === undefined) continue;
    story.say(`> ${claim} is made larger`);
    api.patch(persistentVolumeClaims, claim, { spec: { resources: { requests: { storage: '4Gi' } } } });
    scene.editCluster({ spec: { storage: { size: '4Gi' } } });
  }
}

/**
 * An extra member stays for as long as an undo needs the old disks, which is longer than a run. `Ready` names the way
 * out.
 */
function giveUpNamedUndo(scene: Scene): void {
  const { message = '' } = findCondition(scene.world.cluster()?.status?.conditions, 'Ready') ?? {};
  const [, lineages] = new RegExp(`To give up the undo now: .* ${CONFIRMED}=(\\S+)`).exec(message) ?? [];
  if (lineages === undefined) return;
  scene.world.story.say(`> lineage ${lineages} is given up`);
  scene.editCluster({ metadata: { annotations: { [CONFIRMED]: lineages } } });
}

/** A restore may need an update that waits for the maintenance window. */
function restartIfNamed(scene: Scene): void {
  const { api, story } = scene.world;
  const messages = api.all(raftRestore).map(({ status }) => findCondition(status?.conditions, 'Complete')?.message);
  if (!messages.some((message) => message?.includes('rollout restart'))) return;
  story.say('> the members are restarted');
  harmlessDeeds.restart(scene);
}

/** A new cluster has no members that could serve with an earlier spec. */
function correctFirstSpec(scene: Scene): void {
  const { formed, conditions } = scene.world.cluster()?.status ?? {};
  if (formed || !findCondition(conditions, 'Ready')?.message.includes(MISTYPED_FLAG)) return;
  scene.world.story.say('> the mistyped flag is removed');
  scene.editCluster({ spec: { engine: { flags: { [MISTYPED_FLAG]: null } } } });
}

/**
 * Types the command that a cluster without data prints, or the one that starts it empty if no backup is left or wanted.
 */
function chooseFirstData(scene: Scene): void {
  const { world } = scene;
  const { health, commands = [] } = world.cluster()?.status ?? {};
  const [, name, value] = /--overwrite (\S+)=(all\S+)$/m.exec(commands.join('\n')) ?? [];
  const startEmpty = () => name && scene.editCluster({ metadata: { annotations: { [name]: value } } });
  // In such a story, the user has given up the data.
  if (scene.setting.autoRestore === undefined) return void startEmpty();
  const [, storeName] = /last moment --store (\S+)$/.exec(health?.command ?? '') ?? [];
  if (storeName === undefined) return;
  const source = { moment: { clusterName: CLUSTER, storeName, last: true } };
  if (world.bucket.archives.size === 0) startEmpty();
  else scene.createRecord(raftRestore, { source, target: { cluster: { name: CLUSTER } } });
}

/**
 * A lost machine keeps its member, unless the cure of a cluster that is down names it. The world has no Node objects to
 * taint.
 */
function replaceLostMachine(scene: Scene): void {
  const { world } = scene;
  const { troubles } = clusterDetails(world.cluster()!, listAround(world), world.time.now());
  const commands = troubles.flatMap(({ isOutage, steps = [] }) => (isOutage ? steps : [])).map((one) => one.command);
  const [, member] = / replace \S+ -n \S+ (\S+)$/m.exec(commands.join('\n')) ?? [];
  if (member === undefined || !world.sets.machineOf(member)?.isGone) return;
  world.story.say(`> the node of ${member} is out of service, and the member is replaced`);
  world.api.delete(pods, member, { gracePeriodSeconds: 0 });
  scene.editCluster({ metadata: { annotations: { [`${REPLACE}${member}`]: world.time.stamp() } } });
}

/** What the person does about a cluster that has not served for some minutes. */
export function helpCluster(scene: Scene): void {
  const { api, story } = scene.world;
  const { spec, status } = scene.world.cluster() ?? {};
  growNamedClaims(scene);
  giveUpNamedUndo(scene);
  restartIfNamed(scene);
  correctFirstSpec(scene);
  if (status) replaceLostMachine(scene);
  if (status?.autoRestore && !status.formed) chooseFirstData(scene);
  else if (!status?.quorumLoss && status?.alarms?.some(({ type }) => type === 'NoSpace')) {
    story.say('> the quota is raised, the volumes grow, and the cluster is compacted');
    const quotaBytes = 2 * (spec?.engine.quotaBytes ?? SMALL_QUOTA_BYTES);
    const flags = Object.fromEntries(Object.keys(spec?.engine.flags ?? {}).map((name) => [name, null]));
    scene.editCluster({ spec: { engine: { quotaBytes, flags }, storage: { size: '4Gi' } } });
    if (api.all(raftCompaction).every(hasEnded)) compact(scene);
  } else if (!isTrue(status?.conditions, 'Available')) recover(scene);
}
