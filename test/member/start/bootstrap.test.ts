/** Creates, reads and damages a member's data directory on a disk in memory. */
import { describe, expect, test } from '@jest/globals';
import { createLog } from '../../../src/base/log.ts';
import { parseFlags } from '../../../src/member/flags/node-options.ts';
import { identityOf } from '../../../src/member/peers/member-ids.ts';
import { type DataOptions, makeDataDir, readDataDir } from '../../../src/member/start/bootstrap.ts';
import { dataPaths } from '../../../src/member/storage/data-dir.ts';
import { MemoryDisk } from '../storage/memory-disk.ts';

const parsed = parseFlags(['--name=m1', '--initial-cluster=m1=http://m1:2380,m2=http://m2:2380'], {});
if (parsed.help) throw new Error('no help was asked for');
const { options } = parsed;
const paths = dataPaths('/data');

async function newDataDir(): Promise<{ disk: MemoryDisk; open: DataOptions }> {
  const disk = new MemoryDisk();
  const log = createLog({ write: () => {} });
  const open = {
    options,
    log,
    onDiskFailure: () => {},
    onDiskWrite: () => {},
    ground: { disk, segmentBytes: 4096, allocationBytes: 1024 },
  };
  await disk.makeFolder('/data');
  await makeDataDir(paths, identityOf(options), open);
  return { disk, open };
}

describe('the data directory', () => {
  test('tells the next process who it is and how the cluster began', async () => {
    const { open } = await newDataDir();
    const { identity, restored, wal } = await readDataDir(paths, open);
    expect(identity).toEqual(identityOf(options));
    expect(restored.snapshot.configuration.voters).toEqual(identity.genesis.members.map(({ id }) => id));
    await wal.close();
  });

  test('with an address that is not the one it was made with is refused: it would become part of this member’s state', async () => {
    const { disk, open } = await newDataDir();
    const at = (await disk.read(paths.genesis)).indexOf('http://m2') + 'http://'.length;
    // m2 becomes M2, which is a valid address, too.
    disk.flip(paths.genesis, at, 0x20);
    expect((await disk.read(paths.genesis)).toString()).toContain('http://M2:2380');
    await expect(readDataDir(paths, open)).rejects.toMatchObject({ code: 'NODE_DATA_UNUSABLE' });
  });
});
