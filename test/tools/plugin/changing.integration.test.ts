/**
 * The commands that create or change objects, against a real API server. The tests write each status in the operator's
 * place.
 */

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { configMaps } from '../../../src/kube/kinds.ts';
import type { ResourceType } from '../../../src/kube/objects.ts';
import { LEADER } from '../../../src/operator/resources/labels.ts';
import { describeUndo } from '../../../src/operator/resources/replacement/undo-words.ts';
import { encodeRecord } from '../../../src/operator/resources/space/revision-record.ts';
import { UsageError } from '../../../src/tools/plugin/flags/flag.ts';
import { moveLeader } from '../../../src/tools/plugin/move-leader.ts';
import { recover } from '../../../src/tools/plugin/restore/recover.ts';
import { restore } from '../../../src/tools/plugin/restore/restore.ts';
import { compact, snapshot, stamp } from '../../../src/tools/plugin/runs.ts';
import { Failure } from '../../../src/tools/plugin/session.ts';
import { kinds, type Plane, plane } from '../../operator/resources/plane.ts';
import { condition, LONG_AGO, Place, small } from '../../operator/web-ui/world.ts';
import { until } from '../../setup/until.ts';
import { type Command, external, kubeconfigWith, serving, start, type Typing } from './typing.ts';

let server: Plane;
let here: Place;

const commands: Record<string, Command> = { snapshot, compact, restore, recover, 'move-leader': moveLeader };
const begin = (line: string, typing?: Typing) => start(here, commands[line.split(' ')[0]!]!, line, typing);
const typed = (line: string, typing?: Typing) => begin(line, typing).ended;
const find = (type: ResourceType, name: string) => server.client.find(type, here.ref(name));
const created = (type: ResourceType, name: string) => until(`${type.kind} ${name}`, () => find(type, name));
const specOf = async (line: string, typing?: Typing) => parse((await typed(`${line} --dry-run`, typing)).printed).spec;

const done = { completionTime: LONG_AGO, conditions: [condition('Complete', 'True', 'Done', 'all is well')] };
const failed = { completionTime: LONG_AGO, conditions: [condition('Complete', 'False', 'Failed', 'the disk is full')] };
/** In other words than the operator's, since the plugin must not depend on those. */
const asking = (question: string, value: string, reason = 'NeedsAcknowledgement') => [
  condition('Complete', 'False', reason, `${question} To go on: kubectl patch -p '{"acknowledge":"${value}"}'`),
];
const whereIs = (cluster: string) =>
  new RegExp(`\\nContext +\\S+ \\(\\S+:\\d+\\)\\nCluster +${here.namespace}/${cluster}\\n`);
const replaced = (number: number) => ({
  ...done,
  replacement: { step: 'Opening', since: LONG_AGO, lineage: { number }, undoUntil: '2020-01-02T00:00:00Z' },
});
const kept = (lineage: number, uid: string) => ({ lineage, uid, since: LONG_AGO });
const pastRestores = ['first', 'deleted'].map((name, at) => {
  return { name, uid: name, time: LONG_AGO, source: 'abc', lineage: at + 2, from: { lineage: at + 1, revision: 9 } };
});

