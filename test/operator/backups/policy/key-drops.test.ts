/** The holds and notices of a policy, while the number of keys changes. */

import { expect, test } from '@jest/globals';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { listRestoreTimes } from '../../../../src/operator/backups/policy/restore-times.ts';
import type { KeyCount } from '../../../../src/operator/resources/key-drops/key-counts.ts';
import { BASE, INTERIM } from '../../../../src/operator/resources/labels.ts';
import { adviseOnSnapshots } from '../../../../src/tools/plugin/inspect/snapshot-advice.ts';
import { hoursAgo, refuted } from '../../resources/backups.ts';
import { clusterOf, condition, policyOf, restoreOf } from '../../resources/objects.ts';
import { interim, Story } from './policy-story.ts';

test.each([
  ['all keys are deleted', {}, [500, 0, 0], 'n1 n3'],
  ['less than half are left', {}, [500, 249], 'n1 n2'],
  ['half are left', {}, [500, 250], 'n2'],
  ['10 are gone', {}, [10, 0], 'n1 n2'],
  ['9 are gone', {}, [9, 0], 'n2'],
  ['the keys come back', {}, [500, 0, 500, 500], 'n1 n4'],
  ['the share is 90 %', { holdBelowPercent: 90 }, [5000, 4400], 'n1 n2'],
  ['the share is 0', { holdBelowPercent: 0 }, [500, 0], 'n2'],
])('the snapshots that stay if %s', (_, spec, counts, names) => {
  const story = new Story(spec).take(...counts);
  expect(story.names).toBe(names);
  expect(story.warnings).toEqual(names.includes('n1') ? ['KeysDropped'] : []);
});

test('the condition has both counts and the commands, and the policy is not degraded', () => {
  const { alarm, policy, records } = new Story({ retention: { last: 2 } }).take(500, 3, 3);
  expect(alarm?.message).toMatch(
    /"n1" has 500 keys, and the next had 3\..*raftsman changes c -n default --what delete --since 2 --until 2 /,
  );
  expect(alarm?.message).not.toContain('snapshot n1');
  expect(alarm?.message).toContain('kubectl raftsman restore c -n default before deletion of KEY --prefix PREFIX');
  expect(alarm?.message).toContain('{moment: {clusterName: c, before: {deletionOf: KEY}}}');
  expect(alarm?.message).toContain(`raftsnapshotpolicy p -n default raftsman.dev/accept-key-drop=${hoursAgo(-2)}`);
  expect(policy.status?.conditions?.map(({ type }) => type).sort()).toEqual(['KeysDropped', 'Ready']);
  expect(records.get('n1')).toMatchObject({ spec: { held: true }, status: { keptFor: 'held' } });
});

test.each([
  ['all keys are back', [500, 0, 502], 'n1 n3', undefined],
  ['nine in ten are back', [500, 100, 460], 'n1 n3', undefined],
  ['fewer are back', [500, 100, 459], 'n1 n3', 'n1'],
  ['they were back, and their number sinks slowly', [500, 0, 500, 400, 300], 'n1 n5', undefined],
  ['they were back, and are gone again', [500, 0, 500, 0], 'n1 n3 n4', 'n3'],
  ['only those of the second drop are back', [1000, 400, 0, 400], 'n1 n2 n4', 'n1'],
])('the holds and the notice if %s', (_, counts, names, reported) => {
  const story = new Story().take(...counts);
  expect([story.names, story.reported]).toEqual([names, reported]);
  expect(story.alarm !== undefined).toBe(reported !== undefined);
});

test('after the notice has ended, the hold lasts 30 days, or until the drop is accepted', () => {
  const ended = () => new Story().take(500, 0, 500);
  expect(ended().notes).toEqual([expect.stringContaining(`accept-key-drop=${hoursAgo(-2)}`)]);
  expect(ended().pass(30 * 24 - 2).names).toBe('n1 n3');
  for (const { names, policy } of [ended().pass(30 * 24), ended().accept()])
    expect([names, policy.status?.returnedKeyDrops]).toEqual(['n3', undefined]);
});

