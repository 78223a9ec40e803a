/**
 * Reads what `etcdctl snapshot save` wrote from embedded members, makes archives of it, and starts clusters from them.
 */

import { createHash } from 'node:crypto';
import { readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { JobRequest } from '../../../src/archives/contract/job-requests.ts';
import type { Fingerprint } from '../../../src/base/fingerprint.ts';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { patientClient } from '../../etcd/client.ts';
import { saveAs } from '../../etcd/saved.ts';
import { startSingle } from '../../etcd/single.ts';
import { everyKey, openData } from '../../member/data.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../../tools/archive/run.ts';
import { parseOutcome, toArguments } from '../../tools/jobs/job-arguments.ts';

const folder = newFolder();

const place = (name: string): string => join(folder, name);

let held: Fingerprint;
let keys: ReturnType<typeof everyKey>;

beforeAll(async () => {
  const single = await startSingle();
  const client = patientClient({ endpoints: [single.url] });
  const engine = new EmbeddedEngine();
  const { keyValues, driver } = single;
  await keyValues.changeUsers(driver, { type: 'addUser', name: 'root', password: '$2a$04$x' });
  await keyValues.changeUsers(driver, { type: 'grantRole', user: 'root', role: 'root' });
  for (let at = 0; at < 300; at++)
    await client.put({ key: Buffer.from(`k${at % 90}`), value: Buffer.alloc(at * 20, at) });
  await client.deleteRange({ key: Buffer.from('k7') });
  held = await engine.fingerprint({ url: single.url });
  keys = everyKey(keyValues);
  const { described } = await saveAs('earlier', single.url, place('earlier.db'));
  expect(described).toContain('"clusterId"');
  const { described: none, responses } = await saveAs('etcdctl', single.url, place('etcd.db'));
  expect(none).toBeUndefined();
  expect(new Set(responses.map(({ version }) => version))).toEqual(new Set(['3.6.0']));
  const left = responses.map(({ remainingBytes }) => remainingBytes);
  expect(left).toEqual(left.toSorted((a, b) => b - a));
  expect(left.slice(-2)).toEqual([0, 0]);
  await saveAs('node', single.url, place('node.db'));
  // The JSON gateway sends the same bytes.
  const answer = await fetch(`${single.url}/v3/maintenance/snapshot`, { method: 'POST', body: '{}' });
  const lines = (await answer.text()).trim().split('\n');
  const blobs = lines.map((line) => Buffer.from(JSON.parse(line).result.blob ?? '', 'base64'));
  expect(Buffer.concat(blobs).equals(readFileSync(place('etcd.db')))).toBe(true);
  engine.close();
  client.close();
  await single.close();
  const earlier = readFileSync(place('earlier.db'));
  writeFileSync(place('earlier.db.gz'), gzipSync(earlier));
  writeFileSync(place('bare.db'), earlier.subarray(0, -32));
});

describe.each([
  ['earlier.db', 'Embedded', 'snapshot of a member of Raftsman'],
  ['earlier.db.gz', 'Embedded', 'snapshot of a member of Raftsman, gzip'],
  ['bare.db', 'Embedded', 'snapshot of a member of Raftsman, without a checksum'],
  ['etcd.db', 'Etcd', 'etcd snapshot'],
])('%s', (name, engine, form) => {
  test('is verified as it is, and becomes an archive', async () => {
    expect(await archive('verify', place(name))).toMatchObject({ status: 0, out: expect.stringContaining('89 keys') });
    const target = place(`${name}.snap`);
    expect(await archive('convert', place(name), target)).toMatchObject({ status: 0 });
    const { out } = await archive('inspect', target);
    expect(JSON.parse(out)).toMatchObject({
      engine,
      ...held,
      takenFrom: form,
      users: { enabled: false, root: ['root'] },
    });
    const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380', `--restore-archive=${target}`];
    expect(everyKey(await openData(place(`${name}.converted`), flags))).toEqual(keys);
  });

  test.each([undefined, createHash('sha256')])('starts a cluster when Kubernetes restores it', async (hash) => {
    const termination = place('termination.json');
    const store = { RAFTSMAN_STORE: '{"volume":{"claimName":"claim"}}', RAFTSMAN_STORE_MOUNT: folder };
    const own = { ...store, RAFTSMAN_TERMINATION_LOG: termination, RAFTSMAN_PROGRESS_PORT: '0' };
    const job = (request: JobRequest) => runJob(toArguments(request), own, { stdout: () => {}, stderr: () => {} });
    const checksum = hash?.update(readFileSync(place(name))).digest('hex');
    expect(await job({ verb: 'verify', key: name, engine: 'Embedded', checksum })).toBe(0);
    expect(parseOutcome('verify', readFileSync(termination, 'utf8'))).toMatchObject({ ...held, engine });
    const fetched = place(`${name}.fetched`);
    expect(await job({ verb: 'fetch', key: name, engine: 'Embedded', output: fetched, checksum })).toBe(0);
    const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380', `--restore-archive=${fetched}`];
    expect(everyKey(await openData(place(`${name}.data${hash ? 1 : 0}`), flags))).toEqual(keys);
  });
});

test('a client in Node.js gets the same file as etcdctl', () => {
  expect(readFileSync(place('node.db')).equals(readFileSync(place('etcd.db')))).toBe(true);
});

test('is refused if it is damaged or cut off', async () => {
  for (const name of ['earlier.db', 'bare.db', 'etcd.db']) {
    const whole = readFileSync(place(name));
    const damaged = Buffer.from(whole);
    damaged[whole.length >> 1]! ^= 1;
    writeFileSync(place('damaged'), damaged);
    expect(await archive('verify', place('damaged'))).toMatchObject({
      status: 1,
      err: expect.stringContaining('damaged'),
    });
    truncateSync(place('damaged'), whole.length - 4_700);
    expect(await archive('convert', place('damaged'), place('none'))).toMatchObject({ status: 1 });
  }
});
