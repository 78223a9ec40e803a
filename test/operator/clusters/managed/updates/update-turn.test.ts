/**
 * When a cluster's members are replaced only because of an update of the operator, and which changes never wait for
 * that.
 */

import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../../src/api/conditions.ts';
import type { ConfigMap } from '../../../../../src/kube/kinds.ts';
import { type Live, ownedBy } from '../../../../../src/kube/objects.ts';
import type { ClusterObserved } from '../../../../../src/operator/clusters/managed/cluster-observe.ts';
import { planCluster } from '../../../../../src/operator/clusters/managed/cluster-plan.ts';
import type { ClusterInput } from '../../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { memberTemplate } from '../../../../../src/operator/clusters/managed/objects/member-template.ts';
import type {
  UpdatePace,
  UpdatingCluster,
} from '../../../../../src/operator/clusters/managed/updates/operator-update.ts';
import { memberSettingsHash } from '../../../../../src/operator/clusters/managed/updates/template-revision.ts';
import { RESTARTED_AT } from '../../../../../src/operator/resources/labels.ts';
import { formedStatus, memberPod, now, settings, viewsOf } from '../../../resources/objects.ts';
import { applied, type Look, running, token } from '../scene.ts';

const ahead: UpdatingCluster = {
  key: 'default/other',
  isSmall: false,
  isStuck: false,
  operatorUpdate: { update: 'next', state: 'Replacing', since: now.toISOString() },
};
const paceOf = (others: readonly UpdatingCluster[] = [], atOnce = 1): UpdatePace => ({
  update: 'next',
  atOnce,
  settleMs: 10_000,
  others,
});
const next = { ...settings, image: 'raftsman:next' };

type Given = Omit<Look, 'pace'> & { readonly pace?: UpdatePace };

/** The plan for a cluster after a new release of the operator, while another cluster is being updated. */
function look({ pace = paceOf([ahead]), spec, status: before = formedStatus, ...more }: Given = {}) {
  const observed = running({ status: before });
  const cluster = { ...observed.cluster, spec: { ...observed.cluster.spec, ...spec } };
  const { actions, operatorUpdate } = planCluster(
    { ...observed, cluster, settings: next, ...more, pace: () => pace },
    now,
  );
  const status = actions.flatMap((action) => (action.kind === 'status' ? [action.status] : []))[0]!;
  const set = actions.flatMap((action) =>
    action.kind === 'apply' && action.part === 'statefulSet' ? [action.object] : [],
  )[0]!;
  const progressing = findCondition(status.conditions, 'Progressing')!;
  return {
    reason: progressing.reason,
    message: progressing.message,
    operatorUpdate,
    status,
    getsNew: JSON.stringify(set).includes('raftsman:next'),
  };
}

describe('an update of the operator', () => {
  test('waits while others are updated: a dead member comes back as it was, and the condition says how to go on', () => {
    const { reason, message, operatorUpdate, getsNew, status } = look();
    expect(reason).toBe('UpdateWaits');
    expect(message).toContain('default/other is being updated first');
    expect(message).toContain('kubectl --namespace=default rollout restart statefulset/c');
    expect(operatorUpdate).toMatchObject({ state: 'Waiting' });
    expect(status.operatorUpdate).toEqual(operatorUpdate);
    expect(getsNew).toBe(false);
  });

  test('names the field that keeps what members run: their version, if they have one of their own', () => {
    const etcd = { engine: { type: 'Etcd' } };
    const observed = running({ spec: etcd });
    const pods = (image: string) =>
      observed.pods.map((_, at) => ({
        ...memberPod('c', at, { template: 'old', asked: memberSettingsHash(observed.cluster) }),
        spec: { containers: [{ image }] },
      }));
    const views = viewsOf('c', 0, 3, { version: '3.6.8' });
    const said = (image: string) => {
      const pace = () => paceOf([ahead]);
      const { actions } = planCluster({ ...observed, views, pods: pods(image), pace }, now);
      return JSON.stringify(actions);
    };
    expect(said('quay.io/coreos/etcd:v3.6.8')).toContain('set spec.engine.version to 3.6.8');
    expect(said('mirror:5000/etcd:v3.6.8')).toContain('set spec.engine.image to mirror:5000/etcd:v3.6.8');
  });

  test('begins when it is its turn, and goes on even if others have begun', () => {
    const { reason, operatorUpdate, getsNew } = look({ pace: paceOf() });
    expect({ reason, getsNew }).toEqual({ reason: 'ReplacingMembers', getsNew: true });
    expect(operatorUpdate).toMatchObject({ state: 'Replacing' });
    const status = { ...formedStatus, operatorUpdate: operatorUpdate! };
    expect(look({ status }).reason).toBe('ReplacingMembers');
  });

  test('of a cluster of one member is not finished while its only pod is being replaced', () => {
    const operation = { type: 'Update', member: 'c-0', message: 'c-0 is replaced', since: now.toISOString() } as const;
    const operatorUpdate = { update: 'next', state: 'Replacing', since: now.toISOString() } as const;
    const { reason, status } = look({
      status: { ...formedStatus, operation, operatorUpdate },
      pods: [],
      views: new Map(),
    });
    expect(reason).toBe('ReplacingMembers');
    expect(status).toMatchObject({ operation, operatorUpdate });
  });

  test('waits for members that are not ready, so that they do not seem to fail because of it', () => {
    const views = new Map([...running().views].filter(([name]) => name !== 'c-1'));
    const pods = running().pods.map((pod) =>
      pod.metadata.name === 'c-1'
        ? memberPod('c', 1, { ready: false, asked: memberSettingsHash(running().cluster) })
        : pod,
    );
    const { reason, message, operatorUpdate } = look({ pace: paceOf(), views, pods });
    expect(reason).toBe('UpdateWaits');
    expect(message).toContain('c-1 comes first: it is not ready yet');
    expect(operatorUpdate).toBeUndefined();
  });

  test('begins at once if members cannot start as they are', () => {
    const waiting = { reason: 'ErrImagePull', message: 'raftsman:test: not found' };
    const pods = [0, 1, 2].map((at) => memberPod('c', at, at === 1 ? { ready: false, waiting } : {}));
    expect(look({ pods }).getsNew).toBe(true);
  });
});

