/** A policy's real plans, carried out hour by hour, while the number of keys changes. */

import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import type { PolicyAction } from '../../../../src/operator/backups/policy/policy-types.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { listReportedDrops } from '../../../../src/operator/resources/key-drops/holds.ts';
import { INTERIM, POLICY } from '../../../../src/operator/resources/labels.ts';
import { backup, hoursAgo, patched } from '../../resources/backups.ts';
import { policyOf } from '../../resources/objects.ts';

export const interim = { annotations: { [INTERIM]: 'true' } };

export class Story {
  policy;
  hour = 0;
  hoursToTake = 1;
  taken = 0;
  readonly created: RaftSnapshot[] = [];
  observed: object = {};
  readonly records = new Map<string, Live<RaftSnapshot>>();
  readonly warnings: string[] = [];
  readonly notes: string[] = [];

  constructor(spec: object = {}) {
    this.policy = policyOf({ suspend: true, retention: { last: 1 }, ...spec });
  }

  get names(): string {
    return [...this.records.keys()].join(' ');
  }

  get alarm() {
    return findCondition(this.policy.status?.conditions, 'KeysDropped');
  }

  /** The snapshot before the drop that screens and metrics tell. */
  get reported() {
    return listReportedDrops(this.policy).at(-1)?.snapshotName;
  }

  take(...counts: readonly number[]): this {
    for (const keys of counts) this.takeWith({ keys });
    return this;
  }

  takeWith(status: object, metadata: object = {}): this {
    this.hour += this.hoursToTake;
    const name = `n${this.hoursToTake === 1 ? this.hour : ++this.taken}`;
    const facts = { revision: this.hour, sizeBytes: 1024 * 1024, ...status };
    this.records.set(
      name,
      backup(name, -this.hour, {
        status: facts,
        spec: { clusterName: this.policy.spec.clusterName },
        metadata: { labels: { [POLICY]: 'p' }, ...metadata },
      }),
    );
    return this.pass(0);
  }

  pointAt(clusterName: string): this {
    this.policy = { ...this.policy, spec: { ...this.policy.spec, clusterName } };
    return this.pass(0);
  }

  accept(value = hoursAgo(-this.hour)): this {
    const annotations = { 'raftsman.dev/accept-key-drop': value };
    this.policy = { ...this.policy, metadata: { ...this.policy.metadata, annotations } };
    return this.pass(0);
  }

  pass(hours: number): this {
    this.hour += hours;
    for (let round = 0; round < 10; round++) {
      const ofCluster = [...this.records.values()];
      const own = ofCluster.filter(({ metadata }) => !Object.values(metadata.labels ?? {}).includes('former_p'));
      const { runs = [], made = [] } = Object.groupBy(own, ({ spec }) => (spec.copyOf ? 'made' : 'runs'));
      const copies = { made, obstacles: new Map(), readySince: new Map() };
      const ofItsCluster = ofCluster.filter(({ spec }) => spec.clusterName === this.policy.spec.clusterName);
      const observed = { policy: this.policy, runs, ofCluster: ofItsCluster, copies, ...this.observed };
      const { actions } = planPolicy(snapshotRuns, observed, new Date(hoursAgo(-this.hour)));
      if (actions.length === 0) return this;
      for (const action of actions) this.#act(action);
    }
    throw new Error('the policy does not come to rest');
  }

  #act(action: PolicyAction): void {
    const { records } = this;
    const one = records.get('name' in action ? action.name : '')!;
    if (action.kind === 'status') this.policy = { ...this.policy, status: action.status };
    if (action.kind === 'event' && action.event.type === 'Warning') this.warnings.push(action.event.reason);
    if (action.kind === 'event' && action.event.reason === 'KeysBack') this.notes.push(action.event.note);
    if (action.kind === 'create') this.created.push(action.run as unknown as RaftSnapshot);
    if (action.kind === 'delete') records.delete(action.name);
    if (action.kind === 'keptFor')
      records.set(action.name, { ...one, status: { ...one.status, keptFor: action.keptFor } });
    if (action.kind === 'patch') records.set(action.name, patched(one, action.patch));
    if (action.kind === 'copy') {
      const { metadata, spec } = action.run as unknown as RaftSnapshot;
      records.set(
        metadata.name,
        backup('copy', -this.hour, { metadata, spec, status: records.get(spec.copyOf!)!.status }),
      );
    }
  }
}
