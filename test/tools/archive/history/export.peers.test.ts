/** A real etcd serves what `raftsman archive export` has written. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../../hack/kubernetes/parts.ts';
import { AlarmRequest_AlarmAction, AlarmType } from '../../../../src/etcd/gen/rpc.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { Bucket } from '../../../archives/changes/archived-cluster.ts';
import { writeHistory } from '../../../archives/state/random-history.ts';
import { startEtcd } from '../../../compat/real-etcd.ts';
import { newFolder } from '../../../setup/folder.ts';
import { follow } from '../../jobs/followed-member.ts';
import { readKeys, startMember } from '../../jobs/moment/rebuilt-moments.ts';
import { archive } from '../run.ts';

const ask = async (url: string, ...words: string[]) =>
  execFileSync(await tool('etcdctl'), [`--endpoints=${url}`, '--command-timeout=60s', '--dial-timeout=60s', ...words], {
    encoding: 'utf8',
    stdio: 'pipe',
  });

/**
 * With a fixed step of etcdutl, and with the file's own revision, as k3s and Talos restore. etcdutl checks the hash.
 */
async function expectServed(source: readonly string[], revision: number, keys: readonly string[]): Promise<void> {
  await expectRestored(
    [...source, '--raise-revision=false'],
    ['--bump-revision=1000000000', '--mark-compacted'],
    () => revision + 1e9,
    keys,
  );
  await expectRestored(source, [], (out) => Number(/revision (\d{13,14})\n$/.exec(out)![1]), keys);
}

async function expectRestored(
  source: readonly string[],
  raising: readonly string[],
  findFirst: (out: string) => number,
  keys: readonly string[],
): Promise<void> {
  const [file, data] = [join(newFolder(), 'snapshot.db'), join(newFolder(), 'data')];
  const exported = await archive('export', ...source, '--to', file);
  expect(exported).toMatchObject({ status: 0, err: expect.any(String) });
  const first = findFirst(exported.out);
  const peer = 'http://127.0.0.1:1';
  const flags = ['--name=real', `--initial-cluster=real=${peer}`, `--initial-advertise-peer-urls=${peer}`, ...raising];
  execFileSync(await tool('etcdutl'), ['snapshot', 'restore', file, `--data-dir=${data}`, ...flags], { stdio: 'pipe' });
  const { client, url, stop } = await startEtcd({ 'data-dir': data });
  try {
    expect(await readKeys(client)).toEqual(keys);
    const named = keys.map((one) => (JSON.parse(one) as { lease: string }).lease).filter((id) => id !== '0');
    expect(named).not.toEqual([]);
    expect((await client.call(methods.leaseLeases, {})).leases.map(({ ID }) => ID)).toEqual(
      expect.arrayContaining(named),
    );
    expect(await ask(url, 'user', 'list')).toBe('ann\n');
    expect((await client.put({ key: Buffer.from('next') })).header?.revision).toBe(first + 1);
    await expect(readKeys(client, first - 1)).rejects.toThrow('compacted');
  } finally {
    await stop();
  }
}

test.each(['Embedded', versions.etcd] as const)(
  'moments of %s have their keys, leases and users, and no alarm',
  async (kind) => {
    await using member = await startMember(kind);
    const { client, url } = member;
    const bucket = new Bucket();
    await using followed = await follow(member.engine, url, bucket.path);
    await ask(url, 'user', 'add', 'ann:secret');
    const revisions: number[] = [];
    const onStep = async (done: number, revision: number) => {
      if (done === 100) await followed.save('base');
      if (done === 70 || done === 150) revisions.push(revision);
    };
    const last = await writeHistory(client, { seed: 20261229, steps: 200, compactAfter: [], onStep });
    await followed.archived(last);
    await followed.stop();
    const source = [...(await bucket.flags()), '--cluster=ns/demo'];
    for (const at of revisions) await expectServed([...source, `--at=${at}`], at, await readKeys(client, at));
    await expectServed(source, last, await readKeys(client));

    const memberID = (await client.range({ key: Buffer.from('a') })).header!.memberId;
    await client.call(methods.alarm, { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID });
    const saved = join(newFolder(), 'saved.db');
    await ask(url, 'snapshot', 'save', saved);
    await expectServed([saved], last, await readKeys(client));
  },
);
