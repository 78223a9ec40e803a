/**
 * Measures how fast archives are written and verified compared with HashiCorp's own code, and what saving one costs
 * in memory and in writes.
 */

import { existsSync, rmSync, statfsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startS3 } from '../../test/archives/stores/s3/versitygw.ts';
import { buildOracle } from '../../test/compat/raft-snapshot/oracle.ts';
import { etcdTools } from '../kubernetes/go-build.ts';
import { type Beside, jobNiceness, measureSaves, memoryOfSaving, writesMeanwhile } from './archive-flow.ts';
import type { EngineName } from './bare.ts';
import { type Content, withDatabase } from './database.ts';
import { archive, promises } from './figures.ts';
import { judge, type Limit, type Verdict } from './limits.ts';
import { output, removeFolder, temporaryFolder } from './owned.ts';
import { peerVersion } from './peer.ts';
import { median, row, title } from './table.ts';

const withinMs = 1_800_000;
/** In megabytes: one fits into the first buffers, and two do not. */
const memorySizes = [5, 500, 5_000];

/** Enough for the largest archive, and for the one that replaces it. */
const storeBytes = 4e9;

interface Spent {
  readonly seconds: number;
  /** Processor time in seconds, of all processors together. */
  readonly processor: number;
}

/** `raftsman`: the path of the command. */
export async function benchArchive(raftsman: string, rounds: number, megabytes = 512): Promise<readonly Verdict[]> {
  const tools = await etcdTools(peerVersion());
  const oracle = await buildOracle();
  // In real use, the store runs on another machine. Here it must not slow down the members' processor or disk.
  const s3 = await startS3({ niceness: jobNiceness, within: besideDisk() });
  const folder = temporaryFolder('raftsman-bench-archive-');
  const place = { raftsman, etcdctl: tools.etcdctl, s3, folder };
  const servers = { Etcd: [tools.etcd], Embedded: [raftsman, 'node'] } as const;
  const verdicts: Verdict[] = [];
  const rowBeside = (names: readonly string[], { ours, theirs, ratios }: Beside, limit: Limit): void => {
    row(...names, ...[ours, theirs, median(ratios)].map((figure) => figure.toFixed(2)));
    verdicts.push(judge(limit, ratios));
  };
  try {
    for (const content of ['shrinks', 'hardly shrinks'] as const satisfies readonly Content[]) {
      const withMember = (engine: EngineName, work: (endpoint: string) => Promise<unknown>) =>
        withDatabase(servers[engine], megabytes * 1e6, content, work);
      await withMember('Etcd', async (etcd) => {
        const database = join(folder, 'state.db');
        await output(tools.etcdctl, ['--endpoints', etcd, 'snapshot', 'save', database], withinMs);
        verdicts.push(...(await benchFormats(oracle, database, content, rounds)));
        rmSync(database);
        await withMember('Embedded', async (embedded) => {
          const endpoints = { Etcd: etcd, Embedded: embedded };
          title(`etcdctl snapshot save of state that ${content}: seconds, medians of ${rounds}`);
          row('', 'Embedded', 'Etcd', 'ratio');
          rowBeside([''], await measureSaves(place, endpoints, rounds), archive.byEtcdctl[content]);
          if (content === 'shrinks') return;
          title('Writes that 16 clients get answered meanwhile, of half of what the member can, and of all');
          row('', 'most per s', 'half', 'all', 'half, etcdctl', 'all, etcdctl');
          for (const engine of Object.keys(endpoints) as EngineName[]) {
            const { most, half, all } = await writesMeanwhile(place, engine, endpoints[engine]);
            const shares = [all.archived, half.saved, all.saved].map((share) => share.toFixed(2));
            verdicts.push(judge(archive.writes[engine], [half.archived]));
            row(engine, Math.round(most), half.archived.toFixed(2), ...shares);
          }
        });
      });
    }
    title('The most memory that saving an archive takes');
    row('MB', 'MiB');
    const peaks: number[] = [];
    for (const size of memorySizes) {
      await withDatabase([tools.etcd], size * 1e6, 'mixed', async (endpoint) => {
        peaks.push(await memoryOfSaving(place, 'Etcd', endpoint));
      });
      row(size, Math.round(peaks.at(-1)!));
    }
    verdicts.push(judge(promises.savingMemory, [peaks.at(-1)! - peaks.at(-2)!]));
    return verdicts;
  } finally {
    await s3.close();
    removeFolder(folder);
  }
}

/** A folder in memory, if that has enough room. */
function besideDisk(): string {
  const memory = '/dev/shm';
  if (!existsSync(memory)) return tmpdir();
  const { bavail, bsize } = statfsSync(memory);
  return bavail * bsize > storeBytes ? memory : tmpdir();
}

async function benchFormats(
  oracle: string,
  database: string,
  content: keyof typeof archive.formats,
  rounds: number,
): Promise<readonly Verdict[]> {
  const limits: Readonly<Record<string, Limit>> = archive.formats[content];
  const verdicts: Verdict[] = [];
  const work = (...argv: string[]) =>
    measured(process.execPath, [
      '--disable-warning=ExperimentalWarning',
      join(import.meta.dirname, 'archive-work.ts'),
      ...argv,
    ]);
  const at = (name: string) => `${database}.${name}`;
  const taken: Record<string, Spent>[] = [];
  for (let round = 0; round < rounds; round++) {
    taken.push({
      'theirs write': await measured(oracle, ['write', database, at('theirs')]),
      'gzip write': await work('write', database, at('gzip'), 'Gzip'),
      'zstd write': await work('write', database, at('zstd'), 'Zstd'),
      'theirs verify': await measured(oracle, ['verify', at('theirs')]),
      'gzip verify': await work('verify', at('gzip')),
      'zstd verify': await work('verify', at('zstd')),
    });
  }
  const bytes = statSync(database).size;
  title(`An archive of ${Math.round(bytes / 1e6)} MB of state that ${content}: medians of ${rounds}`);
  row('', 'MB', 's', 'MB/s', 'processor s', 'times as fast');
  const of = (name: string, figure: keyof Spent = 'seconds') => median(taken.map((one) => one[name]![figure]));
  for (const name of Object.keys(taken[0] ?? {})) {
    const their = `theirs ${name.split(' ')[1]}`;
    const gains = taken.map((one) => one[their]!.seconds / one[name]!.seconds);
    if (name !== their) verdicts.push(judge(limits[name]!, gains));
    row(
      name,
      Math.round(statSync(at(name.split(' ')[0]!)).size / 1e6),
      of(name).toFixed(2),
      Math.round(bytes / 1e6 / of(name)),
      of(name, 'processor').toFixed(2),
      median(gains).toFixed(2),
    );
  }
  for (const name of ['theirs', 'gzip', 'zstd']) rmSync(at(name));
  return verdicts;
}

/** The program measures itself, since it also has to prepare its work, such as starting a Raft. */
async function measured(command: string, argv: readonly string[]): Promise<Spent> {
  const lines = (await output(command, argv, withinMs)).trim().split('\n');
  return JSON.parse(lines.at(-1)!) as Spent;
}