test('a policy that names another cluster spares the first one’s snapshots and copies, and stops reporting their drop', () => {
  const story = new Story({ retention: { last: 2 }, copies: [{ storeName: 'far', retention: { last: 2 } }] }).take(
    500,
    0,
  );
  story.pointAt('other').take(7, 7, 7);
  expect([story.names, story.alarm]).toEqual(['n1 n1-far n2 n2-far n4 n4-far n5 n5-far', undefined]);
  const first = [...story.records.values()].filter(({ spec }) => spec.clusterName === 'c');
  const heir = policyOf({ copies: [{ storeName: 'far' }] }, undefined, { name: 'heir' });
  expect(adviseOnSnapshots(first, [story.policy, heir])).toEqual([
    {
      message: expect.stringMatching(
        /^Policy p was changed from c to another cluster, so no retention deletes its 2 snapshots/,
      ),
      commands: ['policy', 'copied-by'].map(
        (label) =>
          `kubectl label raftsnapshots -n default -l raftsman.dev/${label}=former_p,raftsman.dev/cluster=c raftsman.dev/${label}=heir --overwrite`,
      ),
    },
  ]);
});

test('a policy whose mistyped cluster is corrected takes its snapshots back, with their hold', () => {
  const story = new Story().take(500, 0).pointAt('typo').pointAt('c').take(0);
  expect([story.names, story.reported]).toEqual(['n1 n3', 'n1']);
});

test('keys with a lease do not end the notice', () => {
  expect(new Story().take(500, 0).takeWith({ keys: 500, leasedKeys: 400 }).reported).toBe('n1');
});

test.each(['true', '1'])('accept-key-drop=%s ends no hold, and causes one warning', (value) => {
  const story = new Story().take(500, 0).accept(value).pass(1);
  expect([story.names, story.warnings]).toEqual(['n1 n2', ['KeysDropped', 'InvalidAnnotation']]);
});

test('a snapshot and its copy stay for 30 days, by a clock that is not in doubt', () => {
  const story = new Story({ copies: [{ storeName: 'far', retention: { last: 1 } }] }).take(500, 0);
  expect(story.pass(30 * 24 - 1).names).toBe('n1 n1-far n2 n2-far');
  expect(story.records.get('n1-far')?.spec.held).toBe(true);
  story.observed = { isClockUncertain: true };
  expect(story.pass(1).names).toBe('n1 n1-far n2 n2-far');
  story.observed = {};
  expect([story.pass(0).names, story.alarm]).toEqual(['n2 n2-far', undefined]);
});

test('the annotation accepts the drops up to its time, and no later one', () => {
  const story = new Story().take(500, 0);
  expect(story.accept('yes').names).toBe('n1 n2');
  expect([story.accept().names, story.alarm]).toEqual(['n2', undefined]);
  expect(story.take(500, 0).names).toBe('n3 n4');
});

test('snapshots that become neighbours through retention are not compared', () => {
  const story = new Story({ retention: { last: 1, daily: 2 } }).take(1000).pass(24).take(700, 450, 300);
  expect([story.names, story.warnings]).toEqual(['n1 n28', []]);
});

test('a queue holds its oldest, its largest and its newest snapshot', () => {
  expect(new Story().take(200, 0, 300, 0, 900, 0, 400, 0, 500, 0).names).toBe('n1 n5 n9 n10');
});

test.each([
  ['leases expire', { keys: 1000, leasedKeys: 900 }, { keys: 100 }, 'n2'],
  ['leased keys hide a deletion', { keys: 1000, leasedKeys: 800 }, { keys: 800, leasedKeys: 800 }, 'n1 n2'],
  ['the earlier archive does not count leases', { keys: 1000 }, { keys: 1000, leasedKeys: 900 }, 'n2'],
  ['the later count is unknown', { keys: 1000 }, {}, 'n2'],
])('the snapshots that stay if %s', (_, before, after, names) => {
  expect(new Story().takeWith(before).takeWith(after).names).toBe(names);
});

