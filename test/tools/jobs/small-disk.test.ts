/**
 * Fetches archives onto a disk with little room.
 *
 * @needs root
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { runJob } from '../../../src/tools/jobs/job-command.ts';
import { archiveOf, metaText, type Piece, sampleMeta, sumsText } from '../../archives/format/samples.ts';
import { newFolder } from '../../setup/folder.ts';
import { mountDisk } from '../../setup/mounts.ts';
import { parseOutcome } from './job-arguments.ts';

const folder = newFolder();
const disk = join(folder, 'disk');

beforeAll(() => {
  mkdirSync(disk);
  mountDisk(disk, '1m');
});
afterAll(() => {
  execFileSync('umount', [disk]);
});

async function fetched(pieces: [Piece, Piece]) {
  writeFileSync(join(folder, 'a'), await archiveOf([...pieces, { name: 'SHA256SUMS', bytes: sumsText(pieces) }]));
  const log = join(folder, 'termination.json');
  const env = {
    RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'claim' } }),
    RAFTSMAN_STORE_MOUNT: folder,
    RAFTSMAN_TERMINATION_LOG: log,
    RAFTSMAN_PROGRESS_PORT: '0',
  };
  await runJob(['fetch', '--key=a', `--output=${join(disk, 'state')}`, '--extract'], env, {
    stdout: () => {},
    stderr: () => {},
  });
  const outcome = parseOutcome('fetch', readFileSync(log, 'utf8'))!;
  return { error: 'error' in outcome ? outcome.error : undefined, left: readdirSync(disk) };
}

const metaOf = (size: number): Piece => {
  const { raftsman } = sampleMeta(size);
  return {
    name: 'meta.json',
    bytes: JSON.stringify({ ...(JSON.parse(metaText(size)) as object), Raftsman: raftsman }),
  };
};
const state = (size: number): Piece => ({ name: 'state.bin', bytes: new Uint8Array(size) });

test('a state that is larger than its archive says, or comes before its size is known, cannot fill a disk', async (): Promise<void> => {
  for (const [pieces, code] of [
    [[metaOf(100), state(30_000_000)], 'ARCHIVE_SIZE_MISMATCH'],
    [[metaOf(29_999_999), state(30_000_000)], 'ARCHIVE_SIZE_MISMATCH'],
    [[state(30_000_000), metaOf(30_000_000)], 'ARCHIVE_META_INVALID'],
  ] as [[Piece, Piece], string][]) {
    expect(await fetched(pieces)).toMatchObject({ error: { code, permanent: true }, left: [] });
  }
  expect(await fetched([metaOf(500_000), state(500_000)])).toEqual({ error: undefined, left: ['state'] });
});

test('a state without enough room fails with the name of the file, and leaves nothing of it', async () => {
  const { error, left } = await fetched([metaOf(30_000_000), state(30_000_000)]);
  expect(error).toMatchObject({ code: 'ENOSPC', permanent: false });
  expect(error?.message).toMatch(/^there is no room for .*disk\/state: free space on its disk, or make it larger/);
  expect(left).toEqual(['state']);
});
