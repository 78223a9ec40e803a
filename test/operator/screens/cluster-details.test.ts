import { expect, test } from '@jest/globals';
import type { RaftRestore } from '../../../src/api/restore.ts';
import { runRow } from '../../../src/operator/health/rows.ts';
import { fromNow } from '../../../src/operator/health/time-words.ts';
import { FLEET } from '../../../src/operator/resources/labels.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { describeRoot, turnedOn } from '../../../src/operator/users/users-messages.ts';
import { clusterLines } from '../../../src/tools/plugin/inspect/cluster-lines.ts';
import { clusterOf, condition, formedStatus, now, policyOf, restoreOf, snapshotOf } from '../resources/objects.ts';

test('changes that have failed verification are a trouble', () => {
  const conditions = [
    condition('Complete', 'True', 'Succeeded'),
    condition('ChangesVerified', 'False', 'R', 'they differ'),
  ];
  const lastSnapshot = { name: 'new', time: '2026-11-22T01:00:00Z' };
  const runs = [snapshotOf('new', {}, { completionTime: lastSnapshot.time, conditions })];
  expect(
    clusterDetails(
      clusterOf('c', {}, { ...formedStatus, lastSnapshot }),
      { runs, policies: [], stores: [] },
      now.getTime(),
    ).troubles,
  ).toContainEqual(expect.objectContaining({ title: 'A backup is bad', message: 'RaftSnapshot "new": they differ' }));
});

test('a copy stands with its original, or alone once that is gone, and a bad archive is a trouble', () => {
  const complete = condition('Complete', 'True', 'Succeeded');
  const ended = (hour: number, ...more: (typeof complete)[]) => ({
    completionTime: `2026-11-22T0${hour}:00:00Z`,
    conditions: [complete, ...more],
  });
  const runs = [
    snapshotOf('old-copy', { copyOf: 'old', storeName: 'far' }, ended(2), {
      annotations: { 'raftsman.dev/taken-at': '2026-11-22T00:00:00Z' },
    }),
    snapshotOf('new', {}, ended(1, condition('Verified', 'False', 'ArchiveBad', 'it is cut short'))),
    snapshotOf('new-copy', { copyOf: 'new', storeName: 'far' }, undefined, { creationTimestamp: now.toISOString() }),
    snapshotOf('foreign', { clusterName: 'other' }, ended(1)),
  ];
  expect(
    clusterDetails(
      clusterOf('c', {}, { ...formedStatus, lastSnapshot: { name: 'new', time: '2026-11-22T01:00:00Z' } }),
      { runs, policies: [], stores: [] },
      now.getTime(),
    ),
  ).toMatchObject({
    state: 'Warning',
    troubles: [
      { message: 'RaftSnapshot "new": it is cut short', command: 'kubectl describe raftsnapshot new -n default' },
    ],
    snapshots: [
      { name: 'new', copies: [{ store: 'far', outcome: 'Running' }] },
      { name: 'old-copy', store: 'far', copies: [] },
    ],
    runs: [{ name: 'new-copy' }],
  });
});

test('after a restore, the screen says what is kept aside, and which backups are from before it', () => {
  const [since, until] = ['2026-11-22T02:00:00Z', '2026-11-22T07:14:00Z'];
  const cluster = clusterOf(
    'c',
    {},
    {
      ...formedStatus,
      lineage: 3,
      lastSnapshot: { name: 'good', time: '2026-11-22T01:44:00Z', beforeRestore: true },
      keptAside: [
        { lineage: 1, since, record: 'RaftRecovery/night', uid: 'y', sizeBytes: 2 ** 20 },
        { lineage: 2, since, until, record: 'RaftRestore/oops', uid: 'r', sizeBytes: 2 ** 30 },
      ],
      pastRestores: [
        { name: 'oops', uid: 'r', time: since, source: '', lineage: 3, from: { lineage: 2, revision: 9 } },
      ],
    },
  );
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  const runs = [snapshotOf('oops-before', {}, { conditions, completionTime: since, givenUpBy: 'oops' })];
  const details = clusterDetails(cluster, { runs, policies: [], stores: [] }, now.getTime());
  const lines = clusterLines(
    details,
    now.getTime(),
    { columns: 100, toned: (_, text) => text, formatCommand: String },
    [],
  );
  expect(lines.slice(lines.indexOf('Snapshots')).map((line) => line.trim().replaceAll(/ {2,}/g, ' | '))).toEqual([
    'Snapshots',
    'oops-before | 14 minutes ago | given up',
    'last backup: 30 minutes ago, from before the restore',
    '',
    'Kept for undo on each volume',
    'before RaftRestore oops | 1.0 GiB | ends in 5 hours',
    '',
    'Kept aside on each volume',
    'before RaftRecovery night | 1.0 MiB | until you confirm',
  ]);
});