test('an interim snapshot is held too, and interim ones hide no slow deletion', () => {
  expect(new Story().take(500).takeWith({ keys: 600 }, interim).take(0, 0).names).toBe('n2 n4');
  expect(new Story().take(500).takeWith({ keys: 0 }, interim).accept().take(0).names).toBe('n3');
  expect(new Story().take(900).takeWith({ keys: 500 }, interim).take(300).names).toBe('n1 n3');
});

test('if the snapshot before the drop is damaged, the one before that is held', () => {
  const story = new Story({ retention: { last: 2 } }).take(500, 500);
  story.records.set('n2', refuted(story.records.get('n2')!));
  expect(story.take(0, 0).names).toBe('n1 n3 n4');
});

test('keys that were back and are gone again are reported, also if the snapshot that had them is damaged', () => {
  const story = new Story().take(500, 0, 500);
  story.records.set('n3', refuted(story.records.get('n3')!));
  expect([story.take(0).reported, story.warnings]).toEqual(['n1', ['KeysDropped', 'KeysDropped']]);
  expect(story.pass(30 * 24 - 1).records.get('n1')?.spec.held).toBe(true);
});

test.each([{ maxAgeDays: 2 }, { maxTotalSize: '1Mi' }])('%j wins, with a warning', (limit) => {
  const story = new Story({ retention: { last: 1, ...limit } }).take(500, 0);
  expect(story.alarm?.message).toContain(Object.keys(limit)[0]);
  expect(story.pass(48).names).toBe('n2');
  expect([story.alarm?.reason, story.warnings]).toEqual(['HoldOverridden', ['KeysDropped', 'HoldOverridden']]);
});

test('a hold returns from the note beside the archive, and ends when it is turned off', () => {
  const [heldFor] = new Story().take(500, 0).policy.status!.keyDrops!;
  const story = new Story({ retention: { last: 1, dryRun: true } }).takeWith({ keys: 500, heldFor }).take(500);
  expect([story.records.get('n1')?.status?.keptFor, story.alarm?.status]).toEqual(['held', 'True']);
  story.policy = { ...story.policy, spec: { ...story.policy.spec, holdBelowPercent: 0 } };
  expect([story.pass(0).records.get('n1')?.spec.held, story.alarm]).toEqual([undefined, undefined]);
});

test('the last snapshot before two restores is not copied and deleted without end', () => {
  const story = new Story({ retention: { last: 7 }, copies: [{ storeName: 'far', retention: { last: 1 } }] });
  for (const restores of [1, 2, 2, 3])
    story.takeWith({ clusterId: `c${restores}`, revision: restores * 1e9 }, { annotations: { [BASE]: 'true' } });
  expect(story.names).toBe('n1 n2 n3 n3-far n4 n4-far');
});

const between = hoursAgo(-1.5);
const restoredFrom = { storeName: 's', key: 'k' };
const into = (target: object, completionTime = between, status: object = {}) => {
  const one = restoreOf(
    { snapshotName: 'n' },
    { completionTime, conditions: [condition('Complete', 'True', 'Succeeded')], ...status },
  );
  return [{ ...one, spec: { ...one.spec, target: target as never } }];
};

