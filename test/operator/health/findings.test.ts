/** For every finding, a cluster that has it, and what each of the five readers does with it. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import type { Condition } from '../../../src/api/conditions.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { findingEntries } from '../../../src/operator/health/findings/list-findings.ts';
import { changesProblem } from '../../../src/operator/health/health.ts';
import { ACCEPT_KEY_DROP, FLEET, LEADER, SKIP_SNAPSHOTS } from '../../../src/operator/resources/labels.ts';
import { formatTimes } from '../../../src/operator/web-ui/browser/message-words.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { differing } from '../clusters/comparison/verdicts.ts';
import { afterKeyTrial, backup, marked, refuted } from '../resources/backups.ts';
import { clusterOf, condition, now, policyOf, restoreOf, snapshotOf, storeOf } from '../resources/objects.ts';
import { findBrokenRule } from './screen-rules.ts';
import { findContradiction, readScreens } from './screens.ts';

const ago = (minutes: number) => timestamp(new Date(now.getTime() - minutes * 60_000));
/** `Type Status Reason`, which has lasted for some minutes. */
const is = (words: string, minutes = 20, message = `${words} is the cause`): Condition => {
  const [type, status, reason] = words.split(' ') as [string, 'True', string];
  return { ...condition(type, status, reason, message), lastTransitionTime: ago(minutes) };
};
const member = (at: number, more = {}) => ({ name: `c-${at}`, id: `${at}a`, ready: true, node: `n${at}`, ...more });
const good = backup('good', 1);

const tableOf = <Id extends string>(rows: Record<Id, readonly [readers: string, scene: Scene]>) => rows;

interface Scene {
  readonly said?: readonly Condition[];
  readonly status?: object;
  readonly spec?: object;
  readonly metadata?: object;
  readonly runs?: readonly object[];
  readonly policies?: readonly object[];
  readonly stores?: readonly object[];
  readonly unattendedSince?: string;
}

function setUp({
  said = [],
  status,
  spec,
  metadata,
  runs = [],
  policies = [policy()],
  stores = [storeOf()],
  unattendedSince,
}: Scene) {
  const usual = [is('Ready True MembersReady'), is('BackedUp True SnapshotsGood')];
  const conditions = [...usual.filter(({ type }) => !said.some((one) => one.type === type)), ...said];
  const lastSnapshot = { name: 'good', time: ago(60) };
  const members = [0, 1, 2].map((at) => member(at));
  const whole = { formed: true, clusterId: 'cafe', members, lastSnapshot, conditions, ...status };
  const around = { runs: [good, ...runs], policies, stores, unattendedSince };
  return [clusterOf('c', spec, whole, metadata), around as never, now.getTime()] as const;
}

function policy(said: readonly Condition[] = [], spec = {}, status = {}, metadata = {}) {
  return policyOf(spec, { conditions: [...said], ...status }, metadata);
}

const run = (reason: string, minutes: number, spec = {}) =>
  snapshotOf('n', spec, { conditions: [is(`Complete False ${reason}`)] }, { creationTimestamp: ago(minutes) });
const restore = (status: object) => {
  const made = restoreOf({ snapshotName: 'good' }, status);
  return { ...made, spec: { ...made.spec, target: { cluster: { name: 'c' } } } };
};
const lost = (more = {}): Scene => ({
  said: [is('Available False QuorumLost')],
  status: { quorumLoss: { message: 'no majority', members: [{}, {}, {}], ...more } },
});
const alarm = (type: string): Scene => ({
  status: { alarms: [{ type, member: 'c-0', message: `${type} is raised` }] },
});
const starting = (minutes: number, message?: string) => [
  is('Ready False MembersNotReady', minutes),
  is('Progressing True ScaleUp', minutes, message),
];
const beating = (words: string, minutes: number) => policy([is(words, minutes)], { heartbeat: { secretName: 'h' } });
const spread = { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, minDomains: 2, whenUnsatisfiable: 'DoNotSchedule' };
const otherWriter = { clusterId: 'beef', time: ago(5) };
const withOtherWriter = (spec = {}) => {
  const store = storeOf('s', true, { s3: { bucket: 'b' }, ...spec });
  return { ...store, status: { ...store.status, unrecorded: [{ clusterName: 'c', earlier: 0, otherWriter }] } };
};
const hint = 'kubectl get pods';
const failed = { completionTime: ago(1), conditions: [is('Complete False Failed')] };
const earlier = {
  clusterId: 'old',
  keys: 3,
  startTime: '2020-01-01T00:00:00Z',
  completionTime: '2020-01-01T00:00:00Z',
};

