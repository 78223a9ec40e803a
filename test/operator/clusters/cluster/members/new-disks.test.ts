import { expect, test } from '@jest/globals';
import { decide } from '../../../../../src/operator/clusters/cluster/cluster-decision.ts';
import { factsOf } from '../../../../../src/operator/clusters/cluster/cluster-facts.ts';
import { EXTRA, NO_EXTRA_MEMBER, OUTDATED, REPLACE, TEMPLATE } from '../../../../../src/operator/resources/labels.ts';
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
  /** Its pod is ready, but it has not answered the operator. */
  readonly unheard?: number;
}

function observe({ disks, replicas = 3, leader = 0, annotations, ...story }: Story) {
  const storage = { size: '1Gi', storageClassName: 'new' };
  const base = running({ spec: { storage, replicas } });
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
    cluster: clusterOf('c', { replicas, storage: { ...storage, ...story.storage } }, status, { annotations }),
    missingClasses: new Set(['missing']),
    views: new Map(
      [...viewsOf('c', leader, words.length, { members })].filter((_, at) => ![...silent, story.unheard].includes(at)),
    ),
    pods: words.map((_, at) =>
      memberPod('c', at, {
        template,
        ready: ![...silent, story.unready].includes(at),
        ...(at === story.broken && { waiting: { reason: 'CreateContainerError' } }),
      }),
    ),
    disks: words.map((word, at) => {
      const disk = diskOf('c', at, token, true);
      const marks = {
        ...(word.includes('!') && { [OUTDATED]: 'class' }),
        ...(word.includes('+') && { [EXTRA]: 'true' }),
      };
      const spec = { storageClassName: word.replace(/\W/g, ''), resources: { requests: { storage: '1Gi' } } };
      return { ...disk, spec, metadata: { ...disk.metadata, annotations: { ...disk.metadata.annotations, ...marks } } };
    }),
  };
}

const order = (time: string, member = 'c-1') => ({ [REPLACE + member]: time });
const [before, earlier, later] = ['2026-11-22T00:00:00Z', '2026-11-22T02:00:00Z', '2026-11-22T03:00:00Z'];
const alone = { [NO_EXTRA_MEMBER]: 'true' };

// biome-ignore format: a table
test.each<[string, Story, string]>([
  ['disks that differed before an upgrade stay', { disks: 'old old old' }, 'nothing'],
  ['another class', { disks: 'new new new', storage: { storageClassName: 'newer' } }, 'renewStatefulSet'],
  ['a class that does not exist', { disks: 'new new new', storage: { storageClassName: 'missing' } }, 'StorageClassNotFound'],
  ['a smaller size', { disks: 'new new new', storage: { size: '900Mi' } }, 'renewStatefulSet'],
  ['too small for the data', { disks: 'new new new', storage: { size: '900Mi' }, status: { sizeBytes: 2e8 } }, 'DiskTooSmall'],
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
  ['an order that was carried out', { disks: 'new new new', annotations: order(before) }, 'nothing'],
  ['an order for later', { disks: 'new new new', annotations: order(later) }, 'ReplaceScheduled'],
  ['an order without a time', { disks: 'new new new', annotations: order('1') }, 'ReplaceInvalid'],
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
