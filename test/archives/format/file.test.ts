import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { expectArchive } from '../../../src/archives/format/check.ts';
import { describeArchive } from '../../../src/archives/format/describe.ts';
import { verifyArchiveFile, writeAside } from '../../../src/archives/format/file.ts';
import { newFolder } from '../../setup/folder.ts';
import type { MemoryInUse } from './memory.ts';
import { archiveOf, goodPieces, sampleState, verdict, verify, written } from './samples.ts';

let folder: string;
let path: string;
beforeEach(async () => {
  folder = newFolder();
  path = join(folder, 'a.tar.gz');
});

describe('an archive in a file', () => {
  test('a missing file is not reported as a bad archive', async () => {
    expect(await verdict(verifyArchiveFile(join(folder, 'none')))).toBe('ENOENT');
    expect(await verdict(verifyArchiveFile(folder))).toMatch(/^(EISDIR|ARCHIVE_READ_FAILED)$/);
  });

  test('NS-03 D8 a file written aside appears whole, or not at all', async () => {
    await writeAside(path, (file) => file.writeFile('new'));
    expect(await readFile(path, 'utf8')).toBe('new');
    await expect(
      writeAside(path, async (file) => {
        await file.writeFile('half');
        throw new Error('no more');
      }),
    ).rejects.toThrow('no more');
    expect(await verdict(writeAside(path, (file) => file.writeFile('other'), { overwrite: false }))).toBe('EEXIST');
    expect(await readFile(path, 'utf8')).toBe('new');
    expect(await readdir(folder)).toEqual(['a.tar.gz']);
  });

  async function measureMegabytes(bytes: number, compression: string): Promise<number> {
    const child = join(import.meta.dirname, 'large-state.ts');
    const argv = ['--disable-warning=ExperimentalWarning', '--expose-gc', child, path, `${bytes}`, compression];
    const { stdout } = await promisify(execFile)(process.execPath, argv);
    const { size, same, start, most, samples } = JSON.parse(stdout) as MemoryInUse & { size: number; same: boolean };
    expect([size, same]).toEqual([bytes, true]);
    expect(samples).toBeGreaterThan(10);
    return (most - start) / 1e6;
  }

  test('NS-02 writing and verifying 200 MB takes no more memory than a small archive does', async () => {
    expect(await measureMegabytes(200e6, 'Gzip')).toBeLessThan(50);
  });

  test('NS-02 in Zstd, whose buffers are larger, 600 MB take no more than 200 MB do', async () => {
    const smaller = await measureMegabytes(200e6, 'Zstd');
    expect(smaller).toBeLessThan(80);
    expect(await measureMegabytes(600e6, 'Zstd')).toBeLessThan(smaller + 15);
  });
});

describe('the expected values of an archive', () => {
  test('its checksum and its engine are compared when they are given', async () => {
    const ours = await verify(await written(sampleState(10)));
    expect(expectArchive(ours, {})).toMatchObject({ cluster: 'sample' });
    expect(expectArchive(ours, { engine: 'Embedded', checksum: ours.checksum })).toMatchObject({ keys: 9 });
    expect(() => expectArchive(ours, { engine: 'Consul' })).toThrow('holds the state of the engine Embedded');
    expect(() => expectArchive(ours, { checksum: 'sha-256=x' })).toThrow('another archive than the one asked for');
    const foreign = await verify(await archiveOf(goodPieces()));
    expect(() => expectArchive(foreign, { engine: 'Embedded' })).toThrow('was not made by Raftsman');
    expect(expectArchive(foreign, {})).toBeUndefined();
  });

  test('a description has all digits of every number', async () => {
    const text = describeArchive(await verify(await written(sampleState(10), { index: 2n ** 64n - 1n })));
    expect(text).toContain('"index": 18446744073709551615');
    expect(JSON.parse(text)).toMatchObject({
      term: 2,
      revision: 12,
      keys: 9,
      stateBytes: 10,
      servers: [{ suffrage: 'voter' }],
    });
  });
});
