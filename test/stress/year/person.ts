/** A person who does only what the screens say. Reading a log repairs nothing. */

import { findFailedVerification } from '../../../src/api/verification.ts';
import { expireCommand } from '../../../src/operator/resources/stores/expired-snapshots.ts';
import { adviseOnSnapshots } from '../../../src/tools/plugin/inspect/snapshot-advice.ts';
import { snapshotOf } from '../../operator/resources/objects.ts';
import { createRecord, deleteRecord, expireRecord } from './jobs.ts';
import { show } from './operator.ts';
import { BYTES, type State } from './state.ts';

export const BY_HAND = 'by-hand-';

/** Returns whether the person has done something. */
export function followAdvice(state: State): boolean {
  const { home, story } = state;
  const told = story.length;
  const { troubles } = show(state);
  const isNamed = (verb: string) => troubles.some(({ command }) => command.startsWith(`kubectl raftsman ${verb} `));
  if (Number.isFinite(home.capacity) && troubles.some(({ message }) => /full/i.test(message))) {
    home.capacity = Number.POSITIVE_INFINITY;
    state.tell('the person enlarges the volume');
  }
  if (isNamed('snapshot') && home.hasRoom(BYTES.archive)) {
    createRecord(state, snapshotOf(BY_HAND + state.makeId()));
    state.tell('the person takes a snapshot');
  }
  // The snapshots of a renamed policy only cost room, so HEALTH is silent about them. The person lists them each
  // Monday.
  if (isNamed('snapshots') || state.date.getUTCDay() === 1)
    for (const { commands } of adviseOnSnapshots(state.snapshots, [state.policy]))
      for (const command of commands) run(state, command);
  return story.length > told;
}

/** As the runbook says, but only once a newer snapshot exists: to take that one is the policy's task. */
export function deleteDamaged(state: State): void {
  const taken = state.snapshots.filter(({ spec, status }) => !spec.copyOf && status?.key);
  for (const { metadata, status } of taken.slice(0, -1))
    if (findFailedVerification(status?.conditions)) run(state, expireCommand('default', metadata.name));
}

function run(state: State, command: string): void {
  state.tell(`the person runs ${command}`);
  const [, names] = /^kubectl delete raftsnapshot (.+) -n default$/.exec(command) ?? [];
  if (names !== undefined) {
    for (const name of names.split(' ')) deleteRecord(state, name);
    return;
  }
  const [, expired] = /^kubectl annotate raftsnapshot (\S+) -n default raftsman.dev\/expired=true$/.exec(command) ?? [];
  if (expired !== undefined) {
    expireRecord(state, expired);
    return;
  }
  const [, label, from, to = ''] = /^kubectl label raftsnapshots .* -l (\S+)=(\S+) \1=(\S+)/.exec(command) ?? [];
  if (label === undefined) throw new Error(`the simulation does not know this command: ${command}`);
  for (const [name, one] of state.records)
    if (one.metadata.labels?.[label] === from)
      state.records.set(name, {
        ...one,
        metadata: { ...one.metadata, labels: { ...one.metadata.labels, [label]: to } },
      });
}
