/** A new cluster that sets nothing. Its policy writes to `s`, and copies to `far`. */

import { expect, test } from '@jest/globals';
import { findCondition } from '../../../src/api/conditions.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { HistorySpan } from '../../../src/archives/contract/found-backups.ts';
import { FirstSights } from '../../../src/operator/clusters/managed/auto-restore/observe-backups.ts';
import { planCluster } from '../../../src/operator/clusters/managed/cluster-plan.ts';
import { missedData } from '../../../src/operator/health/findings/histories.ts';
import { nameEmptyStart } from '../../../src/operator/resources/labels.ts';
import { dataOutlive } from '../../../src/operator/resources/tls/ca-seed.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { checkHealth } from '../../../src/tools/plugin/check/present.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { clusterOf, condition, now, policyOf, snapshotOf, storeOf } from '../resources/objects.ts';
import { type Answer, Rebuild } from './rebuild.ts';

type Answers = Readonly<Record<string, Answer | 'absent' | 'not ready'>>;

const acceptThis = { 'raftsman.dev/accept-loss': nameEmptyStart(clusterOf('c')) };
const START_EMPTY = `kubectl annotate raftcluster c -n default --overwrite ${Object.entries(acceptThis)[0]!.join('=')}`;
const RESTORE = 'kubectl raftsman restore c -n default last moment --store s';
const acceptAll = { 'raftsman.dev/accept-loss': 'all' };

const after = (seconds: number) => new Date(now.getTime() + seconds * 1000);
const span = (id: string, revision: number, more: Partial<HistorySpan> = {}): HistorySpan => ({
  id,
  from: after(-9000).getTime(),
  until: after(-3600).getTime(),
  revision,
  ...more,
});
const backup = (history: HistorySpan): Answer => ({
  kind: 'One',
  clusterId: history.id,
  datedAt: history.until,
  writtenAt: history.until,
  spans: [history],
});
const unclear = (more: object): Answer => ({ kind: 'Unclear', why: 'doubt', histories: [], spans: [], ...more });
const [written, blank] = [backup(span('a', 40)), backup(span('b', 1))];
const denied: Answer = { kind: 'Denied', why: 'may not list' };
const policy = policyOf({ copies: [{ storeName: 'far' }] }, undefined, { creationTimestamp: timestamp(now) });

function begin(answers: Answers, policies = [policy], autoRestore?: object) {
  const rebuild = new Rebuild(autoRestore, policies, timestamp(now));
  rebuild.stores = ['s', 'far']
    .filter((name) => answers[name] !== 'absent')
    .map((name) => storeOf(name, answers[name] !== 'not ready'));
  const settle = (seconds: number) =>
    rebuild.settle(after(seconds), (name) => (answers[name] ?? { kind: 'None' }) as Answer);
  const outcome = async (seconds: number) => {
    const { conditions } = await settle(seconds);
    if (rebuild.done.some(({ kind }) => kind === 'createRestore')) return 'restores';
    return rebuild.done.some(({ kind }) => kind === 'apply')
      ? 'empty'
      : findCondition(conditions, 'Progressing')!.reason;
  };
  const readScreen = (seconds: number) => {
    const time = after(seconds).getTime();
    const details = clusterDetails(rebuild.observe().cluster, { runs: [], policies: [], stores: rebuild.stores }, time);
    const screen = { columns: 500, toned: (_: unknown, text: string) => text, formatCommand: String };
    return clusterLines(details, time, screen, []).map((line) => line.trim());
  };
  const listEvents = () =>
    rebuild.done.flatMap((action) => (action.kind === 'event' ? `${action.event.type} ${action.event.reason}` : []));
  return { rebuild, settle, outcome, readScreen, listEvents };
}

