import { describe, expect, test } from '@jest/globals';
import type { MemberState } from '../../../../../src/api/cluster.ts';
import { describeVolume } from '../../../../../src/base/lineage.ts';
import { etcdProfile } from '../../../../../src/engines/etcd/etcd-profile.ts';
import type { Pod } from '../../../../../src/kube/kinds.ts';
import type { Live } from '../../../../../src/kube/objects.ts';
import {
  type MembersInput,
  type MemberView,
  observeMembers,
  unreachableIn,
} from '../../../../../src/operator/clusters/managed/members/cluster-members.ts';
import { trimPod } from '../../../../../src/operator/resources/pods/pods.ts';
import { clusterOf, diskOf, formedStatus, listOf, memberPod, profile, viewsOf } from '../../../resources/objects.ts';

interface Look extends Partial<Omit<MembersInput, 'views' | 'pods'>> {
  readonly pod?: Live<Pod> | null;
  readonly view?: Partial<MemberView> | null;
  readonly views?: MembersInput['views'];
  /** Fields of the member's own answer. */
  readonly says?: object;
}

/** The member c-2 of three, while c-0 leads. */
function look({ pod = memberPod('c', 2), view = {}, says = {}, ...rest }: Look = {}) {
  const others = viewsOf('c', 0, 2);
  const said = { failures: 0, status: { ...viewsOf('c', 0, 3).get('c-2')!.status!, ...says }, ...view };
  const views = new Map<string, MemberView>([...others, ...(view === null ? [] : ([['c-2', said]] as const))]);
  const pods = [memberPod('c', 0), memberPod('c', 1), ...(pod ? [pod] : [])];
  const cluster = clusterOf('c', {}, formedStatus);
  const { clusterId } = formedStatus;
  const given = { cluster, clusterId, size: 3, pods, views, formed: true, crash: profile.crash };
  const members = observeMembers({ ...given, ...rest });
  return members[2]!;
}

/** A pod whose container ended, and which waits for its restart or runs again. */
function ended(message: string, { restarts = 1, runs = false, init = false, ran = 1, exitCode = 1 } = {}): Live<Pod> {
  const pod = memberPod('c', 2, { ready: false });
  const now = runs ? { running: {} } : { waiting: { reason: 'CrashLoopBackOff', message: 'back-off' } };
  const [startedAt, finishedAt] = [0, ran].map((second) => new Date(second * 1000).toISOString());
  const terminated = { exitCode, message, startedAt, finishedAt };
  const one = { name: 'x', restartCount: restarts, state: now, lastState: { terminated } };
  const statuses = init ? { initContainerStatuses: [one] } : { containerStatuses: [one] };
  return { ...pod, status: { ...pod.status, phase: init ? 'Pending' : 'Running', ...statuses } };
}

function withDataAside(pod: Live<Pod>): Live<Pod> {
  const message = describeVolume({ freeBytes: 9, presentBytes: 1, aside: [{ lineage: 1, bytes: 1 }] });
  const initContainerStatuses = [{ name: 'prepare', state: { terminated: { exitCode: 0, message } } }];
  return { ...pod, status: { ...pod.status, initContainerStatuses } };
}

const silent = (reason: MemberView['reason'], failures = 2): Partial<MemberView> => ({
  failures,
  error: 'words',
  ...(reason === undefined ? {} : { reason }),
});
const unready = memberPod('c', 2, { ready: false });
/** The pod after its container's startup probe has succeeded. */
const began = (pod: Live<Pod>): Live<Pod> => {
  const [{ restartCount = 0, lastState = {} } = {}] = pod.status?.containerStatuses ?? [];
  const container = { name: 'member', restartCount, lastState, state: { running: {} }, started: true };
  return { ...pod, status: { ...pod.status, containerStatuses: [container] } };
};
const never = { failures: 9, status: undefined, reason: 'refused' } as const;
const learner = listOf('c', [2], { isLearner: true, name: '' });
const silentEtcd = { crash: etcdProfile.crash, view: null };
const listenerFailed = '{"level":"fatal","msg":"listener failed","error":"server is stopping"}';