describe('changes by users', () => {
  test('are made at once, together with the update', () => {
    const podTemplate = { nodeSelector: { disk: 'ssd' } };
    for (const pace of [paceOf([ahead]), paceOf([], 0)]) {
      const { reason, getsNew, operatorUpdate } = look({ spec: { podTemplate }, pace });
      expect({ reason, getsNew, operatorUpdate }).toEqual({ reason: 'ReplacingMembers', getsNew: true });
    }
  });

  test('that only rewrite what members run already do not speed up the next update of the operator', () => {
    const { engine } = running().cluster.spec;
    const reworded = { spec: { engine: { ...engine, version: '1.2.3' } } };
    const observed = running();
    const template = memberTemplate(inputOf(observed)).metadata;
    const pods = observed.pods.map((pod) => ({ ...pod, metadata: { ...pod.metadata, ...template } }));
    const cluster = { ...observed.cluster, spec: { ...observed.cluster.spec, ...reworded.spec } };
    const { actions } = planCluster({ ...observed, pods, cluster }, now);
    const config = actions.flatMap((one) => (one.kind === 'apply' && one.part === 'config' ? [one.object] : []))[0]!;
    const children = { ...observed.children, config: applied<ConfigMap>(config) };
    expect(look({ ...reworded, pods, children }).reason).toBe('UpdateWaits');
    const podTemplate = { nodeSelector: { disk: 'ssd' } };
    expect(look({ spec: { ...reworded.spec, podTemplate }, pods, children }).reason).toBe('ReplacingMembers');
  });

  test('include a restart', () => {
    const observed = running();
    const { statefulSet } = observed.children;
    const template = statefulSet!.spec['template'] as { metadata: { annotations: object } };
    const annotations = { ...template.metadata.annotations, [RESTARTED_AT]: '2026-11-22T02:14:00Z' };
    const spec = { ...statefulSet!.spec, template: { ...template, metadata: { ...template.metadata, annotations } } };
    const children = { ...observed.children, statefulSet: { ...statefulSet!, spec } as Live<never> };
    expect(look({ children, pace: paceOf([], 0) }).getsNew).toBe(true);
  });
});

describe('a maintenance window', () => {
  const window = (schedule: string) => ({
    spec: { maintenanceWindow: { schedule, timeZone: 'Europe/Berlin', durationMinutes: 60 } },
  });

  test.each([
    ['03:00 in Berlin is open at 02:14 UTC', '0 3 * * *', 'ReplacingMembers'],
    ['02:00 in Berlin is over then', '0 2 * * *', 'OutsideWindow'],
    ['one that never opens', '99 3 * * *', 'OutsideWindow'],
  ])('%s', (_, schedule, expected) => {
    expect(look({ ...window(schedule), pace: paceOf() }).reason).toBe(expected);
  });

  test('has its next time in the condition, or its mistake; other clusters do not wait for this one', () => {
    const { message, operatorUpdate } = look({ ...window('0 2 * * *'), pace: paceOf() });
    expect(message).toContain('opens at 2026-11-23T01:00Z');
    expect(operatorUpdate).toBeUndefined();
    expect(look({ ...window('99 3 * * *'), pace: paceOf() }).message).toContain('99 is not from 0 to 59');
  });

  test('that closes midway leaves the rest for the next one, except for a member that has not come back yet', () => {
    const operatorUpdate = { update: 'next', state: 'Replacing', since: now.toISOString() } as const;
    const midway = { ...window('0 2 * * *'), pace: paceOf(), status: { ...formedStatus, operatorUpdate } };
    expect(look(midway).reason).toBe('OutsideWindow');
    const [first, ...others] = running().pods;
    const status = { ...first!.status, conditions: [{ type: 'Ready', status: 'False' }] };
    const pods = [{ ...first!, metadata: { ...first!.metadata, annotations: annotationsOfNext() }, status }, ...others];
    expect(look({ ...midway, pods }).operatorUpdate).toMatchObject({ state: 'Replacing' });
  });

  test('does not delay a change of the spec', () => {
    const { spec } = window('0 2 * * *');
    expect(look({ spec: { ...spec, podTemplate: { nodeSelector: { disk: 'ssd' } } } }).reason).toBe('ReplacingMembers');
  });
});

/** The annotations of a member that was replaced for the update. */
function annotationsOfNext() {
  return memberTemplate({ ...inputOf(running()), settings: next }).metadata.annotations;
}

function inputOf({ cluster, settings }: ClusterObserved): ClusterInput {
  return { cluster, owner: ownedBy(cluster), settings, token, formed: true, size: 3 };
}
