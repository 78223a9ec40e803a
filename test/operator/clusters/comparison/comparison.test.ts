import { describe, expect, test } from '@jest/globals';
import { findCondition } from '../../../../src/api/conditions.ts';
import { EngineError } from '../../../../src/base/engine-error.ts';
import type { Endpoint } from '../../../../src/engines/engine.ts';
import { keptOf } from '../../../../src/operator/backups/policy/kept-runs.ts';
import { askHashes } from '../../../../src/operator/clusters/comparison/ask-hashes.ts';
import {
  findDueSnapshot,
  findOutvoted,
  recordOutcome,
} from '../../../../src/operator/clusters/comparison/comparison-plan.ts';
import { dataDiffer } from '../../../../src/operator/health/findings/agreement.ts';
import { clientUrls } from '../../../../src/operator/resources/clients/client-urls.ts';
import { LEADER } from '../../../../src/operator/resources/labels.ts';
import { bestOf, whatIsLeft } from '../../../../src/operator/restores/recovery/what-is-left.ts';
import { judge } from '../../../../src/operator/schedule/retention.ts';
import { checkAgreement } from '../../../../src/tools/plugin/check/agreement.ts';
import { backup, copyOf, hoursAgo } from '../../resources/backups.ts';
import { clusterOf, formedStatus, listOf, now, viewsOf } from '../../resources/objects.ts';
import { actionsOf, running } from '../managed/scene.ts';
import { compared, differing, replaced } from './verdicts.ts';

const { clusterId } = compared;
const cluster = (status: object, spec = {}) => clusterOf('c', spec, { ...formedStatus, ...status });
const taken = (name: string, hours: number, status = {}) =>
  backup(name, hours, { status: { clusterId, revision: 5, hash: 'h', ...status } });
const agreed = (hours: number) => differing([], { ...compared, time: hoursAgo(hours) });
const views = viewsOf('c', 0, 3, { members: listOf('c') });
const off = { engine: { embedded: { compareMembers: false } } };
const hindered = { comparison: recordOutcome(agreed(60).comparison, compared, { obstacle: 'c-1 did not serve' }) };

describe('a snapshot of an hour ago', () => {
  test.each<[string, boolean, object, object]>([
    ['is the first', true, {}, {}],
    ['follows a verdict by two hours', false, agreed(3), {}],
    ['follows one by nearly a day', true, agreed(24.9), {}],
    ['follows one that a wrong clock has dated', true, agreed(-500), {}],
    ['follows an attempt without a verdict', true, hindered, {}],
    ['was tried already', false, { comparison: { snapshotName: 'new', snapshotTime: hoursAgo(1), obstacle: 'x' } }, {}],
    ['follows a difference', false, differing(['c-1']), {}],
    ['follows the cure of one', true, replaced(differing(['c-1']), 'c-1'), {}],
    ['is from before a restore', false, { clusterId: 'other' }, {}],
    ['precedes a restore that runs', false, { operation: { type: 'Restore' } }, {}],
    ['is of an etcd', false, {}, { engine: { type: 'Etcd' } }],
    ['is of a cluster that has turned it off', false, {}, off],
    ['is of a cluster that hibernates', false, {}, { replicas: 0 }],
  ])('%s: compared is %s', (_, isDue, status, spec) => {
    expect(findDueSnapshot(cluster(status, spec), [taken('older', 2), taken('new', 1)], now)?.name).toBe(
      isDue ? 'new' : undefined,
    );
  });
});

