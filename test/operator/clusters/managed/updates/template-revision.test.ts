/** Which changes replace members, and which do not. */
import { describe, expect, test } from '@jest/globals';
import { profileOf } from '../../../../../src/engines/register.ts';
import type { Pod, StatefulSet } from '../../../../../src/kube/kinds.ts';
import { type Live, ownedBy } from '../../../../../src/kube/objects.ts';
import type { Container } from '../../../../../src/kube/shapes.ts';
import type { MemberObserved } from '../../../../../src/operator/clusters/managed/members/cluster-members.ts';
import type { ClusterInput } from '../../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { memberTemplate, wantedOf } from '../../../../../src/operator/clusters/managed/objects/member-template.ts';
import { planUpdate } from '../../../../../src/operator/clusters/managed/updates/cluster-update.ts';
import {
  memberSettingsHash,
  outdated,
  runsHash,
} from '../../../../../src/operator/clusters/managed/updates/template-revision.ts';
import { MEMBER_SETTINGS, RESTART, RESTARTED_AT, TEMPLATE } from '../../../../../src/operator/resources/labels.ts';
import { clusterOf, meta, now, settings, viewsOf } from '../../../resources/objects.ts';

function input(spec: object = {}, more: Partial<ClusterInput> = {}, metadata: object = {}): ClusterInput {
  const cluster = clusterOf('demo', spec, undefined, metadata);
  return { cluster, owner: ownedBy(cluster), settings, token: 'default-demo-uid', formed: true, size: 3, ...more };
}

/** A pod that the StatefulSet creates from this template. */
function podOf({ metadata, spec }: { metadata: object; spec: object }): Live<Pod> {
  return { apiVersion: 'v1', kind: 'Pod', metadata: { ...meta('demo-0'), ...metadata }, spec } as Live<Pod>;
}

const etcd = { engine: { type: 'Etcd', version: '3.6.8' } };
/** Whether members with the template for `before` are replaced when the spec is `after`. */
const replaces = (before: ClusterInput, after: ClusterInput) =>
  outdated(podOf(memberTemplate(before)), wantedOf(after), true);

describe('members are not replaced', () => {
  const other = { ...settings, image: 'raftsman:next' };
  test.each([
    ['the pull policy', {}, {}, { settings: { ...settings, imagePullPolicy: 'Always' as const } }],
    ['the image of the container before a member of etcd', etcd, etcd, { settings: other }],
    [
      'the image of the operator, where members have their own',
      ...twice({ engine: { image: 'a:1' } }),
      { settings: other },
    ],
    ['a pull Secret', {}, { podTemplate: { imagePullSecrets: [{ name: 'registry' }] } }, {}],
    [
      'a version that the members run already',
      { engine: { type: 'Etcd' } },
      { engine: { type: 'Etcd', version: '3.6.18' } },
      {},
    ],
  ])('when this changes: %s', (_, before, after, more) => {
    expect(replaces(input(before), input(after, more))).toBe(false);
  });

  test('when their init containers, or Kubernetes’ supervision of them, change', () => {
    const { metadata, spec } = memberTemplate(input(etcd));
    const [container] = spec.containers;
    const containers = [
      { ...container, resources: { limits: { memory: '1Gi' } }, livenessProbe: { periodSeconds: 99 } },
    ];
    const initContainers = [{ name: 'prepare', resources: { limits: { cpu: '1' } } }, { name: 'more' }];
    const pod = podOf({ metadata, spec: { ...spec, initContainers, containers, terminationGracePeriodSeconds: 99 } });
    expect(outdated(pod, wantedOf(input(etcd)), true)).toBe(false);
  });
});