test('a pod without a node that waits for a volume names its disk and StorageClass', () => {
  const message = '0/3 nodes are available: pod has unbound immediate PersistentVolumeClaims';
  const unscheduled = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
  const bare = memberPod('c', 2, { ready: false });
  const pod = { ...bare, status: { phase: 'Pending', conditions: [unscheduled] } } as Live<Pod>;
  const disk = diskOf('c', 2, 'token');
  const said = (storageClassName: string | undefined, phase: 'Pending' | 'Bound') => {
    const disks = [{ ...disk, spec: { ...disk.spec, storageClassName }, status: { phase } }] as MembersInput['disks'];
    return look({ pod, disks: disks!, missingClasses: new Set(['typo']), view: null }).message;
  };
  expect(said('fsat', 'Pending')).toBe(
    `pod "c-2" cannot be scheduled: ${message}; StorageClass "fsat" has made no volume for data-c-2 yet (kubectl describe pvc data-c-2 says more)`,
  );
  expect(said('typo', 'Pending')).toBe(
    `pod "c-2" cannot be scheduled: ${message}; StorageClass "typo" does not exist: create it, or set spec.storage.storageClassName to one that exists (kubectl get storageclass lists them)`,
  );
  expect(said(undefined, 'Pending')).toContain('set spec.storage.storageClassName');
  expect(said('fast', 'Bound')).toBe(`pod "c-2" cannot be scheduled: ${message}`);
});

test('an empty disk is reported as lost at once when another member knows that its member took part, also without a leader', () => {
  const pod = ended('raftsman node: NODE_NO_ANSWER: none could tell');
  const cluster = clusterOf('c', {}, formedStatus);
  const stateWith = (members: object[]) => {
    const views = viewsOf('c', 0, 1, { leaderId: undefined, members });
    const input = { cluster, size: 3, pods: [memberPod('c', 0), pod], views, formed: true, crash: profile.crash };
    return observeMembers(input)[2]!.state;
  };
  expect(stateWith(listOf('c'))).toBe('Lost');
  expect(stateWith([...listOf('c', 2), ...learner])).toBe('Dead');
});

test.each([
  { exitCode: 137, reason: 'OOMKilled', message: 'the last line of its log' },
  { exitCode: 139, reason: 'Error', message: 'Allocation failed - JavaScript heap out of memory\n 1: 0x9f1c [node]' },
])('a member that runs out of memory with status $exitCode names the limit, and is not lost', (terminated) => {
  const pod = ended('');
  const containerStatuses = [{ name: 'member', restartCount: 9, state: { terminated } }];
  expect(look({ pod: { ...pod, status: { ...pod.status, containerStatuses } }, view: null })).toMatchObject({
    state: 'Dead',
    message: expect.stringMatching(
      /it ran out of memory. Raise spec.podTemplate.resources.limits.memory.*NODE_OPTIONS/,
    ),
  });
});

test('an archive that cannot be fetched is named by its field, with what to do', () => {
  const restore = { storeName: 'archives', key: 'wrong.snap' };
  const error = { code: 'STORE_NOT_FOUND', message: 'there is no wrong.snap', permanent: true };
  const pod = ended(JSON.stringify({ error }), { init: true });
  const cluster = clusterOf('c', { bootstrap: { restore } });
  expect(look({ pod, cluster, formed: false, view: null }).message).toBe(
    'it ended with status 1: spec.bootstrap.restore names archive "wrong.snap" in RaftSnapshotStore "archives": there is no wrong.snap. Correct the key: kubectl get raftsnapshots --output=wide lists them',
  );
});

test('a member is unreachable if its machine has been silent twice, and not if only its process is', () => {
  const views = new Map<string, MemberView>([
    ['dead node', { failures: 2, reason: 'unreachable' }],
    ['once', { failures: 1, reason: 'unreachable' }],
    ['ended', { failures: 9, reason: 'refused' }],
    ['waits for a leader', { failures: 9, reason: 'timeout' }],
  ]);
  expect([...unreachableIn(views)]).toEqual(['dead node']);
});