describe('the answers of members', () => {
  /** Each member gives its answers in turn, and repeats the last. */
  async function compare(answers: string) {
    const left = answers.split(' ').map((one) => one.split(','));
    let hashing = 0;
    const engine = {
      status: async ({ url }: Endpoint) => ({
        ...{ memberId: url, clusterId, revision: 10, appliedIndex: 20 },
        ...{ lags: { revision: 9, appliedIndex: 19 }, short: { revision: 9 }, restored: { clusterId: 'other' } }[
          left[+url]![0]!
        ],
      }),
      async fingerprint({ url }: Endpoint, revision: number) {
        expect([++hashing, revision]).toEqual([1, 10]);
        await Promise.resolve();
        hashing -= 1;
        const hash = left[+url]!.length > 1 ? left[+url]!.shift() : left[+url]![0];
        if (hash === 'compacted') throw new EngineError('ENGINE_REVISION_UNAVAILABLE', 'compacted');
        return { hash };
      },
    };
    const members = new Map(left.map(([first], at) => [`c-${at}`, first === 'absent' ? undefined : { url: `${at}` }]));
    const { verdict, obstacle } = recordOutcome(
      undefined,
      compared,
      await askHashes(engine as never, members, compared, new AbortController().signal),
    );
    return obstacle ?? [verdict?.result, ...(verdict?.oddMembers ?? []).map(({ name }) => name)].join(' ');
  }

  test.each([
    ['good good good', 'Agreed'],
    ['good x good', 'Differ c-1'],
    ['good x x', 'Differ c-0'],
    ['good x,good good', 'Agreed'],
    ['good x,y good', 'Differ c-1'],
    ['good x good x good', 'Differ c-1 c-3'],
    ['good good short', 'Differ c-2'],
    ['good short short', 'NoMajority c-0 c-1 c-2'],
    ['good x y', 'NoMajority c-0 c-1 c-2'],
    ['good x', 'NoMajority c-0 c-1'],
    ['good', 'Agreed'],
    ['x', 'NoMajority c-0'],
    ['good x,compacted good', 'revision 10 was compacted already'],
    ['good x absent', 'c-2 did not serve'],
    ['good good lags', 'c-2 had not reached revision 10'],
    ['good restored good', 'c-1 has got other data since the snapshot'],
  ])('%s: %s', async (answers, verdict) => expect(await compare(answers)).toBe(verdict));

  test('an odd member that has passed its data on does not outvote the last sound one', () => {
    const hashes = ['bad', 'bad', 'good'].map((hash, at) => ({ name: `c-${at}`, id: `${at}a`, hash }));
    const second = recordOutcome(differing(['c-0']).comparison, compared, { hashes });
    const third = recordOutcome(second, compared, { hashes });
    expect([second, third].map(({ verdict }) => verdict?.result)).toEqual(['NoMajority', 'NoMajority']);
  });

  test('an attempt without a verdict ends no alarm', () => {
    const status = differing(['c-1']);
    const comparison = recordOutcome(status.comparison, compared, { obstacle: 'x' });
    expect(dataDiffer.find(cluster({ ...status, comparison }))?.title).toBe('The data of c-1 differ');
  });
});

test('the archives that an odd member has sent since all agreed are outvoted, with their copies', () => {
  const marked = taken('marked', 9, { outvoted: true });
  const snapshots = [
    taken('agreed', 27, { memberId: '0a' }),
    taken('between', 10, { memberId: '0a' }),
    taken('of-another', 8, { memberId: '1a' }),
    taken('other-history', 7, { memberId: '0a', clusterId: 'other' }),
    taken('proven-right', 4, { memberId: '0a', revision: 10, hash: 'good' }),
    taken('proven-wrong', 3, { revision: 10, hash: 'c-0' }),
    marked,
  ];
  const names = (odd: string[], some: typeof snapshots) =>
    findOutvoted(differing(odd).comparison, some).map(([one]) => one.metadata.name);
  expect(names(['c-0'], snapshots)).toEqual(['between', 'proven-wrong']);
  expect(names(['c-0', 'c-1'], snapshots)).toEqual([]);
  expect(names([], [marked, copyOf(marked, 1)])).toEqual([copyOf(marked, 1).metadata.name]);
});

