/** `spec.autoRestore` names the store `first`. The policy writes to `s`, and copies to `far`. */

import { expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { HistorySpan } from '../../../src/archives/contract/found-backups.ts';
import { missedData } from '../../../src/operator/health/findings/histories.ts';
import { listSearchedStores } from '../../../src/operator/rebuild/searched-stores.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { clusterOf, condition, now, policyOf, restoreOf, storeOf } from '../resources/objects.ts';
import { type Answer, Rebuild } from './rebuild.ts';

type Answers = Readonly<Record<string, Answer | 'absent'>>;

/** The cluster is applied at hour 100. */
const hour = (at: number) => now.getTime() + (at - 100) * 3_600_000;
const after = (seconds: number) => new Date(now.getTime() + seconds * 1000);
const span = (id: string, from: number, until: number, revision: number, more: Partial<HistorySpan> = {}) => ({
  id,
  from: hour(from),
  until: hour(until),
  revision,
  ...more,
});
const one = (...spans: HistorySpan[]): Answer => ({
  kind: 'One',
  clusterId: spans[0]!.id,
  datedAt: spans[0]!.until,
  writtenAt: spans[0]!.until,
  spans,
});
const unclear = (more: object): Answer => ({ kind: 'Unclear', why: 'doubt', histories: [], spans: [], ...more });
const denied: Answer = { kind: 'Denied', why: 'may not list' };
const [early, late] = [span('a', 1, 10, 20), span('a', 5, 50, 40)];
const child = (more: Partial<HistorySpan> = {}) =>
  span('b', 60, 90, 1e9, { createdAt: hour(60), isRestored: true, ...more });

const forkAt = ({ id, revision, until }: HistorySpan) => ({ id, revision, time: timestamp(new Date(until)) });
const changesOnly = { ...late, lacksSnapshot: true };

function begin(answers: Answers, more = {}) {
  const policy = policyOf({ copies: [{ storeName: 'far' }] }, undefined, { creationTimestamp: timestamp(now) });
  const rebuild = new Rebuild({ storeName: 'first', ...more }, [policy], timestamp(now));
  rebuild.stores = ['first', 's', 'far'].filter((name) => answers[name] !== 'absent').map((name) => storeOf(name));
  const settle = (seconds: number, given = answers) =>
    rebuild.settle(after(seconds), (name) => (given[name] ?? { kind: 'None' }) as Answer);
  /** What it does, or why it waits and which restores it offers. */
  const outcome = async (seconds: number) => {
    const { reason, message } = findCondition((await settle(seconds)).conditions, 'Progressing')!;
    const ordered = rebuild.done.find((action) => action.kind === 'createRestore');
    if (ordered) return `restores ${/"storeName":"(\w+)"/.exec(JSON.stringify(ordered))![1]}`;
    if (rebuild.done.some(({ kind }) => kind === 'apply')) return 'empty';
    const offers = [...message.matchAll(/--store (\w+)(?: --cluster-id (\w+))?/g)];
    return [reason, ...offers.map(([, store, id]) => (id ? `${store}/${id}` : store))].join(' ');
  };
  return { rebuild, settle, outcome };
}

/** At once, and after 110 seconds if that differs. */
const table: [string, Answers, string, string?][] = [
  ['the policy has moved to another store', { first: one(early), s: one(late) }, 'restores s'],
  ['only the copy is left', { far: one(late) }, 'restores far'],
  ['the copy lags', { s: one(late), far: one(early) }, 'restores s'],
  ['the copy has the same', { s: one(late), far: one(late) }, 'restores s'],
  ['a cluster without writes came later', { s: one(span('b', 60, 90, 1)), far: one(late) }, 'restores far'],
  ['the ancestor ended at the fork', { first: one(late), s: one(child({ fork: forkAt(late) })) }, 'restores s'],
  [
    'the ancestor went past the fork',
    { first: one(late), s: one(child({ fork: forkAt(early) })) },
    'BackupUnclear s/b first/a',
  ],
  [
    'a restore in place gave those writes up',
    { first: one(late), s: one(child({ createdAt: hour(0) })) },
    'restores s',
  ],
  [
    'the same store has the writes past the fork',
    { s: one(child({ fork: forkAt(early) }), late) },
    'BackupUnclear s/b s/a',
  ],
  [
    'the last rebuild has missed a whole history',
    { first: one(span('m', 20, 50, 30)), s: one(child({ fork: forkAt(early) })) },
    'BackupUnclear s/b first/m',
  ],
  [
    'that loss was accepted after the last copy',
    { s: one(child(), late), far: one(child({ until: hour(70), fork: forkAt(early) })) },
    'restores s',
  ],
  [
    'the only writes lack a snapshot',
    { s: one(span('b', 60, 90, 1), changesOnly), far: one(early) },
    'BackupUnclear s/b far/a',
  ],
  [
    'only the copy has a snapshot of the rival',
    { s: one(child({ isRestored: false }), changesOnly), far: one(early) },
    'BackupUnclear s/b far/a',
  ],
  [
    'the cold copy of the last snapshot came minutes after it',
    { s: one(late), far: unclear({ unknownUntil: hour(50.2) }) },
    'restores s',
  ],
  ['both ran at the same time', { first: one(span('a', 1, 70, 40)), s: one(child()) }, 'BackupUnclear s/b first/a'],
  ['the later one started empty', { s: one(child({ isRestored: false })), far: one(late) }, 'BackupUnclear s/b far/a'],
  [
    'the newest changes lack a snapshot',
    { s: unclear({ spans: [changesOnly] }), far: one(early) },
    'BackupUnclear far/a',
  ],
  ['older copies are cold', { s: one(late), far: unclear({ unknownUntil: hour(50) }) }, 'restores s'],
  ['a later copy is cold', { s: one(late), far: unclear({ unknownUntil: hour(51) }) }, 'BackupUnclear s/a'],
  [
    'changes may not be listed',
    { first: one(late), s: unclear({ spans: [early], lacksChanges: true }) },
    'BackupUnclear first/a',
  ],
  ['the Job of the copy fails', { s: one(late), far: 'fails' }, 'LookingForBackup', 'restores s'],
  ['the Job of the copy hangs', { s: one(late), far: 'hangs' }, 'LookingForBackup', 'restores s'],
  ['the store of the copy is not applied', { s: one(late), far: 'absent' }, 'LookingForBackup', 'restores s'],
  ['the copy may not be listed', { s: one(late), far: denied }, 'restores s'],
  ['the same, on the first day', { far: denied }, 'empty'],
  ['the copy is silent, and its original is empty', { first: one(early), far: 'fails' }, 'StoreNotListed first'],
  ['the copy is silent, and no other has a backup', { far: 'absent' }, 'StoreNotFound'],
  ['the policy’s store is silent', { first: one(early), s: 'fails', far: one(late) }, 'StoreNotListed far'],
  ['the policy’s store hangs', { s: 'hangs', far: one(late) }, 'LookingForBackup', 'StoreNotListed far'],
  ['the policy’s store may not be listed', { s: denied, far: one(late) }, 'StoreNotListed far'],
  ['no store has anything', {}, 'empty'],
];

test.each(table.map(([title, ...row]) => [title, row] as const))('%s', async (_, [answers, first, later = first]) => {
  const { outcome } = begin(answers);
  expect([await outcome(0), await outcome(110)]).toEqual([first, later]);
  const confirming = begin(answers, { mode: 'Confirm', whenEmpty: 'Wait' });
  await confirming.outcome(0);
  expect(await confirming.outcome(110)).toBe(
    later.replace('restores', 'BackupFound').replace('empty', 'NoBackupFound'),
  );
});

test.each([
  [3, 'restores s'],
  [2, 'StoreInUse s'],
])('beside a cluster that still writes, with %i of 3 stores read-only: %s', async (count, expected) => {
  const { rebuild, outcome } = begin({ s: one(span('a', 1, 100.05, 40)) });
  rebuild.stores = rebuild.stores.map((store, at) => ({ ...store, spec: { ...store.spec, readOnly: at < count } }));
  expect(await outcome(200)).toBe(expected);
});

test.each([
  ['Start', 'restores s'],
  ['Wait', 'NoBackupFound'],
])('whenEmpty: %s, with only the backup of an empty start: %s', async (whenEmpty, expected) => {
  expect(await begin({ s: one(span('b', 60, 90, 1)) }, { whenEmpty }).outcome(0)).toBe(expected);
});

async function screenOf(answers: Answers): Promise<string[]> {
  const { rebuild, settle } = begin(answers);
  await settle(0);
  const details = clusterDetails(rebuild.observe().cluster, { runs: [], policies: [], stores: [] }, now.getTime());
  return clusterLines(details, now.getTime(), { columns: 60, toned: (_, text) => text, formatCommand: String }, []);
}

test('a narrow terminal gets the command for each rival whole, and hears of an empty start', async () => {
  const rivals = await screenOf({ s: one(child({ isRestored: false })), far: one(late) });
  expect(rivals.filter((line) => line.includes('--cluster-id'))).toEqual([
    '  kubectl raftsman restore c -n default last moment --store s --cluster-id b',
    '  kubectl raftsman restore c -n default last moment --store far --cluster-id a',
  ]);
  const empty = await screenOf({ s: { kind: 'None', otherNames: ['demo'] } });
  expect(empty.join(' ').replaceAll(/ +/g, ' ')).toMatch(/First start .*it started empty.*with backups of demo/);
});

test('a rival in the copy still counts while its answer is renewed', async () => {
  const { outcome } = begin({ s: one(child({ isRestored: false })), far: one(late) });
  for (const seconds of [0, 599, 601, 1300]) expect(await outcome(seconds)).toBe('BackupUnclear s/b far/a');
});

test('the command for the best backup is the next step while a store is silent', async () => {
  const { settle } = begin({ s: 'absent', far: one(late) });
  await settle(0);
  expect((await settle(300)).health).toMatchObject({
    state: 'NeedsYou',
    command: 'kubectl raftsman restore c -n default last moment --store far',
  });
});

test('an empty start is recorded before any member exists, with the other names and a warning about the copy', async () => {
  const { rebuild, settle } = begin({ s: { kind: 'None', otherNames: ['demo'] }, far: denied });
  expect((await settle(0)).firstStart?.stores).toMatchObject([
    { name: 'first' },
    { name: 's', otherNames: ['demo'] },
    { name: 'far', message: 'may not list' },
  ]);
  expect(
    rebuild.done.find((step) => step.kind === 'apply' || (step.kind === 'status' && step.status.firstStart))?.kind,
  ).toBe('status');
  expect(rebuild.done.at(-1)).toMatchObject({
    event: {
      type: 'Warning',
      reason: 'StartedEmpty',
      note: expect.stringMatching(/with backups of demo.*far did not tell/),
    },
  });
});

test('a policy for many clusters counts before it has made its part, and one for another cluster does not', () => {
  const { clusterName: _, ...spec } = policyOf({ storeName: 'fleet' }).spec;
  const policies = [{ ...policyOf({}), spec: { ...spec, clusterSelector: {} } }, policyOf({ clusterName: 'other' })];
  const asked = listSearchedStores(clusterOf('c', { autoRestore: { storeName: 'first' } }), policies);
  expect(asked.map(({ name }) => name)).toEqual(['first', 'fleet']);
});

async function startThenCorrect(before: Answers, corrected: Answer) {
  const scene = begin(before);
  await scene.settle(0);
  scene.rebuild.start();
  scene.rebuild.stores[1] = storeOf('s', true, { s3: { bucket: 'right' } });
  await scene.settle(60, { s: corrected });
  return { ...scene, trouble: () => missedData.find(scene.rebuild.observe().cluster) };
}

test.each<[string, Answers, Answer, string | undefined]>([
  ['data, after an empty start', {}, one(late), 'a'],
  ['a cold archive, after an empty start', {}, unclear({ unknownUntil: hour(50) }), 'unread'],
  ['a cluster without writes', {}, one(span('a', 1, 2, 1)), undefined],
  [
    'only its own backups, also from before a recovery',
    {},
    one(span('new', 99.99, 101, 9), span('own', 100.01, 100.02, 5)),
    undefined,
  ],
  ['later data of the restored history', { far: one(early) }, one(late), 'a'],
  ['earlier data of it', { far: one(late) }, one(early), undefined],
  ['a later history', { far: one(late) }, one(child()), 'b'],
  [
    'expiring changes of an older history',
    { far: one(child({ isRestored: false })) },
    one(child({ isRestored: false }), changesOnly),
    undefined,
  ],
  ['an ancestor', { far: one(child()) }, one(late), undefined],
  ['a history that the restored one does not continue', { far: one(child({ isRestored: false })) }, one(late), 'a'],
])('a corrected store shows %s', async (_, before, corrected, missed) => {
  const { rebuild } = await startThenCorrect(before, corrected);
  expect(rebuild.status?.firstStart?.missed?.clusterId).toBe(missed);
});

test('missed data outlast their store, until the printed annotation accepts exactly that loss', async () => {
  const { rebuild, settle, trouble } = await startThenCorrect({}, one(late));
  const stores = rebuild.stores.splice(0);
  rebuild.annotations = { 'raftsman.dev/accept-loss': 'true' };
  await settle(120);
  rebuild.annotations = { 'raftsman.dev/accept-loss': /accept-loss=([\w-]+)/.exec(trouble()!.choices![0]!)![1]! };
  rebuild.stores = stores;
  await settle(3601, { s: one(late) });
  expect(trouble()).toBeUndefined();
  await settle(86_401, { far: one(child()) });
  expect(trouble()?.command).toBe('kubectl raftsman restore c -n default last moment --store far --cluster-id b');
});

test.each([
  ['of the missed data', { clusterId: 'a', revision: 40 }, false],
  ['of the data that it started with', { clusterId: 'a', revision: 20 }, true],
  ['of its own past', { clusterId: 'new', revision: 1e9 }, true],
])('after a restore %s', async (_, archive, isStillMissed) => {
  const { rebuild, settle, trouble } = await startThenCorrect({ far: one(early) }, one(late));
  const restore = restoreOf(
    { snapshotName: 'n' },
    { archive, conditions: [condition('Complete', 'True', 'Succeeded')] },
  );
  rebuild.restores = [restore];
  rebuild.status = {
    ...rebuild.status,
    pastRestores: [{ uid: restore.metadata.uid, time: timestamp(now), lineage: 2, from: {} } as never],
  };
  await settle(120);
  expect(trouble() !== undefined).toBe(isStillMissed);
});

test('unchanged stores are asked again after an hour and after a day, and then rest', async () => {
  const { rebuild, settle } = begin({});
  await settle(0);
  rebuild.start();
  const counts = [];
  for (const seconds of [60, 3600, 7200, 86_400, 9e6]) {
    await settle(seconds);
    counts.push(rebuild.done.filter(({ kind }) => kind === 'createJob').length);
  }
  expect([counts, rebuild.observe().backups.jobs]).toEqual([[3, 6, 6, 9, 9], []]);
});

test("stores are asked only once after that hour, also if the API server's clock is behind", async () => {
  const { rebuild, settle } = begin({});
  await settle(0);
  rebuild.start();
  rebuild.apiBehindMs = 30_000;
  for (const seconds of [3600, 3605, 3610]) await settle(seconds);
  expect(rebuild.done.filter(({ kind }) => kind === 'createJob')).toHaveLength(6);
});