beforeAll(async () => {
  server = await plane('plugin-changing');
  here = await Place.in(server, 'plugin-changing');
  const secrets = { server: 'a', peer: 'b', client: 'c' };
  const members = [
    { name: 'limping-0', ready: true },
    { name: 'limping-1', ready: false, message: 'its node is gone' },
  ];
  await Promise.all([
    here.put(
      kinds.cluster,
      'orders',
      { ...small, replicas: 5, engine: { type: 'Etcd' } },
      { ...serving('orders'), pastRestores, keptAside: [kept(2, 'deleted')] },
    ),
    here.put(kinds.cluster, 'carts', small, serving('carts')),
    here.put(kinds.cluster, 'asleep', { ...small, replicas: 0, paused: true, tls: { mode: 'Secrets', secrets } }),
    here.put(kinds.cluster, 'limping', small, { leader: 'limping-0', members }),
    here.put(kinds.cluster, 'alone', small, { leader: 'alone-0', members: [{ name: 'alone-0', ready: true }] }),
    here.put(kinds.cluster, 'mended', small, { pastRestores, keptAside: [kept(1, 'first'), kept(2, 'deleted')] }),
    here.put(kinds.cluster, 'settled', small, { pastRestores, keptAside: [kept(1, 'first')] }),
    here.put(kinds.cluster, 'rebuilt', small, { pastRestores, keptAside: [{ ...kept(2, 'deleted'), members: [] }] }),
    here.put(kinds.cluster, 'theirs', external),
    here.put(kinds.cluster, 'vault', {
      external: { engine: 'Vault', endpoints: ['https://vault.invalid:8200'], secretNames: ['token'] },
    }),
    ...['far', 'near'].map((name) => here.put(kinds.store, name, { volume: { claimName: name } })),
    here.put(kinds.policy, 'hourly', { clusterName: 'orders', storeName: 'near', schedule: '@hourly' }),
    here.put(kinds.snapshot, 'good', { clusterName: 'orders', storeName: 'near' }, { ...done, revision: 900 }),
    here.put(kinds.snapshot, 'broken', { clusterName: 'orders', storeName: 'near' }, failed),
    here.put(kinds.snapshot, 'left', { clusterName: 'gone', storeName: 'near' }, { ...done, engine: 'Etcd' }),
    // By name, the last one is neither first nor last.
    here.put(kinds.cluster, 'timed', small, serving('timed')),
    here.put(kinds.cluster, 'busy', small, { revision: 2000 }),
    here.put(kinds.cluster, 'exposed', {
      storage: small.storage,
      tls: { extraNames: ['db.example.com'] },
      podTemplate: { metadata: { labels: { app: 'db' } }, nodeSelector: { disk: 'fast' } },
    }),
  ]);
  const at = (time: string, revision: number) => ({ time: Date.parse(`2020-01-01T${time}Z`), revision });
  const times = [at('10:00:00', 700), at('11:59:59', 700), at('12:00:00', 990), at('14:00:00', 1000)];
  for (const name of ['timed', 'busy']) {
    const cluster = await server.client.get(kinds.cluster, here.ref(name));
    await server.client.create(configMaps, encodeRecord(cluster, { times, clusterId: 'id', since: 0 }));
  }
});
afterAll(() => server?.stop());