test('an outvoted archive stays until it expires, and pushes no good one out', () => {
  const all = [taken('a', 1, { outvoted: true }), taken('b', 2, { outvoted: true }), taken('c', 3)];
  const judged = judge(
    all.map((one) => keptOf(one)),
    { last: 1, failed: 0 },
    now,
  );
  expect([...judged.values()]).toEqual([['outvoted'], [], ['last']]);
});

test.each([
  ['one odd member', differing(['c-0']), 'c-1 c-2', 'kubectl raftsman replace c -n default c-0'],
  ['no majority', differing(['c-0', 'c-1']), 'c-0 c-1 c-2', 'kubectl raftsman snapshots c -n default'],
  ['a new disk', replaced(differing(['c-0']), 'c-0'), 'c-0 c-1 c-2', undefined],
  ['a restore', { ...differing(['c-0']), clusterId: 'other' }, 'c-0 c-1 c-2', undefined],
])('whom Jobs read, and the next step, after %s', (_, status, read, command) => {
  expect(
    clientUrls(cluster(status))
      .map((url) => /c-\d/.exec(url))
      .join(' '),
  ).toBe(read);
  expect(dataDiffer.find(cluster(status))?.command).toBe(command);
});

test.each([
  ['gives up the lead', 'c-0', {}, [{ kind: 'moveLeader', to: 'c-1' }]],
  ['does so before a member joins', 'c-0', { replicas: 5 }, [{ kind: 'moveLeader', to: 'c-1' }]],
  ['does not get it by an annotation', 'c-1', {}, []],
])('an odd member %s', (_, odd, spec, steps) => {
  const scene = running({ views });
  const { metadata, status } = scene.cluster;
  const its = {
    spec: { ...scene.cluster.spec, ...spec },
    metadata: { ...metadata, annotations: { [LEADER]: odd } },
    status: { ...status, size: 3, ...differing([odd]) },
  };
  const actions = actionsOf({ ...scene, cluster: { ...scene.cluster, ...its } });
  expect(actions.flatMap((action) => (action.kind === 'step' ? [action.step] : []))).toMatchObject(steps);
});

test.each([
  [agreed(3), {}, 'Good', /^members last agreed 3 hours ago$/],
  [hindered, {}, 'Note', /days ago. The last attempt had no result: c-1 did not serve/],
  [{}, {}, 'Unknown', /not compared yet/],
  [differing(['c-1']), {}, 'Problem', /the data of c-1 differ/],
  [differing(['c-1', 'c-2']), {}, 'Problem', /no majority.*Replace no member/],
  [replaced(differing(['c-1']), 'c-1'), {}, 'Unknown', /since their data differed/],
  [agreed(3), off, 'Note', /not compared/],
])('check, case %#', (status, spec, result, message) => {
  const facts = { details: { name: 'c', namespace: 'default' }, now: now.getTime() };
  expect(checkAgreement(facts as never, cluster(status, spec))).toMatchObject({
    result,
    message: expect.stringMatching(message),
  });
});

test.each([
  [7, 'c-1'],
  [8, 'c-0'],
])('if the odd c-0 has %d entries and c-1 has 7, a recovery prefers %s', (index, best) => {
  const members = [index, 7].map((one, at) => ({ name: `c-${at}`, answers: true, index: one }));
  const left = whatIsLeft(
    cluster({ ...differing(['c-0']), quorumLoss: { members } }),
    { pods: [], answers: new Map() },
    now,
  );
  expect(bestOf(left!.survivors)?.member).toBe(best);
});

test.each([
  ['c-1', 'OddMemberStays'],
  ['c-2', 'ScaleDown'],
])('from three members to two with the odd %s: %s', (odd, reason) => {
  const actions = actionsOf({
    ...running({ views }),
    cluster: cluster({ size: 3, ...differing([odd]) }, { replicas: 2 }),
  });
  const { status } = actions.find((action) => action.kind === 'status')!;
  expect(findCondition(status.conditions, 'Progressing')?.reason).toBe(reason);
});