test.each([
  ['2026-11-22T02:13:59Z', 'now'],
  ['2026-11-22T00:44:00Z', '90 minutes ago'],
  ['2026-11-25T02:14:00Z', 'in 3 days'],
])('%s is %s', (time, words) => {
  expect(fromNow(time, now.getTime())).toBe(words);
});

const onScreen = (details: ReturnType<typeof clusterDetails>) =>
  clusterLines(details, now.getTime(), { columns: 80, toned: (_, text) => text, formatCommand: String }, []);

test('a cluster that is down says its cause once, and what to type stays on the screen', () => {
  const cause = (name: string) =>
    `pod "${name}" cannot start: ImagePullBackOff: ${'the registry refuses it, '.repeat(4)}`;
  const members = ['c-0', 'c-1', 'c-2'].map(
    (name) => ({ name, ready: false, state: 'Dead', obstacle: 'CannotStart', message: cause(name) }) as const,
  );
  const why = `0 of 3 members serve; ${members.map(({ name, message }) => `${name}: ${message}`).join('; ')}`;
  const conditions = [
    condition('Available', 'False', 'QuorumLost'),
    condition('Ready', 'False', 'MembersNotReady', why),
    condition('BackedUp', 'False', 'RunsFail', why),
  ];
  const waits = { conditions: [condition('Complete', 'False', 'ClusterNotReady', `it has no quorum: ${why}`)] };
  const runs = ['a', 'b', 'c', 'd'].map((name) => snapshotOf(name, {}, waits));
  const policies = [policyOf({}, { conditions: [condition('Degraded', 'True', 'RunsFail', why)] })];
  const cluster = clusterOf('c', {}, { ...formedStatus, members, conditions });
  const lines = onScreen(clusterDetails(cluster, { runs, policies, stores: [] }, now.getTime()));
  expect(lines.join(' ').match(/ImagePullBackOff/g)).toHaveLength(1);
  expect(lines[0]).toBe('default/c  Down: Members cannot start');
  expect(lines.slice(-23)).toContain('  kubectl raftsman logs c -n default');
});

test('a snapshot that waits is not called running or taken, and only a good one has a command to restore it', () => {
  const done = [condition('Complete', 'True', 'Succeeded')];
  const runs = [
    snapshotOf('waits', {}, { conditions: [condition('Complete', 'False', 'StoreNotReady')] }),
    snapshotOf('good', {}, { conditions: done, completionTime: '2026-11-22T02:00:00Z', keptFor: 'last,daily,proven' }),
  ];
  const details = clusterDetails(clusterOf('c', {}, formedStatus), { runs, policies: [], stores: [] }, now.getTime());
  expect(onScreen(details).map((line) => line.trim().replaceAll(/ {2,}/g, ' | '))).toEqual(
    expect.arrayContaining([
      'good | 14 minutes ago | complete | one of the newest, daily, last verified',
      'waits | not taken yet | waiting',
    ]),
  );
  expect(details).toMatchObject({
    endpoints: ['http://c-client.default.svc:2379'],
    connectCommand: 'kubectl raftsman connect c -n default',
    snapshots: [
      { restoreCommand: 'kubectl raftsman restore c -n default snapshot good' },
      { restoreCommand: undefined },
    ],
  });
});

test.each<[string, RaftRestore['spec']['source'], RaftRestore['status']?]>([
  ['snapshot n', { snapshotName: 'n' }, {}],
  ['archive a/b.snap in store s', { archive: { storeName: 's', key: 'a/b.snap' } }, {}],
  ['the newest backup of c', { newest: { storeName: 's', clusterName: 'c', verified: false } }, {}],
  ['the data from before restore oops', { undoOf: 'oops' }, {}],
  ['revision 7', { moment: { clusterName: 'c', revision: 7 } }, {}],
  ['the moment before the deletion of /a', { moment: { clusterName: 'c', before: { deletionOf: '/a' } } }, {}],
  [
    '2026-11-22 01:00:00 UTC, which is revision 5',
    { moment: { clusterName: 'c', time: '2026-11-22T02:00:00+01:00' } },
    { moment: { revision: 5 } },
  ],
])('a restore was asked for %s', (words, source, status) => {
  expect(runRow(restoreOf(source, status)).source).toBe(words);
});