test.each<[string, string, (typeof Failure | typeof UsageError)?]>([
  ['snapshot order', '(did you mean "orders"?)'],
  ['snapshot carts', 'several stores: name one of far, near in --store', UsageError],
  ['snapshot orders --store neat', '(did you mean "near"?)'],
  ['compact absent', 'RaftCluster "absent" does not exist'],
  ['compact orders --keep much', '--keep is "much"', UsageError],
  ['compact orders --keep 1M', 'M may mean minutes, months or millions', UsageError],
  ['compact orders --keep 400d', 'use at most 365d', UsageError],
  ['restore orders good --into copy --engine raft', '--engine is "raft": use Embedded or Etcd', UsageError],
  ['restore orders good --into copy --size 10GB', '--size is "10GB": use a size such as 10Gi', UsageError],
  ['restore orders good --into copy --size 10', 'at least 16Mi', UsageError],
  ['restore gone snapshot left --size 1Gi --replicas MEMBERS', '--replicas is "MEMBERS": use a number', UsageError],
  ['restore orders good --replicas 1', 'are for a new cluster: add --into', UsageError],
  ['restore orders good --into Copy', '--into is "Copy"', UsageError],
  ['restore orders goof', 'Did you mean the RaftSnapshot "good"?', UsageError],
  ['restore vault newest backup --into copy --size 1Gi', 'cannot create a cluster of Vault'],
  ['restore orders revision 5 --size 1Gi', 'add --into', UsageError],
  ['restore orders undo --into copy', 'undo is for the existing cluster', UsageError],
  ['restore carts undo', 'there is nothing to undo'],
  ['restore settled undo', 'no longer keep the data that settled had before RaftRestore deleted'],
  ['restore rebuilt undo', 'no member of rebuilt had usable data before RaftRestore deleted, so there is no undo'],
  ['restore orders snapshot broken', 'has no archive: the disk is full'],
  ['restore orders snapshot goof', '(did you mean "good"?)'],
  ['restore theirs snapshot good', 'cannot replace their data'],
  ['restore theirs last moment', 'docs/recover/control-plane.md'],
  ['restore theirs snapshot good --into copy', 'say how large its volumes are'],
  ['restore order snapshot good', '(did you mean "orders"?)'],
  ['recover absent', 'RaftCluster "absent" does not exist'],
  ['move-leader theirs', 'does not move their leader'],
  ['move-leader asleep', 'spec.paused of asleep is true'],
  ['move-leader alone', 'has no other member'],
  ['move-leader carts 7', 'has no member carts-7: it has carts-0, carts-1, carts-2'],
  ['move-leader limping', 'limping-1 does not: its node is gone'],
])('%s is refused: %s', async (...[line, words, kind = Failure]) => {
  // If a rule were broken, the command would otherwise wait for an operator.
  const ended = typed(`${line} --dry-run`);
  await expect(ended).rejects.toThrow(words);
  await expect(ended).rejects.toBeInstanceOf(kind);
});