test.each([
  ['a restore into the cluster', { pastRestores: [{ time: between }] }, [], false],
  ['a restore under its name', { restoredFrom }, [], false],
  ['a RaftRestore into the cluster', {}, into({ cluster: {} }), false],
  ['an exact restore of keys', {}, into({ keys: { mode: 'Exact' } }), false],
  ['a restore that deletes no key', {}, into({ keys: {} }), true],
  ['an earlier restore', {}, into({ cluster: {} }, hoursAgo(0)), true],
  ['an automatic restore', { restoredFrom, autoRestore: { from: {} } }, into({ newCluster: {} }), true],
  ['an empty start', {}, [], true],
])('a drop after %s is held, and is reported unless a person asked for it', (_, status, restores, isReported) => {
  const story = new Story();
  const cluster = clusterOf('c', {}, status as never, { creationTimestamp: between });
  story.observed = { restoreTimes: listRestoreTimes(cluster, restores) };
  story
    .take(500)
    .takeWith({ keys: 0, ...(!restores.some(({ spec }) => 'keys' in spec.target) && { clusterId: 'new' }) });
  expect([story.names, story.alarm !== undefined]).toEqual(['n1 n2', isReported]);
});

test.each([
  ['a cluster of Raftsman', {}, 'n1'],
  ['Vault, which keeps its ID', { external: { engine: 'Vault' } }, undefined],
])('a drop after a snapshot that began during a restore of %s', (_, spec, reported) => {
  const story = new Story();
  const cluster = clusterOf('c', spec, ('external' in spec ? {} : { pastRestores: [{ time: between }] }) as never);
  story.observed = { restoreTimes: listRestoreTimes(cluster, into({ cluster: {} })) };
  expect([story.take(303, 3).names, story.reported]).toEqual(['n1 n2', reported]);
});

const exact = (count: number) => ({ putBack: { comesBack: [{ kind: 'Deleted', count }] } });

test.each([
  ['has restored few keys', { cluster: {} }, { restored: { keys: 5 } }, undefined],
  ['has restored all keys', { cluster: {} }, { restored: { keys: 500 } }, 'n1'],
  ['has found all keys in the members', { cluster: {} }, { archive: { keys: 500 } }, 'n1'],
  ['has not ended yet', { cluster: {} }, { completionTime: undefined, conditions: [], replacement: {} }, undefined],
  ['has not begun yet', { cluster: {} }, { completionTime: undefined, conditions: [] }, 'n1'],
  ['has deleted these keys', { keys: { mode: 'Exact' } }, exact(497), undefined],
  ['has deleted a few keys', { keys: { mode: 'Exact' } }, exact(20), 'n1'],
])('a drop beside a restore that %s', (_, target, status, reported) => {
  const story = new Story();
  const restores = into(target, between, status);
  const pastRestores = 'restored' in status ? [{ time: between, uid: restores[0]!.metadata.uid }] : [];
  story.observed = { restoreTimes: listRestoreTimes(clusterOf('c', {}, { pastRestores } as never), restores) };
  story.take(500).takeWith({ keys: 3, ...('cluster' in target && { clusterId: 'new' }) });
  expect([story.names, story.reported]).toEqual(['n1 n2', reported]);
});

function putBack<T extends Story>(story: T, target: object, kind: string, count: number, goneAgain = 0): T {
  const time = hoursAgo(-story.hour - 0.5);
  const status = { startTime: time, putBack: { comesBack: [{ kind, count }], written: { count, goneAgain } } };
  story.observed = { ...story.observed, restoreTimes: listRestoreTimes(clusterOf(), into(target, time, status)) };
  return story.pass(1);
}

test.each([
  ['creates the lost keys', { keys: {} }, 'Created', 300, 0, undefined],
  ['creates the lost objects', { objects: {} }, 'ConfigMap', 300, 0, undefined],
  ['creates some of them', { keys: {} }, 'Created', 100, 0, 'n1'],
  ['overwrites other keys', { keys: {} }, 'Overwritten', 300, 0, 'n1'],
  ['sees them deleted again', { keys: {} }, 'Created', 300, 300, 'n1'],
])('the notice before the next snapshot, if a restore %s', (_, target, kind, count, goneAgain, reported) => {
  const story = putBack(new Story().take(303, 3), target, kind, count, goneAgain);
  expect([story.names, story.reported]).toEqual(['n1 n2', reported]);
});

