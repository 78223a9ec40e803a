import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { runJob } from '../../../../src/tools/jobs/job-command.ts';
import { newFolder } from '../../../setup/folder.ts';

const message = join(newFolder(), 'termination');
let disk: string;
beforeEach(() => {
  disk = newFolder();
});

const data = () => join(disk, 'etcd');
const restored = () => join(disk, 'restored');

function log(folder: string, content = 'log'): void {
  mkdirSync(join(folder, 'member/wal'), { recursive: true });
  writeFileSync(join(folder, 'member/wal/0-0.wal'), content);
}

async function prepare(env: Record<string, string>, ...flags: string[]) {
  let said = '';
  const say = (text: string) => {
    said += text;
  };
  const argv = ['prepare', `--data-dir=${data()}`, ...flags];
  const status = await runJob(
    argv,
    { POD_NAME: 'c-1', RAFTSMAN_TERMINATION_LOG: message, ...env },
    { stdout: say, stderr: say },
  );
  return { status, last: said.trimEnd().split('\n').at(-1) ?? '' };
}

const formed = { RAFTSMAN_INITIAL_CLUSTER_STATE: 'existing', RAFTSMAN_JOINING: '' };
const forming = { RAFTSMAN_INITIAL_CLUSTER_STATE: 'new', RAFTSMAN_JOINING: '' };

describe('before a member of etcd starts, a disk', () => {
  test.each([
    ['in a cluster that has not formed starts', forming, 0],
    ['of the member that joins starts', { ...formed, RAFTSMAN_JOINING: 'c-1' }, 0],
    ['of a member that has taken part does not', formed, 1],
    ['of another member than the joining one does not', { ...formed, RAFTSMAN_JOINING: 'c-11' }, 1],
    ['does not while it is unknown whether the cluster has formed', {}, 1],
    ['does not while the answer is unknown', { RAFTSMAN_INITIAL_CLUSTER_STATE: 'New' }, 1],
  ])('%s', async (_, env, status) => {
    const found = await prepare(env as Record<string, string>);
    expect(found.status).toBe(status);
    if (status !== 0) expect(found.last).toMatch(/^ETCD_DATA_LOST: the disk of c-1 holds no data in .*etcd, although/);
  });

  test('is empty if it has no log: what etcd writes before that contains no data', async () => {
    mkdirSync(join(data(), 'member/snap'), { recursive: true });
    writeFileSync(join(data(), 'member/snap/db'), 'half');
    expect(await prepare(formed)).toMatchObject({ status: 1 });
    log(data());
    expect(await prepare(formed)).toMatchObject({ status: 0 });
  });
});

test('with a log without its first record is reported before etcd would end because of it', async () => {
  for (const content of ['', '\0'.repeat(4096)]) {
    log(data(), content);
    const { status, last } = await prepare(formed);
    expect([status, last]).toEqual([
      1,
      expect.stringMatching(/^ETCD_DATA_DAMAGED: the data of c-1 cannot be used: the log/),
    ]);
  }
});

describe('restored data', () => {
  const flags = () => [`--adopt=${restored()}`, `--remove=${join(disk, 'restore.db')}`];
  const content = () => readFileSync(join(data(), 'member/wal/0-0.wal'), 'utf8');

  test('become the data of a member that has none, and their source is deleted', async () => {
    log(restored(), 'restored');
    writeFileSync(join(disk, 'restore.db'), 'snapshot');
    mkdirSync(join(data(), 'member/snap'), { recursive: true });
    expect(await prepare(forming, ...flags())).toMatchObject({ status: 0 });
    expect(content()).toBe('restored');
    expect(readdirSync(disk)).toEqual(['etcd']);
  });

  test('never replace data', async () => {
    log(data(), 'own');
    log(restored(), 'restored');
    expect(await prepare(forming, ...flags())).toMatchObject({ status: 0 });
    expect(content()).toBe('own');
    expect(readdirSync(disk)).toEqual(['etcd']);
  });

  test('must be there, or the member would start without data', async () => {
    mkdirSync(restored());
    const { status, last } = await prepare(forming, ...flags());
    expect(status).toBe(1);
    expect(last).toMatch(/^ETCD_RESTORE_MISSING: .*restored holds no restored data for c-1/);
  });

  test('are not used once the cluster has formed: then the next check decides', async () => {
    log(restored(), 'old');
    expect(await prepare(formed, ...flags())).toMatchObject({ status: 0 });
    expect(existsSync(data())).toBe(false);
    expect(await prepare(formed)).toMatchObject({ status: 1 });
  });
});

test('prepare refuses invalid flags', async () => {
  expect(await prepare(forming, '--force')).toMatchObject({ status: 2, last: expect.stringContaining('--force') });
});