describe('snapshot and compact', () => {
  test.each([
    ['snapshot orders', { clusterName: 'orders', storeName: 'near' }],
    ['snapshot orders --store far', { clusterName: 'orders', storeName: 'far' }],
    ['compact orders --keep 1000', { clusterName: 'orders', keepRevisions: 1000, defragment: expect.anything() }],
    ['compact orders --keep 2h', { clusterName: 'orders', keepSeconds: 7200, defragment: expect.anything() }],
    ['compact orders --keep 1.5h', { clusterName: 'orders', keepSeconds: 5400, defragment: expect.anything() }],
    ['compact orders', { clusterName: 'orders', defragment: { freeRatioPercent: 1, minReclaimBytes: 0 } }],
  ])('%s prints an object that the API server takes', async (line, spec) => {
    const manifest = parse((await typed(`${line} --dry-run`)).printed);
    expect(manifest.spec).toEqual(spec);
    expect(manifest.metadata.name).toMatch(/^orders-\d{4}-\d{6}$/);
    const type = line.startsWith('snapshot') ? kinds.snapshot : kinds.compaction;
    await server.client.apply(type as ResourceType, manifest, { dryRun: true });
  });

  test('names have the month, day and time in UTC', () => {
    expect(stamp(Date.UTC(2030, 11, 24, 18, 5, 9, 123))).toBe('1224-180509');
  });

  test('a dry run creates nothing, and quotes a name that kubectl would read as false', async () => {
    const { printed } = await typed('snapshot orders --name no --dry-run');
    expect(parse(printed, { version: '1.1' }).metadata.name).toBe('no');
    expect(await find(kinds.snapshot, 'no')).toBeUndefined();
  });

  test('a user who may not list stores has to name one, and is believed', async () => {
    const account = await here.account('narrow');
    await here.allow(account, { resources: ['raftclusters'], verbs: ['get'] });
    const kubeconfig = await kubeconfigWith(server, account.token);
    await expect(specOf('snapshot orders', { kubeconfig })).rejects.toThrow('no RaftSnapshotStore that you may see');
    expect(await specOf('snapshot orders --store any', { kubeconfig })).toMatchObject({ storeName: 'any' });
  });

  test('--no-wait ends as soon as the object exists', async () => {
    expect((await typed('compact carts --keep 5 --name soon --no-wait')).printed).toBe('RaftCompaction soon: created');
    expect(await find(kinds.compaction, 'soon')).toMatchObject({ spec: { clusterName: 'carts', keepRevisions: 5 } });
  });

  test.each(['--dry-run', '--no-wait'])('with %s, -o yaml prints what -o json prints', async (flag) => {
    const printed = async (format: string) =>
      (await typed(`compact carts --name as-${format} ${flag} -o ${format}`)).printed;
    const [json, yaml] = [JSON.parse(await printed('json')), await printed('yaml')];
    expect(yaml).toMatch(/^kind: RaftCompaction$/m);
    expect(parse(yaml).spec).toEqual(json.spec);
  });

  test.each([
    [
      'timed --keep 100',
      /last 100 revisions\nDeletes +all old revisions before revision 900,.*\nTime .*12:00:00 UTC .*or earlier/,
    ],
    [
      'timed --keep 150m',
      /last 2 hours 30 minutes\nDeletes +all old revisions before revision 1000,.*\nTime .* UTC \(2 hours ago\)/,
    ],
    ['timed --keep 1000', /Deletes +nothing, unless .* at revision 1000$/],
    [
      'carts --keep 1m',
      /last 1 minute\nDeletes +all old revisions before this time, if the operator knows its revision/,
    ],
  ])('compact %s says what it deletes, and needs no --yes in a script', async (words, said) => {
    const { told, printed } = await typed(`compact ${words} --no-wait --name ${words.replace(' --keep ', '-')}`);
    expect(told).toMatch(whereIs(words.split(' ')[0]!));
    expect(told).toMatch(said);
    expect(printed).toMatch(/: created$/);
  });

  const waiting = async (name: string, flags = '') => {
    const command = begin(`snapshot carts --store far --name ${name}${flags}`);
    await created(kinds.snapshot, name);
    return command;
  };

  test.concurrent('the command waits for the end, and says how it went', async () => {
    const { ended } = await waiting('succeeds');
    await here.setStatus(kinds.snapshot, 'succeeds', done);
    expect((await ended).printed).toBe('RaftSnapshot succeeds: all is well');
  });

  test.concurrent('it fails if the run fails, and a script still gets the object', async () => {
    const { ended, screen } = await waiting('fails', ' -o json');
    await here.setStatus(kinds.snapshot, 'fails', failed);
    await expect(ended).rejects.toThrow('RaftSnapshot fails has failed: the disk is full');
    expect(JSON.parse(screen.printed.join('')).status).toMatchObject(failed);
  });

  test.concurrent('a run that no operator has seen is not shown as one that runs', async () => {
    const { screen, interrupt } = await waiting('unseen');
    await until('the command to wait', () => screen.steps.length > 0);
    interrupt();
    expect(screen.steps[0]).toBe('Created');
  });

  test.concurrent('it fails if the run is deleted', async () => {
    const { ended } = await waiting('deleted');
    await server.client.delete(kinds.snapshot, here.ref('deleted'));
    await expect(ended).rejects.toThrow('RaftSnapshot deleted was deleted');
  });

  test.concurrent('the run goes on if the user stops waiting', async () => {
    const { ended, interrupt, screen } = await waiting('left-alone');
    await until('the command to wait', () => screen.steps.length > 0);
    interrupt();
    // A look that is under way ends with the abort itself.
    await expect(ended).rejects.toThrow(/goes on|abort/i);
    expect(await find(kinds.snapshot, 'left-alone')).toBeDefined();
  });
});