describe('the state of a member', () => {
  const states: readonly [string, Look, MemberState, RegExp?][] = [
    ['it answers, and follows a leader', {}, 'Serving'],
    ['its pod is not ready yet, and it answers', { pod: unready }, 'Serving', /pod is not ready yet/],
    ['one missing answer may be chance', { view: silent('timeout', 1) }, 'Serving'],
    [
      'its paused process keeps the port open and does not answer',
      { view: silent('timeout') },
      'Hung',
      /listens on its port.*words/,
    ],
    ['also when its pod is no longer ready because of that', { pod: unready, view: silent('timeout') }, 'Hung'],
    [
      'also when it restarted long ago, and has answered since',
      { pod: ended('out of memory', { runs: true }), view: silent('timeout') },
      'Hung',
    ],
    ['its port refuses connections', { view: silent('refused') }, 'Dead', /cannot be reached/],
    [
      'its port is not open yet before the cluster has formed',
      { view: silent('refused'), formed: false },
      'Starting',
      /cannot be reached/,
    ],
    ['its node is gone', { view: silent('unreachable') }, 'Dead'],
    ['its certificates are not accepted', { view: silent('tls') }, 'Dead', /certificates/],
    ['it has no pod', { pod: null, view: null }, 'Dead', /has no pod/],
    ['it has no pod yet, before the cluster has formed', { pod: null, view: null, formed: false }, 'Starting'],
    ['its pod is being deleted', { pod: memberPod('c', 2, { deleting: true }) }, 'Dead', /being deleted/],
    [
      'its image cannot be pulled',
      {
        pod: memberPod('c', 2, { ready: false, waiting: { reason: 'ErrImagePull', message: 'no such image' } }),
        view: null,
      },
      'Dead',
      /ErrImagePull: no such image/,
    ],
    ['it reads its log, and its port is not open yet', { pod: unready, view: never }, 'Starting'],
    [
      'it already accepts connections, and does not answer yet',
      { pod: unready, view: { ...never, reason: 'timeout' } },
      'Starting',
    ],
    ['it hung before its first answer, and its pod is ready', { view: { ...never, reason: 'timeout' } }, 'Hung'],
    [
      'it hung before the operator started, but has started once',
      { pod: began(unready), view: { ...never, reason: 'timeout' }, list: listOf('c') },
      'Hung',
    ],
    [
      'that does not answer without a leader, since etcd waits for one before it answers clients',
      { pod: began(unready), view: { ...never, reason: 'timeout' } },
      'Starting',
    ],
    [
      'also after failed starts before that',
      {
        pod: began(ended('raftsman node: WAL_CORRUPT: bad', { restarts: 4, runs: true })),
        view: { ...never, reason: 'timeout' },
        list: listOf('c'),
      },
      'Hung',
    ],
    ['it learns', { says: { isLearner: true } }, 'Learning', /once it has caught up/],
    ['it knows no leader', { says: { leaderId: undefined } }, 'Slow', /no leader/],
    ['it answers slowly', { view: { late: true } }, 'Slow', /more than a second/],
    ['it does not apply its entries', { says: { index: 9_000, appliedIndex: 10 } }, 'Slow', /not applied/],
    ['it is a member of another cluster', { says: { clusterId: 'beef' } }, 'Dead', /another cluster, beef/],
    ['it crashes', { pod: ended('out of memory'), view: null }, 'Dead', /status 1: out of memory/],
    ['it was restarted', { pod: ended('out of memory', { runs: true }), view: null }, 'Starting', /was restarted/],
    ['its data are gone', { pod: ended('raftsman node: NODE_DATA_LOST: gone'), view: null }, 'Lost', /NODE_DATA_LOST/],
    [
      'the container that prepares its disk says so',
      { pod: ended('raftsman node: NODE_DATA_LOST: gone', { init: true }), view: null },
      'Lost',
    ],
    [
      'they stay lost while it is restarted',
      { pod: ended('raftsman node: NODE_DATA_LOST: gone', { runs: true }), view: null },
      'Lost',
    ],
    [
      'an unreadable disk may be a matter of moments',
      { pod: ended('raftsman node: WAL_CORRUPT: bad'), view: null },
      'Dead',
    ],
    [
      'and is lost after two more tries',
      { pod: ended('raftsman node: WAL_CORRUPT: bad', { restarts: 2 }), view: null },
      'Lost',
    ],
    [
      'tries long ago may have had another reason',
      { pod: ended('raftsman node: WAL_CORRUPT: bad', { restarts: 3, ran: 60 }), view: null },
      'Dead',
    ],
    [
      'a large log that takes long to read is tried more often',
      { pod: ended('raftsman node: WAL_CORRUPT: bad', { restarts: 4, ran: 60 }), view: null },
      'Lost',
    ],
    [
      'an empty disk whose member is unknown may be a matter of moments',
      { pod: ended('raftsman node: NODE_NO_ANSWER: none could tell'), view: null },
      'Dead',
    ],
    [
      'and has no data if that does not change',
      { pod: ended('raftsman node: NODE_NO_ANSWER: none could tell', { restarts: 2 }), view: null },
      'Lost',
    ],
    ['frequent ends for another reason are no loss', { pod: ended('bad flag', { restarts: 40 }), view: null }, 'Dead'],
    [
      'a learner that started too early has lost nothing',
      { pod: ended('raftsman node: NODE_DATA_LOST: gone'), view: null, list: learner },
      'Dead',
    ],
    [
      'one that never gets further has',
      { pod: ended('raftsman node: NODE_REMOVED: was', { restarts: 2 }), view: null, list: learner },
      'Lost',
    ],
    [
      'so has a learner of etcd that stops by itself: its disk holds the data of a removed member',
      { ...silentEtcd, pod: ended('', { restarts: 2, exitCode: 0 }), list: learner },
      'Lost',
      /^it ended with status 0: etcd stops like that on the data of a removed member$/,
    ],
    [
      'also if its listener notices that first',
      { ...silentEtcd, pod: ended(listenerFailed, { restarts: 2 }), list: learner },
      'Lost',
      /^it ended with status 1: listener failed: server is stopping\. etcd stops like that/,
    ],
    [
      'also if it reads a large database first',
      { ...silentEtcd, pod: ended('', { restarts: 4, exitCode: 0, ran: 300 }), list: learner },
      'Lost',
    ],
    [
      'but not if a probe has ended it',
      { ...silentEtcd, pod: ended('', { restarts: 9, exitCode: 0, ran: 720 }), list: learner },
      'Dead',
      /^it ended with status 0$/,
    ],
    [
      'nor if its init container runs again after its node has restarted',
      { ...silentEtcd, pod: ended('', { restarts: 9, exitCode: 0, init: true, runs: true }), list: learner },
      'Starting',
    ],
    [
      'nor if its disk also holds earlier data: a person decides about those',
      { ...silentEtcd, pod: withDataAside(ended('', { restarts: 9, exitCode: 0 })), list: learner },
      'Dead',
      /Its disk is kept.*kubectl delete --namespace=\S+ --wait=false pvc\/data-c-2 pod\/c-2$/,
    ],
    [
      'a voter never loses its disk for such an end',
      { ...silentEtcd, pod: ended('', { restarts: 9, exitCode: 0 }), list: listOf('c') },
      'Dead',
    ],
  ];
  test.each(states.map(([title, given, state, words = /^/]) => ({ title, given, state, words })))(
    '$title',
    ({ given, state, words }) => {
      const member = look(given);
      expect(member.state).toBe(state);
      expect(member.message ?? '').toMatch(words);
    },
  );

  test('a member is ready when its pod is and it answers as a voter, however slowly', () => {
    const ready = [
      {},
      { view: { late: true } },
      { says: { isLearner: true } },
      { pod: unready },
      { view: silent('timeout') },
    ];
    expect(ready.map((given) => look(given).ready)).toEqual([true, true, false, false, false]);
  });

  test('a member is behind only if its answer is later and has a lower index, since answers under load are not simultaneous', () => {
    const cluster = (state: MemberState) => {
      const members = [{ name: 'c-2', ready: true, state }];
      return clusterOf('c', {}, { ...formedStatus, members });
    };
    const views = (at: number) => {
      const [leader, ...others] = [...viewsOf('c', 0, 3, { index: 20_000, appliedIndex: 20_000 })];
      const behind = { ...viewsOf('c', 0, 3).get('c-2')!, at };
      return new Map<string, MemberView>([[leader![0], { ...leader![1], at: 100 }], ...others, ['c-2', behind]]);
    };
    const pods = [0, 1, 2].map((ordinal) => memberPod('c', ordinal));
    const at = (when: number, was: MemberState) =>
      observeMembers({
        cluster: cluster(was),
        size: 3,
        pods,
        views: views(when),
        formed: true,
        crash: profile.crash,
      })[2]!.state;
    expect([at(99, 'Serving'), at(101, 'Serving'), at(99, 'Slow')]).toEqual(['Serving', 'Slow', 'Slow']);
  });
});