test('a checksum does not count as a restore test, and the next test is shown', () => {
  const [earlier, lastTime, next] = ['20', '21', '29'].map((day) => `2026-11-${day}T00:00:00Z`);
  const policy = policyOf(
    { verification: { mode: 'Restore', schedule: '@weekly' } },
    { verification: { lastTime, nextScheduleTime: next } },
  );
  const runs = [
    snapshotOf('a', {}, { verification: { mode: 'Restore', time: earlier } }),
    snapshotOf('b', {}, { verification: { mode: 'Checksum', time: lastTime } }),
  ];
  const details = clusterDetails(clusterOf('c', {}, formedStatus), { runs, policies: [policy], stores: [] }, +now);
  const screen = { columns: 80, toned: (_: unknown, text: string) => text, formatCommand: String };
  expect(clusterLines(details, +now, screen, [])).toContain('  restore test: passed 2 days ago, next in 6 days');
});

test('a put-back that found nothing has no count and no undo', () => {
  const since = now.toISOString();
  const run = restoreOf(
    { snapshotName: 'n' },
    { completionTime: since, putBack: { step: 'Asking', since, comesBack: [] } },
  );
  const spec = { ...run.spec, target: { keys: { clusterName: 'c', prefix: '/' } } };
  expect(runRow({ ...run, spec })).toMatchObject({ part: 'keys', plan: undefined, undoCommand: undefined });
});

test('the screen lists the first clients, and a namespace that is not managed', () => {
  const listed = [...'abcdef'].map((name) => ({
    namespace: 'shop',
    name,
    ...(name === 'a' && { reason: 'NotAllowed' }),
  }));
  const cluster = clusterOf('c', {}, { ...formedStatus, clients: { total: 6, ready: 5, listed, message: 'not far' } });
  const details = clusterDetails(cluster, { runs: [], policies: [], stores: [] }, now.getTime());
  expect(onScreen(details).join('\n')).toMatch(
    /Clients 5\/6\s+shop\/a +NotAllowed(\s+shop\/. +Ready){4}\s+and 1 more\s+not far/,
  );
});

test.each([
  ['Managed', 'Enabled', ['c-client-tls', 'Users are on: why.']],
  ['Disabled', 'Disabled', [undefined, 'Users are off: why.']],
  ['Disabled', 'RootSecretRequired', [undefined, undefined]],
] as const)('names the Secrets for clients with TLS %s and users %s', (mode, reason, expected) => {
  const status = { ...formedStatus, conditions: [condition('UsersReady', 'True', reason, 'why')] };
  const shown = clusterDetails(clusterOf('c', { tls: { mode } }, status), { runs: [], policies: [], stores: [] }, 0);
  expect([shown.clientSecret, shown.users]).toEqual(expected);
});

test.each([
  ['holds', []],
  ['missing', ['create', 'annotate']],
  ['empty', ['patch', 'annotate']],
  ['wrong', ['annotate']],
  ['used', ['patch', 'annotate']],
  ['refused', []],
] as const)("shows the commands for root's Secret one by one: %s", (state, verbs) => {
  const { message, advice } = turnedOn(describeRoot(clusterOf('c'), state));
  const status = {
    ...formedStatus,
    advice: advice && [{ condition: 'UsersReady', ...advice }],
    conditions: [condition('UsersReady', 'True', 'Enabled', message)],
  };
  const shown = clusterDetails(clusterOf('c', {}, status), { runs: [], policies: [], stores: [] }, 0);
  expect((shown.rootPassword?.commands ?? []).map((line) => line.split(' ')[1])).toEqual(verbs);
  const words = `${shown.users} ${shown.rootPassword?.message}`;
  expect([words.includes('Secret "c-root"'), words.includes('kubectl')]).toEqual([true, false]);
});

const plainScreen = { columns: 200, toned: (_: string, text: string) => text, formatCommand: (line: string) => line };

function showStatus(status: object, around: object) {
  const cluster = clusterOf('c', {}, { ...formedStatus, ...status });
  const details = clusterDetails(cluster, { runs: [], policies: [], stores: [], ...around }, now.getTime());
  return { details, text: clusterLines(details, now.getTime(), plainScreen, []).join('\n') };
}