describe('restore', () => {
  const clusterName = 'orders';
  const questionFor = async (words: string) => {
    const { ended, screen } = begin(`restore ${words} --no-wait`, { answer: 'n' });
    await expect(ended).rejects.toThrow('nothing was changed');
    return screen.told.join('\n');
  };

  test.each([
    ['revision 5', { moment: { clusterName, revision: 5 } }],
    ['revision 5 --store far', { moment: { clusterName, storeName: 'far', revision: 5 } }],
    ['revision 5 --into copy', { moment: { clusterName, storeName: 'near', revision: 5 } }],
    ['2020-03-04 05:06 UTC', { moment: { clusterName, time: '2020-03-04T05:06:00Z' } }],
    ['before deletion of /Key', { moment: { clusterName, before: { deletionOf: '/Key' } } }],
    ['snapshot good', { snapshotName: 'good' }],
    ['good', { snapshotName: 'good' }],
    ['newest backup', { newest: { clusterName, storeName: 'near', verified: false } }],
    [
      'newest backup before 2020-03-04 05:06 UTC',
      { newest: { clusterName, storeName: 'near', verified: false, notAfter: '2020-03-04T05:06:00Z' } },
    ],
    ['undo', { undoOf: 'deleted' }],
  ])('"%s" becomes a source that the API server takes', async (moment, source) => {
    const manifest = parse((await typed(`restore orders ${moment} --dry-run`)).printed);
    expect(manifest.spec.source).toEqual(source);
    expect(Object.keys(manifest.spec.target)).toEqual([moment.includes('--into') ? 'newCluster' : 'cluster']);
    await server.client.apply(kinds.restore, manifest, { dryRun: true });
  });

  test.each([
    ['orders snapshot good --into copy', 'copy', { replicas: 5, engine: { type: 'Etcd' }, ...small }],
    [
      'orders snapshot good --into copy --size 2Gi --engine Embedded',
      'copy',
      { engine: { type: 'Embedded' }, storage: { size: '2Gi' } },
    ],
    ['orders snapshot good --into copy --replicas 1', 'copy', { replicas: 1 }],
    ['carts snapshot good --into copy --engine etcd', 'copy', { engine: { type: 'Etcd' } }],
    ['gone snapshot left --size 1Gi', 'gone', { engine: { type: 'Etcd' }, storage: { size: '1Gi' } }],
  ])('%s makes a cluster like the old one, as far as nothing else is said', async (words, name, spec) => {
    expect((await specOf(`restore ${words}`)).target.newCluster).toMatchObject({ name, spec });
  });

  test("a copy neither sleeps nor is paused, and does not get the old cluster's own certificates", async () => {
    const { spec } = (await specOf('restore asleep snapshot good --into copy')).target.newCluster;
    expect([spec.replicas, spec.paused, spec.tls]).toEqual([3, undefined, undefined]);
  });

  test('a copy gets nothing by which clients of the old cluster could reach it, and the user is told', async () => {
    const { told } = await typed('restore exposed snapshot good --into second --name second --no-wait');
    const { spec } = (await server.client.get(kinds.restore, here.ref('second'))).spec.target.newCluster!;
    expect(JSON.stringify(spec)).not.toContain('db');
    expect(spec.podTemplate?.nodeSelector).toEqual({ disk: 'fast' });
    expect(told).toMatch(whereIs('second'));
    expect(told).toMatch(/Left out +tls.extraNames, podTemplate.metadata.labels.app$/);
  });

  test.each([
    ['no-terminal', '', undefined, false],
    ['enter', '', '', false],
    ['refusal', '', 'n', false],
    ['doubt', '', 'yes?', false],
    ['consent', '', 'Y', true],
    ['script', ' --yes', undefined, true],
    ['new-cluster', ' --into copy', undefined, true],
  ])('data are replaced only with consent: %s', async (name, flags, answer, isCreated) => {
    const outcome = await typed(`restore orders snapshot good --no-wait --name ${name}${flags}`, { answer }).then(
      ({ printed }) => printed,
      ({ message }) => message,
    );
    expect(outcome).toMatch(isCreated ? `RaftRestore ${name}: created` : 'nothing was changed');
    expect((await find(kinds.restore, name)) !== undefined).toBe(isCreated);
  });

  test.each([
    ['orders snapshot good', /at least 100 revisions/],
    ['orders revision 999', /at least 1 revision\b/],
    // The revisions of two clusters cannot be compared.
    ['carts snapshot good', /of ANOTHER cluster, orders(?!.*at least)/s],
  ])('before it asks about %s, it says what is lost', async (words, said) => {
    expect(await questionFor(words)).toMatch(said);
  });

  test('before it asks about a time, it names the revision, when that was reached, and how many go', async () => {
    expect(await questionFor('timed 2020-01-01 17:00 Asia/Kolkata')).toMatch(
      /Time +2020-01-01 17:00:00 Asia.Kolkata = 11:30:00 UTC .*\nRevision +700, reached by .* = 10:00:00 UTC\nLoses .*at least 300 revisions/,
    );
  });

  test.each([
    ['timed revision 700', /Time .*10:00:00 UTC .*or earlier\nRevision +700\nLoses .*at least 300 revisions/],
    ['timed 2020-01-01 13:00 UTC', /Revision +not known yet.*\nLoses +all that was written later\n/],
    ['timed 2020-01-02 13:00 UTC', /Revision +1000, reached by/],
    ['busy 2020-01-02 13:00 UTC', /Revision +1000 or later.*\nLoses +all that was written later\n/],
    [
      'timed before deletion of /a',
      /right before "\/a" was last deleted, from the members' old revisions\nRevision +not known/,
    ],
    ['timed before deletion of /a  b', /right before "\/a \\u0020b"/],
    ['orders good', /snapshot good\nTime .*00:00:00 UTC .*\nRevision +900\n/],
    [
      'orders newest backup before 2020-01-01 2pm UTC+1',
      /store near\nTime +2020-01-01 14:00:00 UTC\+01:00 = 13:00:00 UTC/,
    ],
    ['mended undo', /before RaftRestore deleted\nTime .*00:00:00 UTC .*\nRevision +9\n/],
  ])('the question for %s names context, cluster, time and revision, as far as they are known', async (words, said) => {
    const question = await questionFor(words);
    expect(question).toMatch(whereIs(words.split(' ')[0]!));
    expect(question).toMatch(said);
  });

  test.concurrent('at the end, it says once how to undo it', async () => {
    const { ended } = begin('restore alone revision 5 --yes --name undoable');
    const run = (await created(kinds.restore, 'undoable')) as never;
    const message = `all is well. ${describeUndo(run, replaced(2).replacement)}`;
    await here.setStatus(kinds.restore, 'undoable', {
      ...replaced(2),
      conditions: [{ ...done.conditions[0], message }],
    });
    expect((await ended).printed.trim()).toBe('RaftRestore undoable: all is well');
    expect((await ended).told).toMatch(`00:00:00 UTC:\nkubectl raftsman restore alone -n ${here.namespace} undo`);
  });

  test('undo goes by what the cluster remembers, also if the RaftRestore is deleted', async () => {
    expect((await specOf('restore mended undo')).source).toEqual({ undoOf: 'deleted' });
  });

  const doubt = (name: string, acknowledge: string) => {
    const conditions = asking(`Another restore came first (${acknowledge}).`, acknowledge);
    return here.setStatus(kinds.restore, name, { acknowledge, conditions });
  };
  const doubted = async (name: string, answer?: string) => {
    const command = begin(`restore carts revision 5 --yes --name ${name}`, { answer });
    await created(kinds.restore, name);
    await doubt(name, 'one');
    return command;
  };
  const acknowledgementOf = async (name: string) =>
    (await server.client.get(kinds.restore, here.ref(name))).spec.acknowledge;

  test.concurrent('each doubt of the operator is put to the user, and consent is passed on', async () => {
    const { ended } = await doubted('doubt-yes', 'y');
    await until(async () => (await acknowledgementOf('doubt-yes')) === 'one');
    await doubt('doubt-yes', 'two');
    await until(async () => (await acknowledgementOf('doubt-yes')) === 'two');
    await here.setStatus(kinds.restore, 'doubt-yes', done);
    expect((await ended).told).toMatch(
      /\nAnother restore came first \(one\)\.\n.*\nAnother restore came first \(two\)\.\nApplications that cache the data need a restart now\.$/s,
    );
  });

  test.concurrent('--yes does not answer a doubt: a refusal removes the restore, and without a terminal it waits', async () => {
    await expect((await doubted('doubt-no', 'n')).ended).rejects.toThrow('nothing was changed');
    expect(await find(kinds.restore, 'doubt-no')).toBeUndefined();
    await expect((await doubted('doubt-script')).ended).rejects.toThrow('kubectl patch');
    expect(await acknowledgementOf('doubt-script')).toBeUndefined();
  });

  const askedByVault = async (name: string, answer: string) => {
    const command = begin(`restore vault snapshot good --name ${name}`, { answer });
    await created(kinds.restore, name);
    const sending = { step: 'Asking', since: LONG_AGO, acknowledge: 'abc123', force: false };
    await here.setStatus(kinds.restore, name, { sending, conditions: asking('All secrets are replaced.', 'abc123') });
    return command;
  };

  test.concurrent("for Vault, the operator's question is asked, and consent is passed on", async () => {
    const { ended } = await askedByVault('vault-yes', 'y');
    await until(
      async () => (await server.client.get(kinds.restore, here.ref('vault-yes'))).spec.acknowledge === 'abc123',
    );
    await here.setStatus(kinds.restore, 'vault-yes', done);
    expect(await ended).toEqual({
      told: expect.stringMatching(new RegExp(`${whereIs('vault').source}.*All secrets are replaced\\.$`, 's')),
      printed: 'RaftRestore vault-yes: all is well',
    });
  });

  test.concurrent('for Vault, a refusal removes the restore', async () => {
    await expect((await askedByVault('vault-no', 'n')).ended).rejects.toThrow('nothing was changed');
    expect(await find(kinds.restore, 'vault-no')).toBeUndefined();
  });
});