test('keys that were put back are reported again if the next snapshot lacks them', () => {
  const story = putBack(new Story().take(303, 3), { keys: {} }, 'Created', 300);
  story.observed = {};
  expect(story.pass(1).alarm).toBeUndefined();
  expect([story.take(3).reported, story.warnings]).toEqual(['n1', ['KeysDropped', 'KeysDropped']]);
  expect(putBack(story, { keys: {} }, 'Created', 300).take(3).reported).toBe('n1');
});

test('a policy that has lost its status keeps the time of a drop, though retention has deleted the snapshot after it', () => {
  const story = new Story().take(10_000, 5).pass(20).take(5).pass(20).take(6);
  const { status, ...bare } = story.policy;
  story.policy = bare;
  expect(story.pass(0).policy.status?.keyDrops).toEqual(status?.keyDrops);
});

test('a put-back of nine keys in ten does not end the notice, which says how many are missing', () => {
  const story = putBack(new Story().take(1103, 3), { keys: {} }, 'Created', 1000);
  expect(story.alarm?.message).toContain('100 keys are still missing');
  expect(putBack(story, { keys: {} }, 'Created', 1100).alarm).toBeUndefined();
});

const SECOND = 1 / 3600;
const ofC = (keys: number, revision: number, more = {}) => ({ keys, revision, clusterId: 'a', ...more });

/** A policy whose next run is years away, with a snapshot of 1,000 keys at revision 100. */
class Counting extends Story {
  readonly counts: KeyCount[] = [];

  constructor(leasedKeys = 0) {
    super({ suspend: false, schedule: '0 0 29 2 *' });
    this.hoursToTake = 10 * SECOND;
    this.takeWith(ofC(1000, 100, { leasedKeys })).count(1000, 100, true);
  }

  count(keys: number, revision: number, isQuiet = false): this {
    const time = Date.parse(hoursAgo(-(this.hour + 15 * SECOND)));
    this.counts.push({ keys, revision, time, countedTime: time, isQuiet });
    this.observed = { ...this.observed, counted: { clusterId: 'a', counts: this.counts } };
    return this.pass(15 * SECOND);
  }

  get began() {
    return this.policy.status?.keyDrops?.at(-1)?.began;
  }
}

test.each([
  ['most keys are gone, and the cluster is quiet', 0, [[5, true]], 1],
  ['the count may still be falling', 0, [[400, false]], 0],
  [
    'it has stopped falling',
    0,
    [
      [400, false],
      [401, false],
    ],
    1,
  ],
  [
    'it has fallen for 15 seconds',
    0,
    [
      [400, false],
      [300, false],
    ],
    0,
  ],
  [
    'it has fallen for 30 seconds',
    0,
    [
      [400, false],
      [300, false],
      [200, false],
    ],
    1,
  ],
  ['half are left', 0, [[500, true]], 0],
  ['most of the keys without a lease may be gone', 900, [[920, true]], 1],
] as const)('interim snapshots if %s', (_, leasedKeys, counts, started) => {
  const story = new Counting(leasedKeys);
  for (const [at, [keys, isQuiet]] of counts.entries()) story.count(keys, 200 + at, isQuiet);
  expect(story.created.map(({ metadata }) => metadata.annotations?.[INTERIM])).toEqual(Array(started).fill('true'));
});

test.each([
  ['without a report of leases', undefined, 101],
  ['without leases', { noLeaseAfter: 0 }, 401],
])('%s, a drop has the times of the counts, and its snapshots push no scheduled one out', (_, followed, revision) => {
  const story = new Counting();
  story.observed = { ...story.observed, followed };
  story.count(1050, 400, true).count(5, 401, true).takeWith(ofC(5, 401), interim);
  const [, before, after] = story.counts.map(({ time }) => timestamp(new Date(time)));
  expect(story.began).toEqual({ revision, time: before, endTime: after, keys: 1050 });
  expect(story.alarm?.message).toMatch(new RegExp(`fell from 1050 to 5 between .* --what delete --since ${revision} `));
  expect(story.takeWith(ofC(6, 500)).takeWith(ofC(6, 600)).records.size).toBe(3);
  expect(story.accept().records.size).toBe(1);
});