const withoutOldKey = (options: Parameters<typeof afterKeyTrial>[2]): Scene => {
  const { snapshots, store } = afterKeyTrial([backup('old', 9), good], { old: 'k' }, options);
  return { runs: snapshots.slice(0, 1), stores: [store] };
};

/** HEALTH, the heartbeat, whether `status` and the web UI show it, and the line of `check` with its result. */
// biome-ignore format: a table
const cases = tableOf({
  OperatorAway: ['NeedsYou silent status web health:Problem', { unattendedSince: ago(3) }],
  NamespaceCopy: ['NeedsYou silent status web health:Problem', { said: [is('Stalled True CopyOfAnotherNamespace')] }],
  RestoreStuck: ['Down silent status web member:Problem', { said: [is('Available False Restoring')] }],
  MajorityLost: ['Down silent status web member:Problem', lost()],
  AllDisksLost: ['Down silent status web member:Problem', lost({ allDataLost: true })],
  OutOfResources: ['Down silent status web member:Problem', lost({ lack: 'Memory' })],
  OnlyMemberDown: ['Down silent status web member:Problem', lost({ members: [{}] })],
  Full: ['Down silent status web member:Problem', alarm('NoSpace')],
  Alarm: ['Down silent status web member:Problem', alarm('Corrupt')],
  ServesNoClient: ['Down silent status web member:Problem', { said: [is('Available False NoLeader')] }],
  MembersUnseen: ['NeedsYou silent status web health:Problem', { said: [is('Progressing False MembersUnseen')] }],
  ClaimDeleted: ['NeedsYou silent status web member:Problem', { status: { members: [member(0), member(1), member(2, { claimDeletedTime: ago(1) })] } }],
  Diverged: ['NeedsYou silent status web agreement:Problem', { status: { members: [member(0), member(1), member(2, { ready: false, diverged: true })] } }],
  MembersNotServing: ['NeedsYou silent status web health:Problem', { said: [is('Degraded True MembersNotReady')] }],
  // The operator sees all objects, so the heartbeat never has this one.
  Recorded: ['NeedsYou sent status web health:Problem', { status: { health: { state: 'NeedsYou', summary: 'A backup is bad', about: 'RaftSnapshot/x', command: hint } } }],
  NoOperator: ['NeedsYou silent status web health:Problem', { status: { conditions: undefined } }],
  CertificatesFaulty: ['NeedsYou silent status web health:Problem', { said: [is('CertificatesReady False Expired')] }],
  UsersFaulty: ['NeedsYou silent status web health:Problem', { said: [is('UsersReady False RootSecretRequired')] }],
  WrongUnit: ['NeedsYou silent status web health:Problem', { spec: { podTemplate: { resources: { limits: { memory: '512m' } } } } }],
  TightSpread: ['NeedsYou silent status web health:Problem', { spec: { podTemplate: { topologySpreadConstraints: [spread] } }, status: { members: [member(0), member(1), member(2, { node: 'n1' })] } }],
  Stalled: ['NeedsYou silent status web health:Problem', { said: [is('Stalled True VersionRefused')] }],
  PausedNotReady: ['NeedsYou silent status web health:Problem', { said: [is('Ready False MembersNotReady'), is('Progressing False Paused')] }],
  Standstill: ['NeedsYou silent status web health:Problem', { said: starting(11) }],
  MissedData: ['NeedsYou silent status web health:Problem', { status: { firstStart: { time: ago(9), stores: [], missed: { storeName: 's', clusterId: 'old', time: ago(30) } } } }],
  DataDiffer: ['NeedsYou silent status web agreement:Problem', { status: differing(['c-1']) }],
  UnprovenStart: ['NeedsYou silent status web health:Problem', { runs: [restore(failed)], status: { autoRestore: { from: { restoreUid: restore(failed).metadata.uid } } } }],
  ClientsRefused: ['NeedsYou silent status web health:Problem', { status: { clientCertificates: { refused: [{ address: '10.0.0.9', reason: 'expired' }] } } }],
  NearQuota: ['NeedsYou silent status web health:Problem', { policies: [policy([is('Degraded True DataFillQuota')])] }],
  Undersized: ['NeedsYou silent status web health:Problem', { said: [is('Undersized True MemoryLow')] }],
  SettingIgnored: ['NeedsYou silent status web health:Problem', { spec: { engine: { type: 'Embedded', etcd: { users: { enabled: true } } } } }],
  RunNeedsYou: ['NeedsYou silent status web health:Problem', { runs: [restore({ conditions: [is('Complete False VolumesTooSmall')] })] }],
  EncryptionKeyGone: ['NeedsYou silent status web data:Problem', withoutOldKey({})],
  BackupLost: ['NeedsYou silent status web data:Problem', { said: [is('BackedUp False BackupLost')] }],
  StoreReadOnly: ['NeedsYou silent status web data:Problem', { said: [is('BackedUp False StoreReadOnly')] }],
  BackupsFail: ['NeedsYou silent status web data:Problem', { said: [is('BackedUp False RunsFail')] }],
  BackupOverdue: ['NeedsYou silent status web data:Problem', { status: { snapshotDueTime: ago(61) } }],
  ArchiveBad: ['NeedsYou silent status web data:Problem', { runs: [refuted(backup('bad', 2))] }],
  ArchiveMissing: ['NeedsYou sent status web data:Problem', { runs: [marked(backup('gone', 2), 'Missing')] }],
  PolicyFails: ['NeedsYou silent status web health:Problem', { policies: [policy([is('Copied False CopiesFail')])] }],
  ChangesNotArchived: ['NeedsYou silent status web data:Problem', { policies: [policy([is('ChangesArchived False JobRefused')], { changes: {} })] }],
  SnapshotNeedsYou: ['NeedsYou silent status web health:Problem', { runs: [run('JobStarting', 11)] }],
  SecondWriter: ['NeedsYou sent status web archives:Problem', { stores: [withOtherWriter()] }],
  HeartbeatFails: ['NeedsYou sent status web heartbeat:Problem', { policies: [beating('Heartbeat False HeartbeatFailed', 15)] }],
  Changing: ['Changing silent status web -', { said: starting(1) }],
  AwaitsSilence: ['Changing silent status web -', { said: [is('Ready False StoreNotQuiet', 1, `type: ${hint}`), is('Progressing False StoreNotQuiet', 1, `type: ${hint}`)], status: { advice: [{ condition: 'Progressing', words: 'type', steps: [{ command: hint }] }] } }],
  TakingBackup: ['Changing silent status web -', { status: { lastSnapshot: undefined }, runs: [run('Running', 1)] }],
  Hibernated: ['Hibernated silent status web -', { spec: { replicas: 0 } }],
  NotBackedUpYet: ['Healthy silent - - -', { said: [is('BackedUp Unknown NoSnapshotYet')] }],
  KeysDropped: ['Healthy sent status web keys:Note', { policies: [policy([], {}, { keyDrops: [{ snapshotName: 'good', time: ago(9), keysBefore: 300, keysAfter: 1, revision: 5 }] })] }],
  HeartbeatNotSent: ['Healthy sent status web heartbeat:Problem', { policies: [beating('Heartbeat False HeartbeatFailed', 14)] }],
  // Both screens list each RaftClient with its reason instead.
  NoClientReady: ['Healthy sent - - clients:Note', { status: { clients: { total: 1, ready: 0, listed: [] } } }],
  RootPassword: ['Healthy sent status web -', { said: [is('UsersReady True Enabled', 1, `users are on; its Secret is wrong: ${hint}`)], status: { advice: [{ condition: 'UsersReady', words: 'its Secret is wrong', steps: [{ command: hint }] }] } }],
  LostHistory: ['Healthy sent status web history:Note', { runs: [backup('old', 9, { status: earlier })] }],
  OldEncryptionKeyGone: ['Healthy sent status web -', withoutOldKey({ entries: ['new'], isFirst: true })],
  CertificatesEnd: ['Healthy sent status web -', { status: { clientCertificates: { expiringUsers: ['shop'] } } }],
  OpenWatches: ['Healthy sent status web -', { status: { openWatches: { pods: ['uid'] } } }],
  Crowded: ['Healthy sent status web -', { status: { members: [member(0), member(1), member(2, { node: 'n1' })] } }],
  MemberRemark: ['Healthy sent status web -', { status: { members: [member(0), member(1), member(2, { message: 'it is slow' })] } }],
  RunOpen: ['Healthy sent status web -', { runs: [run('JobStarting', 1)] }],
  Progress: ['Healthy sent status web -', { said: [is('Progressing False OutsideWindow')] }],
  LeaderAsked: ['Healthy sent status web -', { metadata: { annotations: { [LEADER]: 'c-1' } } }],
  BurstSchedule: ['Healthy sent status web -', { policies: [policy([], { schedule: '* 3 * * *' })] }],
  PolicyRemark: ['Healthy sent status web -', { policies: [policy([is('Ready False ClusterNotReady')])] }],
  StoreRemark: ['Healthy sent status web -', { stores: [storeOf('s', false)] }],
  SnapshotRemark: ['Healthy sent status web -', { runs: [snapshotOf('n', {}, failed)] }],
});