describe('recover', () => {
  const question = (acknowledge: string) => ({
    state: 'NeedsAcknowledgement',
    acknowledge,
    conditions: asking('Ten writes may be lost.', acknowledge),
    best: 'one',
    mayLose: 'writes of 4 s',
    survivors: [{ member: 'one', index: 80, revision: 70, hasAllUntil: LONG_AGO }],
    others: [{ member: 'two', stopped: 'Unproven' }],
  });
  /** A cluster with a recovery of the same name, which waits for the user's word. */
  const lost = async (name: string) => {
    await here.put(kinds.cluster, name, small);
    await here.put(kinds.recovery, name, { clusterName: name }, question('abc123'));
  };
  const accepted = async (name: string) => (await server.client.get(kinds.recovery, here.ref(name))).spec.acknowledge;

  test.each([
    ['unasked', '', undefined],
    ['only-yes', '', 'yes'],
    ['stale', ' --acknowledge def456', 'abc123'],
  ])('nothing but the value for the present facts accepts a loss: %s', async (name, flags, answer) => {
    await lost(name);
    const { ended, screen } = begin(`recover ${name}${flags}`, { answer });
    await expect(ended).rejects.toMatchObject({
      message: expect.stringContaining('the loss is not accepted'),
      commands: [`kubectl raftsman recover ${name} -n ${here.namespace} --acknowledge abc123`],
    });
    expect(screen.told).toContain('Ten writes may be lost.');
    expect(screen.told.join('\n')).toMatch(whereIs(name));
    expect(screen.told.join('\n')).toMatch(
      /those of one\nTime .*00:00:00 UTC .*\nRevision +70 or later\nMay lose +writes of 4 s/,
    );
    expect(await accepted(name)).toBeUndefined();
  });

  test.concurrent.each([
    ['by-flag', ' --acknowledge abc123', undefined],
    ['by-hand', '', 'abc123'],
  ])(
    'the value goes to the recovery that waits, and the command ends once clients are served: %s',
    async (name, flags, answer) => {
      await lost(name);
      const { ended } = begin(`recover ${name}${flags}`, { answer });
      await until(async () => (await accepted(name)) === 'abc123');
      const conditions = [condition('Complete', 'False', 'Growing', 'it serves')];
      await here.setStatus(kinds.recovery, name, { state: 'Growing', conditions });
      expect((await ended).printed).toBe(`RaftRecovery ${name}: it serves`);
    },
  );

  test.concurrent('if the facts change after the user has accepted them, the new ones are not accepted', async () => {
    await lost('worse');
    const { ended } = begin('recover worse --acknowledge abc123');
    await until(() => accepted('worse'));
    await here.setStatus(kinds.recovery, 'worse', question('def456'));
    await expect(ended).rejects.toThrow('stands for other facts');
    expect(await accepted('worse')).toBe('abc123');
  });

  test.concurrent('it says why it asks again, and does not repeat a question that is answered', async () => {
    await lost('again');
    const { ended, screen } = begin('recover again', { answer: 'abc123' });
    await until('the command to wait', () => screen.steps.length > 0);
    expect(screen.steps[0]).toBe('Accepted');
    const others = [{ member: 'two', stopped: 'Proven' }];
    await here.setStatus(kinds.recovery, 'again', { ...question('def456'), others, mayLose: 'writes of 9 s' });
    await expect(ended).rejects.toThrow('you typed "abc123", not def456');
    expect(screen.told).toContain(
      'The facts have changed since abc123 was accepted, so the recovery asks again: two is now known to have ended; the possible loss is writes of 9 s, not writes of 4 s.',
    );
  });

  test('--no-wait passes on --acknowledge', async () => {
    await lost('hasty');
    expect((await typed('recover hasty --acknowledge abc123 --no-wait')).printed).toBe('RaftRecovery hasty: accepted');
    expect(await accepted('hasty')).toBe('abc123');
  });

  test('a recovery that has ended is not taken up again', async () => {
    await here.put(kinds.recovery, 'ended', { clusterName: 'limping' }, failed);
    expect((await typed('recover limping --name anew --no-wait')).printed).toBe('RaftRecovery anew: created');
  });
});

