/**
 * Members of each minor version of etcd go on alone, also with logs of several files, torn and damaged ones, and as
 * learners.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, rmSync, truncateSync } from 'node:fs';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { etcdTools } from '../../../../hack/kubernetes/go-build.ts';
import { type EtcdVersion, etcdVersions, oldestEtcd } from '../../../../hack/kubernetes/parts.ts';
import type { Endpoint } from '../../../../src/engines/engine.ts';
import { EtcdEngine } from '../../../../src/engines/etcd/etcd-engine.ts';
import { DamagedLog } from '../../../../src/tools/jobs/prepare/etcd-log.ts';
import { continueAlone, readSurvivor } from '../../../../src/tools/jobs/prepare/survivor.ts';
import { formedEtcds } from '../../../engines/etcd/etcd-members.ts';
import { Pods } from '../../../engines/etcd/pods.ts';
import { surviveAlone } from '../../../engines/survivors.ts';
import { patientClient } from '../../../etcd/client.ts';
import { etcdctl } from '../../../etcd/etcdctl.ts';
import { bytes } from '../../../member/members.ts';
import { overwrite } from '../../../member/storage/rot.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { Chance } from '../../../stress/soak/random.ts';

const run = promisify(execFile);
const engine = new EtcdEngine();
const area = newFolder();
afterAll(() => {
  engine.close();
});

const [, , five, seven] = etcdVersions;

test.each([five, seven])('etcd %s: one disk is left, and the others join it again', async (version) => {
  for (const survivor of ['leader', 'follower'] as const) {
    const pods = await Pods.of({ version });
    try {
      await surviveAlone(await formedEtcds(pods), survivor);
    } finally {
      await pods.close();
    }
  }
});

const minors: readonly EtcdVersion[] = [oldestEtcd, ...etcdVersions.filter((version) => version !== '3.6.8')];

describe.each(minors)('a member of etcd %s', (version) => {
  const net = `127.${randomInt(64, 250)}.${randomInt(1, 250)}`;
  const names = ['e-0', 'e-1', 'e-2', 'e-3'];
  const url = (name: string, port: number) => `http://${net}.${names.indexOf(name) + 1}:${port}`;
  const running = new Map<string, ChildProcess>();
  const seed = (name: string) => join(area, version, name);
  let [etcd, program] = ['', ''];

  function start(name: string, data: string, members: readonly string[], state: 'new' | 'existing'): void {
    const args = [
      `--name=${name}`,
      `--data-dir=${data}`,
      `--listen-client-urls=${url(name, 2379)}`,
      `--advertise-client-urls=${url(name, 2379)}`,
      `--listen-peer-urls=${url(name, 2380)}`,
      `--initial-advertise-peer-urls=${url(name, 2380)}`,
      `--initial-cluster=${members.map((each) => `${each}=${url(each, 2380)}`).join(',')}`,
      `--initial-cluster-state=${state}`,
      // Snapshots are part of the log, too.
      '--snapshot-count=50',
      '--logger=zap',
      '--log-outputs=stderr',
    ];
    running.set(name, spawn(etcd, args, { stdio: 'ignore' }));
  }

  async function kill(...which: readonly string[]): Promise<void> {
    const ended = which.map((name) => {
      const child = running.get(name)!;
      running.delete(name);
      if (child.exitCode !== null) return undefined;
      const exit = once(child, 'exit');
      child.kill('SIGKILL');
      return exit;
    });
    await Promise.all(ended);
  }

  beforeAll(async () => {
    ({ etcd, etcdctl: program } = await etcdTools(version));
    const voters = names.slice(0, 3);
    for (const name of voters) start(name, seed(name), voters, 'new');
    const client = patientClient({ endpoints: voters.map((name) => url(name, 2379)) });
    const put = (key: string, value: Uint8Array) => client.put({ key: bytes(key), value });
    await until('writes', () => put('first', bytes('1')));
    await until('a learner', () => client.memberAdd([url('e-3', 2380)], true));
    start('e-3', seed('e-3'), names, 'existing');
    // More than one file of the log holds.
    const large = Buffer.alloc(1_000_000, 'x');
    for (let at = 0; at < 70; at += 5)
      await Promise.all([0, 1, 2, 3, 4].map((more) => put(`large/${at + more}`, large)));
    await until('the learner has caught up', async () => {
      const [first, last] = await Promise.all(['e-0', 'e-3'].map((name) => engine.status({ url: url(name, 2379) })));
      return last!.appliedIndex >= first!.appliedIndex - 1;
    });
    for (let at = 0; at < 100; at++) await put(`small/${at}`, bytes('x'.repeat(at * 20)));
    client.close();
    await kill(...names);
  });
  afterAll(() => kill(...running.keys()));

  /** Copies the data of a member. */
  async function copyOf(name: string): Promise<string> {
    const data = join(area, `${version}-alone`);
    rmSync(data, { recursive: true, force: true });
    await run('cp', ['-r', '--sparse=always', seed(name), data]);
    return data;
  }

  /** Lets this member go on alone, calls `use`, and kills it. Resolves with its revision. */
  async function alone(name: string, data: string, use: (endpoint: Endpoint) => Promise<void> = async () => {}) {
    const survivor = await readSurvivor(data);
    const { database, log } = survivor;
    await continueAlone(survivor);
    await continueAlone(await readSurvivor(data));
    start(name, data, [name], 'existing');
    const endpoint = { url: url(name, 2379), user: { name: 'root', password: 'secret' } };
    try {
      const status = await until(`${name} leads`, async () => {
        const found = await engine.status(endpoint);
        return found.leaderId === found.memberId && found.alarms.length > 0 && found;
      });
      expect(status.alarms).toMatchObject([{ type: 'Shut' }]);
      const members = await engine.members([endpoint]);
      expect(members.map(({ name: each, isLearner }) => [each, isLearner])).toEqual([[name, false]]);
      // Every entry behind the database is a write.
      expect(status.revision).toBe(database.revision + log.writes);
      await use(endpoint);
      return status.revision;
    } finally {
      await kill(name);
    }
  }

  /** The first revision is 1, and there was one write before the large ones. */
  const whole = 1 + 1 + 70 + 100;

  test('goes on alone with a log of several files', async () => {
    const files = readdirSync(join(seed('e-0'), 'member/wal')).filter((name) => name.endsWith('.wal'));
    expect(files.length).toBeGreaterThan(1);
    const revisions: number[] = [];
    for (const name of names.slice(0, 3)) revisions.push(await alone(name, await copyOf(name)));
    // A majority has every write.
    expect(revisions.filter((revision) => revision === whole).length).toBeGreaterThanOrEqual(2);
  });

  test('goes on alone although it was a learner', async () => {
    expect(await alone('e-3', await copyOf('e-3'))).toBeGreaterThan(70);
  });

  test('goes on alone a second time, with users', async () => {
    const data = await copyOf('e-0');
    await alone('e-0', data, async ({ url: endpoint }) => {
      await engine.open([{ url: endpoint }]);
      const words = ['role add root', 'user add root:secret', 'user grant-role root root', 'auth enable'];
      for (const each of words) await etcdctl(program, endpoint, each.split(' '));
    });
    await alone('e-0', data);
  });

  test('goes on alone with all whole entries of a log whose last one was written in part', async () => {
    const data = await copyOf('e-0');
    const { database, log } = await readSurvivor(data);
    const half = Buffer.alloc(700, 'x');
    half.writeBigUInt64LE(4_000n);
    overwrite(join(data, 'member/wal', basename(log.end.file)), log.end.at, half);
    expect((await readSurvivor(data)).log).toMatchObject({ last: log.last, end: { isTorn: true } });
    expect(await alone('e-0', data)).toBe(database.revision + log.writes);
  });

  test('with a log that was cut or has a wrong byte goes on with all that it had applied, or does not start', async () => {
    const { log } = await readSurvivor(seed('e-0'));
    const chance = new Chance(20_261_223);
    let refused = 0;
    for (let round = 0; round < 12; round++) {
      const at = log.end.at - 1 - chance.below(round < 6 ? 3_000 : log.end.at - 1);
      const data = await copyOf('e-0');
      const file = join(data, 'member/wal', basename(log.end.file));
      if (round % 2 === 0) truncateSync(file, at);
      else overwrite(file, at, Buffer.from([0xa5]));
      try {
        expect(await alone('e-0', data)).toBeLessThanOrEqual(whole);
      } catch (error) {
        if (!(error instanceof DamagedLog)) throw error;
        expect(error.place).toMatchObject({ file, at: expect.any(Number) });
        refused++;
      }
    }
    expect(refused).toBeGreaterThan(0);
  });
});