describe('a member that stops because of its disk alone', () => {
  const trace = 'main.main()\n\tgo.etcd.io/etcd/server/v3/main.go:32 +0xf\n';
  const ended = (message: string, restartCount: number, finishedAt: string): Live<Pod> => ({
    ...podOf(memberTemplate(input(etcd))),
    status: {
      startTime: '2026-11-22T02:00:00Z',
      containerStatuses: [
        { name: 'proxy', restartCount: 0 },
        {
          name: 'member',
          restartCount,
          state: { waiting: { reason: 'CrashLoopBackOff' } },
          lastState: { terminated: { exitCode: 2, message, finishedAt } },
        },
      ],
    },
  });

  test.each([
    ['gets another pod, whose first container checks the disk', trace, 2, '2026-11-22T02:05:00Z', true],
    ['has a new pod, whose first container has checked the disk', trace, 2, '2026-11-22T02:04:59Z', false],
    ['has ended once, which may be chance', trace, 1, '2026-11-23T02:00:00Z', false],
    ['has reported the reason', 'panic: cannot use none as id', 9, '2026-11-23T02:00:00Z', false],
  ])('%s', (_, message, restarts, at, expected) => {
    expect(outdated(ended(message, restarts, at), wantedOf(input(etcd)), true)).toBe(expected);
  });

  test('is replaced alone, while the others serve', () => {
    const wanted = wantedOf(input(etcd));
    const members = [...viewsOf('demo')].map(([name, { status }], ordinal): MemberObserved => {
      const isDown = ordinal === 1;
      const pod = isDown ? ended(trace, 2, '2026-11-22T02:05:00Z') : podOf(memberTemplate(input(etcd)));
      const named = { ...pod, metadata: { ...pod.metadata, name, uid: name } };
      return isDown
        ? { name, ordinal, pod: named, ready: false, state: 'Dead' }
        : { name, ordinal, pod: named, ready: true, state: 'Serving', status };
    });
    const { annotations } = wanted;
    const statefulSet = {
      metadata: meta('demo'),
      spec: { template: { metadata: { annotations } } },
      status: { observedGeneration: 1 },
    } as unknown as Live<StatefulSet>;
    const plan = planUpdate({
      cluster: clusterOf('demo', etcd),
      profile: profileOf('Etcd'),
      image: 'etcd',
      formed: true,
      leader: 'demo-0',
      members,
      wanted,
      statefulSet,
      now,
      snapshots: [],
      policies: [],
    });
    expect(plan.outdated).toEqual(['demo-1']);
    expect(plan.step).toMatchObject({ kind: 'replaceMember', pod: 'demo-1' });
  });
});

describe('a change that members get only with another one', () => {
  const variables = (spec: object) =>
    (memberTemplate(input(spec)).spec.containers[0] as unknown as { env: { name: string; value?: string }[] }).env
      .filter(({ name }) => name === 'GOTRACEBACK')
      .map(({ value }) => value);

  test('is not part of the hash: reasons for their end are last in the log', () => {
    const { metadata, spec } = memberTemplate(input({ ...etcd, log: { trailingLogs: 5 } }));
    const [container] = spec.containers as unknown as [Container & { env: { name: string }[] }];
    const env = container.env.filter(({ name }) => !['GOTRACEBACK', 'NO_PROXY', 'no_proxy'].includes(name));
    expect(variables(etcd)).toEqual(['none']);
    expect(metadata.annotations[TEMPLATE]).toBe(runsHash({}, { ...container, env }));
  });

  test("nor is etcd's shorter log: the hash is that of the release before", () => {
    const { metadata, spec } = memberTemplate(input(etcd));
    expect(spec.containers[0]!.args).toContain('--snapshot-count=4096');
    expect(metadata.annotations[TEMPLATE]).toBe('065ba90a04f562a7');
  });

  test('leaves users’ own fields unchanged', () => {
    expect(variables({ ...etcd, podTemplate: { env: [{ name: 'GOTRACEBACK', value: 'all' }] } })).toEqual(['all']);
  });
});

describe('behind a proxy', () => {
  const env = [
    { name: 'HTTPS_PROXY', value: 'http://proxy:3128' },
    { name: 'NO_PROXY', value: '.cluster.local' },
    { name: 'no_proxy', valueFrom: { configMapKeyRef: { name: 'proxy', key: 'exceptions' } } },
  ];
  const ofProxy = ({ env = [] }: Container) => env.filter(({ name }) => /_proxy$/i.test(name));
  const none = ['NO_PROXY', 'no_proxy'].map((name) => ({ name, value: '*' }));

  test("etcd uses none, and the container before it keeps the user's exceptions for the store", () => {
    const { spec } = memberTemplate(input({ ...etcd, podTemplate: { env } }));
    expect(spec.containers.map(ofProxy)).toEqual([[env[0], ...none]]);
    expect(spec.initContainers!.map(ofProxy)).toEqual([env]);
  });

  test('etcd uses none that envFrom or a webhook brings', () => {
    expect(memberTemplate(input(etcd)).spec.containers.map(ofProxy)).toEqual([none]);
  });

  test('an embedded member keeps the variables, since it reads archives itself', () => {
    expect(memberTemplate(input({ podTemplate: { env } })).spec.containers.map(ofProxy)).toEqual([env]);
  });

  test('the stored hash leaves that out, so that no member is replaced', () => {
    expect(memberTemplate(input({ ...etcd, podTemplate: { env } })).metadata.annotations[TEMPLATE]).toBe(
      '20d47c96000e4f2f',
    );
  });
});