describe('move-leader', () => {
  const wanted = async (name: string) => (await find(kinds.cluster, name))?.metadata.annotations?.[LEADER];

  test.concurrent.each([
    ['any', '', 'any-0', undefined],
    ['number', ' 2', 'number-2', undefined],
    ['named', ' named-2', 'named-2', undefined],
    // The user's old value would take the lead back.
    ['pinned', ' 2', 'pinned-2', 'pinned-1'],
  ])(
    'names the member until it leads, and leaves an annotation only where one was: %s',
    async (name, words, to, before) => {
      await here.put(kinds.cluster, name, small, serving(name), { annotations: { [LEADER]: before } });
      const { ended } = begin(`move-leader ${name}${words} -o json`);
      await until(async () => (await wanted(name)) === to);
      await here.setStatus(kinds.cluster, name, { leader: to });
      expect(JSON.parse((await ended).printed)).toEqual({ ...here.ref(name), leader: to, previousLeader: `${name}-1` });
      expect(await wanted(name)).toBe(before && to);
    },
  );

  test.concurrent('takes its annotation back if the user stops waiting', async () => {
    await here.put(kinds.cluster, 'stopped', small, serving('stopped'));
    const { ended, interrupt } = begin('move-leader stopped');
    await until(() => wanted('stopped'));
    interrupt();
    await expect(ended).rejects.toBeDefined();
    expect(await wanted('stopped')).toBeUndefined();
  });

  test('changes nothing in a dry run', async () => {
    expect((await typed('move-leader carts 2 --dry-run')).printed).toContain('carts-2');
    expect(await wanted('carts')).toBeUndefined();
  });
});
