import { expect, test } from '@jest/globals';
import type { KubeObject } from '../../../../../src/kube/objects.ts';
import { decide } from '../../../../../src/operator/clusters/managed/cluster-decision.ts';
import { factsOf, objectsInput } from '../../../../../src/operator/clusters/managed/cluster-facts.ts';
import { clusterObjects } from '../../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import {
  BROUGHT_BACK,
  EXTRA,
  NO_EXTRA_MEMBER,
  OUTDATED,
  REPLACE,
  TEMPLATE,
} from '../../../../../src/operator/resources/labels.ts';
import { clusterOf, diskOf, formedStatus, memberPod, now, viewsOf } from '../../../resources/objects.ts';
import { actionsOf, running, token } from '../scene.ts';

interface Story {
  /** A word for each member's disk: its class, `!` if it is marked as outdated, `+` as that of the extra member. */
  readonly disks: string;
  /** Beside the class `new`, which the StatefulSet has too. */
  readonly storage?: object;
  readonly replicas?: number;
  readonly annotations?: object;
  readonly status?: object;
  /** These are ordinals. */
  readonly leader?: number;
  readonly learner?: number;
  readonly removed?: number;
  readonly broken?: number;
  readonly unready?: number;
  /** It listens, and has stopped answering the operator. */
  readonly hung?: number;
  /** Velero has created its pod. */
  readonly restored?: number;
  /** Velero has created its claim, and the StatefulSet its pod. */
  readonly restoredDisk?: number;
  /** Its pod is ready, but it has not answered the operator. */
  readonly unheard?: number;
  /** Why the scheduler finds no node for the learner, and for how long. */
  readonly unplaced?: { readonly why: string; readonly seconds?: number };
  readonly podTemplate?: object;
  /** Fields that the spec has got since the StatefulSet was made. */
  readonly added?: object;
}

const noAnswer = { failures: 9, error: 'no answer', reason: 'timeout' } as const;

const byVelero = <T extends KubeObject>(one: T): T => ({
  ...one,
  metadata: { ...one.metadata, labels: { ...one.metadata.labels, [BROUGHT_BACK]: 'nightly' } },
});

function observe({ disks, replicas = 3, leader = 0, annotations, podTemplate, ...story }: Story) {
  const storage = { size: '1Gi', storageClassName: 'new' };
  const base = running({ spec: { storage, replicas, podTemplate } });
  const words = disks.split(' ');
  const members = words
    .map((_, at) => ({
      id: `${at}a`,
      name: `c-${at}`,
      isLearner: at === story.learner,
      peerUrls: [`http://c-${at}.c-peers.default.svc:2380`],
    }))
    .filter((_, at) => at !== story.removed);
  const template = base.pods[0]!.metadata.annotations![TEMPLATE]!;
  const silent = [story.broken, story.learner, story.removed];
  const status = { ...formedStatus, size: words.length, ...story.status };
  return {
    ...base,
    cluster: clusterOf(
      'c',
      { replicas, podTemplate, storage: { ...storage, ...story.storage }, ...story.added },
      status,
      {
        annotations,
      },
    ),
    missingClasses: new Set(['missing']),
    views: new Map(
      [...viewsOf('c', leader, words.length, { members })]
        .map(([name, view], at) => [name, at === story.hung ? { ...view, ...noAnswer } : view] as const)
        .filter((_, at) => ![...silent, story.unheard].includes(at)),
    ),
    pods: words
      .map((_, at) =>
        memberPod('c', at, {
          template,
          ready: ![...silent, story.unready].includes(at),
          ...(at === story.broken && { waiting: { reason: 'CreateContainerError' } }),
        }),
      )
      .map((pod, at) => (at === story.restored ? byVelero(pod) : pod))
      .map((pod, at) => (at === story.learner && story.unplaced ? withoutNode(pod, story.unplaced) : pod)),
    disks: words.map((word, at) => {
      const own = diskOf('c', at, token, true);
      const disk = at === story.restoredDisk ? byVelero(own) : own;
      const marks = {
        ...(word.includes('!') && { [OUTDATED]: 'class' }),
        ...(word.includes('+') && { [EXTRA]: 'true' }),
      };
      const spec = { storageClassName: word.replace(/\W/g, ''), resources: { requests: { storage: '1Gi' } } };
      return { ...disk, spec, metadata: { ...disk.metadata, annotations: { ...disk.metadata.annotations, ...marks } } };
    }),
  };
}

