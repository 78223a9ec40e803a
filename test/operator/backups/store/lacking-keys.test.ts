/** Archives that no encryption key opens: their marks, what a person reads, and what the policy takes and keeps. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { findCondition } from '../../../../src/api/conditions.ts';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { planPolicy } from '../../../../src/operator/backups/policy/policy-plan.ts';
import { snapshotRuns } from '../../../../src/operator/backups/policy/snapshot-policy.ts';
import { backedUp, lastSnapshot } from '../../../../src/operator/resources/backups/cluster-backups.ts';
import { judgeArchive } from '../../../../src/operator/resources/backups/restorable.ts';
import { ACCEPT_LOST_KEY, INTERIM, POLICY } from '../../../../src/operator/resources/labels.ts';
import { findContradiction, readScreens } from '../../health/screens.ts';
import {
  afterKeyTrial,
  backup,
  copyOf,
  encrypted,
  hoursAgo,
  marked,
  refuted,
  withoutKey,
} from '../../resources/backups.ts';
import { clusterOf, condition, formedStatus, now, policyOf, storeOf } from '../../resources/objects.ts';

const [a, b, c] = [backup('a', 20), backup('b', 10), backup('c', 5)];
const nightly = { schedule: '0 2 * * *' };
const ran = { lastScheduleTime: '2026-11-22T02:00:00Z', lastSuccessfulTime: hoursAgo(5) };

type Trial = ReturnType<typeof afterKeyTrial>;

function show({ snapshots, store }: Trial, { policies = [policyOf(nightly, ran)], accepted = '' } = {}) {
  const observed = { cluster: clusterOf('c', { autoRestore: { storeName: 's' } }, formedStatus), policies, snapshots };
  const { clusterId } = formedStatus;
  const conditions = [condition('Ready', 'True', 'MembersReady'), backedUp(observed, clusterId, now) ?? []].flat();
  const status = { ...formedStatus, conditions, lastSnapshot: lastSnapshot(observed, clusterId) };
  const annotations: Record<string, string> = accepted === '' ? {} : { [ACCEPT_LOST_KEY]: accepted };
  const around = { runs: snapshots, policies, stores: [{ ...store, metadata: { ...store.metadata, annotations } }] };
  const seen = [{ ...observed.cluster, status } as never, around, now.getTime()] as const;
  expect(findContradiction(...seen)).toBeUndefined();
  const screens = readScreens(...seen);
  return { ...screens, commands: screens.details.troubles[0]?.steps?.map(({ command }) => command) ?? [] };
}

describe('a replaced key', () => {
  const trial = afterKeyTrial([a, b, c], { a: 'k', b: 'k', c: 'k' });

  test('is one trouble that names the key and counts the archives, and none counts as a backup', () => {
    const { health, details, check } = show(trial);
    expect(health).toMatchObject({ state: 'NeedsYou', summary: '3 archives lack the encryption key k' });
    expect(details.troubles).toHaveLength(1);
    expect(details.lastSnapshot).toBeUndefined();
    expect(JSON.stringify(check.lines)).toContain(
      'it would fail: the newest archive in store s lacks the encryption key k',
    );
  });

  test('first names the present entry, then adds the old key under a new name, also for kubectl alone', () => {
    const { commands } = show(trial);
    expect(commands).toEqual([
      `kubectl patch raftsnapshotstore s -n default --type merge -p '{"spec":{"encryption":{"keyId":"k"}}}'`,
      `kubectl patch secret keys -n default --type json -p '[{"op":"test","path":"/data/k-old","value":null},{"op":"add","path":"/data/k-old","value":"OLD_KEY"}]'`,
      `kubectl annotate raftsnapshotstore s -n default raftsman.dev/accept-lost-key=${hoursAgo(5)}`,
    ]);
    for (const command of commands)
      expect(findCondition(trial.store.status?.conditions, 'Decrypts')?.message).toContain(command);
  });

  test('costs no write at the next trial, and its marks go when the key is back', () => {
    const again = afterKeyTrial(trial.snapshots, { a: 'k', b: 'k', c: 'k' }, { store: trial.store });
    expect([again.marks, again.actions]).toEqual([[], []]);
    const back = afterKeyTrial(trial.snapshots, {}, { store: trial.store, entries: ['k', 'k-old'] });
    expect(back.snapshots).toEqual([a, b, c]);
    expect(findCondition(back.store.status?.conditions, 'Decrypts')).toBeUndefined();
    expect(show(back).health.state).toBe('Healthy');
  });

  test('beside a removed entry, the message counts the archives of the key that it names', () => {
    const { status } = show(afterKeyTrial([a, b, c], { a: 'old', b: 'old', c: 'k' }));
    expect(status).toMatch(/So 1 archive in store s cannot be restored\.\s+2 more lack\s+another\s+key/);
  });

  test('a restore test of an archive without its key counts for nothing', () => {
    const policies = [policyOf({ ...nightly, verification: { mode: 'Restore' } }, ran)];
    const tested = backup('c', 5, { status: { verification: { mode: 'Restore', time: hoursAgo(4) } } });
    const lastPassed = (lacking: Record<string, string>) =>
      show(afterKeyTrial([b, tested], lacking), { policies }).details.restoreTest?.lastPassed;
    expect([lastPassed({}), lastPassed({ c: 'k' })]).toEqual([hoursAgo(4), undefined]);
  });

  test('a cold or refused read proves nothing, either way', () => {
    expect(afterKeyTrial([a], { a: null }).marks).toEqual([]);
    expect(afterKeyTrial([withoutKey(a)], { a: null }).marks).toEqual([]);
  });
});

test.each([
  ['a wrong value was added before', { keyId: 'k' }, ['k', 'k-old'], [/"add","path":"\/data\/k-old-2"/]],
  ['the entry is removed', {}, ['new'], [/"keyId":"new"/, /"add","path":"\/data\/k",/]],
  ['the Secret is empty', { keyId: 'k' }, [], [/"test","path":"\/data","value":null.*\{"k":"OLD_KEY"/]],
  ['the Secret is deleted', {}, null, [/create secret generic keys -n default$/, /\{"k":"OLD_KEY"/]],
  ['spec.encryption is removed', undefined, null, [/^kubectl edit raftsnapshotstore s/]],
])('the commands if %s', (_, more, entries, expected) => {
  const store = storeOf('s', true, { ...encrypted, encryption: more && { secretName: 'keys', ...more } });
  const { commands } = show(afterKeyTrial([a, c], { a: 'k' }, { store, entries }));
  expect(commands).toEqual([...expected, /annotate/].map((one) => expect.stringMatching(one)));
});

describe('at the first trial after an upgrade', () => {
  const first = (lacking: Record<string, string | null>, entries: string[]) =>
    afterKeyTrial([a, b, c], lacking, { entries, isFirst: true });

  test('a removed entry is only a note, and stays one', () => {
    const trial = first({ a: 'old' }, ['k']);
    const { health, status } = show(afterKeyTrial(trial.snapshots, { a: 'old' }, { store: trial.store }));
    expect(health.state).toBe('Healthy');
    expect(status).toContain('1 archive lacks the encryption key old');
    const later = afterKeyTrial(trial.snapshots, { a: 'old', b: 'k' }, { store: trial.store, entries: ['new'] });
    expect(show(later).health.summary).toBe('1 archive lacks the encryption key k');
  });

  test.each([
    ['a replaced value', { a: 'k' }],
    ['a removed entry that the newest backup needs', { c: 'old' }],
    ['a removed entry beside a newest backup that cannot be read', { a: 'old', c: null }],
  ])('%s needs a person', (_, lacking) => {
    expect(show(first(lacking, ['k'])).health.state).toBe('NeedsYou');
  });
});

describe('the annotation', () => {
  const trial = afterKeyTrial([a, b, c], { a: 'k', b: 'k' });

  test.each([
    [hoursAgo(10), undefined],
    [hoursAgo(15), '1 archive lacks the encryption key k'],
  ])('%s covers the archives up to then', (accepted, summary) => {
    expect(show(trial, { accepted }).health.summary).toBe(summary);
  });

  test.each(['true', '1', '2099-01-01T00:00:00Z'])('%s covers none, and status says so', (accepted) => {
    const { health, status, commands } = show(trial, { accepted });
    expect(health.state).toBe('NeedsYou');
    expect(status).toContain('has no effect');
    expect(commands.at(-1)).toMatch(/--overwrite$/);
  });

  test.each([[[]], [[policyOf(nightly, ran)]]])('does not hide that the newest backup does not open', (policies) => {
    const { health } = show(afterKeyTrial([b, c], { c: 'k' }), { policies, accepted: hoursAgo(0) });
    expect(health).toMatchObject({ state: 'NeedsYou', summary: 'The newest backup cannot be restored' });
  });
});

describe('the policy', () => {
  function plan(all: readonly Live<RaftSnapshot>[], spec: object, { status = {}, full = false } = {}) {
    const policy = policyOf({ ...nightly, ...spec }, { ...ran, ...status });
    const runs = all.filter(({ metadata }) => metadata.labels?.[POLICY] === 'p');
    const copies = { made: all.filter((one) => one.spec.copyOf), obstacles: new Map(), readySince: new Map() };
    const { actions } = planPolicy(snapshotRuns, { policy, runs, ofCluster: all, copies, full }, now);
    return {
      created: actions.find((one) => one.kind === 'create')?.run.metadata,
      tested: actions.find((one) => one.kind === 'prove')?.run.metadata.name,
      copied: findCondition(actions.findLast((one) => one.kind === 'status')?.status.conditions, 'Copied'),
      deleted: actions.flatMap((one) => (one.kind === 'delete' ? [one.name] : [])),
    };
  }
  const lastOne = { retention: { last: 1 } };

  test.each([
    [{}, {}],
    [{ changes: {} }, { changes: { needsSnapshotAfter: 5 } }],
  ])('takes a snapshot that pushes none out: %j', (spec, status) => {
    const { created } = plan([withoutKey(c)], { ...lastOne, ...spec }, { status });
    expect(created?.annotations).toHaveProperty([INTERIM]);
    const taken = backup('new', 0, { metadata: { annotations: created!.annotations } });
    expect(plan([withoutKey(c), taken], lastOne)).toEqual({ created: undefined, deleted: [] });
    expect(plan([withoutKey(c), taken], { verification: { mode: 'Restore' } }).tested).toBe('new');
  });

  test('does not count a copy without its key as copied', () => {
    const spec = { copies: [{ storeName: 'far' }] };
    expect(plan([c, copyOf(c, 5)], spec).copied?.status).toBe('True');
    expect(plan([c, withoutKey(copyOf(c, 5))], spec).copied).toMatchObject({
      status: 'False',
      reason: 'CopyLacksKey',
    });
  });

  test.each([false, true])('keeps the last archive that opens beside newer ones (full: %s)', (full) => {
    expect(plan([a, b, withoutKey(c)], lastOne, { full }).deleted).toEqual(['a']);
  });

  test('keeps the last archive of a lost history', () => {
    const lost = backup('lost', 99, { status: { clusterId: 'old', keys: 300, revision: 900 } });
    expect(plan([withoutKey(lost), a, b, c], lastOne).deleted).toEqual(['a', 'b']);
  });

  test('deletes no snapshot and no copy that it would keep if all opened', async () => {
    const anyArchive = fc.record({
      state: fc.constantFrom('good', 'good', 'good', 'missing', 'bad'),
      clusterId: fc.constantFrom('old', 'older', formedStatus.clusterId),
      isInterim: fc.boolean(),
      lacking: fc.subarray(['own', 'copy']),
    });
    const anyRetention = fc.record({ last: fc.integer({ min: 1, max: 3 }), daily: fc.nat(2) });
    const property = fc.property(
      fc.array(anyArchive, { maxLength: 8 }),
      anyRetention,
      fc.boolean(),
      (all, retention, full) => {
        const build = (hasKeys: boolean) =>
          all.flatMap(({ state, clusterId, isInterim, lacking }, at) => {
            const metadata = { annotations: isInterim ? { [INTERIM]: 'true' } : {} };
            const whole = backup(`n${at}`, 9 * at + 1, { status: { clusterId, keys: 1 }, metadata });
            const own = { good: whole, missing: marked(whole, 'Missing'), bad: refuted(whole) }[state];
            const close = (one: Live<RaftSnapshot>, which: string) =>
              !hasKeys && lacking.includes(which) ? withoutKey(one) : one;
            return [close(own, 'own'), close(copyOf(whole, 9 * at + 1), 'copy')];
          });
        const spec = { retention, copies: [{ storeName: 'far', retention }] };
        const allowed = plan(build(true), spec, { full }).deleted;
        expect(allowed).toEqual(expect.arrayContaining(plan(build(false), spec, { full }).deleted));
      },
    );
    await fc.assert(property, { seed: 9, numRuns: 200 });
    expect(judgeArchive(withoutKey(a))).toBe('NoKey');
  });
});
