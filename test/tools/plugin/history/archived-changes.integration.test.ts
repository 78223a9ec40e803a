/**
 * What the plugin shows and orders where a policy archives changes. The tests write each status in the operator's
 * place.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { timestamp } from '../../../../src/api/timestamp.ts';
import { changes as listChanges } from '../../../../src/tools/plugin/history/changes.ts';
import { snapshots } from '../../../../src/tools/plugin/inspect/snapshots.ts';
import { status } from '../../../../src/tools/plugin/inspect/status.ts';
import { restore } from '../../../../src/tools/plugin/restore/restore.ts';
import { undelete } from '../../../../src/tools/plugin/restore/undelete.ts';
import { kinds, type Plane, plane } from '../../../operator/resources/plane.ts';
import { condition, Place, small } from '../../../operator/web-ui/world.ts';
import { until } from '../../../setup/until.ts';
import { start } from '../typing.ts';

let server: Plane;
let here: Place;

const ago = (seconds: number) => timestamp(new Date(Date.now() - seconds * 1000));
const policyFor = (clusterName: string, storeName = 'far') => ({
  clusterName,
  storeName,
  schedule: '@daily',
  changes: {},
});
const archiving = [condition('ChangesArchived', 'True', 'Archiving')];

beforeAll(async () => {
  server = await plane('plugin-changes');
  here = await Place.in(server, 'plugin-changes');
  const lastGaps = [1, 2, 3].map((at) => ({
    afterRevision: 100 * at,
    nextRevision: 100 * at + 31,
    from: `2020-01-0${at}T10:00:00Z`,
    until: `2020-01-0${at}T10:05:00Z`,
  }));
  const changes = {
    atRiskSeconds: 4,
    updateTime: ago(300),
    safeUntil: ago(304),
    anyMomentSince: '2020-01-01T00:00:00Z',
    gaps: 3,
    lastGaps,
  };
  await Promise.all([
    ...['demo', 'plain'].map((name) => here.put(kinds.cluster, name, small)),
    here.put(kinds.cluster, 'down', small, { conditions: [condition('Available', 'False', 'QuorumLost')] }),
    ...['demo', 'down', 'gone'].flatMap((name) => [
      here.put(kinds.policy, name, policyFor(name), { changes, conditions: archiving }),
      here.put(kinds.policy, `${name}-near`, { ...policyFor(name, 'near'), changes: undefined }),
    ]),
    here.put(kinds.cluster, 'used', small, { revision: 100 }),
    here.put(kinds.store, 'near', { volume: { claimName: 'near' } }),
  ]);
});
afterAll(() => server?.stop());

test('status shows what is at risk, the earliest moment and the newest gaps', async () => {
  const { printed } = await start(here, status, 'status demo', { columns: 100 }).ended;
  expect(printed).toMatch(/At risk +4 seconds\n +Earliest moment +20(19|20)-.* years ago\)\n +Gaps +3, /);
  expect(printed.match(/revisions \d+ to \d+, for 5 minutes/g)).toEqual([
    'revisions 301 to 330, for 5 minutes',
    'revisions 201 to 230, for 5 minutes',
  ]);
  const list = (await start(here, status, 'status').ended).printed;
  expect(list).toMatch(/^NAME .* AT RISK .*\ndemo .* 4 seconds /s);
  expect(list).not.toMatch(/^plain .*second/m);
});

test.each<[string, object]>([
  ['restore demo revision 5', { revision: 5 }],
  ['restore demo last moment', { storeName: 'far', last: true }],
  ['restore demo revision 5 --into copy', { storeName: 'far', revision: 5 }],
  ['restore demo revision 5 --store near', { storeName: 'near', revision: 5 }],
  ['restore down revision 5', { storeName: 'far', revision: 5 }],
  ['restore gone the latest moment --size 1Gi', { storeName: 'far', last: true }],
  ['restore demo revision 5 --cluster-id 1234', { storeName: 'far', clusterId: '1234', revision: 5 }],
  ['restore demo revision 5 --key a --cluster-id c1-2', { storeName: 'far', clusterId: 'c1-2', revision: 5 }],
  ['undelete demo ns/shop --cluster-id c1', { storeName: 'far', clusterId: 'c1', before: { deletionOf: 'ns/shop' } }],
  ['undelete demo ns/shop', { before: { deletionOf: 'ns/shop' } }],
])('%s names the source %j', async (line, moment) => {
  const [verb, clusterName] = line.split(' ');
  const manifest = parse(
    (await start(here, verb === 'restore' ? restore : undelete, `${line} --dry-run`).ended).printed,
  );
  expect(manifest.spec.source).toEqual({ moment: { clusterName, ...moment } });
  await server.client.apply(kinds.restore, manifest, { dryRun: true });
});

test('restore says before it asks that the data may come from the store, and that users stay', async () => {
  const { screen, ended } = start(here, restore, 'restore demo 3h', { answer: 'n' });
  await expect(ended).rejects.toThrow('nothing was changed');
  const told = screen.told.join('\n');
  expect(told).toContain("from the members' old revisions, or else from the archived changes in store far");
  expect(told).toMatch(/Users +stay as they are now, unless the backup is of an earlier cluster/);
});

test('snapshots points from the last snapshot of a deleted cluster to its changes', async () => {
  await here.put(
    kinds.snapshot,
    'nightly',
    { clusterName: 'gone', storeName: 'far' },
    { conditions: [condition('Complete', 'True', 'Succeeded')], key: 'nightly.snap', completionTime: ago(600) },
  );
  const { told } = await start(here, snapshots, 'snapshots gone', { columns: 100 }).ended;
  expect(told).toMatch(/Store far also has the changes since .*, with 3 gaps\..*\n.* restore gone -n \S+ last moment$/);
});

test('undelete does not look in the store again after the operator has', async () => {
  const { screen, ended } = start(here, undelete, 'undelete demo ns/shop --name lost');
  await until(() => server.client.find(kinds.restore, here.ref('lost')));
  await here.setStatus(kinds.restore, 'lost', {
    completionTime: ago(0),
    failureCode: 'ARCHIVE_MOMENT_MISSING',
    notInMembers: 'it is compacted',
    conditions: [condition('Complete', 'False', 'Rejected', 'the moment lies in a gap')],
  });
  await expect(ended).rejects.toThrow('RaftRestore lost has failed: the moment lies in a gap');
  expect(screen.told).toEqual([]);
});

test('--cluster-id is for the newest backup too, and not for data that have a name', async () => {
  const run = (words: string) => start(here, restore, `restore demo ${words} --cluster-id c1 --dry-run`).ended;
  expect(parse((await run('newest backup --store near')).printed).spec.source.newest).toMatchObject({
    clusterId: 'c1',
  });
  for (const words of ['undo', 'snapshot nightly']) await expect(run(words)).rejects.toThrow('needs no --cluster-id');
});

test('changes with --cluster-id reads the store, and not the members', async () => {
  await expect(start(here, listChanges, 'changes demo --cluster-id c1').ended).rejects.toThrow(
    'RaftSnapshotStore "far"',
  );
});

test.each(['demo last moment', 'used revision 5'])(
  'restore %s tells no time or loss of the living cluster for a named history',
  async (words) => {
    const { screen, ended } = start(here, restore, `restore ${words} --cluster-id c1`, { answer: 'n' });
    await expect(ended).rejects.toThrow('nothing was changed');
    const told = screen.told.join('\n');
    expect(told).toMatch(/--prefix PREFIX --cluster-id c1.*from history c1 in store/s);
    expect(told).not.toMatch(/or later|at least|written later/);
  },
);

test('undelete shows the whole list of histories, and tries no snapshot instead', async () => {
  const conditions = [condition('Complete', 'True', 'Succeeded')];
  await here.put(
    kinds.snapshot,
    'older',
    { clusterName: 'plain', storeName: 'near' },
    { completionTime: ago(60), conditions },
  );
  const { screen, ended } = start(here, undelete, 'undelete plain ns/shop --name two');
  await until(() => server.client.find(kinds.restore, here.ref('two')));
  const message = `${'a history with its times and keys; '.repeat(30)}name one with --cluster-id`;
  await here.setStatus(kinds.restore, 'two', {
    completionTime: ago(0),
    failureCode: 'ARCHIVE_HISTORY_AMBIGUOUS',
    conditions: [condition('Complete', 'False', 'Rejected', message)],
  });
  await expect(ended).rejects.toThrow(message);
  expect(screen.told).toEqual([]);
});

test('status and snapshots advise the same command for a lost history, and it names that history', async () => {
  const lost = {
    clusterId: 'c1',
    keys: 3,
    startTime: ago(900),
    conditions: [condition('Complete', 'True', 'Succeeded')],
  };
  await here.put(kinds.cluster, 'again', small, { clusterId: 'c2' });
  await here.put(kinds.snapshot, 'old', { clusterName: 'again', storeName: 'near' }, lost);
  const { printed, told } = await start(here, snapshots, 'snapshots again').ended;
  expect(printed).toMatch(/^old +lost history/m);
  const advised = /kubectl raftsman (restore .*--cluster-id \w+)/.exec(told)![1];
  expect((await start(here, status, 'status again').ended).printed).toContain(advised);
  const { source } = parse((await start(here, restore, `${advised} --dry-run`).ended).printed).spec;
  expect(source).toEqual({ moment: { clusterName: 'again', storeName: 'near', clusterId: 'c1', last: true } });
});