test.each<[string, Answers, string]>([
  ['empty stores', {}, 'empty'],
  ['a backup', { s: written }, 'BackupFound'],
  ['a backup in the copy alone', { far: written }, 'BackupFound'],
  ['a backup without writes', { s: blank }, 'empty'],
  ['two histories without writes', { s: unclear({ spans: [span('b', 1), span('c', 1)] }) }, 'empty'],
  ['writes beside a backup without any', { s: blank, far: written }, 'BackupFound'],
  [
    'a cold archive beside one without writes',
    { s: unclear({ spans: [span('b', 1)], unknownUntil: 1 }) },
    'BackupUnclear',
  ],
  ['changes that may not be listed', { s: unclear({ spans: [span('b', 1)], lacksChanges: true }) }, 'BackupUnclear'],
  ['changes without a snapshot', { s: unclear({ spans: [span('a', 40, { lacksSnapshot: true })] }) }, 'BackupUnclear'],
  ['a store that may not list', { s: denied }, 'empty'],
  ['the same, with a backup in the copy', { s: denied, far: written }, 'BackupFound'],
  ['a store that does not exist', { s: 'absent' }, 'StoreNotFound'],
  ['a store that is not ready', { s: 'not ready' }, 'StoreNotReady'],
  ['a Job that fails', { s: 'fails' }, 'StoreNotListed'],
  ['a Job that hangs', { s: 'hangs' }, 'StoreNotListed'],
  ['a silent copy of an empty store', { far: 'fails' }, 'StoreNotListed'],
])('%s', async (_, answers, expected) => {
  const { rebuild, settle, outcome, readScreen } = begin(answers);
  await settle(0);
  await settle(110);
  expect(await outcome(150)).toBe(expected);
  expect(rebuild.status?.firstStart !== undefined).toBe(expected === 'empty');
  if (expected === 'empty') return;
  expect(rebuild.status?.health?.state).toBe('NeedsYou');
  // `kubectl get` shows this one without any explanation.
  expect(rebuild.status?.health?.command).not.toBe(START_EMPTY);
  // A silent store may have the data, so its only cure is the repair.
  for (const words of [findCondition(rebuild.status?.conditions, 'Ready')!.message, readScreen(150)])
    expect(words.includes(START_EMPTY)).toBe(!expected.startsWith('StoreNot'));
  rebuild.annotations = acceptThis;
  expect([await outcome(151), rebuild.status?.autoRestore]).toEqual(['empty', undefined]);
});

test.each([
  ['its policy', undefined, 'raftsnapshotpolicy p'],
  ['spec.autoRestore', { storeName: 's' }, 'raftcluster c'],
])('a new cluster names a store that %s misspells, and the command edits that', async (_, autoRestore, object) => {
  const { rebuild, settle } = begin({ s: 'absent' }, [policy], autoRestore);
  await settle(0);
  await settle(150);
  const command = `kubectl edit ${object} -n default`;
  expect(rebuild.status?.health).toEqual({ state: 'NeedsYou', summary: 'Store s does not exist', command });
});

test('check leads from its words to the repair of a silent store', async () => {
  const { rebuild, settle } = begin({ s: 'absent' });
  await settle(0);
  await settle(150);
  const related = { runs: [], policies: [], stores: rebuild.stores };
  const details = clusterDetails(rebuild.observe().cluster, related, after(150).getTime());
  expect(checkHealth({ details }, {})?.advice).toContain("names it. Apply the store's manifest, or correct its name:");
});

test.each(['absent', 'not ready', 'fails'] as const)(
  'with autoRestore, no screen advises an empty start beside a store: %s',
  async (answer) => {
    const { rebuild, settle, readScreen } = begin({ s: answer }, [policy], { storeName: 's', mode: 'Automatic' });
    for (const seconds of [0, 110, 150]) await settle(seconds);
    expect(rebuild.status?.health?.state).toBe('NeedsYou');
    expect(JSON.stringify([rebuild.status, readScreen(150)])).not.toContain('accept-loss');
  },
);

test('the next step beside a backup is its restore, and no seed of the CA is kept', async () => {
  const { rebuild, settle, readScreen } = begin({ s: written });
  expect((await settle(0)).health).toEqual({ state: 'NeedsYou', summary: 'It waits for its data', command: RESTORE });
  expect(readScreen(0).filter((line) => line.startsWith('kubectl'))).toEqual([RESTORE, START_EMPTY]);
  expect(
    dataOutlive(clusterOf('c', { storage: { size: '1Gi', retention: { whenDeleted: 'Delete' } } }, rebuild.status)),
  ).toBe(false);
});