test('status has the address, users and keys, and a bad archive is no way back', () => {
  const taken = (hour: number, ...more: ReturnType<typeof condition>[]) =>
    snapshotOf(
      `s${hour}`,
      {},
      {
        completionTime: `2026-11-22T0${hour}:00:00Z`,
        keys: 3 - hour,
        conditions: [condition('Complete', 'True', 'Succeeded'), ...more],
      },
    );
  const runs = [taken(1, condition('Verified', 'False', 'ArchiveBad')), taken(2), taken(3)];
  const { details, text } = showStatus({ conditions: [condition('UsersReady', 'True', 'Enabled')] }, { runs });
  expect(text).toMatch(/^https?:\/\/c-client\.default\.svc:2379, users are on$/m);
  expect(text).toMatch(/s3 .* 0 keys\n +s2 .* 1 key\n/);
  expect(details.oldestBackup).toBe('2026-11-22T02:00:00Z');
});

test('status says whether the heartbeat is sent, also that of a policy for many clusters', () => {
  const beating = (name: string, sent: 'True' | 'False', spec = {}) =>
    policyOf(
      { heartbeat: { secretName: 'h' }, ...spec },
      { conditions: [condition('Heartbeat', sent, 'HeartbeatWithheld', 'why')] },
      { name },
    );
  const said = (...policies: object[]) => /heartbeat: (.*)/.exec(showStatus({}, { policies }).text)?.[1];
  const fleet = beating('all', 'False', { clusterName: undefined, clusterSelector: {} });
  expect(said(policyOf(), fleet)).toBeUndefined();
  expect(said(beating('p', 'True'))).toBe('sent');
  expect(said(beating('p', 'True'), beating('q', 'False'))).toBe('not sent by policy q: why');
  expect(said(policyOf({}, {}, { labels: { [FLEET]: 'all' } }), fleet)).toBe('not sent by policy all: why');
});

test('a member that a majority has outvoted is not just serving', () => {
  const members = ['a', 'b', 'c'].map((id, at) => ({ name: `c-${at}`, id, ready: true }));
  const verdict = { result: 'Differ', clusterId: '1', oddMembers: [members[1]], message: '' };
  const { text } = showStatus({ clusterId: '1', members, comparison: { verdict } }, {});
  expect(text).toMatch(/c-0 +Serving\n +c-1 +Serving, data differ\n/);
});

test.each([
  ['plain keys', {}, ['restore']],
  ['a Kubernetes', { kubernetes: true }, ['undelete', 'restore']],
])('undelete is offered only for a Kubernetes, also from its older snapshots: %s', (_, found, verbs) => {
  const complete = { completionTime: '2026-11-22T01:00:00Z', conditions: [condition('Complete', 'True', 'Succeeded')] };
  const { details } = showStatus(
    {},
    { runs: [snapshotOf('a', {}, complete), snapshotOf('b', {}, { ...complete, ...found })] },
  );
  expect(details.snapshots.map((one) => one.putBackCommands?.map((line) => line.split(' ')[2]))).toEqual([
    verbs,
    verbs,
  ]);
});

const detailsOf = (status: object) =>
  clusterDetails(
    clusterOf('c', {}, { ...formedStatus, ...status }),
    { runs: [], policies: [], stores: [] },
    now.getTime(),
  );

test('a restore onto empty disks offers no undo', () => {
  const [since, until] = ['2026-11-22T02:00:00Z', '2026-11-22T07:14:00Z'];
  const details = detailsOf({
    keptAside: [{ lineage: 1, since, until, record: 'RaftRestore/r', uid: 'r', members: [] }],
    pastRestores: [{ name: 'r', uid: 'r', time: since, source: '', lineage: 2, from: { lineage: 1, revision: 2 } }],
  });
  expect(details).toMatchObject({ keptAside: [], upcoming: [] });
});

test('a notice stands above the members', () => {
  const details = detailsOf({ members: [{ name: 'c-0', ready: true }] });
  const notice = { place: 'notice', title: 'Many keys are gone', message: '300 of 301' } as never;
  expect(onScreen({ ...details, findings: [notice] }).join('\n')).toMatch(/Many keys are gone.*\nMembers/s);
});

test('a cluster that is down shows neither its clients nor what comes next', () => {
  const details = detailsOf({
    clients: { ready: 1, total: 1, listed: [{ namespace: 'shop', name: 'a' }] },
    certificatesExpire: '2027-11-22T02:00:00Z',
  });
  const titles = (state: 'Down' | 'Healthy') =>
    onScreen({ ...details, state, troubles: [] }).filter((line) => /^(Clients|Next)/.test(line));
  expect([titles('Healthy'), titles('Down')]).toEqual([['Clients 1/1', 'Next  a certificate expires in 364 days'], []]);
});