test('a loop may have begun just before the highest count', () => {
  const story = new Counting();
  story.observed = { ...story.observed, followed: { noLeaseAfter: 0 } };
  story.count(1010, 150).count(1012, 160).count(0, 1200, true).takeWith(ofC(0, 1200), interim);
  expect(story.began).toMatchObject({ revision: 151, keys: 1012 });
});

test('the Job for changes tells the revision and the second, but a small run before does not count', () => {
  const story = new Counting();
  const time = Date.parse(hoursAgo(-story.hour));
  const run = (revision: number, keys: number) => ({ revision, time: time + revision, endTime: time + revision, keys });
  story.observed = { followed: { deletionRuns: [run(50, 900), run(120, 9), run(300, 1045)], noLeaseAfter: 0 } };
  story.count(5, 310, true).takeWith(ofC(5, 310), interim);
  expect(story.began).toMatchObject({ revision: 300, time: timestamp(new Date(time)), keys: 1050, isExact: true });
  expect(story.alarm?.message).toMatch(/^1045 keys were deleted at \S+, and the next snapshot has 5\./);
});

test('a count far below the lasting keys skips the pause, but only once if its snapshot does not come', () => {
  const story = new Counting(400).count(700, 200, true).takeWith({ ...ofC(1000, 200), leasedKeys: 0 }, interim);
  story.policy.status!.snapshotsForFalls = { firstTime: hoursAgo(5), lastTime: hoursAgo(-story.hour) };
  const taken = story.created.length;
  story.pass(60 * SECOND).count(5, 300, true);
  expect(story.created).toHaveLength(taken + 1);
  expect(story.pass(600 * SECOND).count(4, 301, true).created).toHaveLength(taken + 1);
});

test.each([
  ['exact', 0, ['changes', 'undelete']],
  ['one that leases could explain', 305, ['changes']],
])('if the beginning is %s, a Kubernetes gets its commands', (_, noLeaseAfter, verbs) => {
  const story = new Story().takeWith(ofC(1000, 100, { kubernetes: true }));
  story.observed = { followed: { deletionRuns: [{ revision: 300, time: 0, endTime: 0, keys: 995 }], noLeaseAfter } };
  expect(story.takeWith(ofC(5, 310)).alarm?.message.match(/(?<=kubectl raftsman )\w+/g)).toEqual(verbs);
});

test('a snapshot in the middle of a fall hides no drop, and a fall that goes on extends it', () => {
  const story = new Counting().count(600, 500).takeWith(ofC(600, 500), interim);
  story.count(350, 750, true);
  expect(story.created).toHaveLength(1);
  expect(story.takeWith(ofC(350, 750), interim).policy.status?.keyDrops).toMatchObject([
    { snapshotName: 'n1', keysAfter: 350 },
  ]);
  story.count(100, 1000, true).takeWith(ofC(100, 1000), interim);
  expect(story.policy.status?.keyDrops).toMatchObject([
    { snapshotName: 'n1', keysAfter: 100, began: { revision: 101 } },
  ]);
});

test('a queue that empties every minute gets snapshots at doubling pauses', () => {
  const story = new Counting();
  for (let minute = 0; minute < 240; minute++) story.count(0, 1000 + minute, true).pass(45 * SECOND);
  expect(story.created.length).toBeLessThanOrEqual(11);
  expect(story.created.length).toBeGreaterThan(6);
});

test('keys that were put back are reported again as soon as a count lacks them', () => {
  const story = new Counting().count(5, 101, true).takeWith(ofC(5, 101), interim);
  expect(putBack(story, { keys: {} }, 'Created', 995).count(1000, 102).alarm).toBeUndefined();
  expect(story.count(5, 103).alarm).toBeDefined();
});