test('if all members answer and none knows a leader, the message names what keeps them apart', () => {
  const views = new Map(
    [...viewsOf('c')].map(([name, view]) => [name, { ...view, status: { ...view.status!, leaderId: undefined } }]),
  );
  expect(look({ views }).message).toMatch(/none reaches another.*DNS.*egress.*2380/);
  views.set('c-0', { ...views.get('c-0')!, failures: 3 });
  expect(look({ views }).message).toBe('it answers, but knows no leader');
});

test('a member that may not open its files is told of fsGroup and chown', () => {
  expect(look({ pod: ended("EACCES: permission denied, open '/data/x'", { init: true }), view: null }).message).toMatch(
    /fsGroup.*chown -R 65532/,
  );
  expect(look({ pod: ended('out of memory'), view: null }).message).not.toContain('fsGroup');
});

test("the end of a proxy before the member's container is not the member's", () => {
  const { status, ...rest } = ended('the proxy has crashed', { runs: true });
  const containerStatuses = [...status!.containerStatuses!, { name: 'member', state: { running: {} } }];
  expect(look({ pod: trimPod({ ...rest, status: { ...status, containerStatuses } }), view: null }).message).toBe(
    'it is not ready yet',
  );
});

test('nor is the end of a proxy that runs on as an init container', () => {
  const { status, ...rest } = ended('the disk is broken');
  const lastState = { terminated: { exitCode: 137, reason: 'OOMKilled' } };
  const pod = trimPod({
    ...rest,
    spec: { initContainers: [{ name: 'proxy', restartPolicy: 'Always' }] },
    status: { ...status, initContainerStatuses: [{ name: 'proxy', state: { running: {} }, lastState }] },
  });
  expect(look({ pod, view: null }).message).toContain('the disk is broken');
});