function withoutNode(pod: ReturnType<typeof memberPod>, { why, seconds = 90 }: NonNullable<Story['unplaced']>) {
  const creationTimestamp = new Date(now.getTime() - 1000 * seconds).toISOString();
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: why }];
  return {
    ...pod,
    metadata: { ...pod.metadata, creationTimestamp },
    status: { phase: 'Pending' as const, conditions },
  };
}

const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'c' } } };
const podTemplate = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } } };
const noVolume = {
  disks: 'new new new new+',
  learner: 2,
  unplaced: { why: "3 node(s) didn't find available persistent volumes to bind" },
};
const keptAway = {
  ...noVolume,
  podTemplate,
  unplaced: { why: "1 node(s) didn't satisfy existing pods anti-affinity rules" },
};
const order = (time: string, member = 'c-1') => ({ [REPLACE + member]: time });
const [before, earlier, later] = ['2026-11-22T00:00:00Z', '2026-11-22T02:00:00Z', '2026-11-22T03:00:00Z'];
const added = { inheritedMetadata: { labels: { team: 'shop' } } };
const alone = { [NO_EXTRA_MEMBER]: 'true' };

// biome-ignore format: a table
test.each<[string, Story, string]>([
  ['disks that differed before an upgrade stay', { disks: 'old old old' }, 'nothing'],
  ['another class', { disks: 'new new new', storage: { storageClassName: 'newer' } }, 'renewStatefulSet'],
  ['a class that does not exist', { disks: 'new new new', storage: { storageClassName: 'missing' } }, 'StorageClassNotFound'],
  ['a smaller size', { disks: 'new new new', storage: { size: '900Mi' } }, 'renewStatefulSet'],
  ['too small for the data', { disks: 'new new new', storage: { size: '900Mi' }, status: { sizeBytes: 2e8 } }, 'DiskTooSmall'],
  ['a learner whose claim lacks a label', { disks: 'new new new', learner: 2, added }, 'renewStatefulSet'],
  ['no disk goes while new ones would lack a label', { disks: 'old! old! old! new+', leader: 2, added }, 'renewStatefulSet'],
  ['the extra member comes first', { disks: 'old! old! old!' }, 'addMember c-3'],
  ['it has to vote', { disks: 'old! old! old! new+', learner: 3 }, 'ReplaceMember'],
  ['and to be in the Service', { disks: 'old! new+', replicas: 1, unready: 1 }, 'ReplaceMember'],
  ['a follower leaves', { disks: 'old! old! old! new+', leader: 2 }, 'removeMember c-1 3'],
  ['not while another is down', { disks: 'old! old! new new+', broken: 2 }, 'MemberDown'],
  ['the leader hands over', { disks: 'old! new new new+' }, 'moveLeader'],
  ['the extra member stays until the last one votes', { disks: 'new new new new+', learner: 2 }, 'ReplaceMember'],
  ['also if one request to it is lost', { disks: 'new new new new+', learner: 2, unheard: 3 }, 'ReplaceMember'],
  ['but not if it is down', { disks: 'new new new new+', learner: 2, broken: 3 }, 'removeMember c-3'],
  ['too small, while only the extra member has a disk', { disks: 'new new+', replicas: 1, leader: 1, removed: 0, storage: { size: '20Mi' }, status: { operation: { type: 'ReplaceMember', member: 'c-0' } } }, 'addMember c-0'],
  ['then it leaves', { disks: 'new new new new+' }, 'removeMember c-3 3'],
  ['a change that is taken back', { disks: 'new! new! new! old!+', learner: 3 }, 'removeMember c-3'],
  ['the operator died right after it removed one of two', { disks: 'old! new+', replicas: 1, leader: 1, removed: 0, status: { operation: { type: 'ReplaceMember', member: 'c-0' } } }, 'addMember c-0'],
  ['without an extra member', { disks: 'old! old! old!', annotations: alone }, 'removeMember c-2 2'],
  ['never in a cluster of one', { disks: 'old!', replicas: 1, annotations: alone }, 'addMember c-1'],
  ['data for an undo', { disks: 'old! old! old!', status: { keptAside: [{ lineage: 1 }] } }, 'DataKeptAside'],
  ['the lock of a put-back', { disks: 'old! old! old! new+', status: { operation: { type: 'PutBack', holder: 'RaftRestore/r' } } }, 'Locked'],
  ['an order', { disks: 'new new new', annotations: order(earlier) }, 'addMember c-3'],
  ['an order for a member that cannot run', { disks: 'new new new', annotations: order(earlier), broken: 1 }, 'removeMember c-1'],
  ['an order for a member that hangs', { disks: 'new new new', annotations: order(earlier), hung: 1, unready: 1 }, 'removeMember c-1'],
  ['not while Kubernetes finds it ready', { disks: 'new new new', annotations: order(earlier), hung: 1 }, 'MemberDown'],
  ['unless Velero has restored it', { disks: 'new new new', annotations: order(earlier), hung: 1, restored: 1 }, 'removeMember c-1'],
  ['also after its pod was deleted', { disks: 'new new new', annotations: order(earlier), hung: 1, restoredDisk: 1 }, 'removeMember c-1'],
  ['an order for a restored member that serves', { disks: 'new new new', annotations: order(earlier), restored: 1 }, 'addMember c-3'],
  ['an order for another member than the one that hangs', { disks: 'new new new', annotations: order(earlier), hung: 2, unready: 2 }, 'MemberDown'],
  ['an order that was carried out', { disks: 'new new new', annotations: order(before) }, 'nothing'],
  ['an order for later', { disks: 'new new new', annotations: order(later) }, 'ReplaceScheduled'],
  ['an order without a time', { disks: 'new new new', annotations: order('1') }, 'ReplaceInvalid'],
  ['an order for February 30', { disks: 'new new new', annotations: order('2027-02-30T10:00:00Z') }, 'ReplaceInvalid'],
  ['an offset without a colon', { disks: 'new new new', annotations: order('2026-11-22T03:00:00+0100') }, 'addMember c-3'],
  ['an order without an extra member', { disks: 'new new new', annotations: { ...order(earlier), [NO_EXTRA_MEMBER]: earlier } }, 'removeMember c-1 2'],
  ['the next order has one again', { disks: 'new new new', annotations: { ...order(earlier), [NO_EXTRA_MEMBER]: before } }, 'addMember c-3'],
  ['and so has a later change of class', { disks: 'old! old! old!', annotations: { ...order(before), [NO_EXTRA_MEMBER]: before } }, 'addMember c-3'],
  ['the extra member gives up the node that it keeps a member from', keptAway, 'removeMember c-3 2'],
  ['also while old disks are left', { ...keptAway, disks: 'old! old! new new+' }, 'removeMember c-3 2'],
  ['and does not come back before that member votes', { ...keptAway, disks: 'old! old! new new+', removed: 3 }, 'ReplaceMember'],
  ['not at once', { ...keptAway, unplaced: { ...keptAway.unplaced, seconds: 5 } }, 'ReplaceMember'],
  ['not while a member that stays is down', { ...keptAway, broken: 1 }, 'MemberDown'],
  ['not if it would leave one copy', { ...keptAway, disks: 'new new new+', replicas: 2, learner: 1 }, 'NoPlaceForMember'],
  ["not for another pod's rule", { ...noVolume, unplaced: keptAway.unplaced }, 'NoPlaceForMember'],
  ['its volume may never be offered again, so it stays', noVolume, 'NoPlaceForMember'],
  ['until a user lets it go', { ...noVolume, annotations: alone }, 'removeMember c-3 2'],
  ['but never with the only copy', { ...noVolume, disks: 'new new+', replicas: 1, leader: 1, learner: 0, annotations: alone }, 'NoPlaceForMember'],
  ['an order for no member', { disks: 'new new new', annotations: order(earlier, 'd-1') }, 'ReplaceInvalid'],
])('%s', (_, story, expected) => {
  const observed = observe(story);
  const { step, waiting, operation } = decide(observed, factsOf(observed), now).work;
  const words = step && [step.kind, 'member' in step && step.member, 'minCopies' in step && step.minCopies];
  expect(words?.filter(Boolean).join(' ') ?? waiting?.reason ?? operation?.type ?? 'nothing').toBe(expected);
});