/** The text of a template of lit-html, without a browser. */
function flatten(part: unknown): string {
  if (Array.isArray(part)) return part.map(flatten).join('');
  const { strings, values } = Object(part) as { strings?: string[]; values?: unknown[] };
  if (strings && values) return strings.map((text, at) => text + flatten(values[at])).join('');
  // The directive `repeat` has its items first, and their template last.
  if (Array.isArray(values?.[0])) return flatten(values[0].map(values.at(-1) as () => unknown));
  return typeof part === 'string' ? part : '';
}

// The type checker knows the browser's types only in that folder.
const view = '../../../src/operator/web-ui/browser/cluster-view.ts';
const { clusterView } = await import(view);
// The timeline is drawn for the width of the window.
Object.assign(globalThis, { document: { documentElement: { clientWidth: 1280 } } });
const showPage = (details: object) =>
  ['overview', 'snapshots', 'policies', 'clients']
    .map((tab) => flatten(clusterView(details, tab, { now: now.getTime(), choice: {}, forbidden: [] })))
    .join('');

test('each entry has its place in the order, and a case here', () => {
  const files = globSync(join(import.meta.dirname, '../../../src/operator/health/findings/*.ts'));
  const defined = files.flatMap((file) => readFileSync(file, 'utf8').match(/= define(Finding|Trouble)\(\{/g) ?? []);
  expect(new Set(findingEntries).size).toBe(defined.length);
  expect(findingEntries.map(({ id }) => id).sort()).toEqual(Object.keys(cases).sort());
});

test.each(Object.entries(cases))('%s', (id, [expected, scene]) => {
  const { health, details, status, check, silence } = readScreens(...setUp(scene));
  const finding = details.findings.find((one) => one.id === id);
  expect(finding).toMatchObject({ id });
  const isState = finding!.health !== 'none';
  const words = (isState ? finding!.title : finding!.message || finding!.title).replace(/^not sent by /, '');
  // The web UI may give a sentence a paragraph of its own.
  const shows = (name: string, text: string) =>
    formatTimes(words)
      .toLowerCase()
      .split('. ')
      .every((part) => formatTimes(text).toLowerCase().includes(part))
      ? name
      : '-';
  const line = finding!.check === 'none' ? undefined : finding!.check;
  const ofCheck = line ? `${line}:${check.lines[line]?.result}` : '-';
  const readers = [
    health.state,
    silence ? 'silent' : 'sent',
    shows('status', status),
    shows('web', showPage(details)),
    ofCheck,
  ];
  expect(readers.join(' ')).toBe(expected);
  if (id !== 'Recorded') expect(findContradiction(...setUp(scene))).toBeUndefined();
});

test('a cluster in good order has no finding, and its heartbeat is sent', () => {
  const { details, silence, check } = readScreens(...setUp({}));
  expect([details.findings, silence, check.lines.health]).toEqual([[], undefined, undefined]);
});

const restored = { restoredFrom: { storeName: 's', key: 'k' } };
const begun = { firstSnapshotFor: 'c/s' };
const awaitsPod = (minutes: number) => policy([is('ChangesArchived Unknown Starting', minutes)], { changes: {} });
test.each([
  ['Changing', 'a restore has just ended', 1, restored, policy()],
  ['Changing', 'the pod for changes starts', 1, {}, awaitsPod(1)],
  ['NeedsYou', 'that has lasted too long', 11, restored, awaitsPod(11)],
  [
    'NeedsYou',
    'the policy owes none after its restore',
    1,
    restored,
    policy([], {}, { ...begun, restoredClusterId: 'cafe' }),
  ],
  ['NeedsYou', 'the policy is suspended', 1, restored, policy([], { suspend: true })],
  ['Changing', 'the policy is about to take its first', 1, {}, policy()],
  ['NeedsYou', 'the first does not begin', 11, {}, policy()],
  ['NeedsYou', 'the policy only follows its schedule', 1, {}, policy([], {}, begun)],
])('a cluster without a snapshot is %s if %s', (state, _, minutes, status, one) => {
  const said = [is('Available True QuorumServes', minutes), is('BackedUp Unknown NoSnapshotYet')];
  const scene = setUp({ said, status: { ...status, lastSnapshot: undefined }, policies: [one] });
  expect(readScreens(...scene).health.state).toBe(state);
  expect(findContradiction(...scene)).toBeUndefined();
});

test('a rebuild that waits for the old cluster still shows the command that shortens the wait', () => {
  const { health, status } = readScreens(...setUp(cases.AwaitsSilence[1]));
  expect([health.command, status.split(hint).length]).toEqual([hint, 2]);
});

test('after a drain, status names replace, but the column does not', () => {
  const message = "1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity";
  const members = [member(0), member(1, { ready: false, obstacle: 'Unschedulable', message }), member(2)];
  const said = [is('Available True QuorumServes'), is('Degraded True MembersNotReady')];
  const { health, status } = readScreens(...setUp({ said, status: { members } }));
  expect(health.command).toBe('kubectl describe pod c-1 -n default');
  expect(status).toContain('on another node:\n  kubectl raftsman replace c -n default c-1');
});

test('lost keys are in the column WHY, and in the list of clusters', () => {
  const { health, listed } = readScreens(...setUp(cases.KeysDropped[1]));
  const expected = { state: 'Healthy', summary: 'Many keys are gone' };
  expect([health, listed]).toEqual([expected, expect.objectContaining(expected)]);
  expect(changesProblem(policy(), policy([is('KeysDropped True SnapshotHeld')]))).toBe(true);
});

test('an acceptance of lost keys that is no time is named', () => {
  const { status } = cases.KeysDropped[1].policies![0] as { status: object };
  const policies = [policy([], {}, status, { annotations: { [ACCEPT_KEY_DROP]: 'true' } })];
  expect(readScreens(...setUp({ policies })).status).toContain('has no effect, because its value is not a time');
});

test.each(['0 3 * * *', '* * * * *', '*/5 3 * * *', '@daily'])('the schedule %s gets no note', (schedule) => {
  expect(readScreens(...setUp({ policies: [policy([], { schedule })] })).details.findings).toEqual([]);
});

test.each([
  [[], 'kubectl explain raftsnapshotstore.spec'],
  [[storeOf()], 'kubectl raftsman snapshot c -n default'],
])('the advice for a first backup runs with the stores that exist (%#)', (stores, command) => {
  const { details } = readScreens(...setUp({ status: { lastSnapshot: undefined }, policies: [], stores }));
  expect(details.command).toBe(command);
});

test.each([
  ['NeedsYou', 'production, and clients write', {}],
  ['Healthy', 'a cluster at rest', { revision: 7 }],
  ['Healthy', 'a rehearsal, and clients write', { clusterId: 'beef' }],
])('HEALTH is %s if the overlay for a rehearsal is on %s', (state, _, more) => {
  const lastSnapshot = { name: 'last', time: ago(30) };
  const scene = setUp({
    status: { conditions: [is('Ready True MembersReady')], lastSnapshot, revision: 8, ...more },
    runs: [backup('last', 0.5, { status: { clusterId: 'cafe', revision: 7 } })],
    metadata: { annotations: { [SKIP_SNAPSHOTS]: 'true' } },
    policies: [policy([], { suspend: true })],
    stores: [storeOf('s', true, { s3: { bucket: 'b' }, readOnly: true })],
  });
  expect(readScreens(...scene).health.state).toBe(state);
  expect(findContradiction(...scene)).toBeUndefined();
});

/** For each two findings, their names and a cluster that has both. */
function listPairs(): [names: string, scene: Scene][] {
  const scenes = Object.entries(cases).flatMap(([id, [, scene]]) => (id === 'Recorded' ? [] : [[id, scene] as const]));
  return scenes.flatMap(([first, a], at) =>
    scenes.slice(at + 1).map(([second, b]): [string, Scene] => {
      const said = [
        ...(a.said ?? []).filter(({ type }) => !b.said?.some((one) => one.type === type)),
        ...(b.said ?? []),
      ];
      const runs = [...(a.runs ?? []), ...(b.runs ?? [])];
      return [`${first} and ${second}`, { ...a, ...b, said, runs, status: { ...a.status, ...b.status } }];
    }),
  );
}

test('no two screens contradict each other, whichever two findings a cluster has', () => {
  const contradictions = listPairs().flatMap(([names, scene]) => {
    const found = findContradiction(...setUp(scene));
    return found ? `${names}: ${found}` : [];
  });
  expect(contradictions).toEqual([]);
});

const readStatus = (scene: Scene) => readScreens(...setUp(scene)).status;

test('a diverged member comes before a spread that is only a risk', () => {
  const members = [member(0), member(1), member(2, { node: 'n1', ready: false, diverged: true })];
  const { details } = readScreens(...setUp({ ...cases.TightSpread[1], status: { members } }));
  expect(details.findings.map(({ id }) => id).filter((id) => id === 'Diverged' || id === 'TightSpread')).toEqual([
    'Diverged',
    'TightSpread',
  ]);
});

test('a failed update is told once, with the cure "change it back"', () => {
  const members = [member(0), member(1), member(2, { ready: false, obstacle: 'CannotStart', message: 'no such flag' })];
  const stalled = is(
    'Stalled True MemberNotReady',
    20,
    'c-2 does not serve: no such flag. Correct spec, or change it back',
  );
  const said = [is('Available True QuorumServes'), is('Degraded True MembersNotReady'), stalled];
  const scene = setUp({ said, status: { members, operation: { type: 'Update', member: 'c-2' } } });
  const { health, details } = readScreens(...scene);
  expect([health.command, details.troubles.length]).toEqual(['kubectl edit raftcluster c -n default', 1]);
});

test('a deleted or misspelt store is named once, and the cure edits the policy that its user wrote', () => {
  const policies = [
    policy(
      [is('Ready False StoreNotFound'), is('ChangesArchived False StoreNotFound')],
      { changes: {} },
      {},
      { labels: { [FLEET]: 'all' } },
    ),
  ];
  const { details } = readScreens(...setUp({ said: [is('BackedUp False StoreNotFound')], policies, stores: [] }));
  expect(details.troubles).toMatchObject([
    {
      title: 'Backups fail. Store s does not exist',
      message: expect.stringContaining("Apply the store's manifest, or correct its name"),
      command: 'kubectl edit raftsnapshotpolicy all -n default',
    },
  ]);
});

test('with all disks lost, status points to the restore that waits, and lists no data as kept', () => {
  const { said, status } = lost({ allDataLost: true });
  const keptAside = [{ lineage: 1, members: ['c-0'] }];
  const shown = readStatus({
    said,
    status: { ...status, keptAside },
    runs: [restore({ conditions: [is('Complete False StoreNotReady', 1)] })],
  });
  expect(shown).toContain(
    'is to bring the data back: Complete False StoreNotReady is the cause\n  kubectl describe raftrestore',
  );
  expect(shown).not.toMatch(/last moment|Kept/);
  expect(readStatus({ status: { keptAside } })).toContain('Kept aside');
  expect(readStatus({ status: { keptAside: [...keptAside, { lineage: 2, members: [] }] } })).not.toContain('Kept');
});

test('a change of labels is not called a growth of disks', () => {
  expect(readScreens(...setUp({ said: [is('Progressing True GrowDisk', 1)] })).health.summary).toBe(
    'Updating its disks',
  );
});

test('a cause comes before its effect, which gets only its title and its command', () => {
  const members = [member(0), member(1), member(2, { ready: false, message: 'it was killed' })];
  const { health, status, check } = readScreens(
    ...setUp({ ...cases.WrongUnit[1], said: [is('Degraded True MembersNotReady')], status: { members } }),
  );
  expect(health.summary).not.toBe('Not all members serve');
  expect(status).toContain(
    '\n\nNot all members serve\n  kubectl raftsman logs c -n default\nTo read more of this: kubectl raftsman check c',
  );
  expect(check.lines.health?.message).toContain('Not all members serve. c-2: it was killed');
});

/** A cluster whose condition `Progressing` advises these steps. `type`: the condition that repeats it. */
const advised = (type: string, reason: string, steps: readonly object[], more = {}): Scene => ({
  said: [is('Ready False Waits'), is(`Progressing False ${reason}`), is(`${type} True ${reason}`)],
  status: { advice: [{ condition: 'Progressing', words: 'only if you are sure', steps, ...more }] },
});
const removal = advised('Stalled', 'EngineChanged', [{ command: 'kubectl delete raftcluster c' }]);
const offers = [{ command: 'restore a' }, { command: 'restore b' }, { words: 'To compare:', command: 'snapshots' }];
const serving = [is('Available True QuorumServes'), is('Degraded True MembersNotReady')];
const withAbsent = (more: object): Scene => ({
  said: serving,
  status: { members: [member(0), member(1), member(2, { ready: false, ...more })] },
});
const noNode = { obstacle: 'Unschedulable', message: 'volume node affinity conflict, 1 node(s) were unschedulable' };

test.each([
  ['only if you are sure', removal],
  ['A restore gives up the writes', cases.MissedData[1]],
  ['Those last writes do not come back', cases.Diverged[1]],
  ['Unless you are defragmenting', withAbsent({ hungSince: ago(60) })],
])('a command that can do harm never stands without "%s"', (warning, scene) => {
  expect(readStatus({ ...scene, ...cases.WrongUnit[1] })).toContain(warning);
  expect(JSON.stringify(readScreens(...setUp(scene)).check.lines)).toContain(warning);
});

test('a cure that depends on a node stays below another trouble', () => {
  expect(readStatus({ ...withAbsent(noNode), ...cases.WrongUnit[1] })).toContain('If its node takes pods again');
});

test.each([
  ['on a dead node', { nodeSilent: true }, 'kubectl taint node n2'],
  ['whose pod does not end', { podStuck: true }, 'kubectl get node n2'],
  ['that no node fits', { obstacle: 'Unschedulable', message: 'Insufficient memory' }, 'kubectl describe pod c-2'],
  ['that has diverged', { diverged: true }, 'raftsman replace c -n default c-2'],
  ['that does not answer', { message: 'it does not answer' }, 'raftsman logs c'],
])('a full cluster whose higher quota waits for a member %s has the cure for that member', (_, fault, cure) => {
  const members = [member(0), member(1), member(2, { ready: false, ...fault })];
  const status = { ...alarm('NoSpace').status, members, sizeBytes: 1 };
  const said = [...serving, is('Ready False MembersNotReady')];
  // A policy still compares the data with the quota that the members report.
  for (const policies of [[policy()], [policy([is('Degraded True DataFillQuota')])]]) {
    const shown = readStatus({ said, status, policies });
    expect(shown).toContain(cure);
    expect(shown).toContain('It refuses writes until all members serve');
    expect(shown).not.toContain('raftsman compact');
  }
});

test('a full cluster below its quota needs no cure for a member that restarts', () => {
  const status = { ...alarm('NoSpace').status, members: [member(0), member(1, { ready: false })], sizeBytes: 1 };
  const said = [...serving, is('Ready False MembersNotReady', 0)];
  expect(readStatus({ said, status })).toContain('It refuses writes, although it is below its quota');
});

test.each([
  ['while a recovery runs', is('Available False Restoring', 9), false],
  ['just after it', is('Available True QuorumServes', 0), false],
  ['long after it', is('Available True QuorumServes', 9), true],
])('a Job that cannot read changes %s', (_, available, isTrouble) => {
  const policies = [policy([is('ChangesArchived False ClusterAway', 9)], { changes: {} })];
  const shown = readStatus({ said: [available], policies });
  expect(shown.includes('Changes are not archived')).toBe(isTrouble);
});

test('check does not put the words of one cure before the command of another', () => {
  const { check } = readScreens(...setUp({ ...removal, ...cases.WrongUnit[1] }));
  expect(check.lines.health?.message).not.toContain('only if you are sure');
});

test('check offers each of several backups', () => {
  const { check } = readScreens(...setUp(advised('Stalled', 'BackupUnclear', offers)));
  expect(check.lines.health).toMatchObject({
    advice: 'only if you are sure: restore a or restore b. To compare:',
    command: 'snapshots',
  });
});

const deniedStore = {
  ...storeOf('s', false, { s3: { bucket: 'b', credentialsSecret: { name: 'keys' } } }),
  status: { conditions: [is('Ready False AccessDenied', 20, 'check Secret default/keys')] },
};

test("the cure of a store's Secret does not displace the restores from other stores", () => {
  const showWith = (steps: readonly object[]) =>
    readStatus({
      ...advised('Reconciling', 'StoreNotReady', steps, { about: 'RaftSnapshotStore/s' }),
      stores: [deniedStore],
    });
  expect(showWith(offers)).toMatch(/sure:\n {2}restore a\n {2}restore b\n.*edit secret keys/s);
  expect(showWith(offers.slice(0, 1))).toMatch(/sure:\n {2}restore a\n.*edit secret keys/s);
});

test('both commands for missed data have a line to be copied from', () => {
  expect(readStatus(cases.MissedData[1])).toMatch(/\n {2}kubectl raftsman restore .*\n.*\n {2}kubectl annotate /);
});

test('check has the message of each trouble for which status points to it', () => {
  const untold = listPairs().flatMap(([names, scene]) => {
    const { details, check } = readScreens(...setUp(scene));
    const told = Object.values(check.lines).map(({ message }) => message);
    const brief = details.troubles.slice(1).filter(({ needsWords }) => !needsWords);
    return brief.every(({ message }) => told.join().includes(message.replace(/[.:]$/, ''))) ? [] : names;
  });
  expect(untold).toEqual([]);
});

test('a long screen folds its last sections first, and -o wide has them all', () => {
  const clients = { ready: 1, total: 1, listed: [{ namespace: 'shop', name: 'web' }] };
  const showWith = (kept: number, isWide = false) => {
    const keptAside = Array.from({ length: kept }, (_, lineage) => ({ lineage, members: ['c-0'] }));
    const details = {
      ...readScreens(...setUp({ status: { clients, keptAside } })).details,
      upcoming: [{ time: ago(-60), what: 'Snapshot' }],
    };
    const screen = { columns: 120, toned: (_: unknown, text: string) => text, formatCommand: String };
    return clusterLines(details, now.getTime(), screen, [], isWide);
  };
  const ends = Array.from({ length: 12 }, (_, kept) => showWith(kept));
  expect(Math.max(...ends.map((lines) => lines.length))).toBe(24);
  expect([...new Set(ends.map((lines) => lines.at(-1)))]).toEqual([
    'Next  snapshot in 60 minutes',
    '-o wide adds: next runs',
    '-o wide adds: data kept aside, next runs',
  ]);
  expect(showWith(12, true).join('\n')).toMatch(/Clients.*Snapshots.*Kept aside.*Next/s);
});

test('status keeps its rules for each finding', () => {
  expect(Object.values(cases).flatMap(([, scene]) => findBrokenRule(...setUp(scene)) ?? [])).toEqual([]);
});

const fleet = policy(
  [is('Heartbeat False HeartbeatSecretInvalid')],
  { clusterName: undefined, clusterSelector: {}, heartbeat: { secretName: 'h' } },
  {},
  { name: 'all' },
);

// biome-ignore format: a table
test.each<[string, string, Scene]>([
  ['A backup is bad', 'a snapshot has come back with the note that it is damaged', { runs: [backup('bad', 2, { status: { damaged: true } })] }],
  ['A second cluster writes to store s', 'only its changes have shown that', { policies: [policy([is('ChangesArchived True PrefixShared')], { changes: {} })] }],
  ['Healthy', 'another cluster writes to a store that it only reads', { stores: [withOtherWriter({ readOnly: true })] }],
  ['The heartbeat of policy all fails', 'a policy for many clusters sends it', { policies: [policy([], {}, {}, { labels: { [FLEET]: 'all' } }), fleet] }],
  ['Healthy', 'the operator has withheld the heartbeat for long', { policies: [beating('Heartbeat False HeartbeatWithheld', 90)] }],
])('HEALTH says "%s" if %s', (summary, _, scene) => {
  const { health } = readScreens(...setUp(scene));
  expect(health.summary ?? health.state).toBe(summary);
});

test('a policy wakes its cluster when its heartbeat begins to fail, or its changes meet a second writer', () => {
  const sent = beating('Heartbeat True HeartbeatSent', 1);
  const later = [
    'Heartbeat False HeartbeatFailed',
    'ChangesArchived True PrefixShared',
    'Heartbeat False HeartbeatWithheld',
  ];
  expect(later.map((words) => changesProblem(sent, beating(words, 0)))).toEqual([true, true, false]);
});
