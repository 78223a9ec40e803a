/** `undelete` and `restore --prefix` against a real API server. The tests write each status in the operator's place. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { runRow } from '../../../../src/operator/health/rows.ts';
import { restore } from '../../../../src/tools/plugin/restore/restore.ts';
import { undelete } from '../../../../src/tools/plugin/restore/undelete.ts';
import { formatDeletions } from '../../../../src/tools/plugin/restore/undo-objects.ts';
import { kinds, type Plane, plane } from '../../../operator/resources/plane.ts';
import { condition, LONG_AGO, Place, small } from '../../../operator/web-ui/world.ts';
import { until } from '../../../setup/until.ts';
import { external, start } from '../typing.ts';

let server: Plane;
let here: Place;

const begin = (line: string, answer?: string) =>
  start(here, line.startsWith('undelete') ? undelete : restore, line, { answer });
const find = (name: string) => server.client.find(kinds.restore, here.ref(name));
const created = (name: string) => until(`RaftRestore ${name}`, () => find(name));
const accepted = (name: string, value: string) => until(async () => (await find(name))?.spec.acknowledge === value);
const ended = (isGood: boolean, message: string, completionTime = LONG_AGO) => ({
  completionTime,
  conditions: [condition('Complete', isGood ? 'True' : 'False', isGood ? 'Done' : 'Failed', message)],
});

const plan = {
  step: 'Asking',
  since: LONG_AGO,
  job: 'planner',
  comesBack: [
    { kind: 'Secret', count: 3 },
    { kind: 'Namespace', count: 1 },
  ],
  leftOut: [{ reason: 'Generated', kind: 'Pod', count: 6 }],
  warnings: [{ reason: 'ClaimLost', count: 1 }],
};
const written = { count: 4, alreadyThere: 0, keptNewer: 0, goneAgain: 1, changedByOthers: 0 };

async function ask(name: string, acknowledge = 'one', more = {}) {
  await created(name);
  const conditions = [condition('Complete', 'False', 'NeedsAcknowledgement', 'a question')];
  await here.setStatus(kinds.restore, name, {
    acknowledge,
    conditions,
    moment: { revision: 812344, time: LONG_AGO },
    putBack: { ...plan, ...more },
  });
}

async function fail(name: string, failureCode: string) {
  await created(name);
  await here.setStatus(kinds.restore, name, { ...ended(false, 'it is not there'), failureCode });
}

beforeAll(async () => {
  server = await plane('plugin-put-back');
  here = await Place.in(server, 'plugin-put-back');
  const source = { moment: { clusterName: 'demo', revision: 5 } };
  const wrote = (day: number) => ({
    ...ended(true, 'done', `2020-01-0${day}T00:00:00Z`),
    putBack: { ...plan, written },
  });
  const pastRestores = [
    {
      name: 'whole',
      uid: 'w',
      time: '2020-01-03T00:00:00Z',
      source: 'abc',
      lineage: 2,
      from: { lineage: 1, revision: 9 },
    },
  ];
  await Promise.all([
    ...['demo', 'mixed'].map((name) => here.put(kinds.cluster, name, small)),
    here.put(kinds.cluster, 'replaced', small, {
      pastRestores,
      keptAside: [{ lineage: 1, uid: 'w', since: LONG_AGO }],
    }),
    here.put(kinds.cluster, 'theirs', external),
    here.put(kinds.cluster, 'vault', {
      external: { engine: 'Vault', endpoints: ['https://vault.invalid:8200'], secretNames: ['token'] },
    }),
    here.put(kinds.store, 'near', { volume: { claimName: 'near' } }),
    ...[1, 2].map((day) =>
      here.put(
        kinds.snapshot,
        `day-${day}`,
        { clusterName: 'demo', storeName: 'near' },
        ended(true, 'taken', `2020-01-0${day}T00:00:00Z`),
      ),
    ),
    here.put(kinds.restore, 'b-keys', { source, target: { keys: { clusterName: 'mixed', prefix: '/b/' } } }, wrote(1)),
    here.put(kinds.restore, 'a-keys', { source, target: { keys: { clusterName: 'mixed', prefix: '/a/' } } }, wrote(2)),
    here.put(
      kinds.restore,
      'early',
      { source, target: { keys: { clusterName: 'replaced', prefix: '/a/' } } },
      wrote(2),
    ),
  ]);
});
afterAll(() => server?.stop());

const before = (deletionOf: string) => ({ moment: { clusterName: 'demo', before: { deletionOf } } });
const revision = { moment: { clusterName: 'demo', revision: 5 } };

test.each<[string, object, object]>([
  ['undelete demo namespace/shop', before('namespace/shop'), { objects: { namespaces: ['shop'] } }],
  ['undelete demo ns shop', before('ns/shop'), { objects: { namespaces: ['shop'] } }],
  [
    'undelete demo crd/widgets.shop.test',
    before('crd/widgets.shop.test'),
    { objects: { names: ['crd/widgets.shop.test'] } },
  ],
  [
    'undelete demo deploy/web --in shop',
    before('deploy/web'),
    { objects: { namespaces: ['shop'], names: ['deploy/web'] } },
  ],
  ['undelete demo cm,secret --since 6', revision, { objects: { kinds: ['cm', 'secret'] } }],
  ['undelete demo --since 6 --until 6', revision, { objects: { deletedUntilRevision: 6 } }],
  ['undelete demo ns/shop --at day-1', { snapshotName: 'day-1' }, { objects: { namespaces: ['shop'] } }],
  [
    'undelete demo --since 2020-01-01T14:02Z --until 2020-01-01T14:05Z',
    { moment: { clusterName: 'demo', time: '2020-01-01T14:02:00Z' } },
    { objects: { deletedUntil: '2020-01-01T14:05:00Z' } },
  ],
  ['restore demo revision 5 --prefix /shop/', revision, { keys: { prefix: '/shop/' } }],
  [
    'restore demo revision 5 --key /a --key /b --mode exact',
    revision,
    { keys: { names: ['/a', '/b'], mode: 'Exact' } },
  ],
  ['restore mixed undo', { undoOf: 'a-keys' }, { keys: { prefix: '/a/' } }],
  ['restore mixed undo b-keys', { undoOf: 'b-keys' }, { keys: { prefix: '/b/' } }],
  ['restore mixed undo --prefix /b/', { undoOf: 'b-keys' }, { keys: { prefix: '/b/' } }],
  ['restore replaced undo', { undoOf: 'whole' }, { cluster: { name: 'replaced' } }],
  ['restore replaced undo early', { undoOf: 'early' }, { keys: { prefix: '/a/' } }],
])('%s prints an object that the API server takes', async (line, source, target) => {
  const manifest = parse((await begin(`${line} --dry-run`).ended).printed);
  expect(manifest.spec.source).toEqual(source);
  expect(manifest.spec.target).toMatchObject(target);
  await server.client.apply(kinds.restore, manifest, { dryRun: true });
});

test.each([
  ['undelete demo shop', 'use KIND/NAME, such as namespace/shop'],
  ['undelete demo /registry/namespaces/shop', 'is a key'],
  ['undelete demo shop/deployment/web', 'Its namespace goes in --in'],
  ['undelete demo cm/a cm/b', 'name one object, or add --since'],
  ['undelete demo ns/shop cm/a --since 5m', 'name no other object'],
  ['undelete demo ns/Shop', 'is not the name of a namespace'],
  ['undelete demo --until 5m', '--until needs --since'],
  ['undelete demo --since 5m --until 10m', 'use a time after'],
  ['undelete demo --since 9 --until 8', 'use a revision after'],
  ['undelete demo --resume a-keys', 'puts no keys or objects back into demo'],
  ['undelete mixed undo', 'nothing to undo'],
  ['undelete theirs ns/shop', 'only with spec.external.allowPutBack'],
  ['undelete vault ns/shop', 'takes only whole archives'],
  ['restore demo 5m --mode Exact', 'add --prefix or --key'],
  ['restore demo 5m --prefix=', '--prefix is empty'],
  ['restore demo 5m --prefix /a --key /b', 'not both'],
  ['restore demo 5m --prefix /a --mode all', 'use Missing, Overwrite or Exact'],
  ['restore demo 5m --prefix /a --into copy', 'leave out --into'],
  ['restore replaced undo --prefix /other/', 'nothing to undo'],
  ['restore replaced undo typo', 'no RaftRestore "typo"'],
])('%s is refused: %s', async (line, words) => {
  await expect(begin(line).ended).rejects.toThrow(words);
});

test.concurrent('it shows the preview, asks again for a changed plan, and ends with the result and the undo', async () => {
  const command = begin('undelete demo namespace/shop --name whole-way', 'y');
  await ask('whole-way');
  await accepted('whole-way', 'one');
  await ask('whole-way', 'two');
  await accepted('whole-way', 'two');
  await here.setStatus(kinds.restore, 'whole-way', { ...ended(true, 'done'), putBack: { written } });
  const { told, printed } = await command.ended;
  expect(told).toMatch(
    /Revision +812344, .*\nComes back +4 objects: Secret 3, Namespace 1\nLeft out +6 objects: Pod 6.*\nWarning .*Lost.*\nNames +not shown/,
  );
  expect(told).toMatch(/The plan has changed.*\nkubectl raftsman undelete demo -n \S+ undo whole-way$/s);
  expect(printed).toMatch(/^RaftRestore whole-way is done\.\n +written +4\n +gone again +1\. /);
});

test.concurrent.each([
  ['calm', [], true],
  ['warned', [{ reason: 'RestartNeeded', count: 1 }], false],
])('an undelete advises no restart of the API server that is a RaftClient: %s', async (name, warnings, needsNone) => {
  const command = begin(`undelete demo namespace/shop --yes --name ${name}`);
  const affectedClients = 'shop/apiserver';
  await ask(name, 'one', { affectedClients, warnings });
  await accepted(name, 'one');
  await here.setStatus(kinds.restore, name, { ...ended(true, 'done'), putBack: { written } });
  const { told } = await command.ended;
  expect(told).not.toMatch(/need a restart|shop\/apiserver/);
  expect(told.includes('No restart is needed. Controllers now create any missing pods.')).toBe(needsNone);
});

test.concurrent.each([
  ['refused', 'n'],
  ['no-terminal', undefined],
])('without consent, the restore is removed: %s', async (name, answer) => {
  const command = begin(`restore demo revision 5 --prefix /a --name ${name}`, answer);
  await ask(name);
  await expect(command.ended).rejects.toThrow('nothing was changed');
  expect(await find(name)).toBeUndefined();
});

test.concurrent('a restore that may have written a part stays after a refusal', async () => {
  const command = begin('restore demo revision 5 --prefix /a --name partly', 'n');
  await ask('partly', 'one', { mayHaveWritten: true });
  await expect(command.ended).rejects.toThrow('may have written a part');
  expect(await find('partly')).toBeDefined();
});

test.concurrent('--yes does not accept an older snapshot that the operator has found', async () => {
  const command = begin('undelete demo ns/shop --yes --name far');
  await ask('far', 'one', { olderSnapshot: { name: 'day-1', time: '2020-01-01T00:00:00Z', tried: 2 } });
  await expect(command.ended).rejects.toThrow('--yes does not answer');
  expect(command.screen.told.join('\n')).toMatch(
    /snapshot day-1, taken \d+ years ago.*Later changes to them are lost/s,
  );
  expect((await begin('undelete demo --resume far --yes --no-wait').ended).printed).toBe('RaftRestore far: accepted');
  await accepted('far', 'one');
});

test.concurrent('the preview of an undo names neither the revision of the undone restore nor a further undo', async () => {
  const command = begin('restore mixed undo b-keys --name undoing --yes --no-wait');
  await ask('undoing', 'one', { comesBack: [{ kind: 'Deleted', count: 2 }] });
  const { told } = await command.ended;
  expect(told).toMatch(/Data +those from before RaftRestore b-keys\nDeleted +2 keys/);
  expect(told).not.toMatch(/^Undo/m);
});

test.concurrent('another failure ends the search', async () => {
  const command = begin('undelete demo ns/shop --yes --name ambiguous');
  await fail('ambiguous', 'ARCHIVE_KUBERNETES_AMBIGUOUS');
  await expect(command.ended).rejects.toThrow('RaftRestore ambiguous has failed');
});

test.concurrent('after Ctrl-C, the command and the lists say how to go on, without a name of an object', async () => {
  const command = begin('undelete demo ns/shop --name left');
  await until(() => command.screen.steps.length > 0);
  command.interrupt();
  const resume = `kubectl raftsman undelete demo -n ${here.namespace} --resume left`;
  await expect(command.ended).rejects.toMatchObject({ commands: [resume] });
  await ask('left');
  const row = runRow((await find('left'))!, Date.now());
  expect(row).toMatchObject({ command: resume, part: '4 objects' });
  expect(JSON.stringify(row)).not.toContain('shop');
});

test('the undo of objects deletes a namespace with one command, and never in the present context', () => {
  const objects = [
    { kind: 'Secret', namespace: 'shop', name: 'a' },
    { kind: 'Role', namespace: 'other', name: 'b;c' },
    { kind: 'Namespace', name: 'shop' },
  ];
  expect(formatDeletions(objects)).toEqual([
    'kubectl --context CONTEXT delete --ignore-not-found namespace/shop',
    "kubectl --context CONTEXT delete --ignore-not-found 'role/b;c' -n other",
  ]);
});

test.concurrent.each([
  ['a restore in place', 'whole', '', {}],
  ['a put-back', 'keys', ' --prefix /shop/', { putBack: { written } }],
])('the preview and the result of %s name the RaftClients, and advise a restart', async (_, kind, words, result) => {
  const name = `used-${kind}`;
  const listed = ['api', 'vault'].map((client) => ({ namespace: 'shop', name: client }));
  await here.put(kinds.cluster, name, small, { clients: { total: 3, ready: 3, listed } });
  const command = begin(`restore ${name} revision 5${words} --yes --name ${name}`);
  await created(name);
  if (kind === 'keys') await ask(name).then(() => accepted(name, 'one'));
  await here.setStatus(kinds.restore, name, { ...ended(true, 'done'), ...result });
  const { told } = await command.ended;
  expect(told).toMatch(/\nMay affect +RaftClients shop\/api, shop\/vault and 1 more\nCaches +.* need a restart/);
  expect(told).toContain('need a restart now. These RaftClients may be affected: shop/api, shop/vault and 1 more.');
});

test.concurrent.each([
  ['some', 'shop/api', ['shop/api', 'shop/api']],
  ['none', '', null],
])('a put-back names only the RaftClients that the operator has found: %s', async (name, affectedClients, named) => {
  const listed = ['api', 'vault'].map((client) => ({ namespace: 'shop', name: client }));
  await here.put(kinds.cluster, name, small, { clients: { total: 2, ready: 2, listed } });
  const run = `affects-${name}`;
  const command = begin(`restore ${name} revision 5 --prefix /shop/ --yes --name ${run}`);
  await ask(run, 'one', { affectedClients });
  await accepted(run, 'one');
  await here.setStatus(kinds.restore, run, { ...ended(true, 'done'), putBack: { ...plan, written, affectedClients } });
  expect((await command.ended).told.match(/shop\/(api|vault)/g)).toEqual(named);
});