test('disks are marked before the StatefulSet goes, which alone shows the change', () => {
  const actions = actionsOf(observe({ disks: 'new new newer!', storage: { storageClassName: 'newer' } }));
  const marks = actions.flatMap((one) =>
    one.kind === 'markDisk' ? [one.annotations[OUTDATED]] : one.kind === 'step' ? [one.step.kind] : [],
  );
  expect(marks).toEqual(['class', 'class', null, 'renewStatefulSet']);
});

test('one of two that votes before its pod is ready is no lost majority', () => {
  const status = { operation: { type: 'ReplaceMember', member: 'c-0' }, members: [{ name: 'c-0', state: 'Starting' }] };
  const actions = actionsOf(observe({ disks: 'new new+', replicas: 1, leader: 1, unready: 0, status }));
  const { conditions } = actions.find((one) => one.kind === 'status')!.status;
  expect(conditions).toContainEqual(expect.objectContaining({ type: 'Available', status: 'True' }));
  expect(conditions).toContainEqual(expect.objectContaining({ type: 'Degraded', status: 'False' }));
});

test.each([
  ['c-1', 'kubectl raftsman replace c c-1 --namespace default'],
  ['d-1', `kubectl annotate raftcluster c --namespace default --overwrite ${REPLACE}d-1-`],
])('the advice for a wrong order for %s ends that order', (member, command) => {
  const observed = observe({ disks: 'new new new', annotations: order('now', member) });
  expect(decide(observed, factsOf(observed), now).work.waiting?.message.split(': ').at(-1)).toBe(command);
});

test.each([undefined, podTemplate])(
  'the rules that spread members leave out the extra one, and restart none: %#',
  (own) => {
    const story = { disks: 'old! old! old! new+', ...(own && { podTemplate: own }) };
    const observed = observe(story);
    const facts = factsOf(observed);
    const templateOf = (more: object) =>
      (clusterObjects({ ...objectsInput(observed, facts), ...more }).statefulSet['spec'] as { template: object })
        .template;
    const [atRest, moving] = [templateOf({ size: 3 }), templateOf({})];
    const leftOut =
      ',"matchExpressions":[{"key":"statefulset.kubernetes.io/pod-name","operator":"NotIn","values":["c-3"]}]';
    const around = JSON.stringify(moving).split(leftOut);
    expect(around).toHaveLength(3);
    expect(JSON.parse(around.join(''))).toEqual(atRest);
    expect(decide(observed, facts, now).update.outdated).toEqual([]);
    // An update may be held back for days.
    for (const keptTemplate of [atRest, moving]) {
      expect(templateOf({ keptTemplate })).toEqual(moving);
      expect(templateOf({ keptTemplate, size: 3 })).toEqual(atRest);
    }
  },
);