test('a store that may not list gets a warning, unless a RaftSnapshot shows that it has data', async () => {
  const passing = begin({ s: denied });
  await passing.settle(0);
  expect(passing.listEvents()).toContain('Warning StartedEmpty');
  const knowing = begin({ s: denied });
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  knowing.rebuild.snapshots = [
    snapshotOf('n', {}, { conditions, completionTime: timestamp(now), key: 'a.snap', revision: 7 }),
  ];
  expect(await knowing.outcome(0)).toBe('StoreNotListed');
});

test.each([
  ['Automatic', { storeName: 's' }],
  ['whenEmpty: Wait', { storeName: 's', whenEmpty: 'Wait' }],
])('the annotation also wins over %s', async (_, autoRestore) => {
  const { rebuild, outcome } = begin({ s: written }, [policy], autoRestore);
  rebuild.annotations = acceptAll;
  expect(await outcome(0)).toBe('empty');
});

test('it waits while a policy may still come, and no longer', async () => {
  const { rebuild, outcome, listEvents, readScreen } = begin({ s: written }, []);
  rebuild.policiesDueInMs = 700;
  expect([await outcome(1), rebuild.status?.autoRestore]).toEqual(['LookingForBackup', undefined]);
  expect(planCluster(rebuild.observe(), after(1)).requeueAfterMs).toBe(700);
  rebuild.policiesDueInMs = 0;
  expect([await outcome(2), rebuild.status?.firstStart]).toEqual(['empty', { time: timestamp(after(2)), stores: [] }]);
  expect(listEvents()).toEqual(['Normal Created']);
  expect(readScreen(2).join('\n')).not.toContain('started empty');
});

test('the empty store of the first policy does not end that wait', async () => {
  const { rebuild, outcome } = begin({ s: written }, [policyOf({ storeName: 'far' })]);
  rebuild.policiesDueInMs = 700;
  expect(await outcome(1)).toBe('LookingForBackup');
  rebuild.policies.push(policy);
  rebuild.policiesDueInMs = 0;
  expect(await outcome(2)).toBe('BackupFound');
});

const later = backup(span('a', 50, { until: after(-1800).getTime() }));
const automatic = { storeName: 's', mode: 'Automatic' };

/** Only `s` is named, and only by `autoRestore`. */
function besideUnnamed(answers: Answers, autoRestore?: object) {
  const scene = begin(answers, [], autoRestore);
  scene.rebuild.others = ['far'];
  return scene;
}

test.each<[string, Answers, object | undefined, string]>([
  ['nothing', {}, undefined, 'empty'],
  ['a backup', { far: written }, undefined, 'BackupFound'],
  ['a backup without writes', { far: blank }, automatic, 'empty'],
  ['the only backup', { far: written }, automatic, 'BackupFound'],
  ['the only backup with writes', { s: blank, far: written }, automatic, 'BackupFound'],
  ['later data than the named one', { s: written, far: later }, automatic, 'BackupFound'],
  ['the same data', { s: written, far: written }, automatic, 'restores'],
  ['an older history', { s: later, far: backup(span('z', 9)) }, automatic, 'restores'],
  ['an archive that cannot be read', { far: unclear({ unknownUntil: 1 }) }, undefined, 'BackupUnclear'],
  ['a fault', { far: 'not ready' }, undefined, 'empty'],
  ['a Job that fails', { s: written, far: 'fails' }, automatic, 'restores'],
  ['no right to list', { far: denied }, automatic, 'empty'],
])('a store that nothing names has %s', async (_, answers, autoRestore, expected) => {
  const { rebuild, outcome } = besideUnnamed(answers, autoRestore);
  expect(await outcome(0)).toBe(expected);
  if (expected === 'BackupFound')
    expect(rebuild.status?.commands?.find((command) => command.includes(' restore '))).toBe(
      RESTORE.replace(/s$/, 'far'),
    );
});

