/** Tests where a new cluster may get its archive from, and which archives it accepts. */

import { existsSync } from 'node:fs';
import { mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from '@jest/globals';
import { convertToFile } from '../../../src/archives/format/convert.ts';
import { openSource } from '../../../src/archives/format/sources/open.ts';
import { methods } from '../../../src/etcd/methods.ts';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { archiveOf, goodPieces, sampleState } from '../../archives/format/samples.ts';
import { goraftFile, goraftJson } from '../../archives/format/sources/samples.ts';
import { electionFlags, quickElections } from '../../setup/elections.ts';
import { until } from '../../setup/until.ts';
import { type Asked, toArguments } from '../../tools/jobs/job-arguments.ts';
import { bytes, run, TestCluster, type TestMember } from '../members.ts';

const clusters: TestCluster[] = [];
afterEach(async () => {
  await Promise.all(clusters.splice(0).map((cluster) => cluster.end()));
});

async function newCluster(size: number, token?: string): Promise<TestCluster> {
  const cluster = await TestCluster.create(size, electionFlags(quickElections), token);
  clusters.push(cluster);
  return cluster;
}

/** Runs a Job as its pod does, with the volume of a store at `mount`. */
async function job(mount: string, ...asked: Asked): Promise<void> {
  const said: string[] = [];
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'archive' } }),
    RAFTSMAN_STORE_MOUNT: mount,
    RAFTSMAN_TERMINATION_LOG: join(mount, '.termination'),
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  const say = (text: string) => said.push(text);
  expect([await runJob(toArguments(...asked), env, { stdout: say, stderr: say }), said.join('')]).toEqual([
    0,
    expect.any(String),
  ]);
}

test('HR-09: members that share a store begin with an archive in it, and none gets its state from another', async () => {
  const source = await newCluster(1);
  await source.start();
  const [from] = source.members as [TestMember];
  for (let i = 0; i < 60; i++) await from.client.put({ key: bytes(`key-${i}`), value: sampleState(500, i) });
  const store = join(source.folder, 'store');
  await mkdir(store);
  await job(store, { verb: 'save', endpoints: [from.clientUrl], key: 'ns/a.snap' });
  // The member that wrote the archive is gone, with its disk.
  await from.stop('SIGKILL');
  await rm(from.dataDir, { recursive: true });

  const target = await newCluster(3, 'restored');
  for (const member of target.members) {
    const fetched = join(target.folder, `${member.name}.snap`);
    await job(store, 'fetch', '--key=ns/a.snap', `--output=${fetched}`);
    member.start(`--restore-archive=${fetched}`, '--restore-archive-once');
  }
  for (const member of target.members) {
    await member.ready();
    // The member has deleted the archive, since it needs the room.
    expect(existsSync(join(target.folder, `${member.name}.snap`))).toBe(false);
    const { count } = await member.client.range({ key: bytes('key-'), rangeEnd: bytes('key.') });
    expect(count).toBe(60);
    // Each member has read the archive itself, and got no snapshot from another one.
    expect(await member.metric('raftsman_snapshots_received_total')).toBe(0);
  }
});

test('a lease of an archive whose client is gone ends by itself, after its whole time', async () => {
  const source = await newCluster(1);
  await source.start();
  const [from] = source.members as [TestMember];
  const { TTL } = await from.client.call(methods.leaseGrant, { ID: '7', TTL: 3 });
  await from.client.put({ key: bytes('held'), value: bytes('1'), lease: '7' });
  const archive = join(source.folder, 'a.snap');
  expect(await run(['archive', 'save', '--endpoints', from.clientUrl, archive])).toMatchObject({ code: 0 });
  await from.stop('SIGKILL');

  const target = await newCluster(3, 'restored');
  const began = performance.now();
  await target.start(`--restore-archive=${archive}`, '--restore-revision=5000000000');
  const [member] = target.members as [TestMember];
  await until('the key is gone', async () => (await member.client.range({ key: bytes('held') })).count === 0);
  expect(performance.now() - began).toBeGreaterThan(TTL * 1000);
  expect((await member.client.call(methods.leaseLeases, {})).leases).toEqual([]);
});

describe('the archive of another program', () => {
  test('NS-11 is refused with the reason before any file is written, whichever program wrote it', async () => {
    const target = await newCluster(1);
    const [member] = target.members as [TestMember];
    const { folder } = target;
    await writeFile(join(folder, '2_17.ss'), goraftFile(goraftJson(sampleState(300))));
    const converted = join(folder, 'converted.snap');
    await convertToFile(await openSource(join(folder, '2_17.ss')), converted, { now: new Date(0) });
    const foreign = join(folder, 'other.snap');
    await writeFile(foreign, await archiveOf(goodPieces()));
    for (const [archive, said] of [
      [converted, 'its state.bin is the state of Goraft, converted from a goraft snapshot file, and no key-values'],
      [foreign, 'it was not made by Raftsman'],
    ] as const) {
      const { code, stderr } = await run(['node', ...member.args, '--log-level=error', `--restore-archive=${archive}`]);
      expect([code, stderr.trimEnd().split('\n').length]).toEqual([1, 1]);
      expect(stderr).toContain(
        `cannot restore from ${archive}: the archive is whole, but ${said}: the engine Embedded cannot use it. Nothing was changed`,
      );
      expect(await readdir(member.dataDir)).not.toContain('member');
    }
    // After the refusals, the member can start with an empty state.
    member.start();
    await member.ready();
    expect((await member.client.range({ key: bytes('\0'), rangeEnd: bytes('\0') })).count).toBe(0);
  });
});

test('a member restarts with the archive that it began with, and refuses to ignore another one', async () => {
  const [source, target] = [await newCluster(1), await newCluster(1, 'restored')];
  const [from, member] = [(await source.start()).members[0]!, target.members[0]!];
  const store = join(source.folder, 'store');
  await mkdir(store);
  for (const name of ['a', 'b']) {
    await from.client.put({ key: bytes(name) });
    await job(store, { verb: 'save', endpoints: [from.clientUrl], key: `ns/${name}.snap` });
  }
  const restoring = (name: string) => `--restore-archive=${join(store, `ns/${name}.snap`)}`;
  for (let start = 0; start < 2; start++) {
    member.start(restoring('a'));
    await member.ready();
    await member.stop();
  }
  await from.stop();
  for (const one of [member, from]) {
    one.start(restoring('b'));
    expect(await one.ended()).not.toBe(0);
    expect(one.output).toMatch(/NODE_DATA_EXIST: .*b.snap was not restored/);
  }
});

test('a member that was told another first revision is of another cluster', async () => {
  const [source, target] = [await newCluster(1), await newCluster(3, 'restored')];
  const store = join(source.folder, 'store');
  await mkdir(store);
  await job(store, { verb: 'save', endpoints: [(await source.start()).members[0]!.clientUrl], key: 'ns/a.snap' });
  const [told, alsoTold, forgotten] = target.members as [TestMember, TestMember, TestMember];
  const restoring = `--restore-archive=${join(store, 'ns/a.snap')}`;
  for (const member of [told, alsoTold]) member.start(restoring, '--restore-revision=5000000000');
  await told.ready();
  forgotten.start(restoring, '--restore-revision=6000000000');
  expect((await told.client.put({ key: bytes('a') })).header!.revision).toBe(5_000_000_001);
  const readId = async ({ client }: TestMember) => (await client.status()).header!.clusterId;
  expect(await until(() => readId(forgotten))).not.toBe(await readId(told));
});
