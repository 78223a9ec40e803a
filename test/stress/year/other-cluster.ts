/**
 * The policy is pointed at another cluster for some runs, and back. That happens on a copy of the records, so the year
 * goes on as it was.
 */
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { planPolicy } from '../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotRuns } from '../../../src/operator/backups/policy/snapshot-policy.ts';
import { COPIED_BY, POLICY } from '../../../src/operator/resources/labels.ts';
import { patched } from '../../operator/resources/backups.ts';
import { condition } from '../../operator/resources/objects.ts';
import type { Chance } from '../soak/random.ts';
import { FULL_KEYS, type State, Violation } from './state.ts';

export function changeCluster(state: State, chance: Chance): void {
  const records = new Map(state.records);
  const { name } = state.policy.metadata;
  let { policy, now } = state;
  const labelled = (label: string) => [...records.values()].filter(({ metadata }) => metadata.labels?.[label] === name);
  const listOwn = () =>
    [...labelled(POLICY), ...labelled(COPIED_BY)].filter(({ spec }) => spec.clusterName !== 'other');
  const own = listOwn().length;

  function complete(run: RaftSnapshot): Live<RaftSnapshot> {
    const time = timestamp(new Date(now));
    const conditions = [condition('Complete', 'True', 'Saved')];
    const status = { conditions, startTime: time, completionTime: time, clusterId: 'o', keys: FULL_KEYS, key: 'k' };
    return { ...run, metadata: { ...run.metadata, uid: run.metadata.name, creationTimestamp: time }, status } as never;
  }

  function reconcile(clusterName: string): void {
    policy = { ...policy, spec: { ...policy.spec, clusterName } };
    const ofCluster = [...records.values()].filter(({ spec }) => spec.clusterName === clusterName);
    const copies = { made: labelled(COPIED_BY), obstacles: new Map(), readySince: new Map() };
    const observed = { policy, runs: labelled(POLICY), ofCluster, copies };
    for (const action of planPolicy(snapshotRuns, observed, new Date(now)).actions) {
      if (action.kind === 'create' || action.kind === 'copy')
        records.set(action.run.metadata.name, complete(action.run as never));
      else if (action.kind === 'patch') records.set(action.name, patched(records.get(action.name)!, action.patch));
      else if (action.kind === 'status') policy = { ...policy, status: action.status };
      else if (action.kind === 'delete' && records.get(action.name)!.spec.clusterName !== clusterName)
        throw new Violation(`spared: the policy of ${clusterName} deletes ${action.name} of another cluster`);
      else if (action.kind === 'delete') records.delete(action.name);
    }
  }

  const runs = chance.pick([0, 3, 9]);
  for (let run = 0; run <= runs; run++, now += state.periodDays * DAY_MS + HOUR_MS)
    for (let round = 0; round < 3; round++) reconcile('other');
  if (listOwn().length > 0) throw new Violation(`spared: ${listOwn()[0]!.metadata.name} still has the policy's label`);
  if (policy.status?.keyDrops) throw new Violation('spared: the policy reports a drop of its former cluster');
  now = state.now;
  reconcile(state.policy.spec.clusterName);
  if (listOwn().length < own) throw new Violation('spared: the policy has not taken its snapshots back');
}