test.each([
  ['its Job', true],
  ['its first check', null],
])('it waits 30 seconds for %s, and then says that it had no answer', async (_, ready) => {
  const { rebuild, outcome, listEvents } = besideUnnamed({ far: 'hangs' });
  rebuild.stores = [storeOf('far', ready)];
  rebuild.answerDueInMs = 900;
  expect(await outcome(29)).toBe('LookingForBackup');
  expect(planCluster(rebuild.observe(), after(29)).requeueAfterMs).toBe(900);
  rebuild.answerDueInMs = 0;
  expect([await outcome(30), listEvents()]).toEqual(['empty', expect.arrayContaining(['Warning StartedEmpty'])]);
});

test('a RaftSnapshot answers for such a store if its Job is slow', async () => {
  const { rebuild, outcome } = besideUnnamed({ far: 'hangs' });
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  const status = {
    conditions,
    startTime: timestamp(after(-901)),
    completionTime: timestamp(after(-900)),
    key: 'a.snap',
    revision: 7,
    clusterId: 'a',
  };
  rebuild.snapshots = [snapshotOf('n', { storeName: 'far' }, status)];
  rebuild.answerDueInMs = 0;
  expect(await outcome(30)).toBe('BackupFound');
});

test.each(['hangs', 'fails', 'not ready', 'absent'] as const)(
  'a backup that was offered still holds the cluster if its store then %s',
  async (fate) => {
    const answers: Record<string, Answers[string]> = { far: written };
    const { rebuild, outcome } = besideUnnamed(answers);
    expect(await outcome(0)).toBe('BackupFound');
    answers['far'] = fate;
    rebuild.stores = fate === 'absent' ? [] : [storeOf('far', fate !== 'not ready')];
    rebuild.answerDueInMs = 0;
    expect([await outcome(700), await outcome(900)]).toEqual(['BackupFound', 'BackupFound']);
    expect(findCondition(rebuild.status?.conditions, 'Ready')!.message).toContain('gives no answer now');
  },
);

test('an unnamed store that can be written does not end a rehearsal', async () => {
  const fresh = backup(span('a', 40, { until: after(600).getTime() }));
  const { rebuild, outcome } = besideUnnamed({ s: fresh }, automatic);
  rebuild.stores = [storeOf('s', true, { s3: { bucket: 'snaps' }, readOnly: true }), storeOf('far')];
  expect(await outcome(601)).toBe('restores');
});

test.each<[string, Answers, object | undefined, string]>([
  ['no store', {}, undefined, 'NoBackupFound'],
  ['a wrong prefix', {}, automatic, 'NoBackupFound'],
  ['the backup of an empty start', { s: blank }, automatic, 'NoBackupFound'],
  ['a backup', { s: written }, automatic, 'restores'],
])('the seed of an earlier cluster, and %s', async (_, answers, autoRestore, expected) => {
  const { rebuild, outcome, readScreen } = begin(answers, [], autoRestore);
  rebuild.hasSeed = true;
  expect(await outcome(0)).toBe(expected);
  if (expected === 'restores') return;
  expect(rebuild.status).toMatchObject({ health: { state: 'NeedsYou' }, autoRestore: { askedTime: timestamp(now) } });
  expect(
    readScreen(0)
      .filter((line) => line.startsWith('kubectl'))
      .at(-1),
  ).toBe(START_EMPTY);
  rebuild.annotations = acceptThis;
  expect(await outcome(1)).toBe('empty');
});

test('beside a seed, the repair of a broken store that nothing names comes first', async () => {
  const { rebuild, settle } = besideUnnamed({ far: 'not ready' });
  rebuild.hasSeed = true;
  const { health, conditions } = await settle(0);
  expect(health?.command).toBe('kubectl describe raftsnapshotstore far -n default');
  expect(findCondition(conditions, 'Ready')!.message).toContain('Store far did not tell');
});

test('the printed annotation does not start the next cluster of this name empty', async () => {
  const { rebuild, outcome } = begin({ s: written });
  rebuild.annotations = {
    'raftsman.dev/accept-loss': nameEmptyStart(clusterOf('c', {}, undefined, { uid: 'earlier' })),
  };
  expect(await outcome(0)).toBe('BackupFound');
});

