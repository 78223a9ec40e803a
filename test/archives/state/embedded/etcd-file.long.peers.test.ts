/** Starts etcd clusters from the archive of an embedded member. */

import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from '@jest/globals';
import { etcdTools } from '../../../../hack/kubernetes/go-build.ts';
import { etcdVersions, oldestEtcd } from '../../../../hack/kubernetes/parts.ts';
import type { JobRequest } from '../../../../src/archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../../src/archives/contract/job-result.ts';
import type { Fingerprint } from '../../../../src/base/fingerprint.ts';
import { etcdProfile } from '../../../../src/engines/etcd/etcd-profile.ts';
import { openEngine } from '../../../../src/engines/register.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { Pods, volumeStore } from '../../../engines/etcd/pods.ts';
import { SecuredEtcd } from '../../../engines/etcd/secured.ts';
import { patientClient } from '../../../etcd/client.ts';
import { etcdctl } from '../../../etcd/etcdctl.ts';
import { startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { parseOutcome, toArguments } from '../../../tools/jobs/job-arguments.ts';

const [six, , five, seven] = etcdVersions;
const exec = promisify(execFile);
const folder = newFolder();
const { env, list } = volumeStore(folder);
const file = join(folder, 'state.db');
const termination = join(folder, 'termination.json');

let held: Fingerprint;
let content: unknown;
/** etcd's `HashKV`, which covers the whole history. */
let hash: number;
let lease: string;

async function job(request: JobRequest): Promise<void> {
  const own = { ...env, RAFTSMAN_TERMINATION_LOG: termination, RAFTSMAN_PROGRESS_PORT: '0' };
  expect(await runJob(toArguments(request), own, { stdout: () => {}, stderr: () => {} })).toBe(0);
}

/** Calls etcdctl for one member. */
const controlling =
  (program: string, url: string) =>
  (...args: string[]) =>
    etcdctl(program, url, args);

/** All keys with their metadata, the leases, users and roles. */
async function contentOf(ctl: ReturnType<typeof controlling>): Promise<unknown> {
  const json = async (line: string) =>
    JSON.parse(await ctl(...line.split(' '), '-w', 'json')) as Record<string, unknown>;
  const { kvs } = JSON.parse(await ctl('get', '', '--prefix', '-w', 'json')) as { kvs: unknown[] };
  const { id, 'granted-ttl': granted, keys } = await json(`lease timetolive ${lease} --keys`);
  const roles = await Promise.all(['anna', 'root', 'by-certificate'].map((name) => json(`user get ${name}`)));
  const { perm } = await json('role get reader');
  return { kvs, lease: { id, granted, keys }, roles: roles.map((user) => user['roles']), perm };
}

async function expectAll(ctl: ReturnType<typeof controlling>): Promise<void> {
  expect(await contentOf(ctl)).toEqual(content);
  await ctl('auth', 'enable');
  expect(await ctl('--user=anna:secret', 'get', 'key 12', '--print-value-only')).toBe('there again\n');
  await expect(ctl('--user=anna:secret', 'put', 'key 12', 'x')).rejects.toThrow('permission denied');
  await expect(ctl('--user=anna:first', 'get', 'key 12')).rejects.toThrow('authentication failed');
}

beforeAll(async () => {
  const { etcdctl } = await etcdTools(six);
  const member = await startSingle();
  const engine = openEngine('Embedded');
  try {
    const ctl = controlling(etcdctl, member.url);
    const client = patientClient({ endpoints: [member.url] });
    for (let at = 0; at < 600; at++)
      await client.put({ key: Buffer.from(`key ${at % 170}`), value: Buffer.alloc((at * 7) % 5_000, at) });
    await client.put({ key: Buffer.from([0xff, 0]), value: Buffer.alloc(1_000_000, 'large') });
    client.close();
    await ctl('del', 'key 1', 'key 2');
    await ctl('put', 'key 12', 'there again');
    lease = /lease ([0-9a-f]+)/.exec(await ctl('lease', 'grant', '3600'))![1]!;
    await ctl('put', `--lease=${lease}`, 'leased', 'x');
    for (const line of [
      'role add reader',
      'role grant-permission reader read key kez',
      'role grant-permission reader readwrite leased',
      'user add root:first',
      'user add anna:secret',
      'user add --no-password by-certificate',
      'user grant-role root root',
      'user grant-role anna reader',
    ])
      await ctl(...line.split(' '));
    held = await engine.fingerprint({ url: member.url });
    content = await contentOf(ctl);
    const [{ HashKV }] = JSON.parse(await ctl('endpoint', 'hashkv', '-w', 'json')) as [{ HashKV: { hash: number } }];
    hash = HashKV.hash;
    await job({ verb: 'save', key: 'a.snap', endpoints: [member.url], engine: 'Embedded' });
    await job({ verb: 'fetch', key: 'a.snap', engine: 'Etcd', extract: true, output: file });
    // A restore compares this result with quota and disk before it creates anything.
    await job({ verb: 'verify', key: 'a.snap', engine: 'Etcd' });
    const { stateBytes, ...facts } = parseOutcome('verify', readFileSync(termination, 'utf8')) as ArchiveResult;
    expect([stateBytes, facts]).toEqual([
      statSync(file).size,
      expect.objectContaining({ engine: 'Embedded', ...held }),
    ]);
  } finally {
    engine.close();
    await member.close();
  }
});

test('etcd’s own tools find the file valid, with the same history', async () => {
  const { etcdutl } = await etcdTools(seven);
  const status = JSON.parse((await exec(etcdutl, ['snapshot', 'status', file, '-w', 'json'])).stdout) as unknown;
  expect(status).toMatchObject({ revision: held.revision, totalKey: held.keys });
  // etcdutl writes to the file that it reads.
  const copy = join(folder, 'copy.db');
  copyFileSync(file, copy);
  const { stdout } = await exec(etcdutl, ['hashkv', copy, '-w', 'json']);
  expect(JSON.parse(stdout)).toEqual({ hash, hashRevision: held.revision, compactRevision: -1 });
});

test.each([six, five])('members of etcd %s have its keys, leases and users', async (version) => {
  const pods = await Pods.of({ version, archive: { key: 'a.snap', env: list, volumeMounts: [], volumes: [] } });
  try {
    await pods.form(1);
    const endpoint = pods.endpoint('e-0');
    const revision = etcdProfile.restoredRevision(held.revision);
    expect(await pods.engine.fingerprint(endpoint, revision)).toEqual({ ...held, revision });
    await expectAll(controlling(pods.tools.etcdctl, endpoint.url));
  } finally {
    await pods.close();
  }
});

test('so does an etcd 3.4 that was restored by hand', async () => {
  const etcd = await SecuredEtcd.start({ version: oldestEtcd, isSecure: false, snapshot: file });
  try {
    const [url] = etcd.urls as [string];
    expect(await etcd.engine.fingerprint({ url })).toEqual(held);
    await expectAll(controlling(etcd.tools.etcdctl, url));
  } finally {
    await etcd.close();
  }
});