describe('members are replaced', () => {
  test.each([
    ['an image', { engine: { image: 'other:1' } }],
    ['a version of etcd', { engine: { type: 'Etcd', version: '3.6.18' } }],
    ['a flag', { engine: { ...etcd.engine, flags: { 'max-request-bytes': '1' } } }],
    ['a quota', { engine: { ...etcd.engine, quotaBytes: 16_777_216 } }],
    ['a heartbeat', { engine: { ...etcd.engine, etcd: { heartbeatMilliseconds: 50, electionMilliseconds: 500 } } }],
    ['the settings of the log', { ...etcd, log: { trailingLogs: 5 } }],
    ['certificates', { ...etcd, tls: { mode: 'Managed' } }],
    ['resources', { ...etcd, podTemplate: { resources: { limits: { memory: '1Gi' } } } }],
    ['an annotation', { ...etcd, podTemplate: { metadata: { annotations: { a: 'b' } } } }],
    ['where they run', { ...etcd, podTemplate: { nodeSelector: { disk: 'ssd' } } }],
  ])('when users change %s, and the plan shows who asked for it', (_, spec) => {
    expect(replaces(input(etcd), input(spec))).toBe(true);
    expect(memberSettingsHash(input(spec).cluster)).not.toBe(memberSettingsHash(input(etcd).cluster));
  });

  test('when the operator has another image for them, which no user asked for', () => {
    const next = input({}, { settings: { ...settings, image: 'raftsman:next' } });
    expect(replaces(input(), next)).toBe(true);
    expect(memberTemplate(next).metadata.annotations[MEMBER_SETTINGS]).toBe(
      memberTemplate(input()).metadata.annotations[MEMBER_SETTINGS],
    );
  });
});

test('the stored hash of members with a fixed image stays the same, so that they are not replaced', () => {
  const fixed = { engine: { image: 'raftsman:0.7.0' } };
  expect(memberTemplate(input(fixed)).metadata.annotations[TEMPLATE]).toBe('2f425ac77689576e');
});

describe('a restart that users order', () => {
  const at = (time: string) => ({ [RESTARTED_AT]: time });

  test('of the StatefulSet: replaces every pod that is older', () => {
    const pod = podOf(memberTemplate(input()));
    expect(outdated(pod, wantedOf(input(), at('2026-11-22T02:00:00Z')), true)).toBe(true);
    const { metadata, spec } = memberTemplate(input());
    const annotations = { ...metadata.annotations, ...at('2026-11-22T02:00:00Z') };
    const since = podOf({ metadata: { ...metadata, annotations }, spec });
    expect(outdated(since, wantedOf(input(), at('2026-11-22T02:00:00Z')), true)).toBe(false);
    expect(outdated(since, wantedOf(input(), at('2026-11-23T02:00:00Z')), true)).toBe(true);
    expect(outdated(since, wantedOf(input()), true)).toBe(false);
  });

  test('of the RaftCluster: is an annotation, and without it no member restarts', () => {
    const ordered = (value: string) => input({}, {}, { annotations: { [RESTART]: value } });
    expect(replaces(input(), ordered('1'))).toBe(true);
    expect(replaces(ordered('1'), ordered('1'))).toBe(false);
    expect(replaces(ordered('1'), ordered('2'))).toBe(true);
    expect(replaces(ordered('1'), input())).toBe(false);
  });

  test('is never in the template: applying it would undo the next restart', () => {
    const spec = (time: string) => ({ podTemplate: { metadata: { annotations: at(time) } } });
    expect(memberTemplate(input(spec('1'))).metadata.annotations).not.toHaveProperty([RESTARTED_AT]);
    expect(replaces(input(spec('1')), input(spec('2')))).toBe(true);
  });
});

function twice<T>(value: T): [T, T] {
  return [value, value];
}
