/**
 * Damages the data of real etcds, and checks what the operator concludes from the part of their logs that the kubelet
 * keeps.
 */
import { execFile, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { etcdTools } from '../../../../hack/kubernetes/go-build.ts';
import { type EtcdVersion, etcdVersions, oldestEtcd } from '../../../../hack/kubernetes/parts.ts';
import { etcdProfile } from '../../../../src/engines/etcd/etcd-profile.ts';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { type KeyTree, keyTreeIn } from '../../../engines/etcd/key-tree.ts';
import { kept } from '../../../engines/kept.ts';
import { patientClient } from '../../../etcd/client.ts';
import { overwrite } from '../../../member/storage/rot.ts';
import { clusterOf } from '../../../operator/resources/objects.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { Chance } from '../../../stress/soak/random.ts';

const run = promisify(execFile);
const area = newFolder();

/** The environment of the members' pods, without the variables that say which member it is. */
const environment = Object.fromEntries(
  etcdProfile
    .member({
      spec: clusterOf('e', { engine: { type: 'Etcd' } }).spec,
      settings: { image: 'i', imagePullPolicy: 'Never' },
      host: 'h',
      token: 't',
      config: 'c',
      disk: 'd',
      containerSecurityContext: {},
    })
    .late.env!.map(({ name, value }) => [name, String(value)]),
);

interface Place extends KeyTree {
  readonly data: string;
  readonly db: string;
  readonly wal: string;
  /** The log has only this file. */
  readonly log: string;
}

const later = new Date(Date.now() + 3_600_000);
const zeros = (length: number) => Buffer.alloc(length);
const noise = (length: number, seed = 1) => {
  const chance = new Chance(seed);
  return Buffer.from(Array.from({ length }, () => chance.below(256)));
};

/** The position after the last record of a log. */
function endOfLog(path: string): number {
  const bytes = readFileSync(path);
  let at = 0;
  while (bytes.readUInt32LE(at) > 0) at += 8 + bytes.readUInt32LE(at) + (bytes[at + 7]! & 7);
  return at;
}

const minors: readonly EtcdVersion[] = [oldestEtcd, ...etcdVersions.filter((version) => version !== '3.6.8')];

describe.each(minors)('a member of etcd %s', (version) => {
  const seed = join(area, version);
  const address = `127.${randomInt(64, 250)}.${randomInt(1, 250)}.1`;
  const [clients, peers] = [`http://${address}:2379`, `http://${address}:2380`];
  let etcd: string;

  /** Writes these values once the member serves. */
  async function write(values: readonly Uint8Array[]): Promise<void> {
    const client = patientClient({ endpoints: [clients] });
    const put = (value: Uint8Array, at: number) => client.put({ key: Buffer.from(`k${at}`), value });
    const isUp = () => put(zeros(1), 0).then(Boolean, () => false);
    await until('etcd serves', isUp);
    for (const [at, value] of values.entries()) await put(value, at);
    client.close();
  }

  const start = (data: string, more: readonly string[] = [], env = environment) =>
    spawn(
      etcd,
      [
        '--name=e-0',
        `--data-dir=${data}`,
        `--listen-client-urls=${clients}`,
        `--advertise-client-urls=${clients}`,
        `--listen-peer-urls=${peers}`,
        `--initial-advertise-peer-urls=${peers}`,
        `--initial-cluster=e-0=${peers}`,
        '--snapshot-count=20',
        '--logger=zap',
        '--log-outputs=stderr',
        ...more,
      ],
      { env, stdio: ['ignore', 'ignore', 'pipe'] },
    );

  beforeAll(async () => {
    ({ etcd } = await etcdTools(version));
    const member = start(seed);
    member.stderr.resume();
    await write(Array.from({ length: 60 }, (_, at) => noise(at % 10 === 0 ? 100_000 : at * 50, at)));
    // The database does not have the last values yet: only the log has them.
    await until('two snapshots', () => readdirSync(join(seed, 'member/snap')).length >= 3);
    await delay(200);
    member.kill('SIGKILL');
    await once(member, 'exit');
  });

  /** Copies the data for one test. */
  async function place(folder = join(area, `${version}-damaged`)): Promise<Place> {
    rmSync(folder, { recursive: true, force: true });
    await run('cp', ['-r', '--sparse=always', seed, folder]);
    const [db, wal] = [join(folder, 'member/snap/db'), join(folder, 'member/wal')];
    const log = join(wal, readdirSync(wal).find((name) => name.endsWith('.wal'))!);
    return { data: folder, db, wal, log, ...(await keyTreeIn(db)) };
  }

  /** Starts the member as in a pod. The result is `serves`, or what the operator finds in the pod's status. */
  async function startIn(data: string, more: readonly string[] = [], environment?: Record<string, string>) {
    let said = '';
    const say = (text: string) => {
      said += text;
    };
    const env = { POD_NAME: 'e-0', RAFTSMAN_INITIAL_CLUSTER_STATE: 'existing' };
    if ((await runJob(['prepare', `--data-dir=${data}`], env, { stdout: say, stderr: say })) !== 0)
      return etcdProfile.crash(kept(said));
    said = '';
    const member = start(data, more, environment);
    member.stderr.setEncoding('utf8').on('data', say);
    const ended = once(member, 'close');
    const serves = () => said.includes('ready to serve client requests');
    await until('etcd to serve or to end', () => member.exitCode !== null || member.signalCode !== null || serves());
    if (serves()) member.kill('SIGKILL');
    await ended;
    return serves() ? ('serves' as const) : etcdProfile.crash(kept(said));
  }

  test.each<readonly [string, (place: Place) => void]>([
    ['a page of noise', ({ db, root, pageSize }) => overwrite(db, root * pageSize, noise(pageSize))],
    ['a page of zeros', ({ db, root, pageSize }) => overwrite(db, root * pageSize, zeros(pageSize))],
    ['both first pages of zeros', ({ db, pageSize }) => overwrite(db, 0, zeros(2 * pageSize))],
    ['half of its database', ({ db, pages, pageSize }) => truncateSync(db, Math.floor(pages / 2) * pageSize)],
    ['a piece of its database', ({ db }) => truncateSync(db, 5_000)],
    ['an empty database', ({ db }) => truncateSync(db, 0)],
    ['no database', ({ db }) => rmSync(db)],
    ['an empty log', ({ log }) => truncateSync(log, 0)],
    ['a log of zeros', ({ log }) => overwrite(log, 0, zeros(endOfLog(log)))],
    ['a log whose records are noise', ({ log }) => overwrite(log, Math.floor(endOfLog(log) / 2), noise(512))],
  ])('with %s is damaged', async (_, damage) => {
    const found = await place();
    damage(found);
    expect(await startIn(found.data)).toEqual({ text: expect.any(String), verdict: 'corrupt' });
  });

  test('with noise in place of its log is reported as damaged at the latest when it restarts', async () => {
    const { data, log } = await place();
    overwrite(log, 0, noise(endOfLog(log)));
    // At its first start, etcd repairs the log, and nothing of it remains.
    await startIn(data);
    expect(await startIn(data)).toMatchObject({ verdict: 'corrupt' });
  });

  test('without its log is reported as lost', async () => {
    const { data, wal } = await place();
    rmSync(wal, { recursive: true });
    expect(await startIn(data)).toMatchObject({ verdict: 'lost' });
  });

  test.each<readonly [string, (place: Place) => void]>([
    ['nothing was damaged', () => {}],
    ['its last start failed for another reason', ({ db }) => utimesSync(dirname(db), later, later)],
    ['one of the two first pages is intact', ({ db, pageSize }) => overwrite(db, 0, zeros(pageSize))],
    ['only free space was cut', ({ db, pages, pageSize }) => truncateSync(db, pages * pageSize)],
    [
      'its newest snapshot is noise',
      ({ data }) => {
        const folder = join(data, 'member/snap');
        const newest = readdirSync(folder).filter((name) => name.endsWith('.snap'));
        writeFileSync(join(folder, newest.sort().at(-1)!), noise(100));
      },
    ],
  ])('serves where %s', async (_, damage) => {
    const found = await place();
    damage(found);
    expect(await startIn(found.data)).toBe('serves');
  });

  test('either serves or is reported as damaged, whichever bytes of its keys change', async () => {
    const chance = new Chance(7);
    const seen = new Set<unknown>();
    for (let turn = 0; turn < 8; turn++) {
      const { data, db, nodes, pageSize } = await place();
      const length = [16, 512, pageSize][turn % 3]!;
      const at = chance.pick(nodes) * pageSize + chance.below(pageSize / length) * length;
      overwrite(db, at, noise(length, turn));
      let found = await startIn(data);
      // The operator finds the reason only when the next pod has failed too.
      if (found !== 'serves' && found.unexplained) found = await startIn(data);
      const verdict = found === 'serves' ? found : found.verdict;
      expect([at, length, found, verdict]).toEqual([at, length, found, expect.stringMatching(/^(serves|corrupt)$/)]);
      seen.add(verdict);
    }
    expect([...seen]).toContain('corrupt');
  });

  test('gets another pod if the flags of an earlier release hide the reason behind a stack trace', async () => {
    const { data, db, root, pageSize } = await place();
    overwrite(db, root * pageSize, zeros(pageSize));
    const first = await startIn(data, [], {});
    // Two threads of etcd 3.7 may fail at the same time. Then one of the reasons follows the stack trace of the other.
    if (first !== 'serves' && first.verdict === undefined)
      expect(first).toEqual({ text: expect.stringContaining('kubectl logs'), unexplained: true });
    expect(await startIn(data)).toEqual({
      text: expect.stringContaining(`${db} is damaged: page `),
      verdict: 'corrupt',
    });
  });

  test('with good data keeps them if its disk is full, its port is taken or a flag is wrong', async () => {
    const { data } = await place();
    const other = start(join(area, `${version}-other`));
    other.stderr.resume();
    await write([]);
    const taken = await startIn(data);
    other.kill('SIGKILL');
    await once(other, 'exit');
    expect(taken).toEqual({ text: expect.stringContaining('address already in use') });
    const wrong = await startIn(data, ['--max-request-bytes=lots']);
    expect(wrong).toEqual({ text: expect.stringContaining('invalid value "lots" for flag -max-request-bytes') });
    const disk = join(area, `${version}-disk`);
    mkdirSync(disk);
    try {
      await run('mount', ['-t', 'tmpfs', '-o', 'size=20m', 'raftsman-test', disk]);
    } catch {
      // Only root can mount a file system.
      return;
    }
    try {
      const full = await place(join(disk, 'etcd'));
      try {
        for (;;) appendFileSync(join(disk, 'rest'), zeros(4096));
      } catch {}
      expect(await startIn(full.data)).toEqual({ text: expect.stringContaining('no space left on device') });
    } finally {
      await run('umount', [disk]);
    }
  });
});
