/** A restore in place neither loads the keys that it replaces, nor writes the new ones twice. */
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { shutId } from '../../../src/base/lineage.ts';
import { AlarmType } from '../../../src/etcd/gen/rpc.ts';
import { dataPaths } from '../../../src/member/storage/data-dir.ts';
import { STATE_BYTES, sources, stopForRestore } from './replaced-member.ts';

const loading = 'reads the data that are given up';

test.each(sources)('a member makes its new data from %s in one pass, and starts again with them', async (source) => {
  await using restore = await stopForRestore(source);
  const { member } = restore;
  restore.start();
  await restore.answering();
  const written = Number(/wchar: (\d+)/.exec(readFileSync(`/proc/${member.pid}/io`, 'utf8'))![1]);
  // The fetched file of archived changes is renamed.
  expect(written - (source === 'a snapshot' ? STATE_BYTES : 0)).toBeLessThan(STATE_BYTES / 2);
  await restore.expectRestored();
  expect(member.output).not.toContain(loading);
  await member.stop();
  restore.start();
  await restore.expectRestored();
});

test('a member reads its old data if their note is missing, damaged or stale', async () => {
  await using restore = await stopForRestore('a snapshot');
  const { member } = restore;
  const { shutNote } = dataPaths(member.dataDir);
  const whole = readFileSync(shutNote);
  const outdate = async () => {
    member.environment = {};
    member.start();
    await restore.answering();
    const id = String(BigInt(`0x${shutId}`));
    await member.client.disarm(id, AlarmType.CORRUPT);
    await member.client.raise(id, AlarmType.CORRUPT);
    await member.stop();
    writeFileSync(shutNote, whole);
  };
  for (const [spoil, reason] of [
    [() => rmSync(shutNote), /ENOENT/],
    [() => truncateSync(shutNote, whole.length - 1), /deserialize/],
    [() => writeFileSync(shutNote, whole.toString('latin1').replace('bert', 'bart'), 'latin1'), /damaged/],
    [outdate, /the note is of index/],
  ] as const) {
    await restore.reset();
    await spoil();
    restore.start();
    await restore.expectRestored();
    expect(member.output.split('\n').find((line) => line.includes(loading))).toMatch(reason);
  }
});