test.each(['SecretNotFound', 'EncryptionKeyNotFound'])(
  'with Wait and %s, it prints the saved Secrets',
  async (reason) => {
    const { rebuild, settle } = begin({}, [], { storeName: 's', whenEmpty: 'Wait' });
    rebuild.stores = [{ ...storeOf('s'), status: { conditions: [condition('Ready', 'False', reason)] } }];
    await settle(0);
    const command = 'kubectl create -f c-secrets.yaml -n default';
    expect((await settle(31)).health).toMatchObject({ state: 'NeedsYou', command });
  },
);

test('an encryption key that opens no archive is repaired first', async () => {
  const { rebuild, settle } = begin({ s: unclear({ unknownUntil: 1 }) });
  const conditions = [condition('Ready', 'True', 'Reachable'), condition('Decrypts', 'False', 'KeyReplaced')];
  rebuild.stores[0] = { ...storeOf('s'), status: { conditions } };
  const { health, commands } = await settle(0);
  expect([health?.command, commands?.at(-1)]).toEqual(['kubectl describe raftsnapshotstore s -n default', START_EMPTY]);
});

test('the time for an unnamed store begins when the cluster asks it', () => {
  let elapsed = 0;
  const sights = new FirstSights({ monotonic: () => elapsed });
  const look = (ms: number, status?: { autoRestore: object }) => {
    elapsed += ms;
    const cluster = clusterOf('c', {}, status);
    sights.note('default/c', cluster);
    return sights.answerDueInMs(cluster, 'far');
  };
  const asks = { autoRestore: {} };
  expect([look(0), look(60_000), look(10_000, asks), look(25_000, asks)]).toEqual([30_000, 30_000, 20_000, 0]);
});

test('each cluster of a name gets its two seconds, by a clock that is never set', () => {
  let elapsed = 5000;
  const sights = new FirstSights({ monotonic: () => elapsed });
  const look = (uid: string, ms: number) => {
    elapsed += ms;
    sights.note('default/c', clusterOf('c', {}, undefined, { uid }));
    return sights.policiesDueInMs('default/c');
  };
  expect([look('a', 0), look('a', 1500), look('a', 500), look('a', 9000), look('b', 0)]).toEqual([
    2000, 500, 0, 0, 2000,
  ]);
});

async function startBeforePolicy(answers: Answers, annotations = {}) {
  const scene = begin(answers, []);
  scene.rebuild.annotations = annotations;
  await scene.settle(0);
  scene.rebuild.start();
  scene.rebuild.annotations = {};
  scene.rebuild.policies = [policy];
  return scene;
}

test('a store that comes later is reported, until the annotation accepts that for good', async () => {
  const { rebuild, settle } = await startBeforePolicy({ s: written });
  expect((await settle(60)).firstStart?.missed).toMatchObject({ storeName: 's', clusterId: 'a' });
  expect(missedData.find(rebuild.observe().cluster)?.command).toBe(`${RESTORE} --cluster-id a`);
  rebuild.annotations = acceptAll;
  await settle(61);
  rebuild.annotations = {};
  expect((await settle(4000)).firstStart?.missed).toBeUndefined();
});

test('no data count as missed that a user has given up at the start, or has restored since', async () => {
  const accepted = await startBeforePolicy({ s: written }, acceptAll);
  expect((await accepted.settle(60)).firstStart).toMatchObject({ acceptedUntil: timestamp(now) });
  expect(accepted.rebuild.status?.firstStart?.missed).toBeUndefined();
  const { rebuild, settle } = await startBeforePolicy({ s: written });
  const from = { lineage: 1, revision: 1 };
  const pastRestores = [{ name: 'r', uid: 'r', time: timestamp(now), source: '', lineage: 2, from }];
  rebuild.status = { ...rebuild.status, pastRestores };
  expect((await settle(60)).firstStart).toBeUndefined();
});

test('a cluster that has formed without the record asks no store', async () => {
  const { rebuild, settle } = begin({ s: written });
  rebuild.start();
  const { firstStart, autoRestore } = await settle(0);
  expect([firstStart, autoRestore, rebuild.done.some(({ kind }) => kind === 'createJob')]).toEqual([
    undefined,
    undefined,
    false,
  ]);
});
