import { expect, jest, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { collectGarbage } from '../../../src/base/release-memory.ts';
import { parseFlags } from '../../../src/member/flags/node-options.ts';
import { RunningMember } from '../../../src/member/start/member.ts';
import { Wal } from '../../../src/member/storage/wal.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';

test('a member that runs does not keep the entries that it has read at its start', async () => {
  const folder = newFolder();
  const [client, peer, metrics] = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
  const { options } = parseFlags(
    [
      `--data-dir=${folder}`,
      `--listen-client-urls=${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--listen-metrics-urls=${metrics}`,
    ],
    {},
  ) as Extract<ReturnType<typeof parseFlags>, { options: unknown }>;
  const start = () => RunningMember.start(options, createLog({ write: () => {} }));
  const etcd = patientClient({ endpoints: [client!] });
  let member = await start();
  try {
    await member.joined;
    await etcd.put({ key: Buffer.from('key'), value: Buffer.from('value') });
    await member.stop();
    const { open } = Wal;
    let read: WeakRef<readonly unknown[]> | undefined;
    const spy = jest.spyOn(Wal, 'open').mockImplementation(async (...given) => {
      const opened = await open.apply(Wal, given);
      expect(opened.contents.entries.length).toBeGreaterThan(0);
      read = new WeakRef(opened.contents.entries);
      return opened;
    });
    member = await start();
    spy.mockRestore();
    await member.joined;
    await new Promise((resolve) => setImmediate(resolve));
    collectGarbage();
    expect(read!.deref()).toBeUndefined();
  } finally {
    etcd.close();
    await member.stop();
  }
});
