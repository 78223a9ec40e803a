import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { versions } from '../../../hack/kubernetes/parts.ts';
import type { JobRequest } from '../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import type { TakenFacts } from '../../../src/archives/format/types.ts';
import { writeArchive } from '../../../src/archives/format/write.ts';
import { readStateFacts } from '../../../src/archives/state/etcd/users-and-alarms.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { SpooledState } from '../../../src/tools/jobs/spooled-state.ts';
import { collect, modifiedAt, stream, verify } from '../../archives/format/samples.ts';
import { ownStorageVersion } from '../../compat/real-etcd.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { parseOutcome, toArguments } from './job-arguments.ts';

let etcd: SecuredEtcd;
let folder: string;
let memberId: string;

beforeAll(async () => {
  folder = newFolder();
  etcd = await SecuredEtcd.start();
  const status = () => etcd.ctl('anybody', 'endpoint', 'status', '-w', 'json');
  await until(async () => (await status()).includes(`"storageVersion":"${ownStorageVersion}"`));
  for (const words of ['user add ann:secret', 'user add bob:secret', 'role add reader', 'user grant-role bob reader'])
    await etcd.ctl('anybody', ...words.split(' '));
});
afterAll(async () => {
  await etcd?.close();
});

async function job(request: JobRequest<'save' | 'verify'>) {
  const log = join(folder, 'termination.json');
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'claim' } }),
    RAFTSMAN_STORE_MOUNT: folder,
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const status = await runJob(toArguments({ ...request, engine: 'Etcd' }), env, { stdout: () => {}, stderr: () => {} });
  return { status, outcome: parseOutcome(request.verb, readFileSync(log, 'utf8')) };
}

async function save(key: string) {
  const [{ url, tls }] = etcd.as('root') as [ReturnType<SecuredEtcd['as']>[number]];
  const certificates = join(folder, '.certificates');
  mkdirSync(certificates, { recursive: true });
  for (const [name, bytes] of [
    ['ca.crt', tls!.ca],
    ['tls.crt', tls!.cert],
    ['tls.key', tls!.key],
  ] as const)
    writeFileSync(join(certificates, name), bytes!);
  const saved = await job({ verb: 'save', endpoints: [url], tlsDirs: [certificates], key });
  expect(saved.status).toBe(0);
  return saved.outcome as ArchiveResult;
}

/** The archive as Raftsman 0.1.0 wrote it. */
async function asBefore(bytes: Uint8Array): Promise<Buffer> {
  const state: Uint8Array[] = [];
  const { meta } = await verify(bytes, { onState: (chunk) => void state.push(Uint8Array.from(chunk)) });
  const { users, alarms, storageVersion, dbSizeInUse, ...facts } = meta.raftsman as TakenFacts;
  expect([users, alarms, storageVersion, dbSizeInUse]).not.toContain(undefined);
  return collect(writeArchive({ ...meta, raftsman: facts }, stream(Buffer.concat(state)), { modifiedAt }).chunks);
}

test.each([
  ['/registry/namespaces/kube-system', true],
  ['/kubernetes.io/namespaces/kube-system', true],
  ['compact_rev_key', true],
  ['/registry/services/shop', undefined],
])('a result tells whether the data are those of a Kubernetes: %s', async (key, isKubernetes) => {
  await etcd.ctl('anybody', 'put', key, 'x');
  expect((await save(`${key.replaceAll('/', '')}.snap`)).isKubernetes).toBe(isKubernetes);
  await etcd.ctl('anybody', 'del', key);
});

test('a result has the users, the alarms and the version from the state of an etcd, even if the archive does not name them', async () => {
  const before = await save('before.snap');
  expect(before).toMatchObject({ engine: 'Etcd', engineVersion: versions.etcd });
  expect(before).toMatchObject({ users: { enabled: false, root: [] }, alarms: [], storageVersion: '3.6.0' });
  expect(before.dbSizeInUse).toBeLessThanOrEqual(before.stateBytes!);

  const client = patientClient({ endpoints: etcd.urls, tls: etcd.as('anybody')[0]!.tls! });
  const { members } = await client.memberList();
  const alarm = { action: AlarmRequest_AlarmAction.ACTIVATE, memberID: members[0]!.ID, alarm: AlarmType.NOSPACE };
  await client.call(methods.alarm, alarm);
  client.close();
  memberId = BigInt(members[0]!.ID).toString(16);
  await etcd.enableByHand();
  await etcd.ctl('root', 'user', 'grant-role', 'ann', 'root');

  const after = await save('after.snap');
  expect(after).toMatchObject({
    users: { enabled: true, root: ['ann', 'root'] },
    alarms: [{ type: 'NoSpace', memberId }],
    storageVersion: '3.6.0',
  });
  expect(await job({ verb: 'verify', key: 'after.snap' })).toEqual({ status: 0, outcome: after });

  writeFileSync(join(folder, 'old.snap'), await asBefore(readFileSync(join(folder, 'after.snap'))));
  const { dbSizeInUse: _, ...told } = after;
  expect(await job({ verb: 'verify', key: 'old.snap' })).toEqual({
    status: 0,
    outcome: { ...told, key: 'old.snap', sizeBytes: expect.any(Number), checksum: expect.any(String) },
  });
});

test('if there is no room for the state, or the archive already has all facts, nothing is looked up, and nothing fails', async () => {
  const { meta } = await verify(readFileSync(join(folder, 'old.snap')));
  const told = await verify(readFileSync(join(folder, 'after.snap')));
  for (const [place, given] of [
    [join(folder, 'none'), meta],
    [folder, told.meta],
  ] as const) {
    const held = new SpooledState(place);
    held.onMeta(given);
    await held.onState(new Uint8Array(10));
    expect(await held.facts()).toEqual({});
    await held.close();
  }
});

test('any file gives its users and alarms, or is refused', async () => {
  const state: Uint8Array[] = [];
  await verify(readFileSync(join(folder, 'after.snap')), {
    onState: (chunk) => void state.push(Uint8Array.from(chunk)),
  });
  const file = Buffer.concat(state);
  const places = fc.tuple(fc.nat(file.length >> 12), fc.nat(400)).map(([page, at]) => (page << 12) + at);
  await fc.assert(
    fc.property(places, fc.nat(255), async (at, value) => {
      const changed = Buffer.from(file);
      changed[at % file.length] = value;
      const said = await readStateFacts(async (from, length) => changed.subarray(from, from + length)).catch(
        (error: { code?: string }) => error.code,
      );
      expect(said === 'ENGINE_SNAPSHOT_CORRUPT' || typeof said === 'object').toBe(true);
    }),
    { seed: 20261217, numRuns: 300 },
  );
});
